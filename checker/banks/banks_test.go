package banks_test

import (
	"context"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
)

// step is an operation that takes 1 ms; the next one begins 1 ms later.
type step struct {
	f     string
	node  string
	value map[string]any
	typ   history.Type
}

func check(t *testing.T, level string, steps ...step) checker.Result {
	t.Helper()
	var events []history.Event
	for i, s := range steps {
		e := history.Event{Time: time.Duration(2*i) * time.Millisecond, F: s.f, Node: s.node, Process: history.Process(i), Value: s.value}
		if s.f == banks.Read {
			e.Value = nil
		}
		done := e
		done.Time, done.Type, done.Value = e.Time+time.Millisecond, s.typ, s.value
		events = append(events, e, done)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	r := banks.New(level).Check(t.Context(), h)
	if d, _ := r.Detail.(banks.Results); d.Expected != level {
		t.Errorf("the details are %v, expected the level %s", r.Detail, level)
	}
	return r
}

func TestReads(t *testing.T) {
	t.Parallel()
	open := step{banks.Open, "n1", map[string]any{"a": int64(10), "b": int64(0)}, history.OK}
	read := func(node string, a, b any) step {
		return step{banks.Read, node, map[string]any{"a": a, "b": b}, history.OK}
	}
	unknown := open
	unknown.typ = history.Info
	for name, c := range map[string]struct {
		level string
		steps []step
		want  string // the anomaly, "" if there is none
	}{
		"a transfer":                         {txn.Serializable, []step{open, read("n1", int64(7), int64(3))}, ""},
		"money appears":                      {txn.Serializable, []step{open, read("n1", int64(10), int64(3))}, banks.WrongTotal},
		"a sum that overflows":               {txn.ReadCommitted, []step{open, read("n1", int64(math.MaxInt64), int64(11))}, banks.WrongTotal},
		"a balance that is text":             {txn.ReadCommitted, []step{open, read("n1", int64(10), "5.0")}, banks.WrongTotal},
		"which weak levels allow":            {txn.ReadCommitted, []step{open, read("n1", int64(10), int64(3))}, ""},
		"a debt":                             {txn.Serializable, []step{open, read("n1", int64(11), int64(-1))}, banks.NegativeValue},
		"another account":                    {txn.Serializable, []step{open, {banks.Read, "n1", map[string]any{"a": int64(10), "b": int64(0), "c": int64(0)}, history.OK}}, banks.UnexpectedKey},
		"one account only":                   {txn.Serializable, []step{open, read("n1", int64(10), nil)}, banks.NilBalance},
		"no account yet":                     {txn.Serializable, []step{read("n1", nil, nil), open, read("n1", int64(10), int64(0))}, ""},
		"no account, in an old state":        {txn.Serializable, []step{open, read("n1", nil, nil), read("n1", int64(10), int64(0))}, ""},
		"no account, but states are current": {txn.StrictSerializable, []step{open, read("n1", nil, nil), read("n1", int64(10), int64(0))}, banks.NilBalance},
		"no account at any node in the end":  {txn.ReadCommitted, []step{open, read("n1", int64(10), int64(0)), read("n1", nil, nil)}, banks.NilBalance},
		"no account at one node in the end":  {txn.ReadCommitted, []step{open, read("n1", nil, nil), read("n2", int64(10), int64(0))}, ""},
		"perhaps they were never created":    {txn.StrictSerializable, []step{unknown, read("n1", nil, nil)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := check(t, c.level, c.steps...)
			found := slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Name == c.want })
			if (r.Verdict == checker.Valid) != (c.want == "") || found != (c.want != "") {
				t.Errorf("%v, want %q", r, c.want)
			}
		})
	}
	if r := check(t, txn.Serializable, read("n1", int64(10), int64(0))); r.Verdict != checker.Unknown {
		t.Errorf("%v without an operation that creates the accounts", r)
	}
}

// TestTimeLimit checks that the time limit ends a check.
func TestTimeLimit(t *testing.T) {
	t.Parallel()
	h, err := history.Of(
		history.Event{F: banks.Open, Value: map[string]any{"a": int64(1)}},
		history.Event{F: banks.Open, Value: map[string]any{"a": int64(1)}, Type: history.OK, Time: 1},
	)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := banks.New(txn.Serializable).Check(ctx, h); r.Verdict != checker.Unknown || r.Reason != "the time limit was reached" {
		t.Errorf("%v", r)
	}
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, banks.New(txn.Serializable), func(i int64) (f string, in, out any) {
		balances := map[string]any{"a": int64(1)}
		if i == 0 {
			return banks.Open, balances, balances
		}
		return banks.Read, nil, balances
	})
}
