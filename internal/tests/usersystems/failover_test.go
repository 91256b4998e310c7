package usersystems_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/partition"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/register"
)

// usersStore is a correct store in memory, and its cluster of three nodes. Another node becomes the leader once the
// leader has been cut off for the time `failover`.
type usersStore struct {
	failover time.Duration

	mu       sync.Mutex
	values   map[string]any
	leader   int
	cuts     map[string][]cluster.Link
	takeover *time.Timer
	clusters int
}

func (*usersStore) Nodes() []cluster.Node {
	return []cluster.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
}

func (s *usersStore) Up(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values, s.cuts, s.leader = map[string]any{}, map[string][]cluster.Link{}, 0
	s.clusters++
	return nil
}

func (*usersStore) Down(context.Context) error { return nil }
func (*usersStore) Heal(context.Context) error { return nil }
func (*usersStore) Close() error               { return nil }

func (s *usersStore) Cut(_ context.Context, id string, links []cluster.Link) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cuts[id] = links
	leader := s.Nodes()[s.leader].Name
	if slices.ContainsFunc(links, func(l cluster.Link) bool { return l.From != leader && l.To != leader }) {
		return nil
	}
	s.takeover = time.AfterFunc(s.failover, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.leader = (s.leader + 1) % len(s.Nodes())
	})
	return nil
}

func (s *usersStore) Mend(_ context.Context, id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cuts, id)
	if s.takeover != nil {
		s.takeover.Stop()
	}
	return nil
}

func (s *usersStore) Reach(_ context.Context, links []cluster.Link) (map[cluster.Link]bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	open := map[cluster.Link]bool{}
	for _, l := range links {
		open[l] = true
		for _, cut := range s.cuts {
			open[l] = open[l] && !slices.Contains(cut, l)
		}
	}
	return open, nil
}

// apply performs an operation. It takes some time, so that operations overlap.
func (s *usersStore) apply(operation func()) {
	time.Sleep(200 * time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	operation()
}

func (s *usersStore) Read(_ context.Context, key string) (r history.Reply, _ error) {
	s.apply(func() { r.Value = s.values[key] })
	return r, nil
}

func (s *usersStore) Write(_ context.Context, key string, value any) (history.Reply, error) {
	s.apply(func() { s.values[key] = value })
	return history.Reply{}, nil
}

func (s *usersStore) system() clients.System {
	return clients.System{
		Name:    "store",
		Methods: func() any { return s },
		Open:    func(context.Context, clients.Target) (clients.Client, error) { return s, nil },
		Leader: clients.Leader{
			Find: func(context.Context, cluster.Cluster, cluster.Runtime, options.Values) (string, error) {
				s.mu.Lock()
				defer s.mu.Unlock()
				return s.Nodes()[s.leader].Name, nil
			},
		},
	}
}

func (s *usersStore) lab(t *testing.T, system clients.System) faultline.Lab {
	t.Helper()
	adopted := clients.Environment{
		Name: "adopted", Adopted: true, Shared: true, Runs: func(clients.System) error { return nil },
		New: func(context.Context, clients.Setup) (cluster.Cluster, error) { return s, nil },
	}
	return faultline.Lab{
		Systems: []clients.System{system}, Workloads: []workloads.Workload{register.Workload()},
		Faults: []nemesis.Fault{partition.Fault()}, Environments: []clients.Environment{adopted},
		Folder: t.TempDir(), NoSecondOpinion: true,
	}
}

func TestSeedsShareOneMeasuredFailoverAndReplaysNeedNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &usersStore{failover: 3700 * time.Millisecond}
		lab := store.lab(t, store.system())
		var last faultline.Run
		for run, err := range lab.Seeds(t.Context(), faultline.Test{System: "store", Nemesis: "partition"}, 1, 2) {
			if err != nil || run.Verdict != checker.Valid || run.Failovers == nil || *run.Failovers == 0 {
				t.Fatalf("got %v, %v, and the fail-overs %v", run, err, run.Failovers)
			}
			if run.Failover != 5500*time.Millisecond || !strings.Contains(run.Reproduce, "failover-time=5.5s") {
				t.Errorf("the fail-over is %v, and the command is %s", run.Failover, run.Reproduce)
			}
			last = run
		}
		again, err := lab.Replay(t.Context(), last)
		if err != nil || again.Faults[0].End-again.Faults[0].Start < 8*time.Second {
			t.Errorf("the replay has the faults %v, %v", again.Faults, err)
		}
		if store.clusters != 4 {
			t.Errorf("%d clusters were started; want one measurement, two runs and a replay", store.clusters)
		}
	})
}

func TestAValidRunWithoutAFailoverSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &usersStore{failover: time.Hour}
		lab := store.lab(t, store.system())
		var log []string
		lab.Log = func(text string) { log = append(log, text) }
		run, err := lab.Run(t.Context(), faultline.Test{System: "store", Nemesis: "partition"}.WithSeed(0))
		if err != nil || run.Verdict != checker.Valid {
			t.Fatalf("got %v, %v", run, err)
		}
		if text := reports.Sentence(run.Results); !strings.Contains(text, "No fail-over happened") {
			t.Errorf("the verdict is %q", text)
		}
		if text := strings.Join(log, "\n"); !strings.Contains(text, "no node took over from n1 within 1m0s") {
			t.Errorf("the log is %q", text)
		}
	})
}

func TestNoRiskRestsOnAnAssumedSetting(t *testing.T) {
	reporting := func(values ...string) func(clients.Target) (options.Values, error) {
		return func(t clients.Target) (options.Values, error) {
			return options.Values{"sync": values[int(t.Node.Name[1])%len(values)]}, nil
		}
	}
	refusing := func(clients.Target) (options.Values, error) { return nil, errors.New("no permission") }
	for name, c := range map[string]struct {
		server          func(clients.Target) (options.Values, error)
		given, want     string
		assumed, atRisk bool
	}{
		"unreadable":             {refusing, "", "never", true, false},
		"unreadable but given":   {refusing, "never", "never", false, true},
		"read":                   {reporting("never"), "", "never", false, true},
		"read against the user":  {reporting("always"), "never", "always", false, false},
		"read at one node":       {reporting("always", "never"), "", "never", true, true},
		"different at each node": {reporting("always", "mostly"), "", "never", true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &usersStore{}
			system := store.system()
			system.Options = []options.Option{
				{Name: "sync", Kind: options.String, Default: "never", Values: []string{"never", "always"}, Describes: true},
			}
			system.Guide.Risks = []clients.Risk{{Options: []string{"sync=never"}, Anomalies: []string{"lost-write"}, Text: "It never syncs."}}
			system.Config.Settings = func(_ context.Context, t clients.Target) (options.Values, error) { return c.server(t) }
			test := faultline.Test{System: "store", Nemesis: "none", Time: time.Second}.WithSeed(0)
			if c.given != "" {
				test.Options = map[string]string{"sync": c.given}
			}
			run, err := store.lab(t, system).Run(t.Context(), test)
			if err != nil {
				t.Fatal(err)
			}
			recorded, err := (&rundir.Folder{Path: run.Folder}).Test()
			if err != nil {
				t.Fatal(err)
			}
			assumed, atRisk := slices.Contains(run.Assumed, "sync"), len(recorded.About.Risks) > 0
			if run.Settings["sync"] != c.want || assumed != c.assumed || atRisk != c.atRisk {
				t.Errorf("%s: got sync=%s, assumed %v, risk %v", name, run.Settings["sync"], assumed, atRisk)
			}
		})
	}
}
