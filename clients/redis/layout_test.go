package redis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/options"
)

func TestTheRolesOfServersGiveTheirMode(t *testing.T) {
	primary, replica := standing{isPrimary: true}, standing{}
	shard := standing{isPrimary: true, redirects: true, nodeTimeout: 5 * time.Second}
	for want, servers := range map[string][]standing{
		"mode:single":                   {primary},
		"mode:independent":              {primary, primary, primary},
		"mode:replicated":               {primary, replica, replica},
		"failover-time:0s mode:cluster": {shard, shard, shard},
		"failover-time:7s mode:cluster": {shard, replica},
		"give their primary first":      {replica, primary},
		"no other primary":              {primary, replica, primary},
		"pass their containers too":     {{isPrimary: true, redirects: true}, replica},
		"pass their servers too":        nil,
	} {
		if got := fmt.Sprint(layoutOf(servers, nil)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSentinelsGiveTheNameOfThePrimaryAndTheTimeOfAFailover(t *testing.T) {
	watched := options.Values{"name": "mine", "down-after-milliseconds": "1500"}
	const want = "map[failover-time:5.5s mode:sentinel primary:mine] <nil>"
	if got := fmt.Sprint(layoutOf([]standing{{}, {isPrimary: true}}, watched)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
