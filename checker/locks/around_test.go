package locks

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// TestAround checks that the end of a hold depends only on the operations around it, even if several
// processes use the same owner.
func TestAround(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(5, 6))
	holds, early := 0, 0
	for range 5000 {
		var b history.Builder
		open := map[int]history.Event{}
		now := time.Duration(0)
		for index := range 24 {
			now += time.Duration(100 * rng.IntN(3)) // the history keeps equal times apart by a nanosecond
			p := rng.IntN(3)
			e, isOpen := open[p]
			if isOpen {
				delete(open, p)
				e.Type = []history.Type{history.OK, history.OK, history.OK, history.Fail}[rng.IntN(4)]
				if e.F == Acquire && e.Type == history.OK && rng.IntN(2) == 0 {
					e.Value = map[string]any{"owner": "o", "lease_ns": int64(100 * rng.IntN(9))}
				}
				if e.F == Update && rng.IntN(4) == 0 {
					e.Value = map[string]any{"owner": "o", "lost_ns": int64(now + 50)}
				}
			} else {
				e = history.Event{Process: history.Process(p), F: []string{Acquire, Acquire, Release, Update, Lost}[rng.IntN(5)], Key: "x", Value: map[string]any{"owner": "o"}}
				open[p] = e
			}
			e.Index, e.Time = index, now
			if err := b.Add(e); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History(true)
		j := job{h: h}
		j.read()
		var o owner
		for _, g := range j.ops {
			o.add(g)
		}
		for _, g := range j.ops {
			if g.f != Acquire || g.typ != history.OK {
				continue
			}
			near := o.around(h, g)
			got, want := j.endOf(g, near), j.endOf(g, o.ops)
			if got.at != want.at || got.why != want.why {
				t.Fatalf("the hold acquired by operation %d ended at %v %s, want %v %s, of\n%+v", g.op, got.at, got.why, want.at, want.why, o.ops)
			}
			if holds++; len(near) < len(o.ops) {
				early++
			}
		}
	}
	if early < holds/2 {
		t.Errorf("only %d of %d holds end before the history", early, holds)
	}
}

// TestManyHoldsOfOneOwner checks that the time limit is respected and that the check is not
// quadratic in the number of holds. If it were, the test would time out.
func TestManyHoldsOfOneOwner(t *testing.T) {
	t.Parallel()
	var b history.Builder
	index := 0
	for i := range 100_000 {
		e := history.Event{F: []string{Acquire, Update, Release}[i%3], Key: "x", Value: map[string]any{"owner": "o"}}
		for _, typ := range []history.Type{history.Invoke, history.OK} {
			e.Index, e.Time, e.Type = index, time.Duration(index)*time.Microsecond, typ
			if err := b.Add(e); err != nil {
				t.Fatal(err)
			}
			index++
		}
	}
	h := b.History(true)
	if r := New(Options{}).Check(t.Context(), h); r.Verdict != checker.Valid || r.Figures["holds"] < 33_000 {
		t.Errorf("got %v with %v holds", r, r.Figures["holds"])
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := New(Options{}).Check(ctx, h); r.Verdict != checker.Unknown || r.Reason != "the time limit was reached" {
		t.Errorf("after the time limit: %v", r)
	}
}

// TestManyHoldsAtOnce checks that only the overlaps that are described take memory, since there can be as
// many as pairs of holds.
func TestManyHoldsAtOnce(t *testing.T) {
	const clients = 1000
	var events []history.Event
	for _, f := range []string{Acquire, Release} {
		for _, typ := range []history.Type{history.Invoke, history.OK} {
			for p := range history.Process(clients) {
				e := history.Event{Time: time.Duration(len(events)), Process: p, Type: typ, F: f, Key: "x", Value: map[string]any{"owner": fmt.Sprint(p)}}
				events = append(events, e)
			}
		}
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r := New(Options{}).Check(t.Context(), h)
	runtime.ReadMemStats(&after)
	if n := r.Totals[DoubleHold].Count; n != clients*(clients-1)/2 || len(r.Anomalies) != checker.MaxAnomalies {
		t.Errorf("%d overlaps, of which %d are described", n, len(r.Anomalies))
	}
	if grew := after.TotalAlloc - before.TotalAlloc; grew > 50<<20 {
		t.Errorf("the check allocated %d MB", grew>>20)
	}
}
