package zookeeper

import (
	"strings"
	"testing"
)

// Earlier releases depend on their own version of Netty, which Maven must not replace.
func TestNettyIsAddedOnlyWhereMavenLeavesItOut(t *testing.T) {
	for version, want := range map[string]bool{"3.5.10": false, "3.9.6": false, "3.10.0": true} {
		all, err := artifacts(version)
		if err != nil || strings.Contains(strings.Join(all, " "), "netty-handler") != want {
			t.Errorf("%s: got %v, %v", version, all, err)
		}
	}
}
