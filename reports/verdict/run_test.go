package verdict

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestARunHasOneConclusion(t *testing.T) {
	documented := rundir.ClassCount{Class: anomaly.Documented, Count: 16}
	known := rundir.ClassCount{Class: anomaly.KnownBug, Count: 2, Reference: "store#1", Fixed: "1.2"}
	invalid := func(classes ...rundir.ClassCount) rundir.Results {
		return rundir.Results{Verdict: checker.Invalid, Classes: classes}
	}
	for _, c := range []struct {
		results rundir.Results
		code    int
		outcome Outcome
		blame   string
	}{
		{rundir.Results{Verdict: checker.Valid}, 0, Passed, ""},
		{rundir.Results{Verdict: checker.Unknown}, 2, Undecided, ""},
		{rundir.Results{Verdict: checker.Unknown, Error: "no engine"}, 255, Undecided, ""},
		{invalid(), 1, Violated, ""},
		{invalid(documented), 1, Documented, "This is documented behaviour."},
		{invalid(known), 1, Violated, "This is a known bug (store#1, fixed in 1.2)."},
		{
			invalid(rundir.ClassCount{Class: anomaly.Bug, Count: 1}, documented), 1, Violated,
			"Of the 17 anomalies, 1 is a bug; 16 are documented behaviour.",
		},
		{
			invalid(documented, rundir.ClassCount{Class: anomaly.Unexamined, Count: 3}), 1, Undecided,
			"Of the 19 anomalies, 16 are documented behaviour; 3 are not examined for a cause.",
		},
	} {
		got := OfRun(c.results)
		outcome, _ := OutcomeOf(c.results)
		if got.Verdict != c.results.Verdict || got.ExitCode != c.code || outcome != c.outcome || Blame(c.results) != c.blame {
			t.Errorf("%+v: %+v, %s, %q", c, got, outcome, Blame(c.results))
		}
	}
}

func TestADocumentedAnomalyHidesNoProblem(t *testing.T) {
	for want, r := range map[string]rundir.Results{
		"the logs of n1 are missing":      {Reason: "the logs of n1 are missing"},
		"the disk is full":                {Error: "the disk is full"},
		"the workload set has no verdict": {Workloads: []rundir.WorkloadResult{{Workload: "set", Verdict: checker.Unknown}}},
	} {
		r.Verdict, r.Classes = checker.Invalid, []rundir.ClassCount{{Class: anomaly.Documented, Count: 1}}
		if outcome, why := OutcomeOf(r); outcome != Undecided || why != want {
			t.Errorf("got %s and %q, want %q", outcome, why, want)
		}
		// The user may accept the bug. Then another run must make up for this one.
		whole := Whole([]Part{{Name: "a part", Case: Case{Outcome: Violated}, Unchecked: Unchecked(r)}})
		if len(whole.Gaps) != 1 || len(whole.Covers) != 0 {
			t.Errorf("%s: with a bug, got %+v", want, whole)
		}
	}
}
