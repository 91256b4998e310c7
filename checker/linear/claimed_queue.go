package linear

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// claim is a queue operation with the version that the system reported for it.
type claim struct {
	entry   int32 // index into problem.must
	version int64
	// ahead breaks ties between equal versions: higher values sort first. It is positive for an
	// enqueue that has no version and borrows one from a later operation.
	ahead int
}

// claimedLine sorts the operations on a queue by version. The resulting order may be illegal.
//
// An enqueue with an unknown outcome has no version. If its element was dequeued, the enqueue is
// ordered before that of the next dequeued element. A dequeue with an unknown result removes the
// first element that no other dequeue returned.
func (p *problem) claimedLine(m model.Lined, version func(int32) int64) []int32 {
	claims, empty := p.claims(version)
	soonest := make([]int64, len(claims)+1) // the earliest return among claims[i:]
	soonest[len(claims)] = forever
	for i, c := range slices.Backward(claims) {
		soonest[i] = min(soonest[i+1], p.must[c.entry].ret)
	}
	taken := map[history.Value]bool{}
	for _, e := range p.must {
		taken[e.op.A] = taken[e.op.A] || e.op.Code == model.CodeDequeue
	}
	var order []int32
	var held []history.Value
	s, blind := p.m.Init(), 0
	for i := range soonest {
		for held = m.Line(s, held[:0]); len(held) > 0 && !taken[held[0]]; held = held[1:] {
			for blind < len(p.may) && p.may[blind].op.Code != model.CodeDequeue {
				blind++
			}
			if blind == len(p.may) || p.may[blind].inv > soonest[i] {
				break
			}
			order = append(order, int32(len(p.must)+blind)) //nolint:gosec // fewer than 2^31 events
			s, _ = p.m.Step(s, p.may[blind].op)
			blind++
		}
		for len(held) == 0 && len(empty) > 0 && p.must[empty[0]].inv <= soonest[i] {
			order, empty = append(order, empty[0]), empty[1:]
		}
		if i < len(claims) {
			order = append(order, claims[i].entry)
			s, _ = p.m.Step(s, p.must[claims[i].entry].op)
		}
	}
	return order
}

// claims sorts the operations of p.must by version. Dequeues that found the queue empty are
// returned separately, in invocation order.
func (p *problem) claims(version func(int32) int64) (claims []claim, empty []int32) {
	enqueued := map[history.Value]int{} // per element: index in claims
	var dequeues []claim
	for i, e := range p.must {
		c := claim{entry: int32(i)} //nolint:gosec // fewer than 2^31 events
		c.version = version(c.entry)
		switch {
		case e.op.Pure:
			empty = append(empty, c.entry)
			continue
		case e.op.Code == model.CodeDequeue:
			dequeues = append(dequeues, c)
		default:
			enqueued[e.op.A] = len(claims)
		}
		claims = append(claims, c)
	}
	slices.SortFunc(dequeues, func(a, b claim) int { return cmp.Compare(b.version, a.version) })
	next := forever
	for n, d := range dequeues { // from the last element to the first
		next = min(next, d.version)
		i, ok := enqueued[p.must[d.entry].op.A]
		if !ok {
			continue
		}
		if claims[i].version == 0 {
			claims[i].version, claims[i].ahead = next, n+1
		}
		next = min(next, claims[i].version)
	}
	slices.SortStableFunc(claims, func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.version, b.version), cmp.Compare(b.ahead, a.ahead))
	})
	return claims, empty
}
