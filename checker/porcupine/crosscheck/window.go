package crosscheck

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

const (
	// margin is how many calls a window has on each side of the start and of the end of a period. So it has about
	// a dozen calls, which fill two widths of a screen.
	margin = 3
	// maxTried limits the keys that Porcupine checks again for a window, since many may be illegal.
	maxTried = 8
)

// CodeSkip is the code of the call that stands for those in the middle of a window. No model has that code.
const CodeSkip = math.MaxUint8

// A Period is a time in a run, such as that of a partition.
type Period struct{ From, To time.Duration }

// A Window is a short piece of a legal order that Porcupine has found for a whole key.
type Window struct {
	Part

	// Period is the position of the period that the window spans.
	Period int
}

// Window returns the calls on a linearizable key from just before one of the periods until just after it. It prefers
// the key and the period in which the most operations succeeded.
func (q *Inquiry) Window(ctx context.Context, periods []Period) (Window, bool) {
	for _, c := range q.crossings(periods) {
		k, ok := q.key(ctx, c.id)
		if !ok {
			break
		}
		var order []Call
		for _, i := range k.whole.search().Order(ctx, EasyBytes) {
			order = append(order, k.whole.Calls[i])
		}
		if o := k.whole.with(order).across(periods[c.period]); len(o.Calls) > 0 {
			return Window{Part: q.partOf(c.id, o), Period: c.period}, true
		}
	}
	return Window{}, false
}

// A crossing is a key whose operations have succeeded before a period, `during` times within it, and after it.
type crossing struct{ id, period, during int }

// crossings returns the busiest crossing of each key, beginning with the busiest of all.
func (q *Inquiry) crossings(periods []Period) (all []crossing) {
	for id, ops := range q.keys.ops {
		var successes []time.Duration // sorted, as the operations are
		for _, i := range ops {
			if q.History.Type(i) == history.OK {
				successes = append(successes, q.History.Invoke(i))
			}
		}
		best := crossing{during: -1}
		for period, p := range periods {
			first, _ := slices.BinarySearch(successes, p.From)
			end, _ := slices.BinarySearch(successes, p.To)
			if first > 0 && end < len(successes) && end-first > best.during {
				best = crossing{id, period, end - first}
			}
		}
		if best.during >= 0 {
			all = append(all, best)
		}
	}
	slices.SortStableFunc(all, func(a, b crossing) int { return cmp.Compare(b.during, a.during) })
	return all[:min(len(all), maxTried)]
}

// across returns the calls around the start and the end of a period, with one call for all those in between. The calls
// of o must be in a legal order, and those of the result are too. It is empty unless there are calls on both sides.
func (o Object) across(p Period) Object {
	start := slices.IndexFunc(o.Calls, func(c Call) bool { return c.From >= p.From })
	end := slices.IndexFunc(o.Calls, func(c Call) bool { return c.From >= p.To })
	if start <= 0 || end < 0 {
		return Object{}
	}
	states := []model.State{o.Machine.Init()} // before each call
	for i, c := range o.Calls {
		next, _ := o.Machine.Step(states[i], c.Op)
		states = append(states, next)
	}
	first, last := max(0, start-margin), min(len(o.Calls), end+margin)
	m, calls := excerpt{Machine: o.Machine, initial: states[first]}, o.Calls[first:last]
	if gap, resume := start+margin, end-margin; resume-gap > margin {
		latest := slices.MaxFunc(o.Calls[:resume], func(a, b Call) int { return cmp.Compare(a.From, b.From) })
		skip := Call{Op: model.Op{Code: CodeSkip, A: history.Value(resume - gap)}, From: o.Calls[gap].From, To: latest.From}
		m.beforeSkip, m.afterSkip = states[gap], states[resume]
		calls = slices.Concat(o.Calls[first:gap], []Call{skip}, o.Calls[resume:last])
	}
	return Object{Machine: m, Calls: calls, Describe: o.Describe}
}

// excerpt is the model of a window. In an operation with CodeSkip, A counts the calls for which it stands.
type excerpt struct {
	Machine

	initial, beforeSkip, afterSkip model.State
}

func (m excerpt) Init() model.State { return m.initial }

func (m excerpt) Step(s model.State, op model.Op) (model.State, bool) {
	if op.Code == CodeSkip {
		return m.afterSkip, s == m.beforeSkip
	}
	return m.Machine.Step(s, op)
}
