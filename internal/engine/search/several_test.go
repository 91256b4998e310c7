package search

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/rundir"
)

func showing(name, reference string) runner.Outcome {
	a := rundir.Anomaly{Anomaly: checker.Anomaly{Name: name, Ops: []int{1}}, Reference: reference}
	return runner.Outcome{Results: rundir.Results{Verdict: checker.Invalid, Anomalies: []rundir.Anomaly{a}}}
}

func TestSeveralWorkloadsAreOneCase(t *testing.T) {
	t.Parallel()
	valid := runner.Outcome{Results: rundir.Results{Verdict: checker.Valid}}
	unknown := runner.Outcome{Results: rundir.Results{Verdict: checker.Unknown}}
	for name, c := range map[string]struct {
		runs    []runner.Outcome
		outcome verdict.Outcome
		shown   int
	}{
		"no verdict":         {[]runner.Outcome{unknown, unknown}, verdict.Undecided, 0},
		"one verdict":        {[]runner.Outcome{unknown, valid}, verdict.Undecided, 0},
		"mostly verdicts":    {[]runner.Outcome{unknown, valid, valid}, verdict.Passed, 0},
		"one anomaly twice":  {[]runner.Outcome{showing("lost", ""), valid, showing("lost", "")}, verdict.Violated, 1},
		"a known bug":        {[]runner.Outcome{showing("lost-event", "s#1"), showing("lost", "")}, verdict.Violated, 2},
		"known to diverge":   {[]runner.Outcome{showing("diverged", "s#1"), showing("lost", "")}, verdict.Violated, 2},
		"a new disagreement": {[]runner.Outcome{showing("diverged", ""), showing("lost", "")}, verdict.Violated, 2},
	} {
		got := CaseOfAll("run", c.runs, nil)
		if got.Outcome != c.outcome || len(got.Shown) != c.shown {
			t.Errorf("%s: %s with %+v", name, got.Outcome, got.Shown)
		}
	}
}
