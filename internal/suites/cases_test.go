package suites

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// converged returns a valid run of the level eventual.
func converged() rundir.Results {
	r := rundir.Results{System: "store", Verdict: checker.Valid, Options: map[string]string{"level": "eventual"}}
	r.Consistency = &rundir.Consistency{Converged: checker.Valid, Opportunities: &consistency.Opportunities{}}
	r.Ladder = map[string]checker.Verdict{consistency.Linearizable: checker.Valid}
	r.Ops.OK, r.Consistency.Level.Model = 1000, consistency.Eventual
	return r
}

func TestAKnownBugMakesUpForNoEvidence(t *testing.T) {
	e := Expect{Verdict: checker.Valid, KnownBugs: UnfixedBugs}
	for why, change := range map[string]func(*rundir.Results){
		"has no verdict":    func(r *rundir.Results) { r.Checks = []rundir.Check{{Verdict: checker.Unknown}} },
		"only a part":       func(r *rundir.Results) { r.Checks = []rundir.Check{{Verdict: checker.Invalid, Reason: "k1"}} },
		"never took effect": func(r *rundir.Results) { r.Power.Missing = []string{"kill never took effect"} },
		"interrupted":       func(r *rundir.Results) { r.Reason = "interrupted" },
		"convergence":       func(r *rundir.Results) { r.Consistency.Converged = checker.Unknown },
	} {
		r := converged()
		r.Verdict, r.Classes = checker.Invalid, []rundir.ClassCount{{Class: anomaly.KnownBug}}
		if stateOf(e, r, nil) != Known || stateOf(e, r, errors.ErrUnsupported) != Untested {
			t.Fatal("a complete run must be known, unless it ends with an error")
		}
		change(&r)
		o := Outcome{State: stateOf(e, r, nil), Results: r}
		if o.State != Undecided || !strings.Contains(o.Why(e), why) {
			t.Errorf("%s: got %s: %s", why, o.State, o.Why(e))
		}
	}
}

func TestACaseAgreesWithItsRunOnABusyMachine(t *testing.T) {
	for successes, want := range map[int]State{1000: Expected, 7: Undecided} {
		r := converged()
		r.Ops.OK, r.Load = successes, &rundir.Load{Overloaded: true}
		state, claim := stateOf(Expect{Verdict: checker.Valid}, r, nil), verdict.ConvergenceClaim([]rundir.Results{r})
		if state != want || (claim.Verdict == checker.Valid) != (want == Expected) {
			t.Errorf("%d successes: the case is %s, and convergence is %v", successes, state, claim)
		}
	}
}

func TestAnErrorHidesNoAnomaly(t *testing.T) {
	for v, want := range map[checker.Verdict]State{checker.Valid: Untested, checker.Invalid: Unexpected} {
		run := func(context.Context, faultline.Test) (faultline.Run, error) {
			return faultline.Run{Results: rundir.Results{Verdict: v, Error: "the disk is full"}}, nil
		}
		got := Execute(t.Context(), read(t, "{name: s, runs: [{name: a}]}"), Options{Run: run, Now: fixed()})
		if got[0].State != want {
			t.Errorf("%v: got %s, want %s", v, got[0].State, want)
		}
	}
}

func TestAnInterruptedControlHasNotFailed(t *testing.T) {
	for _, bug := range []string{"none", "stale"} {
		ctx, interrupt := context.WithCancel(t.Context())
		run := func(ctx context.Context, t faultline.Test) (faultline.Run, error) {
			interrupt()
			return played(ctx, t)
		}
		s := read(t, "{name: s, runs: [{bug: "+bug+", expect: {anomalies: lost}}]}")
		if got := Execute(ctx, s, Options{Run: run, Now: fixed()}); got[0].State != Skipped {
			t.Errorf("%s: got %s", bug, got[0].State)
		}
	}
}

func TestAReleaseReplacesVersionAndImageTogether(t *testing.T) {
	s := Suite{Cases: []Case{{Test: faultline.Test{Image: "own"}}}}
	for r, want := range map[Release]string{{Version: "1"}: "1", {Image: "new"}: "new", {Bug: "-bug"}: "own-bug"} {
		other, err := s.With(r)
		if err != nil {
			t.Fatal(err)
		}
		if got := other.Cases[0].Test; got.Version+got.Image+got.Bug != want {
			t.Errorf("%+v: got %v", r, got)
		}
	}
}

func TestACaseIsLostOnlyByItsOwnEndedRuns(t *testing.T) {
	x := execution{s: Suite{Cases: []Case{{Of: 4, Need: 3}}}}
	x.outcomes = []Outcome{{State: Waiting}, {State: Running}, {State: Expected}, {State: Unexpected}, {Case: 1}}
	if x.lost(0) {
		t.Error("three runs can still pass")
	}
	x.outcomes[0].State = Undecided
	if !x.lost(0) {
		t.Error("only two runs can still pass")
	}
}

func TestFailFastGoesOnAfterACaseWithoutAVerdict(t *testing.T) {
	for second, want := range map[string]int{"none": 2, "stale": 1} {
		s, err := Read(strings.NewReader("{name: s, runs: [{bug: unknown}, {bug: "+second+"}]}"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		m := Sum(s, Execute(t.Context(), s, Options{Run: played, Now: fixed(), FailFast: true}))
		if got := m.Conclusion(); got.ExitCode != want {
			t.Errorf("got %+v; want the exit code %d", got, want)
		}
	}
}

func TestRepetitionsCountUpFromTheSeedOfTheirCase(t *testing.T) {
	if got := SeedOf(1, Case{Test: faultline.Test{Seed: 7}}, 2); got != 9 {
		t.Errorf("got %d", got)
	}
}

func TestOnlyACaseThatMustBeValidToleratesKnownBugs(t *testing.T) {
	r := rundir.Results{Verdict: checker.Invalid, Classes: []rundir.ClassCount{{Class: anomaly.KnownBug}}}
	if (Expect{Verdict: checker.Unknown, KnownBugs: AllBugs}).Met(r) {
		t.Error("a known bug stands for an unknown verdict")
	}
	if _, err := Read(strings.NewReader("{name: s, runs: [{expect: {known-bugs: some}}]}"), "s.yaml"); err == nil {
		t.Error("any value is accepted")
	}
}

func TestTheLongestCaseGetsItsShardFirst(t *testing.T) {
	simulated := Case{Of: 2, Test: faultline.Test{On: "sim"}}
	s := Suite{Cases: []Case{simulated, simulated, {Of: 2}}}
	first := s.Shard(1, 2).Cases
	if len(first) != 1 || first[0].Time() != 26*time.Second || simulated.Time() != 2*time.Second {
		t.Errorf("the first shard has %v", first)
	}
	if s.Validate(faultline.Lab{}) == nil {
		t.Error("a lab without systems can run the cases")
	}
}

func TestAModelIsExpectedOnlyOnce(t *testing.T) {
	const text = "name: s\nruns: [{name: one, expect: {serializable: valid, ladder: {serializable: invalid}}}]\n"
	_, err := Read(strings.NewReader(text), "s.yaml")
	if err == nil || !strings.Contains(err.Error(), "serializable is given twice") {
		t.Errorf("got %v", err)
	}
}

func TestALevelIsStoredAsItsOption(t *testing.T) {
	s, err := Read(strings.NewReader("{name: s, runs: [{level: sequential}]}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if test := s.Cases[0].Test; test.Level != "" || test.Options["level"] != "sequential" {
		t.Errorf("got %+v", test)
	}
}
