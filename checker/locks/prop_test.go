package locks_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// stamped is an event without an index.
type stamped struct {
	at int
	op history.Event
}

// random returns a history of holds, each with its own owner and process: an acquire and
// possibly releases, the last of which may have an unknown outcome. There are few
// different times, so many are equal.
func random(rng *rand.Rand) []history.Event {
	var events []stamped
	for p := range 2 + rng.IntN(4) {
		owner := map[string]any{"owner": fmt.Sprint("o", p)}
		now := rng.IntN(12)
		add := func(f string, typ history.Type) {
			inv := now + rng.IntN(2)
			now = inv + 1 + rng.IntN(3)
			op := history.Event{Process: history.Process(p), F: f, Key: "x", Value: owner}
			events = append(events, stamped{inv, op})
			op.Type = typ
			events = append(events, stamped{now, op})
			now++
		}
		add(locks.Acquire, []history.Type{history.OK, history.OK, history.OK, history.Fail, history.Info}[rng.IntN(5)])
		if events[len(events)-1].op.Type != history.OK {
			continue
		}
		now += rng.IntN(4)
		last := []history.Type{history.OK, history.OK, history.Info}[rng.IntN(3)]
		if last == history.OK && rng.IntN(4) == 0 {
			add(locks.Release, history.Fail)
		}
		add(locks.Release, last)
	}
	return ordered(events)
}

// ordered returns the events by time.
func ordered(events []stamped) []history.Event {
	slices.SortStableFunc(events, func(a, b stamped) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(min(a.op.Type, 1), min(b.op.Type, 1)))
	})
	ops := make([]history.Event, len(events))
	for i, e := range events {
		e.op.Time = time.Duration(e.at) * time.Millisecond
		ops[i] = e.op
	}
	return ops
}

// The checker and the search for a legal order agree if every hold ends with exactly one successful
// release. Then only overlapping holds can be wrong.
func TestAgreesWithSearch(t *testing.T) {
	scope.Slow(t)
	rng := rand.New(rand.NewPCG(1, 2))
	invalid := 0
	for range 20000 {
		h, err := history.Of(random(rng)...)
		if err != nil {
			t.Fatal(err)
		}
		got := locks.New(locks.Options{}).Check(context.Background(), h)
		want := linear.New(linear.Options{Model: model.OwnerMutex(), Engine: linear.Search}).Check(context.Background(), h)
		if (got.Verdict == checker.Invalid) != (want.Verdict == checker.Invalid) {
			t.Fatalf("%v, the search says %v, of\n%s", got.Verdict, want.Verdict, lines(h))
		}
		for _, a := range got.Anomalies {
			invalid++
			if r := locks.New(locks.Options{}).Check(context.Background(), only(t, h, a.Ops)); r.Verdict != checker.Invalid {
				t.Fatalf("the witness %v is %v, of\n%s", a.Ops, r.Verdict, lines(h))
			}
		}
	}
	if invalid < 1000 {
		t.Errorf("only %d anomalies among 20,000 histories", invalid)
	}
}

// leased returns a history of holds with leases, in which owners update the data, learn of
// losses, and may invoke release several times.
func leased(rng *rand.Rand) []history.Event {
	var events []stamped
	for p := range 2 + rng.IntN(2) {
		now := rng.IntN(8)
		in := map[string]any{"owner": fmt.Sprint("o", p)}
		granted := map[string]any{"owner": fmt.Sprint("o", p), "lease_ns": int64(rng.IntN(8)) * int64(time.Millisecond)}
		for i, f := range append([]string{locks.Acquire}, []string{locks.Update, locks.Update, locks.Lost, locks.Release, locks.Release, locks.Release}[rng.IntN(4):][:rng.IntN(4)]...) {
			op := history.Event{Process: history.Process(p), F: f, Key: "x", Value: in}
			events = append(events, stamped{now, op})
			now += 1 + rng.IntN(4)
			op.Type = history.OK
			switch {
			case f == locks.Acquire:
				op.Value = granted
			case f != locks.Lost && i > 0:
				op.Type = []history.Type{history.OK, history.Fail, history.Fail, history.Info}[rng.IntN(4)]
				if op.Type == history.Fail && rng.IntN(2) == 0 {
					op.Observed = &history.Seen{Value: "other"}
				}
			}
			events = append(events, stamped{now, op})
			now += 1 + rng.IntN(4)
			if op.Type == history.Info {
				break
			}
		}
	}
	return ordered(events)
}

// A run may end before a holder can record that it respected its lease. So every prefix of
// a valid history must be valid.
func TestCutShort(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	check := func(ops []history.Event, p locks.Promise) (checker.Verdict, *history.History) {
		h, err := history.Of(ops...)
		if err != nil {
			t.Fatal(err)
		}
		return locks.New(locks.Options{Promise: p}).Check(context.Background(), h).Verdict, h
	}
	valid := 0
	for range 5000 {
		ops := leased(rng)
		for _, p := range []locks.Promise{locks.Exclusion, locks.WithinLease} {
			v, h := check(ops, p)
			if v != checker.Valid {
				continue
			}
			valid++
			for n := 1; n < len(ops); n++ {
				if v, _ := check(ops[:n], p); v == checker.Invalid {
					t.Fatalf("%s: valid, but its first %d events are invalid:\n%s", p, n, lines(h))
				}
			}
		}
	}
	if valid < 1000 || valid > 9000 {
		t.Errorf("%d of 10,000 histories are valid", valid)
	}
}

func lines(h *history.History) string {
	text := ""
	for i := range h.Len() {
		o := h.Operation(i)
		text += fmt.Sprintf("%d: process %d %s %v, %v to %v: %v\n", o.Index, o.Process, o.F, o.In, o.Invoke, o.Done, o.Type)
	}
	return text
}

// only returns the part of h with the given operations.
func only(t *testing.T, h *history.History, ops []int) *history.History {
	t.Helper()
	type placed struct {
		at int
		op history.Event
	}
	var events []placed
	for _, index := range ops {
		o := h.Operation(h.At(index))
		op := history.Event{Time: o.Invoke, Process: o.Process, Type: history.Invoke, F: o.F, Key: o.Key, Value: o.In}
		events = append(events, placed{o.Index, op})
		if o.Ret >= 0 {
			op.Time, op.Type, op.Value, op.Observed = o.Done, o.Type, o.Out, o.Observed
			events = append(events, placed{o.Ret, op})
		}
	}
	slices.SortFunc(events, func(a, b placed) int { return cmp.Compare(a.at, b.at) })
	list := make([]history.Event, len(events))
	for i, e := range events {
		list[i] = e.op
	}
	part, err := history.Of(list...)
	if err != nil {
		t.Fatal(err)
	}
	return part
}
