package requests

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/register"
)

// A busyStore is a cluster in memory, and also each of its clients. It refuses writes until a time.
type busyStore struct {
	until time.Time
	data  sync.Map
}

func (*busyStore) Nodes() []cluster.Node      { return []cluster.Node{{Name: "n1"}} }
func (*busyStore) Up(context.Context) error   { return nil }
func (*busyStore) Down(context.Context) error { return nil }
func (*busyStore) Close() error               { return nil }

func (s *busyStore) Read(_ context.Context, key string) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	value, _ := s.data.Load(key)
	return history.Reply{Value: value}, nil
}

func (s *busyStore) Write(_ context.Context, key string, value any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	if time.Now().Before(s.until) {
		return history.Reply{}, history.Definite(errors.New("busy"))
	}
	s.data.Store(key, value)
	return history.Reply{Value: value}, nil
}

// search returns a search of this store with one worker.
func (s *busyStore) search(t *testing.T) *programSearch {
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
	}
	j, err := job.Resolve(parts, spec.Test{System: "memory", Workload: "register", Nodes: 1, Plan: "{scenario: read}"})
	if err != nil {
		t.Fatal(err)
	}
	core := newCore(t)
	core.Session = runner.Session{Folder: t.TempDir(), ProcedureOf: func(j job.Job, w *workloads.Instance) (runner.Procedure, error) {
		plan, _ := j.Plan()
		return scenariorun.Procedure(w, plan)
	}}
	c, err := scenariorun.StartCluster(t.Context(), core.Session, j)
	if err = errors.Join(err, core.Begin(nil, false)); err != nil {
		t.Fatal(err)
	}
	p := &programSearch{program: "register", core: core, job: j, cluster: c, workload: c.Settings().Workload}
	p.Until, p.pools = time.Hour, []*scenariorun.Pool{c.NewPool()}
	return p
}

func TestACaseIsRepeatedLaterIfItsProgramDidNotWork(t *testing.T) {
	for busy, want := range map[time.Duration]verdict.Outcome{20 * time.Second: verdict.Passed, time.Hour: verdict.Undecided} {
		synctest.Test(t, func(t *testing.T) {
			store := new(busyStore)
			s := store.search(t)
			var cases []faultCase
			for _, x := range scenario.All(s.workload)[:3] {
				cases = append(cases, faultCase{scenario: x})
			}
			store.until = time.Now().Add(busy)
			err := s.trySingles(t.Context(), s.add(singleFaults, cases))
			if err = errors.Join(err, s.replacePrograms(), s.cluster.Close(t.Context())); err != nil {
				t.Fatal(err)
			}
			recorded := s.core.Record.Cases()
			if len(recorded) != len(cases) {
				t.Errorf("busy for %v: the ledger has %d cases", busy, len(recorded))
			}
			for _, c := range recorded {
				if c.Outcome != want {
					t.Errorf("busy for %v: %s is %s: %s", busy, c.ID, c.Outcome, c.Why)
				}
			}
		})
	}
}
