package crosscheck

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
)

// Call is an operation as Porcupine sees it.
type Call struct {
	Op model.Op
	// Source is the index of the operation in the history. An expiry has that of its set, and a release
	// that of its acquire.
	Source int
	// From and To limit when the call takes effect. If To is history.Forever, it may also have no effect.
	From, To time.Duration
}

// Optional reports whether the call may have no effect.
func (c Call) Optional() bool { return c.To == history.Forever }

// Machine is a sequential model.
type Machine interface {
	Init() model.State
	Step(s model.State, op model.Op) (model.State, bool)
	DescribeState(s model.State) string
}

// Object is what Porcupine checks at once: calls on one key, and their model.
type Object struct {
	Machine Machine
	Calls   []Call
	// Describe returns the text of a call in a drawing.
	Describe func(Call) string
}

// with returns an object with the same model, and other calls.
func (o Object) with(calls []Call) Object {
	o.Calls = calls
	return o
}

// only returns the object without the calls that keep refuses.
func (o Object) only(keep func(Call) bool) Object {
	return o.with(slices.DeleteFunc(slices.Clone(o.Calls), func(c Call) bool { return !keep(c) }))
}

// check returns Porcupine's verdict. It is unknown if ctx ends first, or if Porcupine needs more than about
// the given bytes.
func (o Object) check(ctx context.Context, bytes int64) checker.Verdict {
	return o.search().Check(ctx, bytes)
}

func (o Object) search() orders.Search {
	search := orders.Search{Init: o.Machine.Init(), Spans: make([]orders.Span, len(o.Calls))}
	for i, c := range o.Calls {
		search.Spans[i] = orders.Span{From: c.From, To: c.To}
		if c.Optional() && c.Op == (model.Op{Code: model.CodeWrite, A: history.Nil}) { // a delete with an unknown outcome
			search.Twins = append(search.Twins, i)
		}
	}
	search.Step = func(s model.State, i int) (model.State, bool) { return o.Machine.Step(s, o.Calls[i].Op) }
	return search
}
