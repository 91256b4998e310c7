package redis

import (
	"fmt"
	"testing"

	"github.com/faultline-dev/faultline/options"
)

func TestSafeguardsFollowTheSettings(t *testing.T) {
	for want, o := range map[string]options.Values{
		"":          {"config": "min-replicas-to-write 1; min-replicas-max-lag 0"},
		"2 in 0s;":  {"wait": "2"},
		"1 in 12s;": {"config": "min-replicas-to-write 1"},
		"2 in 3s;":  {"config": "MIN-SLAVES-TO-WRITE 2; min-slaves-max-lag 1"},
		"1 in 3s;":  {"mode": clustered},
		"1 in 15s;": {"mode": clustered, "config": "cluster-node-timeout 10000"},
	} {
		got := ""
		for _, g := range safeguards(o) {
			got += fmt.Sprint(g.Peers, " in ", g.Within, ";")
		}
		if got != want {
			t.Errorf("%v: got %q; want %q", o, got, want)
		}
	}
}
