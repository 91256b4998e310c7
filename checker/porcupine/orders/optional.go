package orders

import (
	"slices"
	"sort"
)

// latestOfKinds returns the latest optional call of each kind that is invoked at a level, beginning with the newest. Twins
// are of one kind. The calls are positions in timeline.optional, and are valid until the next call.
func (s *search[S]) latestOfKinds(level int32) []int32 {
	invoked := s.invokedOptional(level)
	if invoked != s.kindsInvoked {
		s.kinds, s.kindsInvoked = s.kinds[:0], invoked
		for i, o := range slices.Backward(s.optional[:invoked]) {
			if next := int(o.earlierTwins) + 1; next == len(s.twins[o.kind]) || int(s.twins[o.kind][next]) >= invoked {
				s.kinds = append(s.kinds, int32(i))
			}
		}
	}
	return s.kinds
}

// tryOptional continues a visit with one call of each of some kinds, if it changes the state. An optional call that changes
// nothing may as well never take effect. Of twins, the earliest is used first, since it can stand wherever a later one can.
func (s *search[S]) tryOptional(at place, latestOfKinds []int32) {
	if int(s.at(at).usedCount) == s.kindsInvoked {
		return
	}
	s.trying = latestOfKinds
	for _, latest := range latestOfKinds {
		parent, o := s.at(at), &s.optional[latest]
		if parent.used.has(int(latest)) || !s.goesOn() {
			continue
		}
		twins := s.twins[o.kind][:o.earlierTwins+1]
		step := s.carefulStep(&parent.state, s.optional[twins[0]].call)
		if !step.legal || step.next.id == parent.state.id {
			continue
		}
		unused := twins[sort.Search(len(twins), func(i int) bool { return !parent.used.has(int(twins[i])) })]
		if step.each == nil {
			s.followOptional(at, unused, &step.next)
		}
		for i := range step.each {
			s.followOptional(at, unused, &step.each[i])
		}
	}
	s.trying = nil
}

// followOptional enters the visit after a call, which is a position in timeline.optional.
func (s *search[S]) followOptional(from place, position int32, next *state) {
	parent := s.at(from)
	if next.id == parent.state.id {
		return
	}
	s.candidate.assign(parent.used, int(position))
	s.arrive(from.level, &visit[S]{
		state: *next, done: parent.done, idle: parent.idle, used: &s.candidate, usedCount: parent.usedCount + 1,
		hidden: parent.hidden, parent: from, via: s.optional[position].call,
	})
}
