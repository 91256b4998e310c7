package orders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Problem is some calls on one object, and the model of that object.
type Problem struct {
	Spans []Span
	Init  any
	// Step returns the state after a call, and whether the call can have its result in the given state. It must not
	// change that state. A model that prefers many steps at once finds further ones in `upcoming`, which may be nil.
	Step func(state any, call int, upcoming Upcoming) (next any, legal bool)
	// PrefersBatches makes `upcoming` long while the search is stuck, at the price of some needless steps.
	PrefersBatches bool
	// Equal and Hash are optional, and mean the same as in a porcupine.Model.
	Equal func(a, b any) bool
	Hash  func(state any) uint64
	// AreTwins, if set, reports whether two calls do the same in every state. The search then tries only one of them.
	AreTwins func(a, b int) bool
	// HasSets is set if each state is a []any of possible states, as with porcupine.NondeterministicModel. A step must
	// treat each of them alone. The search then follows them one by one, since n states can form 2ⁿ sets.
	HasSets bool
	// KeepsOrder asks for Result.Order. The search then keeps all its states in memory.
	KeepsOrder bool

	// horizon replaces the result of horizonOf, so that tests reach all parts of the search with a few calls.
	horizon int
	// strategy is that of the main search. If isAlone is set, no secondary search runs beside it.
	strategy strategy
	isAlone  bool
	turn     int // replaces turnWork in tests
}

// Upcoming yields the states and calls whose steps the search will probably need next.
type Upcoming = iter.Seq2[any, int]

// Result is what a search has found.
type Result struct {
	Verdict checker.Verdict
	// Err says why the verdict is unknown: ErrMemory, the error of the context, or that too many calls overlap.
	Err error
	// Stuck is the first call whose return no order has explained, and Passed counts the calls that returned before it.
	// Both are set unless the verdict is valid.
	Stuck, Passed int
	// Timeouts counts the calls with an unknown outcome that were invoked before Stuck returned.
	Timeouts int
	// Order has the calls that take effect, if the verdict is valid and Problem.KeepsOrder is set.
	Order []int
	// IsByPorcupine is set if Porcupine has found the order. Order is then empty.
	IsByPorcupine bool

	// deadEnd is the end of the longest order. If the verdict is invalid, Problem.Witness completes it.
	deadEnd *Witness
}

// StuckAt returns a sentence about where an undecided search has ended. `operation` describes the call Stuck.
func (r Result) StuckAt(operation string) string {
	return fmt.Sprintf("All orders that were tried got stuck at %s, after %s and with %s open.",
		operation, phrase.Plural(r.Passed, "operation"), phrase.Plural(r.Timeouts, "timeout"))
}

// WhySlow leads from StuckAt to the advice for the user of an undecided search.
const WhySlow = "Unknown outcomes make the search slow, and so do states that differ only in the order of their entries"

// ErrMemory means that a search has reached its limit on memory.
var ErrMemory = errors.New("the memory limit was reached")

// Find searches for a legal order. The verdict is unknown if ctx ends first, or if the search needs more than about the
// given bytes. 0 bytes mean no limit.
func (p Problem) Find(ctx context.Context, bytes int64) Result {
	p.turn = cmp.Or(p.turn, turnWork)
	r := &race{Problem: p, stop: ctx.Err, bytes: cmp.Or(bytes, math.MaxInt64)}
	r.main = runner{race: r, strategy: p.strategy, credit: p.turn}
	if r.run(); r.winner.Verdict == checker.Unknown {
		r.longest.Err = cmp.Or(context.Cause(ctx), r.longest.Err)
		return r.longest
	}
	if proof, actual := r.winner.deadEnd, r.longest.deadEnd; actual != nil && proof.IsMerged && actual.Culprit == proof.Culprit {
		actual.HasOtherStarts, r.winner.deadEnd = true, actual // a real order makes the better witness
	}
	return r.winner
}

// search performs the search of one runner.
func (p Problem) search(r *runner) Result {
	if r.strategy == askingPorcupine {
		return p.byPorcupine(r)
	}
	var required []int // see late.go
	for {
		t := newTimeline(p, required)
		result, unfit := p.findOn(r, t)
		t.release()
		if len(unfit) == 0 {
			return result
		}
		required = slices.Concat(required, unfit)
		slices.Sort(required)
	}
}

// findOn uses the smallest sets that have a bit for each call in progress. It also returns the late calls that do not
// fit behind the order that it has found.
func (p Problem) findOn(r *runner, t *timeline) (_ Result, unfit []int) {
	switch {
	case t.slots <= wordBits*len(narrow{}):
		return run[narrow](r, p, t)
	case t.slots <= wordBits*len(wide{}):
		return run[wide](r, p, t)
	case t.slots <= wordBits*len(widest{}):
		return run[widest](r, p, t)
	}
	return Result{Err: fmt.Errorf("more than %d operations are in progress at once", wordBits*len(widest{}))}, nil
}

// Accepts reports whether Porcupine finds an order legal. The order may leave out optional calls. Porcupine needs memory
// that is quadratic in the number of its calls, so it gets the order in pieces.
func (p Problem) Accepts(order []int) bool {
	const piece = 128 // Porcupine copies a bit for each call at each step, and starts a goroutine for each piece
	certain := len(slices.DeleteFunc(slices.Clone(p.Spans), Span.Optional))
	seen := make([]bool, len(p.Spans))
	latestStart := Span{From: math.MinInt64}
	for _, call := range order {
		if seen[call] || p.Spans[call].To < latestStart.From {
			return false
		}
		seen[call], latestStart.From = true, max(latestStart.From, p.Spans[call].From)
		if !p.Spans[call].Optional() {
			certain--
		}
	}
	state := p.Init
	ops := make([]porcupine.Operation, piece)
	for calls := range slices.Chunk(order, piece) {
		ops = ops[:len(calls)]
		for i, call := range calls {
			ops[i] = porcupine.Operation{Input: i, Call: int64(p.Spans[call].From), Return: int64(p.Spans[call].To)}
		}
		inOrder := porcupine.Model{
			Init: func() any { return 0 },
			Step: func(done, input, _ any) (legal bool, _ any) {
				i, _ := input.(int)
				if done == input { // no other call is ever legal, so Porcupine performs each step once
					state, legal = p.Step(state, calls[i], nil)
				}
				return legal, i + 1
			},
		}
		if !porcupine.CheckOperations(inOrder, ops) {
			return false
		}
	}
	return certain == 0
}
