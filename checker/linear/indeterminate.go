package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// This file contains the rules by which the search places operations with an unknown outcome.

// unknowns holds the operations with an unknown outcome, and which of them the search has used.
type unknowns struct {
	may     []entry
	classes []class                   // in the order of their first invocations
	byValue map[history.Value][]int32 // indexes of the classes that write a value
	keyed   model.Keyed

	used  int32 // index in arena of the list of used operations; 0 is the empty list
	arena []usedNode

	useful []int32 // memory for usefulClasses
	wants  []history.Value
}

// class holds equal operations with an unknown outcome, such as two "write 5", in invocation order.
// The search has used items[:taken].
type class struct {
	op    model.Op
	items []int32
	taken int
}

// usedNode is the last element of a list of used operations. id is an index in may.
type usedNode struct{ id, class, parent, depth int32 }

const usedBytes = 16

func newUnknowns(p *problem) unknowns {
	if len(p.may) == 0 {
		return unknowns{}
	}
	u := unknowns{may: p.may, byValue: map[history.Value][]int32{}, arena: make([]usedNode, 1)}
	u.keyed, _ = p.m.(model.Keyed)
	index := map[model.Op]int32{}
	for i, e := range p.may {
		c, ok := index[e.op]
		if !ok {
			c = u.addClass(e.op)
			index[e.op] = c
		}
		u.classes[c].items = append(u.classes[c].items, int32(i)) //nolint:gosec // fewer than 2^31 events
	}
	return u
}

func (u *unknowns) addClass(op model.Op) int32 {
	c := int32(len(u.classes)) //nolint:gosec // fewer than 2^31 events
	u.classes = append(u.classes, class{op: op})
	if u.keyed == nil {
		return c
	}
	if v, ok := u.keyed.Gives(op); ok {
		u.byValue[v] = append(u.byValue[v], c)
	}
	return c
}

// available reports whether c has an unused operation that was invoked by the given time.
func (u *unknowns) available(c *class, at int64) bool {
	return c.taken < len(c.items) && u.may[c.items[c.taken]].inv <= at
}

// take uses the next operation of a class.
func (u *unknowns) take(class int32) {
	c := &u.classes[class]
	u.arena = append(u.arena, usedNode{c.items[c.taken], class, u.used, u.arena[u.used].depth + 1})
	u.used = int32(len(u.arena) - 1) //nolint:gosec // bounded by the budget
	c.taken++
}

// giveBack undoes the last take.
func (u *unknowns) giveBack() {
	last := u.arena[u.used]
	u.classes[last.class].taken--
	u.used = last.parent
}

// tryMay tries to linearize an operation with an unknown outcome next. It begins with the useful
// class that has the number cursor-base.
func (s *search) tryMay(cursor, base int32) bool {
	if len(s.classes) == 0 {
		return false
	}
	n, deadline := int32(len(s.must)), s.deadline() //nolint:gosec // fewer than 2^31 events
	for useful := s.usefulClasses(deadline); int(cursor-base) < len(useful); cursor++ {
		class := useful[cursor-base]
		c := &s.classes[class]
		if !s.available(c, deadline) {
			continue
		}
		to, ok := s.m.Step(s.state, c.op)
		if !ok || to == s.state || s.overwrites(c.op, to) || s.takesNeeded(c.op) {
			continue
		}
		s.choose(n+c.items[c.taken], cursor, to)
		s.take(class)
		return true
	}
	return false
}

// overwrites reports whether op makes the operation placed just before it unnecessary. Example: a
// write of 1, directly followed by a write of 2, both with an unknown outcome. Without the write of
// 1, the state would be the same.
func (s *search) overwrites(op model.Op, to model.State) bool {
	if len(s.order) == 0 || int(s.order[len(s.order)-1]) < len(s.must) {
		return false
	}
	alone, ok := s.m.Step(s.stack[len(s.stack)-1].state, op)
	return ok && alone == to
}

// usefulClasses returns the classes that write a value needed by another operation. For example,
// "write 5" is useful if a read returned 5. If the model cannot tell, all classes are useful.
func (s *search) usefulClasses(deadline int64) []int32 {
	s.useful, s.wants = s.useful[:0], s.wants[:0]
	if s.keyed == nil {
		return s.allClasses(deadline)
	}
	for _, k := range s.open {
		if s.want(s.must[k].op) {
			return s.allClasses(deadline)
		}
	}
	for i := 0; i < len(s.wants); i++ { //nolint:intrange // s.wants grows
		for _, class := range s.byValue[s.wants[i]] {
			if c := &s.classes[class]; s.available(c, deadline) {
				s.useful = append(s.useful, class)
				s.want(c.op)
			}
		}
	}
	return s.useful
}

// want notes the value that op needs. It returns true if op needs any value but the current one.
func (s *search) want(op model.Op) (other bool) {
	v, some, other := s.keyed.Wants(s.state, op)
	if some && !slices.Contains(s.wants, v) {
		s.wants = append(s.wants, v)
	}
	return other
}

// allClasses returns the classes whose first operation was invoked by the given time.
func (u *unknowns) allClasses(at int64) []int32 {
	for i := 0; i < len(u.classes) && u.may[u.classes[i].items[0]].inv <= at; i++ {
		u.useful = append(u.useful, int32(i)) //nolint:gosec // fewer than 2^31 events
	}
	return u.useful
}
