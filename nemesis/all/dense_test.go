package all_test

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/nemesistest"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/all"
)

// electing is a system that replaces its leader some time after that node has lost its majority.
type electing struct {
	*nemesistest.Cluster

	rt       cluster.Runtime
	election time.Duration
	leader   string
	cutAt    time.Duration // when the leader has lost its majority, or 0
	changes  int
	end      time.Duration
	// Until stepsDown, the former leader claims its role too.
	lingers, stepsDown time.Duration
}

func (e *electing) Cut(ctx context.Context, id string, links []cluster.Link) error {
	var heard []string
	for _, n := range e.Nodes() {
		if !slices.Contains(links, cluster.Link{From: n.Name, To: e.leader}) && !slices.Contains(links, cluster.Link{From: e.leader, To: n.Name}) {
			heard = append(heard, n.Name)
		}
	}
	if len(heard) == 1 {
		e.cutAt = e.rt.Now()
	}
	return e.Cluster.Cut(ctx, id, links)
}

func (e *electing) Mend(ctx context.Context, id string) error {
	e.cutAt, e.stepsDown = 0, e.rt.Now()+e.lingers
	return e.Cluster.Mend(ctx, id)
}

func (e *electing) Leaders(context.Context, ...string) []string {
	if e.cutAt > 0 && e.rt.Now() >= e.cutAt+e.election {
		e.changes++
		e.leader, e.cutAt = e.Nodes()[e.changes%len(e.Nodes())].Name, 0
	}
	if e.rt.Now() < e.stepsDown {
		return []string{e.leader, "former"}
	}
	return []string{e.leader}
}

func (e *electing) ServedBy(string) int    { return int(e.rt.Now() / time.Millisecond) }
func (e *electing) EndAt(at time.Duration) { e.end = at }

// playDense plays a schedule in virtual time, against a system whose elections take some time.
func playDense(t *testing.T, plan nemesis.Plan, nodes int, election, cancelAt time.Duration) (done nemesis.Plan, system *electing) {
	t.Helper()
	var failed error
	_, err := nemesistest.Virtual(func(rt cluster.Runtime) {
		system = &electing{Cluster: nemesistest.NewCluster(rt, nodes, plan.Seed), rt: rt, election: election, leader: "n1"}
		ctx, cancel := rt.WithTimeout(context.Background(), cancelAt)
		defer cancel()
		done, failed = nemesis.Run(ctx, rt, plan, nemesis.Env{
			Faults: all.All(), Cluster: system, Reactions: system, Record: func(history.Event) {},
			Leader:   func(context.Context) (string, error) { return system.leader, nil },
			Responds: func(context.Context, string) bool { return true },
		})
	})
	if err != nil || failed != nil || system.Broken() != "" {
		t.Fatalf("seed %d: %v, %v; left behind: %q", plan.Seed, err, failed, system.Broken())
	}
	return done, system
}

func TestDenseScheduleFollowsTheSystem(t *testing.T) {
	t.Parallel()
	const planned, lease = 20 * time.Second, 2 * time.Second
	pace := nemesis.Pace{Failover: 3 * time.Second, Lease: lease, Longest: 3 * planned}
	for seed := range uint64(20) {
		nodes := 3 + 2*int(seed%2)
		plan := nemesis.DensePlan(seed, planned, nodes, pace)
		quick, system := playDense(t, plan, nodes, 200*time.Millisecond, time.Hour)
		slow, slowSystem := playDense(t, plan, nodes, 5*time.Second, time.Hour)
		if quick.Time != planned || system.end != planned {
			t.Errorf("seed %d: a quick system works for %v, and its schedule says %v", seed, system.end, quick.Time)
		}
		if slow.Time <= planned || slow.Time >= pace.Longest || slowSystem.end != slow.Time {
			t.Errorf("seed %d: a slow system works for %v, and its schedule says %v", seed, slowSystem.end, slow.Time)
		}
		for done, changes := range map[*nemesis.Plan]int{&quick: system.changes, &slow: slowSystem.changes} {
			shapes, long := map[string]bool{}, 0
			for _, s := range done.Steps {
				shapes[s.Arg] = true
				if s.For > lease {
					long++
				}
			}
			if len(done.Steps) < nemesis.LeastPartitions || changes < nemesis.LeastChanges || len(shapes) < 3 || long < 2 {
				t.Errorf("seed %d: %d partitions of the shapes %v, of which %d outlast the lease, and %d changes", seed, len(done.Steps), shapes, long, changes)
			}
		}
	}
}

func TestDenseScheduleKeepsItsLimits(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for _, c := range []struct{ planned, longest, cancelAt, want time.Duration }{
		{10 * time.Second, 0, never, 10 * time.Second},
		{300 * time.Millisecond, 0, never, 300 * time.Millisecond},
		{10 * time.Second, 30 * time.Second, never, 30 * time.Second},
		{10 * time.Second, 30 * time.Second, 2 * time.Second, 10 * time.Second},
	} {
		plan := nemesis.DensePlan(1, c.planned, 3, nemesis.Pace{Failover: time.Second, Longest: c.longest})
		done, _ := playDense(t, plan, 3, never, c.cancelAt)
		last := done.Steps[len(done.Steps)-1]
		if done.Time > c.want || done.Time < c.planned || last.At >= min(c.want, c.cancelAt) || !done.Steps[0].Done.Bit {
			t.Errorf("%+v: the schedule lasts %v, and its last partition begins at %v", c, done.Time, last.At)
		}
	}
}

func TestDenseScheduleIsStoredWithItsTimes(t *testing.T) {
	t.Parallel()
	done, _ := playDense(t, nemesis.DensePlan(7, 15*time.Second, 3, nemesis.Pace{}), 3, 400*time.Millisecond, time.Hour)
	text, err := json.Marshal(done)
	if err != nil {
		t.Fatal(err)
	}
	var stored nemesis.Plan
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	if err := stored.Check(all.All(), []string{"n1", "n2", "n3"}); err != nil {
		t.Fatal(err)
	}
	again, _ := playDense(t, stored.Pinned(), 3, time.Hour, time.Hour)
	for i, s := range done.Steps {
		first, second := s.Done, again.Steps[i].Done
		if !reflect.DeepEqual(first.Targets, second.Targets) || (first.Start-second.Start).Abs() > 300*time.Millisecond || !second.Bit {
			t.Errorf("the run had %+v, and its replay %+v", first, second)
		}
	}
}

func TestDenseScheduleEndsWithASingleLeader(t *testing.T) {
	t.Parallel()
	_, err := nemesistest.Virtual(func(rt cluster.Runtime) {
		system := &electing{Cluster: nemesistest.NewCluster(rt, 3, 1), rt: rt, election: time.Second, leader: "n1", lingers: 4 * time.Second}
		plan := nemesis.DensePlan(1, 3*time.Second, 3, nemesis.Pace{Failover: 2 * time.Second})
		_, err := nemesis.Run(context.Background(), rt, plan, nemesis.Env{
			Faults: all.All(), Cluster: system, Reactions: system,
			Leader:   func(context.Context) (string, error) { return system.leader, nil },
			Responds: func(context.Context, string) bool { return true },
		})
		if leaders := system.Leaders(context.Background()); err != nil || len(leaders) != 1 {
			t.Errorf("the schedule has ended with the leaders %q, %v", leaders, err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}
