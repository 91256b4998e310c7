package linear

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// flaw is a violation in the history of a lock, with its explanation and the operations that prove
// it.
type flaw struct {
	name, explain string
	ops           []int
}

// explainFlaw adds an explained anomaly to d. f is any violation; explainFlaw looks for the
// earliest one and confirms it with the search.
func (p *plan) explainFlaw(pt part, f *flaw, check func(view) (*flaw, error), d *decision) {
	f, since := firstFlaw(pt.v, p.o.Model, f, check)
	h := pt.v.h
	a := checker.Anomaly{Name: f.name, Explain: f.explain}
	for _, i := range f.sorted() {
		a.Ops = append(a.Ops, h.Index(int(i)))
	}
	if since.index < 0 {
		d.verdict, d.reason = checker.Unknown, "internal error: the engines disagree about the witness "+fmt.Sprint(a.Ops)
		return
	}
	a.Time = since.at
	d.anomalies = append(d.anomalies, a)
}

func (f *flaw) sorted() []int32 {
	ops := make([]int32, 0, len(f.ops))
	for _, i := range f.ops {
		ops = append(ops, int32(i)) //nolint:gosec // fewer than 2^31 operations
	}
	slices.Sort(ops)
	return slices.Compact(ops)
}

// event is the index and time of an event of a history.
type event struct {
	index int
	at    time.Duration
}

// firstFlaw finds the earliest violation by running check on shorter and shorter prefixes of the
// history. It also returns the event at which the violation became provable. That event's index is
// -1 if the witness turns out to be linearizable.
func firstFlaw(v view, spec model.Spec, f *flaw, check func(view) (*flaw, error)) (*flaw, event) {
	last, lo := impossibleSince(v, spec, f.sorted()), 0 // up to lo there is no violation
	for round := 0; last.index > 0; round++ {
		cut := v.lastBefore(last.at)
		if round > 3 {
			cut = (lo + cut) / 2
		}
		if cut <= lo {
			break
		}
		g, err := check(v.asOf(cut))
		if g == nil && round <= 3 || err != nil {
			break
		}
		if g == nil {
			lo = cut
			continue
		}
		s := impossibleSince(v.asOf(cut), spec, g.sorted())
		if s.index < 0 {
			break
		}
		f, last = g, s
	}
	return f, last
}

// lastBefore returns the index of the last event before the given time.
func (v view) lastBefore(at time.Duration) int {
	first := v.cut
	for k := range v.len() {
		i := v.at(k)
		if v.h.Invoke(i) == at {
			first = min(first, v.h.Index(i))
		}
		if v.h.Ret(i) >= 0 && v.h.Done(i) == at {
			first = min(first, v.h.Ret(i))
		}
	}
	return first - 1
}

// impossibleSince returns the event at which the given operations became contradictory. Its index
// is -1 if they have a legal order.
func impossibleSince(v view, spec model.Spec, ops []int32) event {
	var events []event
	for _, o := range ops {
		i := int(o)
		events = append(events, event{v.h.Index(i), v.h.Invoke(i)})
		if v.typ(i) != history.Info {
			events = append(events, event{v.h.Ret(i), v.h.Done(i)})
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.index, b.index) })
	for n, e := range events {
		if n+1 < len(events) && events[n+1].at == e.at {
			continue // events with equal times have no order: look at them together
		}
		if bad, err := violates(v.subview(ops).asOf(e.index), spec, nil); err == nil && bad {
			return e
		}
	}
	return event{index: -1}
}
