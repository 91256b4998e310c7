package scenariorun

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/request"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/register"
)

// A store is a cluster in memory, and also each of its clients.
type store struct {
	readOnly bool
	data     sync.Map
}

func (*store) Nodes() []cluster.Node      { return []cluster.Node{{Name: "n1"}} }
func (*store) Up(context.Context) error   { return nil }
func (*store) Down(context.Context) error { return nil }
func (*store) Close() error               { return nil }

func (s *store) Read(_ context.Context, key string) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	value, _ := s.data.Load(key)
	return history.Reply{Value: value}, nil
}

func (s *store) Write(_ context.Context, key string, value any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	if s.readOnly {
		return history.Reply{}, history.Definite(errors.New("read-only"))
	}
	s.data.Store(key, value)
	return history.Reply{Value: value}, nil
}

// job returns a job of the workload register on this store.
func (s *store) job(t *testing.T, plan string, faults ...nemesis.Fault) job.Job {
	t.Helper()
	parts := spec.Parts{
		Systems: []clients.System{{
			Name:    "memory",
			Methods: func() any { return s },
			Open:    func(context.Context, clients.Target) (clients.Client, error) { return s, nil },
		}},
		Environments: []clients.Environment{{
			Name: "memory",
			Runs: func(clients.System) error { return nil },
			New:  func(context.Context, clients.Setup) (cluster.Cluster, error) { return s, nil },
		}},
		Workloads: []workloads.Workload{register.Workload()},
		Faults:    append(faults, request.Fault()),
	}
	j, err := job.Resolve(parts, spec.Test{System: "memory", Workload: "register", Nodes: 1, Plan: plan, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func session(t *testing.T) runner.Session {
	t.Helper()
	procedureOf := func(j job.Job, w *workloads.Instance) (runner.Procedure, error) {
		plan, _ := j.Plan()
		return Procedure(w, plan)
	}
	return runner.Session{Folder: t.TempDir(), ProcedureOf: procedureOf}
}

// playTogether plays a job several times at once, on one cluster and with a shared fault.
func playTogether(t *testing.T, j job.Job, runs int) []Played {
	t.Helper()
	all, s := make([]Played, runs), session(t)
	synctest.Test(t, func(t *testing.T) {
		c, err := StartCluster(t.Context(), s, j)
		if err != nil {
			t.Fatal(err)
		}
		plan, _ := j.Plan()
		fault := NewSharedFault(c.FaultEnv(), runs, plan)
		err = wait.All(runs, func(i int) (err error) {
			pool := c.NewPool()
			all[i], err = c.Play(t.Context(), j, s.Folder, RunOptions{Clients: pool, SharedFault: fault})
			return errors.Join(err, pool.Close())
		})
		if err := errors.Join(err, fault.Close(t.Context()), c.Close(t.Context())); err != nil {
			t.Fatal(err)
		}
	})
	return all
}

func TestScenariosShareAClusterAndAFault(t *testing.T) {
	s, o := new(store), new(outage)
	j := s.job(t, "{scenario: first-write, steps: [{fault: outage, for: 1s}]}", o.fault())
	for _, p := range playTogether(t, j, 3) {
		if p.Verdict != checker.Valid || len(p.Faults) != 1 || !p.Faults[0].Bit || !p.Faults[0].Healed {
			t.Errorf("%s: %v (%s), faults %+v", p.Folder, p.Verdict, p.Why(), p.Faults)
		}
	}
	if o.injections.Load() != 1 || o.reverts.Load() != 1 {
		t.Errorf("%d injections and %d reverts", o.injections.Load(), o.reverts.Load())
	}
	for _, key := range []string{"s1-k", "s2-k", "s3-k"} {
		if _, written := s.data.Load(key); !written {
			t.Errorf("no run has used the key %s", key)
		}
	}
}

func TestOnlyAScenarioOfAHuntNeedsNoHoldAcrossARestart(t *testing.T) {
	s, j := session(t), new(store).job(t, "{scenario: read}")
	var alone runner.Outcome
	synctest.Test(t, func(t *testing.T) {
		var err error
		if alone, err = s.Run(t.Context(), j); err != nil {
			t.Fatal(err)
		}
	})
	for path, want := range map[string]bool{alone.Folder: false, playTogether(t, j, 1)[0].Folder: true} {
		folder, err := rundir.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		test, err := folder.Test()
		if err != nil || test.Coverage.ShortHolds != want {
			t.Errorf("%s: got %+v, %v", path, test.Coverage, err)
		}
	}
}

func TestAScenarioThatTestedNothingIsUnknown(t *testing.T) {
	const unreached = `{scenario: read, steps: [{fault: "request:hold", when: {request: NEVER}, for: 1s}]}`
	for want, c := range map[string]struct {
		plan   string
		broken bool
	}{"never fired": {unreached, false}, "does not work": {"{scenario: read}", true}} {
		s := &store{readOnly: c.broken}
		p := playTogether(t, s.job(t, c.plan), 1)[0]
		if p.Verdict != checker.Unknown || !strings.Contains(p.Why(), want) || (p.Broken != nil) != c.broken {
			t.Errorf("%s: %v (%s), Broken %v; want %q", c.plan, p.Verdict, p.Why(), p.Broken, want)
		}
	}
}

func TestASessionPlaysAScenarioAlone(t *testing.T) {
	s, j := session(t), new(store).job(t, "{scenario: read}")
	synctest.Test(t, func(t *testing.T) {
		o, err := s.Run(t.Context(), j)
		// B writes, A reads, B writes, and then all three read.
		if err != nil || o.Verdict != checker.Valid || o.Ops.OK != 6 || len(o.Exchanges) != 6 {
			t.Errorf("%v, %+v, %d exchanges, error %v", o.Verdict, o.Ops, len(o.Exchanges), err)
		}
	})
}

func TestAScenarioThatCannotBePlayedLeavesNoFolder(t *testing.T) {
	for want, s := range map[string]runner.Session{
		`--plan: unknown scenario "free"`: session(t),
		"has no ProcedureOf":              {Folder: t.TempDir()},
	} {
		_, err := s.Run(t.Context(), new(store).job(t, "{scenario: free}"))
		left, _ := os.ReadDir(s.Folder)
		if err == nil || !strings.Contains(err.Error(), want) || len(left) > 0 {
			t.Errorf("got %v, and the folders %v; want %q", err, left, want)
		}
	}
}
