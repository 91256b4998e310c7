package linear

import (
	"cmp"
	"slices"
	"sort"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// line lets the search prune impossible queue states early. Elements leave a queue in the order in
// which they were added. Example: the queue is [a b], and the dequeue of b has returned. Then a
// must have been removed by a dequeue invoked before that point. If there is no such dequeue, no
// order is possible.
type line struct {
	m model.Lined
	// spans holds, for each element, when it was dequeued.
	spans map[history.Value]span
	blind []int64         // invocation times of dequeues with an unknown result, ascending
	held  []history.Value // elements in the queue, in the current state
	from  []int64         // for each element of held, its span.from

	sorted []int32 // memory for byDue
}

// span is the period in which the dequeues of an element were in progress. An element may be
// enqueued more than once.
type span struct {
	// from is the earliest invocation of a dequeue that returned the element, or forever.
	from int64
	// by is when the last dequeue of the element returned. It is forever if the element was
	// enqueued more often than dequeued, and so may still be in the queue.
	by           int64
	times, taken int // how often it was enqueued (including unknown outcomes), and dequeued
}

const spanBytes = 64

func newLine(p *problem, m model.Lined) *line {
	l := &line{m: m, spans: spans(p)}
	for _, e := range p.may {
		if e.op.Code == model.CodeDequeue {
			l.blind = append(l.blind, e.inv)
		}
	}
	return l
}

func spans(p *problem) map[history.Value]span {
	all := map[history.Value]span{}
	for _, es := range [][]entry{p.must, p.may} {
		for _, e := range es {
			s, ok := all[e.op.A]
			if !ok {
				s.from = forever
			}
			switch {
			case e.op.Code == model.CodeEnqueue:
				s.times++
			case e.ret != forever:
				s.taken++
				s.from, s.by = min(s.from, e.inv), max(s.by, e.ret)
			}
			all[e.op.A] = s
		}
	}
	for v, s := range all {
		if s.taken < s.times {
			s.by = forever
			all[v] = s
		}
	}
	return all
}

// blocked reports whether some elements cannot have left the queue by the given time. from[i] is
// the time when the dequeue of element i was invoked. If it was invoked too late, only a dequeue
// with an unknown result can have removed the element.
func (l *line) blocked(from []int64, by int64) bool {
	blind := sort.Search(len(l.blind), func(i int) bool { return l.blind[i] > by })
	for _, t := range from {
		if t > by {
			if blind--; blind < 0 {
				return true
			}
		}
	}
	return false
}

// lookAhead is the maximum number of operations that search.stuck examines.
const lookAhead = 24

// stuck reports whether the current state of the queue is a dead end. There are two cases:
//
//   - The last element must leave the queue by a certain time (span.by), but an element before it
//     cannot leave by then.
//   - A dequeue in progress returned an element that cannot get to the front before this dequeue
//     returns.
func (s *search) stuck() bool {
	l := s.line
	l.held, l.from = l.m.Line(s.state, l.held[:0]), l.from[:0]
	if len(l.held) == 0 {
		return false
	}
	latest, by := int64(0), int64(0)
	for _, v := range l.held {
		x := l.spans[v]
		l.from, latest, by = append(l.from, x.from), max(latest, x.from), x.by
	}
	if by < latest && l.blocked(l.from[:len(l.from)-1], by) {
		return true
	}
	for _, k := range s.open[:min(len(s.open), lookAhead)] {
		if l.late(&s.must[k], latest) {
			return true
		}
	}
	later := s.upcoming()
	for i := range min(len(later), lookAhead-len(s.open)) {
		if l.late(&later[i], latest) {
			return true
		}
	}
	return false
}

// late reports whether e is a dequeue whose element cannot get to the front before e returns.
// latest is the largest element of l.from.
func (l *line) late(e *entry, latest int64) bool {
	if e.op.Code != model.CodeDequeue || e.ret >= latest {
		return false
	}
	before := slices.Index(l.held, e.op.A)
	if before < 0 { // the queue was empty, or the element is not in it yet
		before = len(l.held)
	}
	return l.blocked(l.from[:before], e.ret)
}

// byDue returns the open operations in the order of their deadlines.
func (l *line) byDue(w *window) []int32 {
	l.sorted = append(l.sorted[:0], w.open...)
	slices.SortFunc(l.sorted, func(a, b int32) int {
		return cmp.Or(cmp.Compare(l.due(&w.must[a]), l.due(&w.must[b])), cmp.Compare(a, b))
	})
	return l.sorted
}

// due returns the deadline for linearizing an operation. Those with an earlier one are tried first.
func (l *line) due(e *entry) int64 {
	if e.op.Code == model.CodeEnqueue {
		return l.spans[e.op.A].by // elements are dequeued in the order in which they were enqueued
	}
	return e.ret
}

// placeSure linearizes a dequeue that must come next, and reports whether it found one.
func (s *search) placeSure() bool {
	for _, k := range s.open {
		op := s.must[k].op
		if !s.line.sure(op) {
			continue
		}
		if to, ok := s.m.Step(s.state, op); ok {
			s.state, s.order = to, append(s.order, k)
			s.remove(k)
			return true
		}
	}
	return false
}

// sure reports whether op is a dequeue that the search can linearize greedily, as soon as it is
// legal. That is safe if its element was enqueued once and dequeued once.
//
// Proof: the element is now at the front of the queue. If another dequeue came before op, it would
// remove this element, and op could not return it. If an enqueue came before op, the order would
// stay legal with op moved before the enqueue.
func (l *line) sure(op model.Op) bool {
	if op.Code != model.CodeDequeue || op.Pure {
		return false
	}
	x := l.spans[op.A]
	return x.times == 1 && x.taken == 1
}

// takesNeeded reports whether op, a dequeue with an unknown result, would remove an element that
// another dequeue is known to have returned.
func (s *search) takesNeeded(op model.Op) bool {
	if s.line == nil || op.Code != model.CodeDequeue {
		return false
	}
	l := s.line
	l.held = l.m.Line(s.state, l.held[:0])
	return len(l.held) > 0 && l.spans[l.held[0]].by != forever
}

// shrinkLine simplifies enqueues with an unknown outcome. If no dequeue returned the element, it
// removes the enqueue. If the element was dequeued as often as it was enqueued (counting unknown
// outcomes), all its enqueues took effect. They then move to problem.must, with a return time just
// after the last dequeue.
//
// Removing an enqueue is correct: in a legal order, its element stayed in the queue or was removed
// by a dequeue with an unknown result. If both operations are left out, all other dequeues still
// find the same elements at the front.
func (p *problem) shrinkLine() {
	if _, ok := p.m.(model.Lined); !ok {
		return
	}
	all := spans(p)
	may := p.may[:0]
	for _, e := range p.may {
		s := all[e.op.A]
		switch {
		case e.op.Code == model.CodeDequeue || s.taken > 0 && s.taken < s.times:
			may = append(may, e)
		case s.taken > 0:
			e.ret = s.by + 1
			p.must = append(p.must, e)
		}
	}
	p.may = may
	slices.SortStableFunc(p.must, func(a, b entry) int { return cmp.Compare(a.inv, b.inv) })
}
