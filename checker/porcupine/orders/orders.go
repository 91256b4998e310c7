// Package orders looks for a legal order of calls, with a model of which it knows nothing but its steps. [Problem] is
// faultline's own search. [Search] asks Porcupine, within limits on time and memory, which Porcupine lacks itself.
//
// Like Porcupine, the search visits each pair of a set of calls and a state once. It is faster for these reasons:
//
//   - It names that set by the next return and one bit for each call in progress, instead of a bit for every call.
//   - A call that has left a state unchanged counts as done or as open, whichever suits. So concurrent reads do not
//     multiply the orders.
//   - Of equal calls it tries only the one that returns first, and it tries unknown outcomes last.
//   - If the model has no Hash, it hashes the structure of the states (fingerprint.go).
//
// search.go has the main search, and race.go lets four others take turns with it when it stalls.
package orders

import (
	"context"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Span limits when a call takes effect. If To is history.Forever, the call may also have no effect.
type Span struct{ From, To time.Duration }

// Optional reports whether the call may have no effect.
func (s Span) Optional() bool { return s.To == history.Forever }

// Search is a question for Porcupine.
type Search struct {
	Init  model.State
	Spans []Span
	// Step returns the state after a call, and whether the call can have its result in state s.
	Step func(s model.State, call int) (model.State, bool)
	// Twins are optional calls that all do the same, in the order of their invocations. An earlier twin can always
	// stand for a later one, so Porcupine may use them only in this order, instead of trying each subset.
	Twins []int
}

// progress is the state of a search: that of the model, and how many twins have taken effect.
type progress struct {
	state model.State
	twins int
}

// ended is an operation that follows all certain calls, and also the state after that operation.
type ended struct{}

// Check returns Porcupine's verdict. It is unknown if ctx ends first, or if Porcupine needs more than about
// the given bytes.
//
// Porcupine would try each subset of the optional calls that change nothing. So the model refuses such a
// call until the operation `ended`, after which it accepts all. That does not change the verdict, because a
// call without effect can move to the end of any legal order.
func (s Search) Check(ctx context.Context, bytes int64) checker.Verdict {
	l := NewLimit(ctx, len(s.Spans), bytes)
	if l.reached() || int64(len(s.Spans))*l.stepBytes > l.left { // too low even if the search never goes back
		return checker.Unknown
	}
	return l.Verdict(porcupine.CheckOperations(s.question(l)))
}

// Order returns the calls that have an effect, in the legal order that Porcupine finds. Without such an order, it
// returns nil. The limits are those of Check.
func (s Search) Order(ctx context.Context, bytes int64) []int {
	m, ops := s.question(NewLimit(ctx, len(s.Spans), bytes))
	result, info := porcupine.CheckOperationsVerbose(m, ops, 0)
	if result != porcupine.Ok {
		return nil
	}
	order := info.PartialLinearizations()[0][0]
	return order[:slices.Index(order, len(s.Spans))] // that is the operation `ended`
}

// question returns the model and the operations for Porcupine.
func (s Search) question(l *Limit) (porcupine.Model, []porcupine.Operation) {
	var last time.Duration
	ops := make([]porcupine.Operation, len(s.Spans), len(s.Spans)+1)
	for i, span := range s.Spans {
		ops[i] = porcupine.Operation{Input: i, Call: int64(span.From), Return: int64(span.To)}
		last = max(last, span.From)
		if !span.Optional() {
			last = max(last, span.To)
		}
	}
	ops = append(ops, porcupine.Operation{Input: ended{}, Call: int64(last + 1), Return: int64(last + 1)})
	m := l.Model(progress{state: s.Init}, func(state, input any) (bool, any) {
		call, isCall := input.(int)
		before, running := state.(progress)
		if !isCall || !running {
			return true, ended{}
		}
		after, legal := s.Step(before.state, call)
		if !legal || after == before.state {
			return legal && !s.Spans[call].Optional(), state
		}
		if rank, isTwin := slices.BinarySearch(s.Twins, call); isTwin {
			return rank == before.twins, progress{after, rank + 1}
		}
		return true, progress{after, before.twins}
	})
	return m, ops
}

// Limit bounds the time and memory of one search.
type Limit struct {
	stop            func() error
	left, stepBytes int64
	over            bool
}

// With each legal step, Porcupine may store one bit for every operation, and about entryBytes more.
const entryBytes = 160

// NewLimit returns the limit for a search among some calls.
func NewLimit(ctx context.Context, calls int, bytes int64) *Limit {
	return &Limit{stop: ctx.Err, left: bytes, stepBytes: int64(calls/8 + entryBytes)}
}

// oddMultiplier is 2^64 divided by the golden ratio. It spreads small states over all bits of a hash.
const oddMultiplier = 0x9e3779b97f4a7c15

// Model returns a model for Porcupine that refuses all steps once the limit is reached, which ends the search.
func (l *Limit) Model(init any, step func(state, input any) (bool, any)) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return init },
		Step: func(state, input, _ any) (bool, any) {
			if l.reached() {
				return false, state
			}
			legal, next := step(state, input)
			if legal {
				l.left -= l.stepBytes
			}
			return legal, next
		},
		Hash: func(state any) uint64 {
			s, _ := state.(model.State)
			if p, isProgress := state.(progress); isProgress {
				s = p.state
			}
			return uint64(s) * oddMultiplier //nolint:gosec // only the bit pattern matters
		},
	}
}

func (l *Limit) reached() bool {
	l.over = l.over || l.left < 0 || l.stop() != nil
	return l.over
}

// Verdict interprets Porcupine's answer. After the limit, it has failed only because the model refused.
func (l *Limit) Verdict(legal bool) checker.Verdict {
	switch {
	case legal:
		return checker.Valid
	case l.over:
		return checker.Unknown
	}
	return checker.Invalid
}
