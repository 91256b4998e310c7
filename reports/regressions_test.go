package reports

import (
	"bufio"
	"encoding/json"
	"math"
	"math/bits"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestBaselineFindsCounterparts checks that runs with a planted bug are compared with the correct
// store if the baseline lacks the bug, and that kinds without a counterpart are listed.
func TestBaselineFindsCounterparts(t *testing.T) {
	t.Parallel()
	sound, bug, other := run("1", checker.Valid, 950), run("1", checker.Invalid, 285, "stale-read"), run("1", checker.Valid, 950)
	bug.Bug, other.Workload = "stale-read", "lock"
	b := baseline(t, []rundir.Results{sound}, []rundir.Results{bug, other})
	if len(b.Worse) == 0 || !slices.Equal(b.New, []string{"etcd 1 lock partition on docker"}) {
		t.Errorf("%+v", b)
	}
	bug.Options = map[string]string{"min-ok": "5"}
	if b = baseline(t, []rundir.Results{sound}, []rundir.Results{bug}); len(b.Worse) == 0 {
		t.Error("other options hide what got worse")
	}
	if b = baseline(t, []rundir.Results{sound, bug}, []rundir.Results{bug}); len(b.Worse)+len(b.New) != 0 {
		t.Errorf("%+v", b)
	}
	drawn := sound
	drawn.Nemesis, drawn.Drawn = []string{"pause", "disk:slow"}, []string{rundir.DrawnFaults}
	if b = baseline(t, []rundir.Results{drawn}, []rundir.Results{bug}); len(b.Worse) == 0 {
		t.Errorf("faults that the seed chose have no counterpart: %+v", b)
	}
}

func TestABaselinePassesOnlyIfEachTestWasComparedWithItsLike(t *testing.T) {
	t.Parallel()
	type runs = []rundir.Results
	valid := func(version string) rundir.Results { return run(version, checker.Valid, 950) }
	stale := func(version string) rundir.Results { return run(version, checker.Invalid, 950, "stale-read") }
	with := func(r rundir.Results, change func(*rundir.Results)) rundir.Results {
		change(&r)
		return r
	}
	larger := func(r *rundir.Results) { r.Nodes = 5 }
	counter := func(r *rundir.Results) { r.Workload = "counter" }
	weaker := func(r *rundir.Results) { r.Options = map[string]string{"level": "eventual"} }
	failed := func(r *rundir.Results) { r.Error = "n1 did not start" }
	both := func(lock checker.Verdict) rundir.Results {
		r := stale("1")
		r.Workload = "lock,register"
		r.Workloads = []rundir.WorkloadResult{{Workload: "lock", Verdict: lock}, {Workload: "register", Verdict: checker.Invalid}}
		return r
	}
	unknown := run("1", checker.Unknown, 950)
	for name, c := range map[string]struct {
		before, now runs
		want        checker.Verdict
		says        string
	}{
		"a new release":                  {runs{valid("1")}, runs{valid("2")}, checker.Valid, ""},
		"a worse release beside the old": {runs{valid("1")}, runs{valid("1"), stale("2")}, checker.Invalid, "worse: etcd 2 "},
		"one of two releases is newer":   {runs{valid("1"), stale("2")}, runs{stale("2"), stale("3")}, checker.Invalid, "worse: etcd 3 "},
		"a bad release hides nothing":    {runs{stale("1"), valid("2")}, runs{stale("1"), stale("2")}, checker.Invalid, "worse: etcd 2 "},
		"nor does a larger cluster":      {runs{valid("1"), with(stale("1"), larger)}, runs{stale("1"), with(stale("1"), larger)}, checker.Invalid, "worse"},
		"nor does another workload":      {runs{both(checker.Valid)}, runs{both(checker.Invalid)}, checker.Invalid, "worse: lock: "},
		"a larger cluster is new":        {runs{valid("1")}, runs{valid("1"), with(stale("1"), larger)}, checker.Valid, "new: "},
		"a missing test":                 {runs{valid("1"), with(valid("1"), counter)}, runs{valid("1")}, checker.Unknown, "not compared: etcd 1 counter"},
		"no new run has results":         {runs{valid("1")}, nil, checker.Unknown, "not compared: etcd 1 "},
		"a missing release":              {runs{valid("1"), valid("2")}, runs{valid("2")}, checker.Unknown, "not compared: etcd 1 "},
		"a weaker test":                  {runs{valid("1")}, runs{with(valid("1"), weaker)}, checker.Unknown, "no new run matches"},
		"unclear pairs":                  {runs{valid("1"), valid("2")}, runs{valid("3"), valid("4")}, checker.Unknown, "several configurations"},
		"a run has lost its verdict":     {runs{valid("1")}, runs{valid("1"), unknown}, checker.Unknown, "has no verdict"},
		"it never had one":               {runs{unknown}, runs{unknown}, checker.Valid, ""},
		"a run has failed":               {runs{unknown}, runs{with(unknown, failed)}, checker.Unknown, "n1 did not start"},
	} {
		b := baseline(t, c.before, c.now)
		if text := b.Document().Text(render.Log()); b.Verdict() != c.want || !strings.Contains(text, c.says) {
			t.Errorf("%s: %v, want %v and %q:\n%s", name, b.Verdict(), c.want, c.says, text)
		}
	}
}

// recorded returns recorded runs of the bundled Raft store from testdata/baseline, with their
// verdicts, violated consistency models and numbers of stale reads.
func recorded(t *testing.T, name, bug string) []rundir.Results {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata", "baseline", name+".jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var all []rundir.Results
	for s := bufio.NewScanner(f); s.Scan(); {
		var line struct {
			Verdict  checker.Verdict `json:"verdict"`
			Violated []string        `json:"violated"`
			Ops      int             `json:"ops"`
			Stale    float64         `json:"stale_reads"`
		}
		if err := json.Unmarshal(s.Bytes(), &line); err != nil {
			t.Fatal(err)
		}
		r := rundir.Results{System: "raft", Workload: "register", On: "sim", Bug: bug, Verdict: line.Verdict, Ops: rundir.Ops{Count: rundir.Count{Total: line.Ops, OK: line.Ops}}}
		r.Ladder = map[string]checker.Verdict{"eventual": checker.Valid}
		for _, model := range line.Violated {
			r.Ladder[model] = checker.Invalid
		}
		r.Checks = []rundir.Check{{Checker: "ladder", Figures: map[string]float64{"stale_reads": line.Stale}}}
		all = append(all, r)
	}
	return all
}

// worsened returns how many of 300 comparisons report a regression, each between size random runs
// on each side.
func worsened(t *testing.T, before, now []rundir.Results, size int, gates ...string) int {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 2))
	some := func(from []rundir.Results) []rundir.Results {
		out := make([]rundir.Results, size)
		for i := range out {
			out[i] = from[rng.IntN(len(from))]
		}
		return out
	}
	n := 0
	for range 300 {
		if len(baseline(t, some(before), some(now), gates...).Worse) > 0 {
			n++
		}
	}
	return n
}

// TestBaselineOfUnchangedRuns checks that unchanged runs are hardly ever reported as regressions,
// for any number of runs and any gate.
func TestBaselineOfUnchangedRuns(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for name, bug := range map[string]string{"simulated": "", "local": "", "flaky": "stale-read"} {
		all := recorded(t, name, bug)
		for _, runs := range []int{1, 5, 20} {
			for _, gates := range [][]string{nil, {"stale reads", "operations"}} {
				if n := worsened(t, all, all, runs, gates...); n > 6 {
					t.Errorf("%s, %d runs on each side, gates %q: %d of 300 comparisons found something worse", name, runs, gates, n)
				}
			}
		}
	}
}

// TestBaselineFindsRegressions checks that a bug that now always occurs is found with one run on
// each side, and that a bug that occurs more often than before is found with more runs.
func TestBaselineFindsRegressions(t *testing.T) {
	t.Parallel()
	sound, flaky, broken := recorded(t, "simulated", ""), recorded(t, "flaky", "stale-read"), recorded(t, "broken", "stale-read")
	asSound := recorded(t, "broken", "") // a new version of a store with a bug that was not planted
	for _, c := range []struct {
		name        string
		before, now []rundir.Results
		runs, least int
		gates       []string
	}{
		{"a planted bug", sound, broken, 1, 300, nil},
		{"a new bug", sound, asSound, 1, 300, nil},
		{"a flaky bug that always shows now", flaky, broken, 20, 285, nil},
		{"more stale reads", flaky, broken, 10, 285, []string{"stale reads"}},
	} {
		if n := worsened(t, c.before, c.now, c.runs, c.gates...); n < c.least {
			t.Errorf("%s: found by %d of 300 comparisons of %d runs on each side, want %d", c.name, n, c.runs, c.least)
		}
	}
}

// TestBaselineSaysWhatItNeeds checks that with too few runs the report says how many are needed,
// and that this number suffices.
func TestBaselineSaysWhatItNeeds(t *testing.T) {
	t.Parallel()
	before, now := run("1", checker.Valid, 950), run("1", checker.Invalid, 285, "stale-read")
	before.Bug, now.Bug = "stale-read", "stale-read"
	b := baseline(t, []rundir.Results{before}, []rundir.Results{now})
	if len(b.Worse) != 0 || len(b.Undecided) != 1 || b.Undecided[0].Needs != 5 || !strings.Contains(b.Undecided[0].String(), "at least 5 earlier runs with 5 new runs") {
		t.Fatalf("%+v", b)
	}
	b = baseline(t, slices.Repeat([]rundir.Results{before}, 5), slices.Repeat([]rundir.Results{now}, 5))
	if len(b.Worse) == 0 || len(b.Undecided) != 0 || b.Worse[0].After != "invalid" {
		t.Errorf("%+v", b)
	}
	if _, err := CompareBaseline([]Group{{Runs: []rundir.Results{before}}}, []Group{{Runs: []rundir.Results{now}}}, []string{"stale raeds"}); err == nil || !strings.Contains(err.Error(), "stale ms p99") {
		t.Errorf("an unknown figure: %v", err)
	}
	if b = baseline(t, []rundir.Results{before}, []rundir.Results{before}, "lost-write"); len(b.Worse) != 0 {
		t.Errorf("an anomaly that never was: %+v", b)
	}
}

// TestChance compares pValue with a brute-force enumeration.
func TestChance(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		before, now := make([]float64, 1+rng.IntN(6)), make([]float64, 1+rng.IntN(6))
		most := 2 + rng.IntN(9) // few distinct values cause ties
		for _, group := range [][]float64{before, now} {
			for i := range group {
				group[i] = float64(rng.IntN(most))
			}
		}
		all := slices.Concat(before, now)
		sum := func(chosen uint) (ranks float64) { // computed by comparing each value with all others
			for i, x := range all {
				for _, y := range all {
					if chosen&(1<<i) != 0 && y < x {
						ranks++
					} else if chosen&(1<<i) != 0 && y == x {
						ranks += 0.5
					}
				}
			}
			return ranks
		}
		is := sum((1<<len(now) - 1) << len(before))
		ways, atLeast := 0.0, 0.0
		for chosen := range uint(1) << len(all) {
			if bits.OnesCount(chosen) != len(now) {
				continue
			}
			ways++
			if sum(chosen) >= is {
				atLeast++
			}
		}
		if p := pValue(before, now); math.Abs(p-atLeast/ways) > 1e-9 {
			t.Fatalf("%v and %v: %v, want %v", before, now, p, atLeast/ways)
		}
	}
	ones := func(count, of int) []float64 {
		return append(slices.Repeat([]float64{1}, count), make([]float64, of-count)...)
	}
	if p := pValue(ones(1, 10), ones(7, 10)); math.Abs(p-0.00989) > 1e-4 { // Fisher's exact test
		t.Errorf("1 of 10 and 7 of 10: %v", p)
	}
	before, now := make([]float64, 60), make([]float64, 60)
	for i := range before {
		before[i], now[i] = rng.Float64(), rng.Float64()+0.2
	}
	ranks, sum := ranked(before, now)
	if exact, near := pValue(before, now), approximate(ranks, len(now), sum); math.Abs(exact-near) > 0.1*exact {
		t.Errorf("exact %v, approximately %v", exact, near)
	}
}
