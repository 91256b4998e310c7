package faultline

import (
	"testing"

	"github.com/faultline-dev/faultline/rundir"
)

// TestReportedVersionsAreNotRepeated checks that a replay does not request the version that running
// nodes reported, which would be an error.
func TestReportedVersionsAreNotRepeated(t *testing.T) {
	for _, r := range []rundir.Test{{Version: "7", Addresses: "n1=127.0.0.1:1"}, {Version: "7", Target: "statefulset/redis"}} {
		if v := recorded(r).Version; v != "" {
			t.Errorf("%s%s: the test requests the version %s", r.Addresses, r.Target, v)
		}
	}
}
