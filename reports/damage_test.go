package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

func TestACacheCountsWritesAndNotTheGetsThatMissThem(t *testing.T) {
	t.Parallel()
	durable := &checker.Guarantee{Model: consistency.Eventual, Durable: true}
	for want, c := range map[string]*rundir.Consistency{
		"15 lost writes; 4 of the lost writes had removed data, which came back": {Lost: consistency.Losses{Count: 15}},
		"46 stale reads": {Promised: durable, Held: consistency.Outcome{Verdict: checker.Valid}},
		"4 resurrected elements and 34 early evictions": nil,
	} {
		totals := map[string]checker.Total{"resurrected": {Count: 12, Keys: 4}, "early-eviction": {Count: 34, Keys: 9}}
		r := rundir.Results{Workload: "cache", Verdict: checker.Invalid, Totals: totals, Consistency: c}
		if got := anomalyWords(r); got != want || !strings.HasPrefix(want, Damage(r)) {
			t.Errorf("the headline has %q and a row %q, want %q", got, Damage(r), want)
		}
	}
}

func TestASumSaysSo(t *testing.T) {
	t.Parallel()
	set := rundir.Results{Workload: "set", Totals: map[string]checker.Total{"lost": {Count: 2}}}
	register := rundir.Results{Workload: "register", Totals: map[string]checker.Total{"lost-write": {Count: 3}}}
	for want, got := range map[string]string{
		"5 lost writes":                  Damage(set, register),
		"10 lost writes (sum of 2 runs)": Damage(set, register, set, register),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExamplesAloneNameNoNode(t *testing.T) {
	t.Parallel()
	example := rundir.Anomaly{Anomaly: checker.Anomaly{Name: "stale-read"}, Node: "n1"}
	for count, want := range map[int]string{1: "db returned stale data on n1.", 268: "db returned stale data."} {
		r := rundir.Results{System: "db", Nodes: 3, Verdict: checker.Invalid, Anomalies: []rundir.Anomaly{example}}
		r.Totals = map[string]checker.Total{"stale-read": {Count: count}}
		if got, _ := Headline(r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyAnOverloadedRunBlamesTheMachine(t *testing.T) {
	t.Parallel()
	for _, overloaded := range []bool{false, true} {
		r := rundir.Results{Verdict: checker.Unknown, Load: &rundir.Load{Overloaded: overloaded}}
		if got := failureAdvice(r, experiments.Summary{}); strings.Contains(got, "busy") != overloaded {
			t.Errorf("overloaded %v: %s", overloaded, got)
		}
	}
}

func TestTheRatingOfModelsIsNoValidCheck(t *testing.T) {
	t.Parallel()
	r := rundir.Results{Checks: []rundir.Check{{Checker: "linear", Verdict: checker.Invalid}, {Checker: "ladder", Verdict: checker.Valid}}}
	r.Verdict, r.Ladder = checker.Invalid, map[string]checker.Verdict{consistency.Linearizable: checker.Invalid}
	if got := shownChecks(r); slices.ContainsFunc(got, func(c rundir.Check) bool { return c.Verdict == checker.Valid }) {
		t.Errorf("got %+v", got)
	}
}
