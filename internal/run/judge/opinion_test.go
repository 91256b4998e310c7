package judge

import (
	"context"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads/register"
)

func TestSecondOpinion(t *testing.T) {
	t.Parallel()
	h, err := checkertest.Parse(`
p1 x: write 1 |-|
p2 x: read 1      |-|
p3 y: write 1 |-|
p4 y: read nil    |-|`)
	if err != nil {
		t.Fatal(err)
	}
	right := linear.Check(t.Context(), h, model.CASRegister())
	blamesX := checker.Result{Checker: "linear", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Name: "stale-read", Key: "x"}}}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		ours    checker.Result
		late    bool
		verdict checker.Verdict
		says    string
	}{
		"agreement":          {right, false, checker.Invalid, "Porcupine confirms that 1 of 2 keys is not linearizable."},
		"a missed violation": {checker.Result{Checker: "linear", Verdict: checker.Valid}, false, checker.Unknown, "disagrees on 1 of 2 keys, which is a bug in faultline"},
		"a false alarm":      {blamesX, false, checker.Unknown, "disagrees on 1 of 2 keys"},
		"no time":            {right, true, checker.Invalid, "did not finish any key"},
	} {
		var res rundir.Results
		if err := res.Add(c.ours); err != nil {
			t.Fatal(err)
		}
		SecondOpinion(map[bool]context.Context{false: t.Context(), true: ended}[c.late], rundir.Test{Model: "cas-register"}, h, &res)
		if res.Verdict != c.verdict || res.Porcupine == nil || !strings.Contains(res.Porcupine.String(), c.says) {
			t.Errorf("%s: got %v and %v, expected %v and %q", name, res.Verdict, res.Porcupine, c.verdict, c.says)
		}
	}
}

// TestOpinionOnOtherPromises runs the checkers of each promise, and then Porcupine.
func TestOpinionOnOtherPromises(t *testing.T) {
	t.Parallel()
	const twoHolders = `
p1 acquire owner=a lease=2 |-|
p2 acquire owner=b            |-|
p1 release owner=a                |-|
p2 release owner=b                   |-|`
	const staleRead = `
p1 write 1 |-|
p1 read nil    |-|`
	const freshRead = `
p1 write 1 |-|
p1 read 1      |-|`
	sequential := checker.Promise{Checked: checker.Guarantee{Model: "sequential", Scope: checker.PerClient}}
	for _, c := range []struct {
		model   string
		promise checker.Promise
		history string
		says    string
	}{
		{"lock", checker.Promise{Lock: "exclusion"}, twoHolders, "confirms that the only key is not linearizable."},
		{"lock", checker.Promise{Lock: "exclusion-within-lease"}, strings.Replace(twoHolders, "lease=2", "lease=3", 1), "finds the only key linearizable as a lock."},
		{"cas-register", sequential, staleRead, "finds that the only key is not linearizable. The verdict is about a weaker promise."},
		{"cas-register", sequential, freshRead, "finds the only key linearizable."},
	} {
		h, err := checkertest.Parse(c.history)
		if err != nil {
			t.Fatal(err)
		}
		ours := linear.Check(t.Context(), h, model.CASRegister())
		if c.model == "lock" {
			ours = locks.New(locks.OptionsOf(c.promise)).Check(t.Context(), h)
		}
		var res rundir.Results
		if err := res.Add(ours); err != nil {
			t.Fatal(err)
		}
		SecondOpinion(t.Context(), rundir.Test{Model: c.model, Promise: c.promise}, h, &res)
		if res.Verdict != ours.Verdict || res.Porcupine == nil || !strings.Contains(res.Porcupine.String(), c.says) {
			t.Errorf("%s with %+v: got %v and %v, expected %v and %q", c.model, c.promise, res.Verdict, res.Porcupine, ours.Verdict, c.says)
		}
	}
}

func TestADisagreementConcernsOnlyItsKey(t *testing.T) {
	t.Parallel()
	on := func(key string) []crosscheck.Violation { return []crosscheck.Violation{{Key: key}} }
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	for name, c := range map[string]struct {
		opinion            rundir.SecondOpinion
		logs, first, whole checker.Verdict
	}{
		"nine confirmed keys":     {rundir.SecondOpinion{Agreed: 9, Legal: 1, Illegal: 9}, valid, invalid, invalid},
		"one among legal keys":    {rundir.SecondOpinion{Agreed: 9, Legal: 9, Illegal: 1}, valid, invalid, invalid},
		"a confirmed witness":     {rundir.SecondOpinion{Agreed: 1, Legal: 9, Violations: on("y")}, valid, invalid, invalid},
		"only legal keys":         {rundir.SecondOpinion{Agreed: 9, Legal: 10}, valid, unknown, unknown},
		"illegal for one checker": {rundir.SecondOpinion{Agreed: 8, Legal: 9, Illegal: 1}, valid, unknown, unknown},
		"a panic in the logs":     {rundir.SecondOpinion{Legal: 1}, invalid, unknown, invalid},
	} {
		res := rundir.Results{
			Verdict:   invalid,
			Checks:    []rundir.Check{{Checker: "linear", Verdict: invalid}, {Checker: "logs", Verdict: c.logs}},
			Anomalies: []rundir.Anomaly{{Checker: "linear", Anomaly: checker.Anomaly{Key: "x"}}},
			Ladder:    map[string]checker.Verdict{"linearizable": invalid},
		}
		c.opinion.Disagreed = []string{"x"}
		recordOpinion(c.opinion, &res)
		if res.Verdict != c.whole || res.Checks[0].Verdict != c.first || res.Ladder["linearizable"] != c.first {
			t.Errorf("%s: got %v, with %v and %v", name, res.Verdict, res.Checks, res.Ladder)
		}
	}
}

func TestPorcupineChecksAllKeysWhateverWasChecked(t *testing.T) {
	const fresh, stale = "1 n1 write k 1; 2 n1 read k 1; 1 n1 write j 1", "1 n1 write k 1; 2 n1 read k null; 1 n1 write j 1"
	unknown := func(r *rundir.Results) { r.Checks[0].Verdict = checker.Unknown }
	limited := func(r *rundir.Results) { r.Limitations, r.Anomalies = make([]rundir.Anomaly, 1), nil }
	until := func(r *rundir.Results) { r.Consistency.Level.Until = "crash" }
	other := func(name string, ops ...int) func(*rundir.Results) {
		return func(r *rundir.Results) {
			until(r)
			r.Anomalies = []rundir.Anomaly{{Checker: "other", Anomaly: checker.Anomaly{Name: name, Key: "k", Ops: ops}}}
		}
	}
	for i, c := range []struct {
		text    string
		change  func(*rundir.Results)
		illegal int
		drawn   string // the anomaly of the first violation
		weaker  bool
	}{
		{fresh, func(*rundir.Results) {}, 0, "", false},
		{fresh, unknown, 0, "", false},
		{stale, unknown, 1, "lost-write", false},
		{fresh, limited, 0, "", true},
		{stale, limited, 1, "lost-write", true},
		{fresh, until, 0, "", true},
		{stale, until, 1, "lost-write", true},
		{stale, other("diverged", 0, 4), 1, "diverged", true},
		{stale, other("diverged"), 1, "lost-write", true},
		{stale, other("version-conflict", 0, 4), 1, "lost-write", true},
	} {
		e := evidenceOf(t, c.text)
		res := judged(t, register.Workload(), e)
		c.change(&res)
		before := res.Verdict
		SecondOpinion(t.Context(), rundir.Test{Model: "other"}, e.History, &res)
		if res.Porcupine != nil {
			t.Fatalf("without a model: got %v", res.Porcupine)
		}
		SecondOpinion(t.Context(), rundir.Test{Model: "cas-register"}, e.History, &res)
		o, drawn := res.Porcupine, ""
		if len(o.Violations) > 0 {
			drawn = o.Violations[0].Anomaly
		}
		if o.Keys != 2 || o.Illegal != c.illegal || o.Legal != 2-c.illegal || drawn != c.drawn || o.Weaker != c.weaker {
			t.Errorf("case %d: got %#v", i, *o)
		}
		if res.Verdict != before || o.OtherRules {
			t.Errorf("case %d: the verdict has changed from %v to %v, with %#v", i, before, res.Verdict, *o)
		}
	}
}

func TestPorcupineHasNoOperationsToCheck(t *testing.T) {
	e := evidenceOf(t, "")
	res := judged(t, register.Workload(), e)
	SecondOpinion(t.Context(), rundir.Test{Model: "cas-register"}, e.History, &res)
	if res.Porcupine.NotRun == "" {
		t.Errorf("got %#v", *res.Porcupine)
	}
}

func TestTheVerdictWithPorcupineAsTheEngine(t *testing.T) {
	t.Parallel()
	invalid := func(name string) checker.Result {
		return checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Name: name, Key: "x"}}}
	}
	valid, open := checker.Result{Verdict: checker.Valid}, checker.Result{Reason: "no client acquired a lock"}
	for name, c := range map[string]struct {
		own    checker.Result
		answer crosscheck.Answer
		want   checker.Verdict
		reason string
	}{
		"all keys are legal":   {valid, crosscheck.Answer{Keys: 2, Legal: 2, Agreed: 2}, checker.Valid, ""},
		"an undecided key":     {valid, crosscheck.Answer{Keys: 2, Legal: 1, Agreed: 1}, checker.Unknown, "did not decide 1 of 2 keys"},
		"no model fits":        {valid, crosscheck.Answer{NotRun: "of this"}, checker.Unknown, "because of this"},
		"a disagreement":       {valid, crosscheck.Answer{Keys: 1, Illegal: 1, Disagreed: []string{"x"}}, checker.Unknown, "disagrees"},
		"a violation":          {invalid(locks.DoubleHold), crosscheck.Answer{Keys: 2, Illegal: 1, Agreed: 1}, checker.Invalid, ""},
		"an unconfirmed one":   {invalid(locks.DoubleHold), crosscheck.Answer{Keys: 1}, checker.Unknown, "did not decide 1 of 1 key"},
		"another rule":         {invalid(locks.StuckLock), crosscheck.Answer{Keys: 1, Legal: 1}, checker.Invalid, ""},
		"nothing was tested":   {open, crosscheck.Answer{Keys: 1, Legal: 1}, checker.Unknown, open.Reason},
		"only Porcupine knows": {open, crosscheck.Answer{Keys: 1, Illegal: 1}, checker.Invalid, ""},
	} {
		r := decided(rundir.Test{Model: "lock"}, c.own, c.answer)
		hasProof := len(r.Anomalies) > 0
		if r.Verdict != c.want || !strings.Contains(r.Reason, c.reason) || r.Engine != linear.Porcupine || hasProof != (c.want == checker.Invalid) {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

func TestAnomaliesOutsideOfPorcupinesModel(t *testing.T) {
	e := evidenceOf(t, "1 n1 write k 1; 2 n1 read k 1")
	e.History.Faults = append(e.History.Faults, faults.Violation("panic", nil, ""))
	res := judged(t, register.Workload(), e)
	SecondOpinion(t.Context(), rundir.Test{Model: "cas-register"}, e.History, &res)
	if !res.Porcupine.OtherRules {
		t.Errorf("got %+v", *res.Porcupine)
	}
	for promise, want := range map[locks.Promise]string{locks.FencedData: locks.LostUpdate, "exclusion": locks.DoubleHold} {
		test := rundir.Test{Model: "lock", Promise: checker.Promise{Lock: string(promise)}}
		for _, name := range []string{locks.LostUpdate, locks.DoubleHold, "stuck-lock"} {
			if violatesModel(test, name) != (name == want) {
				t.Errorf("%s: only %s violates the model; tried %s", promise, want, name)
			}
		}
	}
}
