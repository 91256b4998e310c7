package all_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/all"
)

// Each fault occurs twice. The faults and the pauses between them outlast a fail-over.
func TestFaultsOutlastFailovers(t *testing.T) {
	t.Parallel()
	for _, faults := range []string{"partition", "kill:all", "partition,kill", "partition,delay,pause"} {
		specs, err := nemesis.Parse(all.All(), faults, []string{"n1", "n2", "n3"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for failover := 500 * time.Millisecond; failover < 30*time.Second; failover += 100 * time.Millisecond {
			r := nemesis.Request{Faults: all.All(), Specs: specs, Nodes: 3, Seed: uint64(failover), Failover: failover}
			r.Time = r.TwoRounds()
			plan, err := nemesis.NewPlan(r)
			if err != nil || len(plan.Steps) < 2*len(specs) {
				t.Fatalf("%s, fail-over in %v: got %d steps, %v", faults, failover, len(plan.Steps), err)
			}
			var recovered time.Duration
			for _, s := range plan.Steps {
				if s.For <= failover || s.At < recovered {
					t.Fatalf("%s, fail-over in %v: %s starts at %v and lasts %v", faults, failover, s.ID, s.At, s.For)
				}
				recovered = s.At + s.For + failover
			}
		}
	}
}
