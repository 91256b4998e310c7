package search

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// Whatever was measured first, few of the bugs that both versions have are called absent.
func TestABugIsRarelyCalledAbsent(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	bugs, wrong := map[int]int{}, map[int]int{} // by the hits of the first three replays
	for range 40_000 {
		chance := rng.Float64()
		try := func(r *Recurrence) {
			if r.Tries++; rng.Float64() < chance {
				r.Shown++
			}
		}
		var own, other Recurrence
		for range 3 {
			try(&own)
		}
		for !other.settled(own) {
			try(&other)
		}
		if bugs[own.Shown]++; other.absent(own) {
			wrong[own.Shown]++
		}
	}
	for hits, n := range bugs {
		if share := float64(wrong[hits]) / float64(n); share > 1.15*missChance {
			t.Errorf("after %d of 3 replays, %.1f %% are called absent", hits, 100*share)
		}
	}
}

func TestUnknownReplaysProveNoAbsence(t *testing.T) {
	rate := Recurrence{Tries: 3, Shown: 3}
	for _, r := range []Recurrence{{Tries: 5, Unknown: 3}, {Tries: 4, Shown: 1, Unlike: 1}} {
		if got := decide(map[string]Recurrence{"v": r}, rate)["v"]; got.Answer != Undecided || !r.settled(rate) {
			t.Errorf("%+v", got)
		}
	}
}

func TestAReplayOfAShortRunNeedsNoMoreCoverageThanThatRun(t *testing.T) {
	run := func(ok int, unknown ...string) (r rundir.Results) {
		r.Verdict, r.Ops.OK = checker.Unknown, ok
		for _, name := range unknown {
			r.Checks = append(r.Checks, rundir.Check{Checker: name, Verdict: checker.Unknown})
			r.Power.Missing = []string{"too few writes"}
		}
		return r
	}
	short := run(80, coverageCheck)
	if r := (recipe{from: short}).control(); r.test.Time != controlTime || r.plan.Time != controlTime {
		t.Errorf("the control of a short run lasts %v", r.test.Time)
	}
	for i, c := range []struct {
		from, replay rundir.Results
		misses       int
	}{
		{short, run(60, coverageCheck), 1},
		{short, run(30, coverageCheck), 0},
		{short, run(80, coverageCheck, "recovery"), 0},
		{run(80), short, 0},
	} {
		s := series{from: c.from}
		if s.count(&Finding{Anomaly: "lost"}, runner.Outcome{Results: c.replay}, nil); s.misses() != c.misses {
			t.Errorf("case %d: %v", i, s.Recurrence)
		}
	}
}

func TestEachRoundWaitsForItsOwnSteps(t *testing.T) {
	const s = time.Second
	plan := nemesis.Plan{Format: 1, Time: 20 * s, Steps: []nemesis.Step{
		{ID: "a", At: s, For: 3 * s, Until: &nemesis.Trigger{Started: "b"}, Done: &nemesis.Report{Bit: true, Start: s, End: 2 * s}},
		{ID: "b", For: s, When: &nemesis.Trigger{Started: "a"}, Done: &nemesis.Report{Bit: true, Start: 2 * s, End: 5 * s}},
		{ID: "missed", For: s, Done: &nemesis.Report{}},
		{ID: "late", At: 15 * s, For: s, Done: &nemesis.Report{Bit: true, Start: 15 * s, End: 16 * s}},
	}}
	var r rundir.Results
	for _, step := range plan.Steps {
		r.Faults = append(r.Faults, rundir.Fault{ID: step.ID, Start: step.Done.Start, End: step.Done.End})
		step.Done.Start += time.Minute // the clock of a schedule includes the start of the nodes
		step.Done.End += time.Minute
	}
	got := repeated(critical(plan.Planned(), r, stepsBefore(plan, r, 6*s)), 2)
	var ids []string
	for _, step := range got.Steps {
		ids = append(ids, step.ID)
	}
	if want := []string{"a", "b", "a-round-2", "b-round-2"}; !slices.Equal(ids, want) || got.Time != 14*s {
		t.Fatalf("%q in %v", ids, got.Time)
	}
	a, b := got.Steps[2], got.Steps[3]
	if a.At != 8*s || a.Until.Started != b.ID || b.When.Started != a.ID || got.Steps[1].When.Started != "a" {
		t.Errorf("%+v", got.Steps)
	}
}
