package orders

import "slices"

// Porcupine's users record a timeout as a call that returns after all others, with a result that is legal in every
// state. Such a late call is like an optional one, for which the search has better rules. So Find first lets late calls
// be optional. If there is no order even then, there is none at all. Otherwise the unused ones must fit into the order
// too, and Find searches again for those that do not.

// lateReturns is how many returns a call must outlast to count as late. The last call of each client also returns after
// all invocations, but is not so long.
const lateReturns = 16

// addLastCalls adds the calls that return after the last invocation. The long ones become optional.
func (t *timeline) addLastCalls(last []certainCall, required []int) {
	if len(t.certain) < lateReturns {
		t.certain = append(t.certain, last...)
		return
	}
	longSince := t.certain[len(t.certain)-lateReturns].To
	for _, c := range last {
		if _, isRequired := slices.BinarySearch(required, int(c.call)); isRequired || c.From > longSince {
			t.certain = append(t.certain, c)
		} else {
			t.optional = append(t.optional, optionalCall{from: c.From, call: c.call, isLate: true})
		}
	}
}

// hidingLevels is for how many levels after its invocation the search tries to hide a late call.
const hidingLevels = 16

// hideLateCall looks for a late call that can stand just before v.via, so that the state of v stays the same. Such a call
// need not be appended at the end. There, each one could double the states of a nondeterministic model, since no read
// follows that rules any out.
func (s *search[S]) hideLateCall(from place, v *visit[S]) {
	since := s.certain[max(0, from.level-hidingLevels)].From
	before := s.at(from).state.value
	for i := s.invokedOptional(from.level) - 1; i >= 0 && s.optional[i].from >= since; i-- {
		o := &s.optional[i]
		if !o.isLate || v.used.has(i) || v.hidden.has(i) {
			continue
		}
		between, legal := s.Step(before, int(o.call), nil)
		if !legal {
			continue
		}
		if after, legal := s.Step(between, int(v.via), nil); legal && s.isEqual(after, v.state.value) {
			v.hidden = v.hidden.with(i)
			return
		}
	}
}

// completeOrder appends the remaining late calls to the order that the search has found, and returns those that are illegal
// there. It returns the order only if the problem keeps it.
func (s *search[S]) completeOrder() (order, unfit []int) {
	if s.KeepsOrder && s.end() > 0 {
		order = s.orderAlong(s.pathTo(s.final.parent), s.final.via)
	}
	last := s.final.state
	for i, o := range s.optional {
		if !o.isLate || s.final.used.has(i) || s.final.hidden.has(i) {
			continue
		}
		step := s.step(&last, o.call)
		if !step.legal {
			unfit = append(unfit, int(o.call))
			continue
		}
		if last = step.next; last.each != nil { // any one state will do, and all together could double with each call
			last = (*last.each)[0]
		}
		if s.KeepsOrder {
			order = append(order, int(o.call))
		}
	}
	return order, unfit
}
