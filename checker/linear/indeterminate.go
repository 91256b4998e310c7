package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// This file contains the rules by which the search places operations with an unknown outcome.

// tryMay tries to linearize an operation with an unknown outcome next. Equal operations, such as
// two "write 5", form a class. Classes are tried starting at index cursor-base. Operations invoked
// after minRet, the earliest pending return, cannot come next.
func (s *search) tryMay(cursor, base int32, minRet int64) bool {
	n := int32(len(s.p.must)) //nolint:gosec // fewer than 2^31 events
	useful, all := s.usefulClasses(minRet)
	at := func(j int32) int32 {
		if all {
			return j
		}
		return useful[j]
	}
	count := int32(len(useful)) //nolint:gosec // few
	if all {
		count = int32(len(s.classes)) //nolint:gosec // fewer than 2^31 events
	}
	for j := cursor - base; j < count; j++ {
		ci := at(j)
		c := &s.classes[ci]
		if c.taken == len(c.items) || s.p.may[c.items[c.taken]].inv > minRet {
			continue
		}
		to, ok := s.p.m.Step(s.state, c.op)
		if !ok || to == s.state || s.overwrites(c.op, to) || s.takesNeeded(c.op) {
			continue
		}
		s.place(n+ci, base+j, to)
		return true
	}
	return false
}

// overwrites reports whether op makes the operation placed just before it unnecessary. Example: a
// write of 1, directly followed by a write of 2, both with an unknown outcome. Without the write of
// 1, the state would be the same.
func (s *search) overwrites(op model.Op, to model.State) bool {
	if len(s.stack) == 0 {
		return false
	}
	f := s.stack[len(s.stack)-1]
	if int(f.entry) < len(s.p.must) {
		return false
	}
	alone, ok := s.p.m.Step(f.state, op)
	return ok && alone == to
}

// usefulClasses returns the classes (groups of identical operations) that write a value needed by
// another operation. For example, "write 5" is useful if a read returned 5. If the second result is
// true, every class must be tried.
func (s *search) usefulClasses(minRet int64) (list []int32, all bool) {
	if s.keyed == nil {
		return nil, true
	}
	var wants []history.Value
	seen := func(v history.Value) bool {
		return slices.Contains(wants, v)
	}
	for n := s.next[s.head]; n != s.head && n&1 == 0; n = s.next[n] {
		v, some, other := s.keyed.Wants(s.state, s.p.must[n/2].op)
		if other {
			return nil, true
		}
		if some && !seen(v) {
			wants = append(wants, v)
		}
	}
	for i := 0; i < len(wants); i++ {
		for _, ci := range s.byValue[wants[i]] {
			c := &s.classes[ci]
			if c.taken == len(c.items) || s.p.may[c.items[c.taken]].inv > minRet {
				continue
			}
			list = append(list, ci)
			if u, some, _ := s.keyed.Wants(s.state, c.op); some && !seen(u) {
				wants = append(wants, u)
			}
		}
	}
	return list, false
}
