package orders

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// This file reads orders from the visits of a search that has ended.

// pathTo returns the places that lead to a visit, as far as the search remembers them. The last one is `end`.
func (s *search[S]) pathTo(end place) (path []place) {
	for at := end; s.remembers(at); at = s.at(at).parent {
		path = append(path, at)
	}
	slices.Reverse(path)
	return path
}

// orderAlong returns the calls that take effect on a path, which `last` ends. A call that has been idle stands where it
// first was, unless it changes the state later.
func (s *search[S]) orderAlong(path []place, last int32) (order []int) {
	const moved = -1
	positions := map[int32]int{}
	put := func(call int32) {
		if earlier, isPlaced := positions[call]; isPlaced {
			order[earlier] = moved
		}
		positions[call], order = len(order), append(order, int(call))
	}
	for i, at := range path {
		v := s.at(at)
		if i > 0 && v.via != passes {
			put(v.via)
		}
		for rank := at.level; rank < s.end(); rank = s.nextOpen(rank, at.level) {
			c := &s.certain[rank]
			if _, isPlaced := positions[c.call]; !isPlaced && has(&v.idle, c.slot) {
				put(c.call)
			}
		}
	}
	if last != passes {
		put(last)
	}
	return slices.DeleteFunc(order, func(call int) bool { return call == moved })
}

// deadEnd returns the end of a longest order as a witness. That order cannot pass the return of the culprit, and neither
// can any other. So the calls after any of its visits are illegal in the state of that visit.
func (s *search[S]) deadEnd() *Witness {
	culprit := &s.certain[s.deepest]
	path := s.pathTo(place{level: s.deepest})
	cut := s.cutOf(path, culprit)
	w := &Witness{
		Culprit: int(culprit.call), Init: s.at(path[cut]).state.value, Before: s.at(path[len(path)-1]).state.value,
		HasOtherStarts: s.hasOtherStarts(path[cut]), IsMerged: s.isMerged(),
	}
	for _, at := range path {
		w.earlierStates = append(w.earlierStates, s.at(at).state.value)
	}
	isAfterCut := map[int]bool{} // for each call of the order
	for _, call := range s.orderAlong(path[:cut+1], passes) {
		isAfterCut[call] = false
	}
	for _, at := range path[cut+1:] {
		isAfterCut[int(s.at(at).via)] = true
	}
	s.addCalls(w, path[cut], isAfterCut)
	slices.SortFunc(w.Calls, func(a, b Call) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Call, b.Call)) })
	return w
}

// cutOf returns where in a path the witness begins: before the last change that has returned when the culprit is
// invoked. The reader should see where the state comes from.
func (s *search[S]) cutOf(path []place, culprit *certainCall) (cut int) {
	for cut = len(path) - 1; cut > 0; cut-- {
		v, parent := s.at(path[cut]), s.at(path[cut-1])
		isEarlier := v.via != passes && s.Spans[v.via].To < culprit.From
		if isEarlier && !s.isSameState(&v.state, &parent.state) {
			cut--
			break
		}
	}
	for cut > 0 && path[cut-1].level == path[cut].level {
		cut--
	}
	return cut
}

// hasOtherStarts reports whether another order reaches the level of a visit in another state.
func (s *search[S]) hasOtherStarts(at place) bool {
	own := s.at(at)
	for rank := at.level; rank <= min(s.deepest, at.level+int32(s.slots)); rank++ {
		if !s.remembers(place{level: rank}) {
			continue
		}
		visits := s.levelAt(rank).visits
		for i := range visits {
			if visits[i].parent.level < at.level && !s.isSameState(&visits[i].state, &own.state) {
				return true
			}
		}
	}
	return false
}

// addCalls adds the calls that may follow a visit until the culprit returns. Those that return later become optional.
func (s *search[S]) addCalls(w *Witness, from place, isAfterCut map[int]bool) {
	v, began, now := s.at(from), s.certain[from.level].To, s.certain[s.deepest].To
	w.Earlier = int(from.level)
	for rank := from.level; rank < s.end(); rank = s.nextOpen(rank, s.deepest) {
		c := &s.certain[rank]
		isOpen := c.From <= began // otherwise its slot still belongs to another call
		if isAfter, isOrdered := isAfterCut[int(c.call)]; isOpen && has(&v.done, c.slot) || isOrdered && !isAfter {
			w.Earlier++
			continue
		}
		span := c.Span
		if rank > s.deepest && span.To > now {
			span.To = history.Forever
		}
		w.Calls = append(w.Calls, Call{Span: span, Call: int(c.call)})
	}
	// An older optional call could take effect here too, but the search has tried that, and the reader need not.
	// A merged visit has used further calls, but does not know which. The earliest ones stand for those.
	unnamed := int(v.usedCount)
	for i := 0; v.used != nil && i < len(v.used.words); i++ {
		unnamed -= bits.OnesCount64(v.used.words[i])
	}
	for i, o := range s.optional[:s.invokedOptional(s.deepest)] {
		switch {
		case v.used.has(i):
		case unnamed > 0:
			unnamed--
		case o.from >= s.certain[from.level].From || isAfterCut[int(o.call)]:
			w.Calls = append(w.Calls, Call{Span: Span{From: o.from, To: history.Forever}, Call: int(o.call)})
		default:
			w.OlderTimeouts++
		}
	}
}
