package endtoend_test

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// localReads returns a simulated test of the Raft store with stale reads.
func localReads(workload, level string) faultline.Test {
	t := faultline.Test{
		On: "sim", Workload: workload, Nemesis: "partition", Rate: 200, Time: 5 * time.Second, Seed: 1,
		Options: map[string]string{"vary": "false", "reads": "local"},
	}
	if level != "" {
		t.Options["level"] = level
	}
	return t
}

func TestPromiseOfLocalReads(t *testing.T) {
	t.Parallel()
	for _, workload := range []string{"register", "cache", "set", "counter"} {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		run, err := lab.Run(t.Context(), localReads(workload, ""))
		if err != nil {
			t.Fatal(err)
		}
		c := run.Consistency
		if run.Verdict != checker.Invalid || c.Held.Verdict != checker.Valid || c.Lost.Verdict != checker.Valid || c.Converged != checker.Valid || run.Porcupine.Illegal == 0 {
			t.Errorf("%s: %v with %+v and %v; expected stale reads, a kept promise and Porcupine's confirmation", workload, run.Verdict, c, run.Porcupine)
		}
		folder, err := rundir.Open(run.Folder)
		if err != nil {
			t.Fatal(err)
		}
		for level, want := range map[string]checker.Verdict{"promised": checker.Valid, "bounded-staleness:1ms": checker.Invalid, "bounded-staleness:1h": checker.Unknown} {
			if again, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{}, level); err != nil || again.Verdict != want {
				t.Errorf("%s, checked again at %s: %v (%s), %v; expected %v", workload, level, again.Verdict, again.Why(), err, want)
			}
		}
		promised := localReads(workload, "promised")
		promised.Online = true
		if run, err = lab.Run(t.Context(), promised); err != nil || run.Verdict != checker.Valid {
			t.Errorf("%s at its promise: %v, %v", workload, run, err)
		}
	}
}

func TestOnlineAndShrinkFollowTheLevel(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder, lab.Shrinking.Limit = t.TempDir(), time.Hour
	const name = "not-bounded-staleness"
	test := localReads("register", "bounded-staleness:100ms")
	whole, err := lab.Run(t.Context(), test)
	if err != nil || whole.AnomalyCounts()[name] == 0 {
		t.Fatal(whole, err)
	}
	test.Online = true
	if early, err := lab.Run(t.Context(), test); err != nil || early.AnomalyCounts()[name] == 0 || !strings.Contains(early.Reason, "stopped early: "+name) {
		t.Errorf("online: %v, %q, %v", early, early.Reason, err)
	}
	if small, err := lab.Shrink(t.Context(), whole); err != nil || small.AnomalyCounts()[name] == 0 || small.Ops.Total > 20 {
		t.Errorf("shrunk to %d operations: %v, %v", small.Ops.Total, small, err)
	}
}

// The sums of a default run do not show which adds a read saw, but linearizability implies all models.
func TestLinearizableCountersKeepAllModels(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := localReads("counter", "")
	test.Options["reads"] = "linearizable"
	run, err := lab.Run(t.Context(), test)
	if err != nil {
		t.Fatal(err)
	}
	if c := run.Consistency; c.ByClient["causal"].Verdict != checker.Valid || c.ByConnection["causal"].Verdict != checker.Valid {
		t.Errorf("%+v", c)
	}
}

// A run in which no client reads its own writes has not tested read-your-writes.
func TestCoverageFollowsTheLevel(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := localReads("register", "")
	test.Nemesis, test.Keys, test.Concurrency = "none", 1, "300"
	test.Rate, test.Time = 100, 2*time.Second
	maps.Copy(test.Options, map[string]string{"reads": "linearizable", "min-overlap": "0", "cas": "0"})
	run, err := lab.Run(t.Context(), test)
	if err != nil || run.Verdict != checker.Valid {
		t.Fatal(run, err)
	}
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	again, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{}, "read-your-writes")
	if err != nil || again.Verdict != checker.Unknown || !strings.Contains(again.Why(), "reads follow a write of the same client") {
		t.Errorf("%v: %s, %v", again.Verdict, again.Why(), err)
	}
}

func TestPorcupineDecidesAlone(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := localReads("register", "")
	test.Engine = "porcupine"
	for reads, want := range map[string]checker.Verdict{"local": checker.Invalid, "linearizable": checker.Valid} {
		test.Options["reads"] = reads
		if run, err := lab.Run(t.Context(), test); err != nil || run.Verdict != want || run.Checks[0].Engine != "porcupine" {
			t.Errorf("reads=%s: %v, %v", reads, run, err)
		}
	}
	test.Options["level"], test.Engine = "causal", "search"
	if _, err := lab.Run(t.Context(), test); !errors.Is(err, faultline.ErrInput) {
		t.Errorf("the engine search accepted the level causal: %v", err)
	}
}

// Each system promises a valid level in each of its modes, and a weak one if the mode has stale reads.
func TestEveryModeHasAPromise(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	for _, s := range lab.Systems {
		for _, w := range lab.Workloads {
			for _, o := range s.Options {
				for _, value := range o.Values {
					given := map[string]string{o.Name: value}
					if w.Data == "" || !w.AffectedBy(o) || spec.Supports(s, w, given) != nil {
						continue
					}
					g, err := job.Documented(s, w.Name, spec.Subset(s.Options, given))
					if err != nil || g.Model == "" || g.Note == "" || o.Finds[value] != "" && !g.Weak() {
						t.Errorf("%s, %s, %v: promises %v, %v", s.Name, w.Name, given, g, err)
					}
				}
			}
		}
	}
}

// Local reads keep read-your-writes only as long as a client stays at its node.
func TestMovingClientsMissTheirWrites(t *testing.T) {
	t.Parallel()
	for move, want := range map[string]checker.Verdict{"never": checker.Valid, "on-request": checker.Invalid} {
		lab, test := testlab.Lab(), localReads("register", "")
		lab.Folder = t.TempDir()
		maps.Copy(test.Options, map[string]string{"move": move, "own-keys": "true", "timeout": "100ms"})
		run, err := lab.Run(t.Context(), test)
		if err != nil {
			t.Fatal(err)
		}
		c := run.Consistency
		if got := c.ByClient["read-your-writes"].Verdict; got != want || c.Held.Verdict != checker.Valid {
			t.Errorf("move=%s: read-your-writes is %v, want %v; the promise: %+v", move, got, want, c.Held)
		}
	}
}
