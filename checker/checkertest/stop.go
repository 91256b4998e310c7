package checkertest

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Sequence returns operation i of a long, correct history, with its input and output.
type Sequence func(i int64) (f string, in, out any)

// Register is a Sequence of writes and reads.
func Register(i int64) (f string, in, out any) {
	if i%2 == 0 {
		return "write", i, i
	}
	return "read", nil, i - 1
}

// Stops checks that a checker returns soon after its context is canceled, gives no verdict, and leaves
// no goroutines. Pass a nil Sequence for a checker that never finishes by itself.
func Stops(t *testing.T, c checker.Checker, s Sequence) {
	t.Helper()
	run := func(h *history.History, last int64) (r checker.Result, looks int64) {
		synctest.Test(t, func(t *testing.T) { // returns only after all goroutines have exited
			ctx := &ending{Context: t.Context(), done: make(chan struct{})}
			ctx.last.Store(last)
			r, looks = c.Check(ctx, h), ctx.looks.Load()
		})
		return r, looks
	}
	var h *history.History
	ends := []int64{1}
	if s == nil {
		h = Long(t, Register)
	} else {
		h = Long(t, s)
		r, looks := run(h, 1<<62)
		if r.Verdict == checker.Invalid || strings.Contains(r.Reason, checker.TimeLimit) {
			t.Fatalf("the complete check says %v", r)
		}
		if looks > 1 {
			ends = append(ends, looks/2, looks)
		}
	}
	for _, last := range ends {
		r, looks := run(h, last)
		if (r.Verdict != checker.Unknown || r.Reason == "") && c.Name() != "ladder" { // the checker "ladder" only measures
			t.Errorf("after a look at the context: %v", r)
		}
		if more := looks - last; more > 10 {
			t.Errorf("the checker looked at the context %d times after its end", more)
		}
	}
}

// Long returns a history with the first 5,000 operations of s.
func Long(t *testing.T, s Sequence) *history.History {
	t.Helper()
	var b history.Builder
	for i := range int64(5000) {
		f, in, out := s(i)
		e := history.Event{Index: int(2 * i), Time: time.Duration(2 * i), Process: history.Process(i % 5), F: f, Key: "k", Node: "n1", Value: in}
		done := e
		done.Index, done.Time, done.Type, done.Value, done.Version = e.Index+1, e.Time+1, history.OK, out, i/2+1
		if err := b.Add(e); err != nil {
			t.Fatal(err)
		}
		if err := b.Add(done); err != nil {
			t.Fatal(err)
		}
	}
	return b.History(true)
}

// ending is a context that is canceled after a given number of calls to Err.
type ending struct {
	context.Context //nolint:containedctx // it is one

	looks, last atomic.Int64
	done        chan struct{}
}

func (e *ending) Done() <-chan struct{} { return e.done }

func (e *ending) Err() error {
	n := e.looks.Add(1)
	if n == e.last.Load() {
		close(e.done)
	}
	if n >= e.last.Load() {
		return context.Canceled
	}
	return nil
}
