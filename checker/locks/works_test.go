package locks_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
)

type fields = map[string]any

// losing returns a hold from 10 to 100, whose holder has reported a loss at some time.
func losing(at int64) []checkertest.Row {
	rows := heldBy(0, 10, 100, fields{})
	rows[1].Out = fields{"owner": "o0", "lost_ns": at}
	return rows
}

// nesting returns a hold from 10 to 100 with a lease of 80, and a nested acquire in it.
func nesting(outcome history.Type, returned int64) []checkertest.Row {
	rows := heldBy(0, 10, 100, fields{"ttl_ns": int64(80)})
	inner := rows[0]
	inner.F, inner.Invoke, inner.Return, inner.Type = locks.NestedAcquire, 20, returned, outcome
	return slices.Insert(rows, 1, inner)
}

func TestALockMustWorkWithoutFaults(t *testing.T) {
	renews := locks.WorkOptions{Renews: true}
	for name, c := range map[string]struct {
		rows    []checkertest.Row
		options locks.WorkOptions
		want    string
	}{
		"a plain hold":                   {heldBy(0, 10, 100, fields{}), renews, ""},
		"a loss":                         {losing(50), renews, locks.FalseLoss},
		"a loss without renewals":        {losing(50), locks.WorkOptions{}, ""},
		"a loss during the release":      {losing(100), renews, ""},
		"a loss to another holder":       {append(losing(50), heldBy(1, 40, 60, fields{})...), renews, ""},
		"another holder after the loss":  {append(losing(50), heldBy(1, 70, 90, fields{})...), renews, locks.FalseLoss},
		"a nested acquire":               {nesting(history.OK, 21), renews, ""},
		"a refused nested acquire":       {nesting(history.Fail, 21), renews, locks.AcquireError},
		"a holder that waits for itself": {nesting(history.OK, 90), renews, locks.AcquireError},
		"a loss beside another of 2 permits": {
			append(losing(50), heldBy(1, 40, 60, fields{})...),
			locks.WorkOptions{Renews: true, Permits: 2},
			locks.FalseLoss,
		},
	} {
		h := checkertest.History(c.rows)
		r := locks.Works(c.options).Check(t.Context(), h)
		if (r.Verdict == checker.Valid) != (c.want == "") || c.want != "" && r.Totals[c.want].Count != 1 {
			t.Errorf("%s: %v, %v", name, r.Verdict, r.Totals)
		}
		c.options.Delayed = func(time.Duration) bool { return true }
		r = locks.Works(c.options).Check(t.Context(), h)
		if len(r.Anomalies) > 0 || (r.Verdict == checker.Unknown) != (c.want != "") {
			t.Errorf("%s, after a delay: %v, %v", name, r.Verdict, r.Totals)
		}
	}
}

func TestOnlyAnErrorOfTheProgramIsAnAcquireError(t *testing.T) {
	for raised, want := range map[bool]int{true: 1, false: 0} {
		out := fields{locks.Raised: raised}
		step := checkertest.Step{F: locks.Acquire, Inv: 1, Ret: 50, Type: history.Info, Out: out}
		r := locks.Works(locks.WorkOptions{}).Check(t.Context(), checkertest.HistoryOf(t, []checkertest.Step{step}))
		if r.Totals[locks.AcquireError].Count != want {
			t.Errorf("raised %t: %v", raised, r.Totals)
		}
	}
}

func TestAHolderMustNoticeAVisitorThatHasLeft(t *testing.T) {
	for _, c := range []struct {
		visits bool
		until  int64
		want   int
	}{{true, 600, 1}, {true, 599, 0}, {false, 900, 0}} {
		holder := heldBy(0, 1, c.until, fields{"renews": true, "ttl_ns": int64(100)})
		visitor := heldBy(1, 500, 510, fields{"renews": true, "ttl_ns": int64(100)})
		visitor[1].In = fields{"owner": "o1", locks.Visits: c.visits}
		r := locks.New(locks.Options{}).Check(t.Context(), checkertest.History(append(holder, visitor...)))
		if r.Totals[locks.UnnoticedLoss].Count != c.want {
			t.Errorf("%+v: %v", c, r.Totals)
		}
	}
}

func TestOnlyASuccessfulNestedOperationKeepsTheHold(t *testing.T) {
	verdicts := map[history.Type]checker.Verdict{history.OK: checker.Invalid, history.Fail: checker.Valid}
	for outcome, want := range verdicts {
		rows := append(nesting(outcome, 21), heldBy(1, 40, 60, fields{})...)
		if r := locks.New(locks.Options{}).Check(t.Context(), checkertest.History(rows)); r.Verdict != want {
			t.Errorf("%v: %v", outcome, r.Verdict)
		}
	}
}
