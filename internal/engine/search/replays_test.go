package search

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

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
		if s.count(&Finding{Anomaly: "lost"}, runner.Outcome{Results: c.replay}, nil); s.Misses() != c.misses {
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
