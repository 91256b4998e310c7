package checkertest

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// Step is one operation in the input of Ordered and HistoryOf.
type Step struct {
	F        string
	In, Out  any // arguments and results
	Type     history.Type
	Inv, Ret time.Duration
}

// Ordered reports whether the steps can be put in an order that is legal for their object, such as
// a queue. It tries all orders, so it is slow, but easy to understand. Tests use it as a reference
// for the real checkers.
//
// Ordered ignores failed steps, and may ignore steps with an unknown outcome. apply returns the
// state after a step, or false if the step is impossible.
func Ordered(left []Step, state string, apply func(state string, s Step) (next string, ok bool)) bool {
	over, needed := history.Forever, false
	for _, s := range left {
		if s.Type == history.OK {
			over, needed = min(over, s.Ret), true
		}
	}
	if !needed {
		return true
	}
	for i, s := range left {
		if s.Type == history.Fail || s.Inv > over {
			continue
		}
		next, ok := apply(state, s)
		if ok && Ordered(slices.Delete(slices.Clone(left), i, i+1), next, apply) {
			return true
		}
	}
	return false
}

// HistoryOf returns a history with these steps, on one key. Each step has its own process.
func HistoryOf(tb testing.TB, steps []Step) *history.History {
	tb.Helper()
	var ops []history.Event
	for p, s := range steps {
		inv := history.Event{Process: history.Process(p), Type: history.Invoke, F: s.F, Key: "k", Time: s.Inv, Value: s.In}
		done := inv
		done.Type, done.Time, done.Value = s.Type, s.Ret, s.Out
		ops = append(ops, inv, done)
	}
	slices.SortStableFunc(ops, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(ops...)
	if err != nil {
		tb.Fatal(err)
	}
	return h
}
