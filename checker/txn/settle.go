package txn

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/history"
)

// run is a sequence of states of one key whose internal order is known. The order between different
// runs of a key is unknown.
type run struct{ first, last int32 }

// runs returns the runs of key k whose relative order is unknown.
func (t *table) runs(k int32) (all []run) {
	for s := t.base[k] + 1; s <= t.end[k]; s++ {
		if t.step[s] == guessed {
			all = append(all, run{s, s})
		}
		if len(all) > 0 {
			all[len(all)-1].last = s
		}
	}
	return all
}

// choice is a decision to order one run of writes before another. All transactions in choice.before
// must precede the transaction choice.after.
type choice struct {
	before []dep
	after  int32
}

type dep struct {
	from int32
	anti bool
}

func (t *table) choose(k int32, a, b run) choice {
	c := choice{before: []dep{{t.order[a.last], false}}, after: t.order[b.first]}
	for _, m := range t.of(k) {
		if t.x.Kind[m] == history.KindRead && t.at[m] == a.last {
			c.before = append(c.before, dep{t.op[m], true})
		}
	}
	return c
}

// settler searches for an order of the writes in one strongly connected component that creates no
// forbidden cycle.
type settler struct {
	*view

	in    []int32 // per vertex: its component
	id    int32
	more  map[int32][]int32    // per vertex: additional edges
	why   map[[2]int32][]int32 // per additional edge: the transactions that made it necessary
	steps int

	// rank numbers the vertices so that no edge of the view leads to a higher number. back lists the
	// additional edges that do, as the ranks of their ends.
	rank []int32
	back [][2]int32
}

// pair is two runs of writes to one key whose order must be decided.
type pair struct {
	key  int32
	a, b run
}

// unsettled is the reason reported when settle cannot reach a verdict.
const unsettled = "the verdict depends on the order of some writes, but no read shows this order"

// tryStrict looks for an order of the writes that is strictly serializable, and so satisfies all
// levels. Real time decides most pairs of writes, so this is much faster than settling a weaker
// level. If there is no such order, tryStrict reports nothing: a weaker level may be violated too.
func (c *check) tryStrict() error {
	cyclic := false
	err := c.view(strict, proven).components(c.stop, func(members []int32) { cyclic = cyclic || len(members) > 1 })
	if err != nil || cyclic {
		return err
	}
	c.trial = true
	err = c.settle(strict)
	c.trial, c.reason[strict] = false, ""
	return err
}

// settle checks isolation level l when the order of some writes was only guessed. If the guessed
// order leads to a cycle, settle tries other orders. It does nothing if a violation of l was
// already found.
func (c *check) settle(l level) error {
	for _, total := range c.t.found.totals {
		if l.implies(weakest(total.name)) {
			return nil
		}
	}
	shape := l
	if l == parallelSnapshot {
		shape = snapshot // every cycle that violates l violates snapshot isolation too
	}
	suspect := make([]bool, c.g.n)
	v := c.view(shape, proven|guesses)
	err := v.components(c.stop, func(members []int32) {
		for _, x := range members {
			if i := v.txn(x); len(members) > 1 && i != none {
				suspect[i] = true
			}
		}
	})
	if err != nil || !slices.Contains(suspect, true) {
		c.clean[l] = err == nil
		return err
	}
	pairs, more, ok := c.pairs(l)
	if !ok {
		c.reason[l] = unsettled
		return nil
	}
	v = c.view(shape, proven)
	v.graph, v.only = c.g.extended(more), nil
	in, id := make([]int32, v.size()), int32(0)
	err = v.components(c.stop, func(members []int32) {
		if len(members) > 1 && slices.ContainsFunc(members, func(x int32) bool { return v.txn(x) != none && suspect[v.txn(x)] }) {
			id++
			for _, x := range members {
				in[x] = id
			}
		}
	})
	if err != nil {
		return err
	}
	open := map[int32][]pair{}
	for _, p := range pairs {
		x := in[v.enter(c.t.order[p.a.first])]
		open[x] = append(open[x], p)
	}
	v = c.view(l, proven)
	v.only = nil
	rank, err := v.ranks(c.stop)
	if err != nil {
		return err
	}
	for n := range id {
		s := &settler{view: v, in: in, id: n + 1, rank: rank, more: map[int32][]int32{}, why: map[[2]int32][]int32{}}
		if valid, err := c.order(s, l, open[n+1]); err != nil || !valid {
			return err
		}
	}
	c.clean[l] = true
	return nil
}

// ranks returns the values for settler.rank.
func (v *view) ranks(stop func() error) ([]int32, error) {
	rank, n := make([]int32, v.size()), int32(0)
	err := v.components(stop, func(members []int32) { // each component comes after all that it reaches
		n++
		for _, x := range members {
			rank[x] = n
		}
	})
	return rank, err
}

// pairs returns all pairs of write runs whose order is unknown. It also returns extra edges that
// join each key's runs into one strongly connected component. ok is false if there are too many
// pairs.
func (c *check) pairs(l level) (pairs []pair, more []extra, ok bool) {
	t := c.t
	for k := range int32(len(t.x.Keys)) {
		if !t.fork[k] || !t.regs[k] && c.view(l, guesses).kinds>>wwUnread&1 == 0 {
			continue
		}
		all := t.runs(k)
		if len(all)*len(all) > maxPairs-len(pairs) {
			return nil, nil, false
		}
		for i, a := range all {
			next := all[(i+1)%len(all)]
			for _, d := range t.choose(k, a, next).before {
				more = append(more, extra{d.from, t.order[next.first], map[bool]kind{true: rw, false: ww}[d.anti]})
			}
			for _, b := range all[i+1:] {
				pairs = append(pairs, pair{k, a, b})
			}
		}
	}
	return pairs, more, true
}

// order decides which run of writes comes first in each pair. If one order creates a cycle, the
// other is forced. When no pair is forced, it guesses that the write that returned first came
// first. It does not backtrack, so a contradiction after a guess makes the verdict unknown.
func (c *check) order(s *settler, l level, open []pair) (valid bool, err error) {
	free := false
	for len(open) > 0 {
		n := len(open)
		for i := 0; i < len(open); i++ {
			if err := c.stop(); err != nil {
				return false, err
			}
			p := open[i]
			first, second := c.t.choose(p.key, p.a, p.b), c.t.choose(p.key, p.b, p.a)
			no, never := s.cycle(c.t, first), s.cycle(c.t, second)
			switch {
			case s.steps > maxSteps || no != nil && never != nil && (free || c.trial):
				c.reason[l] = unsettled
				return false, nil
			case no != nil && never != nil:
				c.t.unordered(l, p.key, c.t.order[p.a.first], c.t.order[p.b.first], append(no, never...))
				return false, nil
			case no != nil:
				s.add(second, no)
			case never != nil:
				s.add(first, never)
			default:
				continue
			}
			open = slices.Delete(open, i, i+1)
			i--
		}
		if len(open) == n {
			free = true
			s.add(c.t.choose(open[0].key, open[0].a, open[0].b), nil)
			open = open[1:]
		}
	}
	return true, nil
}

// maxPairs is the maximum number of pairs of runs that settle considers.
const maxPairs = 20_000

// ends maps a dependency between two transactions to graph vertices. It returns the source vertices
// and their common target.
func (s *settler) ends(d dep, to int32) (from []int32, enter int32) {
	switch {
	case !s.double:
		return []int32{d.from}, to
	case d.anti:
		return []int32{2 * d.from}, 2*to + 1
	}
	return []int32{2 * d.from, 2*d.from + 1}, 2 * to
}

// add adds the dependencies that follow from a choice. why lists the transactions that made the
// choice necessary.
func (s *settler) add(c choice, why []int32) {
	for _, d := range c.before {
		if d.from == c.after {
			continue
		}
		from, to := s.ends(d, c.after)
		for _, x := range from {
			if s.single && !d.anti {
				to = c.after<<1 | x&1
			}
			s.more[x] = append(s.more[x], to)
			s.why[[2]int32{x, to}] = why
			if s.rank[to] > s.rank[x] {
				s.back = append(s.back, [2]int32{s.rank[x], s.rank[to]})
			}
		}
	}
}

// cycle returns the transactions of the cycle that choice c would create, or nil. If the cycle
// relies on earlier choices, the transactions that forced those are included.
func (s *settler) cycle(t *table, c choice) []int32 {
	for _, d := range c.before {
		if d.from == c.after {
			continue
		}
		to, from := s.ends(d, c.after)
		if s.single {
			from = 2 * c.after
		}
		if found := s.path(t, from, to); found != nil {
			return found
		}
	}
	return nil
}

// floor returns a rank below which no vertex can reach the targets. Without it, each search that
// finds no path would visit the whole rest of the history.
func (s *settler) floor(targets []int32) int32 {
	floor := s.rank[targets[0]]
	for _, x := range targets {
		floor = min(floor, s.rank[x])
	}
	for lowered := true; lowered; {
		lowered = false
		s.steps += len(s.back)
		for _, e := range s.back {
			if e[0] < floor && floor <= e[1] {
				floor, lowered = e[0], true
			}
		}
	}
	return floor
}

// path returns the transactions on a path from one vertex to any of the target vertices, or nil. If
// the path relies on earlier choices, the transactions that forced those are included.
func (s *settler) path(t *table, from int32, to []int32) []int32 {
	parent := map[int32]int32{from: none}
	queue, floor := []int32{from}, s.floor(to)
	for len(queue) > 0 {
		x := queue[0]
		queue = queue[1:]
		if slices.Contains(to, x) {
			next := s.txn(x)
			found := []int32{next}
			for y := x; parent[y] != none; y = parent[y] {
				found = append(found, s.why[[2]int32{parent[y], y}]...)
				if i := s.txn(parent[y]); i != none {
					found = append(found, i)
					if proof := t.evidence(t.link(s.view, i, next)); proof != none {
						found = append(found, proof)
					}
					next = i
				}
			}
			return found
		}
		visit := func(y int32) {
			if _, ok := parent[y]; !ok && s.rank[y] >= floor && (s.in[y] == s.id || s.single && s.in[y^1] == s.id) {
				parent[y] = x
				queue = append(queue, y)
			}
		}
		for e := int32(0); ; e++ {
			y := s.edge(x, e)
			if y == end {
				break
			}
			if s.steps++; y != skip {
				visit(y)
			}
		}
		for _, y := range s.more[x] {
			visit(y)
		}
	}
	return nil
}

// unordered adds an anomaly: transactions a and b wrote key k, and both possible orders lead to a
// contradiction.
func (t *table) unordered(l level, k, a, b int32, others []int32) {
	name := map[level]string{
		parallelSnapshot: GSingle, snapshot: GNonadjacent, serializable: G2Item,
		sessionSnapshot: GNonadjacent + byProcess, sessionSerializable: G2Item + byProcess, strongSnapshot: GNonadjacent + byRealtime, strict: G2Item + byRealtime,
	}[l]
	slices.Sort(others)
	others = slices.DeleteFunc(slices.Compact(others), func(i int32) bool { return i == a || i == b })
	x := t.found.add(name, k, append([]int32{a, b}, others...)...)
	if x == nil {
		return
	}
	x.Explain = fmt.Sprintf("%s and %s wrote %s, and no read shows in which order.", t.call(a), t.call(b), x.Key)
	if len(others) > 0 {
		calls := make([]string, len(others))
		for n, i := range others {
			calls[n] = t.call(i)
		}
		x.Explain += " Other transactions: " + strings.Join(calls, ", ") + "."
	}
	x.Explain += " Both possible orders lead to a contradiction."
}
