package linear

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/counters"
)

// This file decides long histories of counters, in about linear time, with the search in
// counter_search.go. The problem includes subset sum, so no fast method decides every history. Both
// answers here are proven, and without a proof the general search takes over:
//
//   - Valid: the search finds an order, in which each add with an unknown outcome occurs at most
//     once. The order is replayed.
//   - Invalid: where that search gets stuck, a few reads have no order, even if the adds with an
//     unknown outcome may count several times. Omitting the other reads only makes an order easier
//     to find.

// counterCheck holds the operations on one counter.
type counterCheck struct {
	pr     *problem
	ops    []counterOp // problem.must, by invocation
	rising bool
	b      *budget
	steps  int // the limit of one search

	// refute sets these on its first call.
	sums  *sums
	reads []counterOp
}

const counterOpBytes = entryBytes + 3*40 + 4 + 4

// byCounter checks a counter, and returns false if it proves neither verdict.
func (p *plan) byCounter(pt part) (decision, bool) {
	bytes := int64(pt.v.len()) * counterOpBytes
	defer p.b.grow(-bytes) //nolint:errcheck // releasing memory cannot fail
	if p.b.grow(bytes) != nil {
		return decision{}, false
	}
	pr, err := newProblem(pt.v, p.o.Model)
	if err != nil {
		return decision{}, false
	}
	// Short histories get few steps, because the general search decides most of them.
	c := newCounterCheck(pr, p.b, min(4*maxStepsPerKey, 4096+256*len(pr.must)))
	if c == nil {
		return decision{}, false
	}
	order, reads := c.decide()
	if reads == nil {
		return decision{verdict: checker.Valid, engine: Fast}, order != nil && replay(pr, order)
	}
	d := decision{verdict: checker.Invalid, engine: Fast, name: counters.OutOfBounds}
	if int(p.found.Add(1)) <= p.o.MaxAnomalies {
		d.anomalies = []checker.Anomaly{c.explain(c.shrink(reads))}
	}
	return d, true
}

// countOtherCounters adds the invalid counters that their bounds have not revealed to the totals of r.
func (p *plan) countOtherCounters(r *checker.Result) {
	p.ruled = &ruled{Result: checker.Result{Verdict: checker.Valid}, open: p.can.incomplete(p.h)}
	p.o.MaxAnomalies = -1 // r has enough explanations
	p.run()
	invalid := 0
	for i, d := range p.got {
		if d.verdict == checker.Invalid && p.parts[i].name != "" {
			invalid++
		}
	}
	total := r.Totals[counters.OutOfBounds]
	more := max(0, invalid-total.Keys)
	r.Totals[counters.OutOfBounds] = checker.Total{Count: total.Count + more, Keys: total.Keys + more}
}

// newCounterCheck returns nil if the numbers are so large that sums could overflow.
func newCounterCheck(pr *problem, b *budget, steps int) *counterCheck {
	const largest = 1 << 60
	c := &counterCheck{pr: pr, ops: make([]counterOp, len(pr.must)), rising: true, b: b, steps: steps}
	total := max(int64(pr.m.Init()), -int64(pr.m.Init()))
	for _, es := range [][]entry{pr.must, pr.may} {
		for _, e := range es {
			n := amountOf(e)
			if total > largest || max(n, -n) > largest {
				return nil
			}
			if !e.op.Pure {
				total, c.rising = total+max(n, -n), c.rising && n >= 0
			}
		}
	}
	for i, e := range pr.must {
		c.ops[i] = counterOp{inv: e.inv, ret: e.ret, n: amountOf(e), entry: int32(i), read: e.op.Pure} //nolint:gosec // fewer than 2^31 events
	}
	return c
}

// maxRetreats limits how often decide goes back before it gets any further.
const maxRetreats = 3

// decide returns a legal order in the form that replay takes, or reads that no order explains, or
// neither.
//
// It searches one stretch of the history after another, so that its memory stays small. It does not
// keep the end of a stretch, which may lead to a dead end. If it gets stuck nevertheless, it gives
// up earlier stretches too.
func (c *counterCheck) decide() (order []int32, reads []counterOp) {
	s := newCounterSearch(c.ops, c.rising, c.b)
	if s == nil {
		return nil, nil
	}
	stock := newSupply(c.pr.may, &s.steps)
	s.jumper, order = stock, make([]int32, 0, len(c.ops))
	type stretch struct {
		from   position
		placed int // length of the order
	}
	at := position{value: int64(c.pr.m.Init())}
	if s.settle(&at, &order) < 0 {
		return nil, c.refute(s.ops[s.furthest], c.steps)
	}
	var done []stretch
	width := int32(s.width) //nolint:gosec // at most maxOpen
	for retreats := 0; at.layer < s.end(); {
		done = append(done, stretch{at, len(order)})
		s.steps, s.penalty = c.steps, (2+int32(retreats))*width
		if last := s.run(at, max(at.layer+32*width, s.furthest+16*width)); last >= 0 {
			order, at = s.follow(last, s.nodes[last].layer-12*width, stock, order)
			retreats = 0
			continue
		}
		stuck := s.ops[min(s.furthest, s.end()-1)]
		if retreats == maxRetreats || len(done) == 1 {
			return nil, c.refute(stuck, c.steps)
		}
		// Going back usually helps, but costs more each time. So the proof gets as many steps as the search has just used.
		used := c.steps - s.steps
		if reads = c.refute(stuck, max(c.steps/64, used)); reads != nil {
			return nil, reads
		}
		back := max(0, len(done)-2<<retreats)
		stock.restore(order[done[back].placed:], s.end())
		at, order, done, retreats = done[back].from, order[:done[back].placed], done[:back], retreats+1
	}
	return order, nil
}

// follow appends the operations on the way to node last to order, and returns the position after
// them. It stops at the given layer, unless the way places all operations.
func (s *counterSearch) follow(last, layer int32, stock *supply, order []int32) ([]int32, position) {
	var path []int32
	for i := last; i > 0; i = s.nodes[i].parent {
		path = append(path, i)
	}
	at := s.nodes[0]
	for _, i := range slices.Backward(path) {
		if at.layer >= layer && s.nodes[last].layer < s.end() {
			break
		}
		n := s.nodes[i]
		if o := s.ops[n.op]; o.read {
			order = stock.commit(at.stock, n.stock, order, s.end())
		} else {
			order = append(order, o.entry)
			at.placed.flip(o.slot)
		}
		at.value, at.stock = n.value, n.stock
		s.settle(&at.position, &order)
	}
	stock.restore(nil, 0)
	return order, at.position
}

// refute returns reads near the given operation that no order explains, or nil.
func (c *counterCheck) refute(near counterOp, steps int) []counterOp {
	if c.sums == nil {
		c.sums = newSums(c.pr.may)
		c.reads = slices.DeleteFunc(slices.Clone(c.ops), func(o counterOp) bool { return !o.read })
	}
	reads := c.reads
	at, _ := slices.BinarySearchFunc(reads, near.ret+1, func(o counterOp, t int64) int { return cmp.Compare(o.inv, t) })
	for n := 4; steps > 0 && len(reads) > 0; n *= 2 {
		some := reads[max(0, at-n):min(len(reads), at+n/4)]
		share := steps / 4
		if steps -= share; c.impossible(some, &share) {
			return some
		}
		if steps += share; len(some) == len(reads) {
			break
		}
	}
	return nil
}

// around returns the given reads and the adds that are concurrent with them or between them, by
// invocation. It also returns the value after all earlier adds.
func (c *counterCheck) around(reads []counterOp) (ops []counterOp, value int64) {
	from, until := reads[0].inv, slices.MaxFunc(reads, func(a, b counterOp) int { return cmp.Compare(a.ret, b.ret) }).ret
	value = int64(c.pr.m.Init())
	for _, o := range c.ops {
		switch {
		case o.inv > until:
			return ops, value
		case len(reads) > 0 && o.entry == reads[0].entry:
			ops, reads = append(ops, o), reads[1:]
		case o.read:
		case o.ret < from:
			value += o.n
		default:
			ops = append(ops, o)
		}
	}
	return ops, value
}

// impossible reports whether it is proven that no order explains the given reads, which must be
// sorted by invocation. It subtracts its work from steps.
func (c *counterCheck) impossible(reads []counterOp, steps *int) bool {
	ops, value := c.around(reads)
	s := newCounterSearch(ops, c.rising, c.b)
	if s == nil {
		return false
	}
	c.sums.totals = c.sums.totals[:1]
	s.jumper, s.steps = c.sums, *steps-len(ops)-len(c.ops)/64
	defer func() { *steps = s.steps }()
	start := position{value: value}
	return s.settle(&start, nil) < 0 || s.run(start, s.end()) == noOrder
}

// shrink removes reads as long as no order explains the others: first many at a time, then one by
// one. The latest go first, so that the violation is shown as early as possible.
func (c *counterCheck) shrink(reads []counterOp) []counterOp {
	steps := c.steps
	for size := (len(reads) + 1) / 2; size > 0; size /= 2 {
		for to := len(reads); to > 0 && steps > 0 && len(reads) > size; to -= size {
			rest, share := slices.Concat(reads[:max(0, to-size)], reads[to:]), steps/8
			if steps -= share; c.impossible(rest, &share) {
				reads = rest
			}
			steps += share
		}
	}
	return reads
}

// explain describes reads that no order explains. The witness also has the first adds around them.
func (c *counterCheck) explain(reads []counterOp) checker.Anomaly {
	const maxAdds, maxNamed = 32, 4
	h := c.pr.v.h
	a := checker.Anomaly{Name: counters.OutOfBounds}
	var named []string
	var adds []int32
	ops, _ := c.around(reads)
	for _, o := range ops {
		i := int(c.pr.must[o.entry].id)
		if o.read {
			a.Time, named = max(a.Time, h.Done(i)), append(named, sentence(h, i)+node(h, i)+" "+interval(h, i))
		} else if adds = append(adds, int32(i)); len(adds) > maxAdds { //nolint:gosec // fewer than 2^31 operations
			continue
		}
		a.Ops = append(a.Ops, h.Index(i))
	}
	if len(named) > maxNamed {
		named = append(named[:maxNamed-1], fmt.Sprintf("%d more reads followed", len(named)-maxNamed+1))
	}
	a.Explain = strings.Join(named, ", and ") + ", but no valid order of the adds explains this"
	if len(c.pr.may) > 0 {
		a.Explain += ", whichever of those with an unknown outcome took effect"
	}
	if len(adds) <= maxNamed {
		a.Explain += describeOthers(h, adds, -1)
	}
	a.Explain += "."
	return a
}
