package lock

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// atThreeNodes tells a generator that its workers are spread over three nodes.
type atThreeNodes struct{ generator.Generator }

func (g atThreeNodes) Next(c generator.Context) (generator.Step, generator.Generator) {
	c.Nodes = 3
	step, next := g.Generator.Next(c)
	return step, atThreeNodes{next}
}

func (g atThreeNodes) Update(c generator.Context, e history.Event) generator.Generator {
	c.Nodes = 3
	return atThreeNodes{g.Generator.Update(c, e)}
}

// leaking is a lock service that loses one release in fifty. Such a lock stays blocked, as under frequent elections.
func leaking() generator.Completion {
	taken := map[string]bool{}
	return func(r *rand.Rand, op history.Event) (history.Event, time.Duration) {
		op.Type = history.OK
		switch {
		case op.F == locks.Acquire && taken[op.Key]:
			op.Type = history.Fail
		case op.F == locks.Acquire:
			taken[op.Key] = true
		case op.F == locks.Release && r.IntN(50) == 0:
			op.Type = history.Info
		case op.F == locks.Release:
			delete(taken, op.Key)
		}
		return op, 5 * time.Millisecond
	}
}

func TestLocksChangeHandsAlthoughLostSessionsBlockSome(t *testing.T) {
	t.Parallel()
	const lease, keys = 4 * time.Second, 10
	count := func(longHolders int) (holds, long, probes int) {
		g := operations{keys: keys, ttl: lease, hold: briefHold, updates: 1, next: 1, longHolders: longHolders}
		since, lost := map[history.Process]time.Duration{}, map[string]bool{}
		for _, e := range generator.Simulate(generator.TimeLimit(20*time.Second, atThreeNodes{g}), 10, 1, 1_000_000, leaking()) {
			switch {
			case e.F == locks.Acquire && e.Type == history.OK:
				holds, since[e.Process] = holds+1, e.Time
			case e.F == locks.Acquire && e.Type == history.Invoke && lost[e.Key]:
				probes++
			case e.F == locks.Release && e.Type == history.Info:
				lost[e.Key] = true
			case e.F == locks.Release && e.Type == history.Invoke && e.Time-since[e.Process] >= lease:
				long++
			}
		}
		return holds, long, probes
	}
	if holds, _, _ := count(0); holds >= 1000 {
		t.Fatalf("short holds alone give %d holds, so this service blocks too few locks", holds)
	}
	if holds, long, probes := count(1); holds < 3000 || long < 3 || probes < 100 {
		t.Errorf("got %d holds, of which %d outlast the lease, and %d attempts on blocked locks", holds, long, probes)
	}
}
