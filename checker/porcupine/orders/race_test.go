package orders_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/usermodels"
)

// within searches for at most some steps of the model.
func within(t *testing.T, steps int, p orders.Problem) orders.Result {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	step := p.Step
	p.Step = func(state any, call int, upcoming orders.Upcoming) (any, bool) {
		if steps--; steps == 0 {
			cancel()
		}
		return step(state, call, upcoming)
	}
	return p.Find(ctx, 0)
}

// additions has timeouts that add 1, 2, 3 and so on to a sum, and then some reads, one after the other.
func additions(timeouts int, reads ...int) orders.Problem {
	p := orders.Problem{Init: 0, Step: func(sum any, call int, _ orders.Upcoming) (any, bool) {
		if call < timeouts {
			return sum.(int) + call + 1, true
		}
		return sum, sum == reads[call-timeouts]
	}}
	for range timeouts {
		p.Spans = append(p.Spans, orders.Span{To: history.Forever})
	}
	for i := range time.Duration(len(reads)) {
		p.Spans = append(p.Spans, orders.Span{From: 2*i + 1, To: 2*i + 2})
	}
	return p
}

func TestMergedOrdersRefuteWhatExactOnesCannot(t *testing.T) {
	t.Parallel()
	const timeouts, steps = 30, 1_000_000
	p := additions(timeouts, 40, 100, 99)
	r := within(t, steps, p)
	if r.Verdict != checker.Invalid {
		t.Fatalf("got %v: %v", r.Verdict, r.Err)
	}
	if w := p.Witness(t.Context(), r); w.Culprit != timeouts+2 || w.IsMerged {
		t.Errorf("got %+v; want the last read after a real order", w)
	}
}

// Either 3 or 1 and 2 give the first sum. Their merged order has used neither, so it can reach the second sum with 3 and 2.
func TestTheExactSearchRefutesWhatMergedOrdersLetPass(t *testing.T) {
	t.Parallel()
	p := additions(3, 3, 8)
	if r := p.Only(orders.Merging).Find(t.Context(), 0); r.Verdict != checker.Unknown {
		t.Errorf("merged orders gave %v", r.Verdict)
	}
	if r := p.Beginning(orders.Merging, 0).Find(t.Context(), 0); r.Verdict != checker.Invalid {
		t.Errorf("all searches together gave %v", r.Verdict)
	}
}

// No real order has a sum above that of all timeouts, but merged orders do.
func TestAModelNeedNotExpectTheStatesOfMergedOrders(t *testing.T) {
	t.Parallel()
	const timeouts, most = 10, 55
	p := additions(timeouts, most+1)
	step, hasPanicked := p.Step, false
	p.Step = func(sum any, call int, upcoming orders.Upcoming) (any, bool) {
		if sum.(int) > most {
			hasPanicked = true
			panic("impossible")
		}
		return step(sum, call, upcoming)
	}
	if r := p.Beginning(orders.Diving, 100).Find(t.Context(), 0); r.Verdict != checker.Invalid || !hasPanicked {
		t.Errorf("got %v; the model has panicked: %v", r.Verdict, hasPanicked)
	}
}

// The calls take effect in the order of their invocations, and return in the opposite one. Only the last read shows that.
func TestWhatPorcupineAcceptsAtOnceIsAccepted(t *testing.T) {
	t.Parallel()
	const calls, steps = 20, 100_000
	p := orders.Problem{Init: ""}
	want := ""
	for call := range time.Duration(calls) {
		p.Spans, want = append(p.Spans, orders.Span{From: call, To: 2*calls - call}), want+string(rune('a'+call))
	}
	p.Spans = append(p.Spans, orders.Span{From: 3 * calls, To: 3 * calls})
	p.Step = func(list any, call int, _ orders.Upcoming) (any, bool) {
		return list.(string) + string(rune('a'+call)), call < calls || list == want
	}
	if r := within(t, steps, p); r.Verdict != checker.Valid || !r.IsByPorcupine {
		t.Errorf("got %+v", r)
	}
}

func TestATraceFindsOrdersOfManyClientsThatADiveMisses(t *testing.T) {
	t.Parallel()
	const steps = 100_000
	all := usermodels.All()
	bank := all[slices.IndexFunc(all, func(s usermodels.Subject) bool { return s.Name == "bank" })]
	found := map[orders.Strategy]int{}
	for seed := range uint64(6) {
		ops := bank.History(usermodels.Shape{Operations: 400, Clients: 14, Seed: seed})
		p := orders.Problem{Init: bank.Model.Init(), Equal: bank.Model.Equal, Hash: bank.Model.Hash}
		p.Step = func(state any, call int, _ orders.Upcoming) (any, bool) {
			legal, next := bank.Model.Step(state, ops[call].Input, ops[call].Output)
			return next, legal
		}
		for _, op := range ops {
			p.Spans = append(p.Spans, orders.Span{From: time.Duration(op.Call), To: time.Duration(op.Return)})
		}
		for _, s := range []orders.Strategy{orders.Diving, orders.Tracing} {
			if within(t, steps, p.Only(s)).Verdict == checker.Valid {
				found[s]++
			}
		}
	}
	if found[orders.Tracing] <= found[orders.Diving] {
		t.Errorf("a trace has found %d orders, and a dive %d", found[orders.Tracing], found[orders.Diving])
	}
}
