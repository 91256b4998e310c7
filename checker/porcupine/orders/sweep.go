package orders

import "slices"

// sweptLevels is how many finished levels a sweep remembers. It needs none of them itself, but a witness begins there.
const sweptLevels = 128

// sweep tries all orders that begin with one of some visits, up to the level at which a dive is stuck. It returns the
// visits that have come further, and none if no order has.
func (s *search[S]) sweep(starts []start[S], stuck int32) (further []start[S]) {
	rank := slices.MinFunc(starts, func(a, b start[S]) int { return int(a.level - b.level) }).level
	s.isGuessing, s.isSweeping = false, true
	s.begin(starts, s.horizonWithin(sweptLevels))
	for ; rank <= min(stuck, s.deepest) && s.goesOn(); rank++ {
		if s.levelAt(rank).rank == rank {
			s.sweepLevel(rank)
		}
	}
	for ; rank <= s.deepest && s.goesOn(); rank++ {
		if l := s.levelAt(rank); l.rank == rank {
			for _, v := range l.visits {
				v.parent.level = nowhere
				further = append(further, start[S]{rank, v})
			}
		}
	}
	return further
}

// sweepLevel continues each visit of a level, also those that it adds. Optional calls come last, so that a visit is
// mostly there before those that it covers.
func (s *search[S]) sweepLevel(rank int32) {
	l, optional := s.levelAt(rank), s.latestOfKinds(rank)
	for widened, tried := 0, 0; tried < len(l.visits) && s.goesOn(); {
		isWidening := widened < len(l.visits)
		if isWidening {
			s.current = place{rank, int32(widened)}
			widened++
		} else {
			s.current = place{rank, int32(tried)}
			tried++
		}
		switch {
		case s.at(s.current).isObsolete:
		case isWidening:
			s.widen(s.current)
		default:
			s.tryOptional(s.current, optional)
		}
	}
}
