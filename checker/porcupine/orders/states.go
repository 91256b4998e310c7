package orders

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"
)

// A state is a state of the model. Two states with the same id are equal, but equal states may have different ids.
type state struct {
	value any
	id    uint64
	// hash is 0 until somebody needs it.
	hash uint64
	// each is set if the state is a set of several possible states. It has each of them as a set of its own.
	each *[]state
}

// A step is what a call has done in a state.
type step struct {
	from  uint64
	call  int32
	legal bool
	// isCompared is set once the next state has been compared with the first. If they are equal, they have the same id.
	isCompared bool
	next       state
}

// stepper calls the model as seldom as it can, since that is most of a search's time.
type stepper struct {
	Problem

	runner   *runner
	isEqual  func(a, b any) bool
	upcoming Upcoming
	// recent has the latest step for each hash of a state and a call.
	recent []step
	shift  int
	lastID uint64
	// compared counts the steps that called Equal on the old and the new state, and unchanged those in which it returned true.
	compared, unchanged int

	hashing       hashing
	fingerprinter fingerprinter
	known         []state // the latest state for each hash, so that a state that recurs keeps its id and its recent steps
}

// A search that hashes states has many. It keeps 2^knownBits states and steps, which fit into the processor's second cache.
const knownBits = 13

// mostRecent is about the number of steps that fit into the processor's first cache.
const mostRecent = 1024

func (s *stepper) reset(p Problem, r *runner) {
	const stepsPerCall = 4
	size := 1 << bits.Len(uint(min(stepsPerCall*len(p.Spans), mostRecent-1)|1))
	*s = stepper{Problem: p, runner: r, isEqual: p.Equality(), upcoming: s.upcoming, recent: slices.Grow(s.recent[:0], size)[:size]}
	s.shift = wordBits - bits.Len(uint(size-1))
}

func (s *stepper) newState(value any) state {
	s.lastID++
	fresh := state{value: value, id: s.lastID}
	if all := s.alternatives(value); len(all) > 1 {
		each := make([]state, len(all))
		for i := range all {
			each[i] = s.newState(all[i : i+1 : i+1])
		}
		fresh.each = &each
	}
	if s.hashing != byState || fresh.each != nil {
		return fresh
	}
	fresh.hash = s.hashOfState(value)
	known := &s.known[fresh.hash*oddMultiplier>>s.shift]
	if known.hash != fresh.hash || !s.isEqual(known.value, value) {
		*known = fresh
	}
	return *known
}

// alternatives returns the possible states in a state, or nil if the model has no sets.
func (p Problem) alternatives(state any) (all []any) {
	if p.HasSets {
		all, _ = state.([]any)
	}
	return all
}

// step returns what a call does in a state. The result is valid until the next step.
func (s *stepper) step(from *state, call int32) *step {
	known := &s.recent[(from.id*oddMultiplier+uint64(call))*oddMultiplier>>s.shift]
	if s.runner.credit -= lookupWork; known.from == from.id && known.call == call {
		return known
	}
	s.runner.credit -= stepWork
	next, legal := s.Step(from.value, int(call), s.upcoming)
	known.from, known.call, known.legal, known.isCompared = from.id, call, legal, false
	switch {
	case !legal:
	case isIdentical(next, from.value):
		known.next = *from
	default:
		known.next = s.newState(next)
	}
	return known
}

// Most models return the very state that they got if a call changes nothing. Others return a copy, which only Equal
// recognizes. Equal can cost more than a step, so after trialComparisons the search goes on asking only if at least one
// of comparisonsPerHit answers is "yes".
const trialComparisons, comparisonsPerHit = 256, 16

// carefulStep is like step, but also recognizes a copy of an unchanged state.
func (s *stepper) carefulStep(from *state, call int32) *step {
	known := s.step(from, call)
	isWorthIt := s.compared < trialComparisons+comparisonsPerHit*s.unchanged
	if known.legal && known.next.id != from.id && !known.isCompared && isWorthIt {
		known.isCompared = true
		s.compared++
		if known.next.each == nil {
			s.recognize(&known.next, from)
			return known
		}
		for i := range *known.next.each {
			s.recognize(&(*known.next.each)[i], from)
		}
	}
	return known
}

// recognize replaces a state by the one before its step, if the two are equal.
func (s *stepper) recognize(next, from *state) {
	if s.isEqual(from.value, next.value) {
		*next = *from
		s.unchanged++
	}
}

// Equality returns the function that compares two states.
func (p Problem) Equality() func(a, b any) bool {
	if p.Equal != nil {
		return p.Equal
	}
	return areEqual
}

// areEqual is the default for Problem.Equal. A model without one may still have states such as slices, for which == would
// panic.
func areEqual(a, b any) bool {
	if isEqual, areComparable := Compare(a, b); areComparable {
		return isEqual
	}
	return reflect.DeepEqual(a, b)
}

// Compare returns a == b. If == cannot compare the two, both results are false.
func Compare(a, b any) (isEqual, areComparable bool) {
	if a != nil && !reflect.TypeOf(a).Comparable() {
		return false, false
	}
	defer func() { _ = recover() }() // a field of type any may hold a slice; looking for one would cost much more
	return a == b, true
}

// isIdentical reports whether one interface value is a copy of the other. Unlike ==, it works for all types, and
// never looks at the data.
func isIdentical(a, b any) bool {
	type words [2]unsafe.Pointer // the type and the data
	return *(*words)(unsafe.Pointer(&a)) == *(*words)(unsafe.Pointer(&b))
}
