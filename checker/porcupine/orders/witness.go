package orders

import (
	"context"
	"fmt"
	"hash/maphash"
	"reflect"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// Faultline does not know what a model's calls mean, so it cannot leave out a change in the middle. It makes a witness
// small in three ways:
//
//   - It ends with the first answer that no order explains. Calls that are still in progress become optional.
//   - It replaces the beginning by the state after it, in an order that gets as far as any.
//   - It leaves out the calls that change none of its states, such as reads, unless the contradiction needs them.

const (
	// witnessTime limits the searches for one witness. If it ends, the witness is only larger.
	witnessTime = 2 * time.Second
	// witnessBytes and witnessSteps limit each search among the calls of a witness. A search that is longer would not
	// leave a witness that anybody can read.
	witnessBytes, witnessSteps = 64 << 20, 200_000
	// witnessSetSize limits the sets of a nondeterministic model, whose steps take quadratic time.
	witnessSetSize = 256
	// maxShown is the most operations in an anomaly. A longer list explains nothing, and the drawing has all.
	maxShown = 12
	// maxTraced is the most steps that a run stores for a drawing.
	maxTraced = 5000
)

// A Witness is a few calls that have no legal order.
type Witness struct {
	// Calls are in the order of their invocations.
	Calls []Call
	// Culprit is the first call whose return no order explains, as a position in Problem.Spans.
	Culprit int
	// Init is the state before Calls, and Earlier counts the calls that lead to it. HasOtherStarts is set if other orders
	// of these leave other states. No legal order follows those either.
	Init           any
	Earlier        int
	HasOtherStarts bool
	// IsMerged is set if Init comes from merged orders, so that perhaps no real order leads to it.
	IsMerged bool
	// OlderTimeouts counts the earlier calls with an unknown outcome that Calls lacks, although they could take effect there.
	OlderTimeouts int
	// Before is the state at the end of a longest order, in which the culprit is illegal.
	Before any

	// Porcupine is Porcupine's own verdict on Calls. It is unknown if Porcupine has reached a limit.
	Porcupine checker.Verdict
	// Steps has each step that Porcupine has tried, and States their states, beginning with Init. Both are nil if they
	// are too many to draw.
	Steps  []Step
	States []any

	earlierStates []any
}

// A Call is one of Problem.Spans, with the span that it has in a witness.
type Call struct {
	Span

	Call int
}

// A Step is a call in a state. From and To are positions in Witness.States, and Call is one in Witness.Calls.
type Step struct {
	From, Call, To int
	Legal          bool
}

// Witness explains the result of Find, which must be invalid.
func (p Problem) Witness(ctx context.Context, r Result) Witness {
	ctx, cancel := context.WithTimeout(ctx, witnessTime)
	defer cancel()
	w := *r.deadEnd
	p.dropReads(ctx, &w)
	p.askPorcupine(ctx, &w)
	return w
}

// IsStale reports whether the culprit of a witness is a read whose result was right at some earlier time. It tries the
// culprit in states from before its invocation, which the model may not expect.
func (p Problem) IsStale(w *Witness) bool {
	const lookBack = 100
	return slices.ContainsFunc(w.earlierStates[max(0, len(w.earlierStates)-lookBack):], func(state any) bool {
		next, legal := p.Step(state, w.Culprit, nil)
		return legal && p.Equality()(state, next)
	})
}

// refute searches some calls of a witness for at most some steps. It reports whether they are illegal because of the
// culprit, and how many steps that took. If `changes` is not nil, it gets the calls that have changed a state.
func (p Problem) refute(ctx context.Context, w *Witness, calls []Call, mostSteps int, changes map[int]bool) (refuted bool, steps int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	part := Problem{Init: w.Init, Equal: p.Equal, Hash: p.Hash, HasSets: p.HasSets, Spans: spansOf(calls)}
	part.strategy, part.isAlone = merging, true // only a refutation is of interest
	var latest Upcoming
	renumbered := func(yield func(any, int) bool) {
		for state, i := range latest {
			if !yield(state, calls[i].Call) {
				return
			}
		}
	}
	part.Step = func(state any, i int, upcoming Upcoming) (any, bool) {
		if steps++; steps == mostSteps {
			cancel()
		}
		call := calls[i].Call
		if latest = upcoming; upcoming != nil {
			upcoming = renumbered
		}
		next, legal := p.Step(state, call, upcoming)
		if legal && changes != nil && !changes[call] {
			changes[call] = !p.Equality()(state, next)
		}
		return next, legal
	}
	r := part.Find(ctx, witnessBytes)
	return r.Verdict == checker.Invalid && calls[r.deadEnd.Culprit].To == p.Spans[w.Culprit].To, steps
}

func spansOf(calls []Call) []Span {
	spans := make([]Span, len(calls))
	for i, c := range calls {
		spans[i] = c.Span
	}
	return spans
}

// dropReads removes the calls that change nothing, as far as the witness does not need them.
func (p Problem) dropReads(ctx context.Context, w *Witness) {
	changes := map[int]bool{}
	isRefuted, steps := p.refute(ctx, w, w.Calls, witnessSteps, changes)
	if !isRefuted {
		return
	}
	isSpare := func(c Call) bool { return !changes[c.Call] && c.Call != w.Culprit }
	// Without a read, more orders stay possible for longer. If the proof then gets much longer, the read is worth
	// keeping: the reader has fewer orders to consider, and the report can still draw them.
	isIllegal := func(calls []Call) bool {
		refuted, _ := p.refute(ctx, w, calls, min(witnessSteps, max(maxTraced, 2*steps)), nil)
		return refuted
	}
	if fewest := slices.DeleteFunc(slices.Clone(w.Calls), isSpare); len(fewest) == len(w.Calls) || isIllegal(fewest) {
		w.Calls = fewest
		return
	}
	for i := len(w.Calls) - 1; i >= 0 && ctx.Err() == nil; i-- {
		if steps > maxTraced && len(w.Calls)-i > maxShown { // there is no drawing, and the list ends before this call
			break
		}
		if fewer := slices.Concat(w.Calls[:i], w.Calls[i+1:]); isSpare(w.Calls[i]) && isIllegal(fewer) {
			w.Calls = fewer
		}
	}
}

// askPorcupine lets Porcupine check a witness, and records its steps.
func (p Problem) askPorcupine(ctx context.Context, w *Witness) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	states := numbering{isEqual: p.Equality(), byHash: map[uint64][]int{}}
	states.fingerprinter = fingerprinter{seed: maphash.MakeSeed(), followsPointers: p.Equal != nil}
	var steps []Step
	positions := map[[2]int]int{} // in steps
	search := Search{Init: model.State(states.number(w.Init)), Spans: spansOf(w.Calls)}
	search.Step = func(from model.State, i int) (model.State, bool) {
		at := [2]int{int(from), i}
		position, isKnown := positions[at]
		if !isKnown {
			step := Step{From: int(from), Call: i}
			var next any
			if next, step.Legal = p.Step(states.all[from], w.Calls[i].Call, nil); step.Legal {
				step.To = states.number(next)
			}
			if len(p.alternatives(next)) > witnessSetSize {
				cancel()
			}
			position = len(steps)
			positions[at], steps = position, append(steps, step)
		}
		if len(steps) > witnessSteps {
			cancel()
		}
		return model.State(steps[position].To), steps[position].Legal
	}
	w.Porcupine = search.Check(ctx, witnessBytes)
	if w.Porcupine == checker.Invalid && ctx.Err() != nil { // the model may have refused a legal step
		w.Porcupine = checker.Unknown
	}
	if w.Porcupine == checker.Invalid && len(steps) <= maxTraced {
		w.Steps, w.States = steps, states.all
	}
}

// A numbering gives equal states the same number.
type numbering struct {
	isEqual       func(a, b any) bool
	fingerprinter fingerprinter
	all           []any
	byHash        map[uint64][]int
}

func (n *numbering) number(state any) int {
	hash := n.fingerprinter.of(reflect.ValueOf(state), 0)
	for _, number := range n.byHash[hash] {
		if n.isEqual(n.all[number], state) {
			return number
		}
	}
	n.byHash[hash], n.all = append(n.byHash[hash], len(n.all)), append(n.all, state)
	return len(n.all) - 1
}

// Shown returns the calls for an anomaly, beginning with the culprit. Of a long witness, these are the last ones.
func (w Witness) Shown() []int {
	calls := []int{w.Culprit}
	for _, c := range slices.Backward(w.Calls) {
		if c.Call != w.Culprit && len(calls) < maxShown {
			calls = append(calls, c.Call)
		}
	}
	return calls
}

// Beginning says in which state the witness begins. init describes Init.
func (w Witness) Beginning(init string) string {
	earlier := phrase.Plural(w.Earlier, "earlier operation")
	switch {
	case w.Earlier == 0:
		return fmt.Sprintf("The key begins in the state %s.", init)
	case w.IsMerged:
		return fmt.Sprintf("After %s, faultline cannot rule out the state %s. All other possible states fail too.", earlier, init)
	case w.HasOtherStarts:
		return fmt.Sprintf("After %s, the key can have been in the state %s. Their other orders fail too.", earlier, init)
	}
	return fmt.Sprintf("After %s, the key was in the state %s.", earlier, init)
}

// Explain returns the sentences that follow one about the culprit. init describes Init.
func (w Witness) Explain(init string) string {
	text := w.Beginning(init)
	if len(w.Calls) > 1 {
		text = fmt.Sprintf("No order of %s fits the model. %s", phrase.Plural(len(w.Calls), "operation"), text)
	}
	if w.Porcupine != checker.Invalid || w.IsMerged || w.OlderTimeouts > 0 {
		text += " " + w.Proof()
	}
	return text
}

// Proof says what Porcupine has confirmed, and what only faultline's search has proved.
func (w Witness) Proof() string {
	const confirmed = "Porcupine confirms the violation from that state on."
	const own = " Faultline's own search has proved that no earlier order avoids it"
	switch {
	case w.Porcupine != checker.Invalid:
		return "This is faultline's own proof. Porcupine has reached a limit before it could confirm the violation."
	case w.OlderTimeouts > 0:
		return confirmed + own + ", even with the help of " + phrase.Plural(w.OlderTimeouts, "older timeout") + "."
	case w.Earlier > 0:
		return confirmed + own + "."
	}
	return confirmed
}
