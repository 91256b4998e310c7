package endtoend_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// traced returns a lab whose latest simulated cluster is in *last.
func traced(tb testing.TB, last **sim.World) faultline.Lab {
	tb.Helper()
	lab := testlab.Lab()
	lab.Folder = tb.TempDir()
	env := sim.Environment()
	create := env.New
	env.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		c, err := create(ctx, s)
		*last, _ = c.(*sim.World)
		return c, err
	}
	lab.Environments = []clients.Environment{env}
	return lab
}

// TestSameSeedSameBytes runs seeds twice with different GOMAXPROCS, and a third time in memory. The
// traces and histories must be identical.
func TestSameSeedSameBytes(t *testing.T) {
	scope.Slow(t)
	seeds := uint64(50)
	if testing.Short() {
		seeds = 10
	}
	var world *sim.World
	lab := traced(t, &world)
	once := func(test faultline.Test) (hash uint64, history []byte) {
		run, err := lab.Run(t.Context(), test)
		if err != nil {
			t.Fatal(err)
		}
		if history, err = os.ReadFile(filepath.Join(run.Folder, "history.jsonl")); err != nil {
			t.Fatal(err)
		}
		return world.Hash(), history
	}
	for _, system := range []string{"raft", "paxos"} {
		for seed := uint64(1); seed <= seeds; seed++ {
			test := faultline.Test{System: system, On: "sim", Seed: seed}
			hash1, history1 := once(test)
			old := runtime.GOMAXPROCS(1)
			hash2, history2 := once(test)
			runtime.GOMAXPROCS(old)
			if hash1 != hash2 {
				t.Errorf("%s, seed %d: the trace is %x at first and then %x", system, seed, hash1, hash2)
			}
			if !bytes.Equal(history1, history2) {
				t.Errorf("%s, seed %d: the histories differ", system, seed)
			}
			for _, err := range lab.Seeds(t.Context(), test, seed, seed) {
				if err != nil || world.Hash() != hash1 {
					t.Errorf("%s, seed %d: the trace is %x with a folder and %x without; %v", system, seed, hash1, world.Hash(), err)
				}
			}
		}
	}
}

// TestRequestedFaultsAreRequired checks that a run is not valid if its random schedule lacks a fault
// that the user requested.
func TestRequestedFaultsAreRequired(t *testing.T) {
	var world *sim.World
	lab := traced(t, &world)
	test := faultline.Test{System: "raft", On: "sim", Nemesis: "partition,kill,pause", Options: map[string]string{"plan": "random"}}
	partial := 0
	for seed := uint64(1); seed <= 12; seed++ {
		test.Seed = seed
		run, err := lab.Run(t.Context(), test)
		if err != nil {
			t.Fatal(err)
		}
		started := map[string]bool{}
		for _, f := range run.Faults {
			started[f.Fault] = true
		}
		if len(started) < 3 {
			partial++
			if run.Verdict != checker.Unknown {
				t.Errorf("seed %d is %v, but only %v started", seed, run.Verdict, started)
			}
		}
	}
	if partial == 0 {
		t.Error("every schedule contains all faults, so this test shows nothing")
	}
}

// TestShrinkAndReplay checks that a failure of the bug stale-read shrinks to at most 2 faults, 3
// nodes and 8 operations, and that a replay of the result is identical.
func TestShrinkAndReplay(t *testing.T) {
	scope.Slow(t)
	lab := testlab.Lab()
	lab.Folder, lab.Shrinking.Limit = t.TempDir(), time.Hour
	same := func(a faultline.Run) {
		t.Helper()
		b, err := lab.Replay(t.Context(), a)
		if err != nil {
			t.Fatal(err)
		}
		x, err1 := os.ReadFile(filepath.Join(a.Folder, "history.jsonl"))
		y, err2 := os.ReadFile(filepath.Join(b.Folder, "history.jsonl"))
		if err1 != nil || err2 != nil || !bytes.Equal(x, y) {
			t.Errorf("%s and %s have different histories; %v, %v", a.Folder, b.Folder, err1, err2)
		}
	}
	var sizes []int
	for failed, err := range lab.Seeds(t.Context(), faultline.Test{On: "sim", Bug: "stale-read"}, 5, 100) {
		if err != nil {
			t.Fatal(err)
		}
		if failed.Folder == "" {
			continue // it found nothing
		}
		same(failed)
		small, err := lab.Shrink(t.Context(), failed)
		if err != nil {
			t.Fatal(err)
		}
		same(small)
		if small.AnomalyCounts()["stale-read"] == 0 {
			t.Errorf("the anomalies are %v", small.AnomalyCounts())
		}
		if len(small.Faults) > 2 || small.Nodes > 3 {
			t.Errorf("%d faults and %d nodes are left", len(small.Faults), small.Nodes)
		}
		if sizes = append(sizes, small.Ops.Total); len(sizes) == 3 {
			break
		}
	}
	if slices.Sort(sizes); len(sizes) < 3 || sizes[1] > 8 {
		t.Errorf("the shrunk runs have %v operations; expected three runs with a median of at most 8", sizes)
	}
}

// firstFailure returns the run of the first seed that has an anomaly.
func firstFailure(t *testing.T, lab faultline.Lab, test faultline.Test) faultline.Run {
	t.Helper()
	for run, err := range lab.Seeds(t.Context(), test, 1, bugSeeds) {
		if err != nil {
			t.Fatal(err)
		}
		if len(run.Anomalies) > 0 {
			return run
		}
	}
	t.Fatalf("no seed found the bug %s", test.Bug)
	return faultline.Run{}
}

// TestShrinkNeedsTheBug checks that shrunk runs are small, and have no anomaly without their bug.
func TestShrinkNeedsTheBug(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	bugs := []string{"fence-unchecked", "start-needs-snapshot", "txn-write-skew", "lock-early", "double-vote", "log-tail", "forget-promise"}
	if testing.Short() {
		bugs = bugs[:1]
	}
	lab := testlab.Lab()
	lab.Folder, lab.Shrinking.Limit = t.TempDir(), time.Hour
	var sizes []int
	for _, bug := range bugs {
		small, err := lab.Shrink(t.Context(), firstFailure(t, lab, faultline.Test{On: "sim", Bug: bug, Rate: 60}))
		if err != nil {
			t.Fatalf("%s: %v", bug, err)
		}
		t.Logf("%s: %d operations, %v", bug, small.Ops.Total, small.AnomalyCounts())
		sizes = append(sizes, small.Ops.Total)
		if run, err := lab.Replay(t.Context(), small); err != nil || len(run.Anomalies) == 0 {
			t.Errorf("with %s, the shrunk run is %v, %v", bug, run, err)
		}
		small.Test.Bug = ""
		if run, err := lab.Replay(t.Context(), small); err != nil || len(run.Anomalies) > 0 {
			t.Errorf("without %s, the shrunk run is %v, %v", bug, run, err)
		}
	}
	if slices.Sort(sizes); sizes[len(sizes)/2] > 8 {
		t.Errorf("the shrunk runs have %v operations; expected a median of at most 8", sizes)
	}
}

// TestProgram checks that a binary of one's own names itself in the command that repeats a run.
func TestProgram(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder, lab.Program = t.TempDir(), "mykv"
	run, err := lab.Run(t.Context(), faultline.Test{On: "sim", Time: time.Second}.WithSeed(0))
	if err != nil || !strings.HasPrefix(run.Reproduce, "mykv run ") {
		t.Errorf("the run is repeated by %q, %v", run.Reproduce, err)
	}
}

// TestReproduces checks that the arguments of a resolved test give the same test.
func TestReproduces(t *testing.T) {
	lab := testlab.Lab()
	for _, test := range []faultline.Test{
		{},
		{Seed: 7, On: "sim", Bug: "stale-read"},
		{System: "etcd", Nemesis: "kill:majority,pause", Concurrency: "2n", Rate: 20.5, Options: map[string]string{"reads": "serializable"}},
		{On: "sim", Nemesis: "none", Rate: faultline.NoLimit},
	} {
		full, err := lab.Resolve(test.WithSeed(test.Seed))
		if err != nil {
			t.Fatal(err)
		}
		again, err := lab.Resolve(full)
		if err != nil || !slices.Equal(full.Args(), again.Args()) {
			t.Errorf("%v becomes %v, %v", full.Args(), again.Args(), err)
		}
	}
}

// TestDefaultFaultsFitTheNodes checks that a single node is not partitioned unless requested.
func TestDefaultFaultsFitTheNodes(t *testing.T) {
	lab := testlab.Lab()
	if test, err := lab.Resolve(faultline.Test{Nodes: 1}.WithSeed(0)); err != nil || test.Nemesis != "kill" {
		t.Errorf("the faults are %q, %v", test.Nemesis, err)
	}
	if _, err := lab.Resolve(faultline.Test{Nodes: 1, Nemesis: "partition,kill"}.WithSeed(0)); err == nil {
		t.Error("an impossible fault was accepted")
	}
}
