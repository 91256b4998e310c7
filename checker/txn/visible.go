package txn

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Read atomic and the three weak levels with sessions have one rule in common (Biswas and Enea,
// "On the Complexity of Checking Transactional Consistency", OOPSLA 2019): if T3 read x from T2,
// then every other writer T1 of x that is visible to this read comes before T2. The levels differ
// only in what is visible. That does not depend on the order of writes, so a level holds exactly if
// these orderings and the known dependencies form no cycle.

// late is an ordering between two writers that follows from a read. Example: T1 wrote x and y, and
// T2 wrote y. T3 read T1's value of x and T2's value of y. So T2 replaced T1's value of y, and T1
// must come before T2. This is late{from: T1, to: T2, read: T3's read of y}.
type late struct{ from, to, read int32 }

// lateBytes is the memory that a late needs, with its edge in the graph and room to grow.
const lateBytes = 28

// lates is a list of orderings. Many reads show the same one, so it skips most duplicates.
type lates struct {
	all    []late
	recent [][2]int32 // a hash table that forgets entries when they collide
}

func (s *lates) add(l late) {
	const bits = 12
	if s.recent == nil {
		s.recent = make([][2]int32, 64)
	}
	if len(s.all) == len(s.recent) && len(s.recent) < 1<<bits {
		s.recent = make([][2]int32, 1<<bits)
	}
	pair := [2]int32{l.from, l.to}
	slot := &s.recent[int((uint32(l.from)*0x9e3779b1+uint32(l.to)*0x85ebca6b)>>(32-bits))&(len(s.recent)-1)]
	if *slot != pair {
		*slot = pair
		if len(s.all) == cap(s.all) {
			s.all = slices.Grow(s.all, len(s.all)+1)
		}
		s.all = append(s.all, l)
	}
}

// visibility checks one of these levels.
type visibility struct {
	*check
	lates

	level level
	in    []bool  // see check.suspects
	src   []int32 // per micro-operation: see table.sources
	prior []int32 // per transaction: the previous one of the same process, or none
	rank  []int32 // per transaction: its position in an order that respects reads and sessions
	steps int
}

// anomaly returns the name of a violation of the level.
func (s *visibility) anomaly() string {
	switch s.level {
	case monotonic:
		return NonMonotonicRead
	case sessionAtomic:
		return FracturedReadProcess
	case causal:
		return CausalityViolation
	default:
		return FracturedRead
	}
}

// suspects returns the transactions that can be part of a violation. If the order of all writes that
// were read is known, a violation is a cycle of dependencies, so it lies within check.only.
func (c *check) suspects() []bool {
	for k, fork := range c.t.fork {
		if fork && c.t.regs[k] || c.t.open {
			return c.t.live
		}
	}
	return c.only
}

// sources returns for each read of the given transactions the committed transaction whose write it
// observed, or first for the initial state. The entry is none for all other micro-operations, and for a
// read of a value that the reader itself wrote to a register.
func (t *table) sources(in []bool) []int32 {
	src := make([]int32, len(t.at))
	for m, at := range t.at {
		src[m] = none
		if !in[t.op[m]] || at == none || t.x.Kind[m] != history.KindRead {
			continue
		}
		if at = t.withoutOwn(t.op[m], int32(m)); at == none {
			continue
		}
		if w := t.order[at]; w == none {
			src[m] = first
		} else if t.live[w] {
			src[m] = w
		}
	}
	return src
}

// sessions checks the three weak levels with sessions, unless their verdicts are already known.
func (c *check) sessions() error {
	if c.holds(causal) || c.barred(monotonic) {
		return nil
	}
	v := c.view(monotonic, certain)
	if found, err := c.components(v, c.witness(v, monotonic)); err != nil || found {
		return err
	}
	c.acyclic = true
	in := c.suspects()
	s := &visibility{check: c, in: in, src: c.t.sources(in), prior: make([]int32, c.g.n)}
	for i := range s.prior {
		s.prior[i] = none
	}
	for i, next := range c.g.next {
		if next != none && in[i] && in[next] {
			s.prior[next] = int32(i)
		}
	}
	// Read atomic includes the first level, so that one rarely needs a check of its own.
	err := s.apply(sessionAtomic, s.ownSession)
	if err == nil {
		err = s.apply(monotonic, s.monotonic)
	}
	if err == nil {
		err = s.apply(causal, s.causal)
	}
	return err
}

// apply checks level l with its rule, unless its verdict is already known.
func (s *visibility) apply(l level, rule func() error) error {
	if s.holds(l) || s.barred(l) {
		return nil
	}
	s.level, s.all = l, s.all[:0]
	clear(s.recent)
	err := rule()
	if errors.As(err, new(memoryError)) {
		s.reason[l], err = err.Error(), nil
	}
	if err != nil || s.reason[l] != "" {
		return err
	}
	return s.cycles()
}

// step counts n steps of work, and returns an error if a limit is reached.
func (s *visibility) step(n int) error {
	if s.steps += n; s.steps < manyMops {
		return nil
	}
	s.steps = 0
	return cmp.Or(s.stop(), s.fits(lateBytes*len(s.all)))
}

// require records that the write j of transaction w is visible to the read m of the same key.
func (s *visibility) require(w, j, m int32) {
	t := s.t
	to, k := s.src[m], t.x.Key[m]
	switch {
	case w == to:
	case to != first && t.fork[k] && t.regs[k]:
		s.add(late{w, to, m})
	case to == first || t.withoutOwn(t.op[m], m) < t.at[j]:
		s.stale(j, m)
	}
}

// monotonic applies the rule of monotonic read committed: a read sees the transactions from which
// its own transaction has read before, and its own transaction's writes.
func (s *visibility) monotonic() error {
	t, x := s.t, s.t.x
	next := make([]int32, len(x.Keys)) // per key: 1 + the current transaction's next read
	met := make([]int32, len(t.live))  // per transaction: 1 + the current one's first read from it
	for i := range int32(len(t.live)) {
		from, to := x.From[i], x.From[i+1]
		for m := from; m < to; m++ {
			if w := s.src[m]; w >= 0 && met[w] <= from {
				met[w] = m + 1
			}
			if t.prev[m] != none && t.at[m] != none && x.Kind[m] == history.KindRead {
				s.own(m)
			}
		}
		for m := to - 1; m >= from; m-- {
			w, k, work := s.src[m], x.Key[m], int32(1)
			switch {
			case w < 0:
			case met[w] != m+1: // only a repeated read of the same key can show more
				if next[k] > from {
					s.require(w, t.lastOf(w, k), next[k]-1)
				}
			case t.size(w) > max(long, to-m):
				work = to - m
				for r := m + 1; r < to; r++ {
					if next[x.Key[r]] != r+1 {
						continue
					}
					if j := t.lastOf(w, x.Key[r]); j != none {
						s.require(w, j, r)
					}
				}
			default:
				work = t.size(w)
				for j := x.From[w]; j < x.From[w+1]; j++ {
					if r := next[x.Key[j]]; r > from && x.Kind[j] != history.KindRead {
						s.require(w, j, r-1)
					}
				}
			}
			if w != none {
				next[k] = m + 1
			}
			if err := s.step(int(work)); err != nil {
				return err
			}
		}
	}
	return nil
}

// own checks that read m returned its own transaction's last write to the key, if there is one.
func (s *visibility) own(m int32) {
	t := s.t
	p := t.prev[m]
	if t.x.Kind[p] == history.KindRead { // the previous read was checked, so it is enough to agree with it
		if t.at[p] == none || t.order[t.at[p]] != t.op[m] {
			return
		}
	}
	if t.at[p] == t.at[m] {
		return
	}
	if a := t.found.add(NonMonotonicRead, t.x.Key[m], t.op[m]); a != nil {
		a.Explain = fmt.Sprintf("%s read %s from %s, although it had %s before.", t.call(t.op[m]), t.content(m), a.Key, t.did(p))
	}
}

// ownSession applies the rule of read atomic with sessions: a read sees the transactions from which
// its own transaction reads, and the earlier transactions of its process.
func (s *visibility) ownSession() error {
	t, x := s.t, s.t.x
	s.all = append(s.all, s.late...)
	type write struct{ session, txn, m int32 }
	last := make([]write, len(x.Keys)) // per key: its last write in the current session, which counts from 1
	for start, p := range s.prior {
		session := int32(start) + 1
		for i := int32(start); p == none && i != none && s.in[i]; i = s.g.next[i] {
			for m := x.From[i]; m < x.From[i+1]; m++ {
				if w := last[x.Key[m]]; s.src[m] != none && w.session == session {
					s.require(w.txn, w.m, m)
				}
			}
			for m := x.From[i]; m < x.From[i+1]; m++ {
				if x.Kind[m] != history.KindRead {
					last[x.Key[m]] = write{session, i, m}
				}
			}
			if err := s.step(int(t.size(i))); err != nil {
				return err
			}
		}
	}
	return nil
}

// cycles reports a cycle from each strongly connected component that the orderings create.
func (s *visibility) cycles() error {
	if len(s.all) == 0 {
		s.clean[s.level] = true
		return nil
	}
	v := &view{kinds: certain, session: s.level.session()}
	v.graph = s.g.extended(certain, len(s.all), func(n int) extra { return extra{s.all[n].from, s.all[n].to, ww} })
	var f *finder
	components := 0
	found, err := s.components(v, func(members []int32, id int32) {
		if f == nil {
			f = v.finder()
		}
		components++
		if !s.reported(v, members, s.level) {
			for _, i := range members {
				f.in[i] = id
			}
		}
	})
	if s.clean[s.level] = !found && err == nil; !found || err != nil {
		return err
	}
	for n, all := range f.within(components, s.all) {
		if cycle := f.through(all, int32(n+1)); cycle != nil {
			s.impossible(v, cycle, all)
		}
		if err := s.stop(); err != nil {
			return err
		}
	}
	return nil
}

// within returns for each of n components the orderings between two of its members.
func (f *finder) within(n int, all []late) [][]late {
	sizes, total := make([]int, n), 0
	for _, l := range all {
		if id := f.in[l.from]; id != 0 && id == f.in[l.to] {
			sizes[id-1]++
			total++
		}
	}
	inner, room := make([][]late, n), make([]late, total)
	for i, size := range sizes {
		inner[i], room = room[:0:size], room[size:]
	}
	for _, l := range all {
		if id := f.in[l.from]; id != 0 && id == f.in[l.to] {
			inner[id-1] = append(inner[id-1], l)
		}
	}
	return inner
}

// through returns a short cycle that contains one of the orderings of a component, or nil. In a large
// component it tries those between transactions that began at nearly the same time.
func (f *finder) through(all []late, id int32) (best []int32) {
	cost := func(l late) uint32 { return uint32(l.from - l.to) } // most cycles need a step back in time
	var starts []late
	for _, l := range all {
		if len(starts) < fewStarts || cost(l) < cost(starts[len(starts)-1]) {
			at, _ := slices.BinarySearchFunc(starts, l, func(a, b late) int { return cmp.Compare(cost(a), cost(b)) })
			starts = slices.Insert(starts, at, l)
			starts = starts[:min(len(starts), fewStarts)]
		}
	}
	for _, limit := range []int{2, 3, 4, 0} { // a search without a limit may visit the whole component
		for _, l := range starts {
			if path := f.path(l.to, l.from, id, max(len(best)-1, limit)); path != nil {
				path = append(path, l.from)
				if best = path; limit > 0 || f.steps > manySteps {
					return best
				}
			}
		}
		if best != nil {
			break
		}
	}
	return best
}

// stale reports that read m returned an older value than the write j, which was visible to it.
func (s *visibility) stale(j, m int32) {
	t, k := s.t, s.t.x.Key[m]
	if t.found.enough(s.anomaly()) {
		t.found.add(s.anomaly(), k)
		return
	}
	way, ops := s.way(t.op[j], m), []int32{t.op[j]}
	for _, l := range way {
		ops = append(ops, l.to)
	}
	if s.src[m] != first {
		ops = append(ops, s.src[m])
	}
	if a := t.found.add(s.anomaly(), k, ops...); a != nil {
		got := t.content(m)
		if s.src[m] != first && t.regs[k] {
			got = "the older value " + got
		}
		a.Explain = fmt.Sprintf("%s %s to %s. %s read %s from it, although %s.",
			t.call(t.op[j]), t.put(j), a.Key, t.call(t.op[m]), got, t.shortReasons(way, ", and "))
	}
}

// impossible reports a cycle of dependencies and of orderings from the given list.
func (s *visibility) impossible(v *view, cycle []int32, all []late) {
	t := s.t
	var links []link
	ways, key, ops := map[int32][]link{}, int32(none), []int32(nil)
	for n, from := range cycle {
		s.marked[from] = s.level + 1
		to := cycle[(n+1)%len(cycle)]
		l := t.link(v, from, to)
		if l.anti { // there is no other dependency
			l = link{from: from, to: to, kind: "ww", m: all[slices.IndexFunc(all, func(l late) bool { return l.from == from && l.to == to })].read}
			if key = t.x.Key[l.m]; !t.found.enough(s.anomaly()) {
				ways[from] = s.way(from, l.m)
			}
		}
		links = append(links, l)
	}
	links = joined(links, true)
	for _, l := range links {
		ops = append(ops, l.from)
	}
	for _, l := range links {
		for _, step := range ways[l.from] {
			ops = append(ops, step.to)
		}
		ops = append(ops, t.evidence(l))
	}
	a := t.found.add(s.anomaly(), key, ops...)
	if a == nil {
		return
	}
	var text []string
	for _, l := range links {
		e := checker.Edge{From: t.h.Index(int(l.from)), To: t.h.Index(int(l.to)), Kind: l.kind}
		if l.m != none {
			e.Key = t.x.Keys[t.x.Key[l.m]]
		}
		why := t.shortReason(l)
		if way := ways[l.from]; way != nil {
			why = fmt.Sprintf("%s read %s's value %s from %s although %s, so %s wrote it after %s",
				t.name(t.op[l.m]), t.name(l.to), t.content(l.m), e.Key, t.shortReasons(way, ", and "), t.name(l.to), t.name(l.from))
			e.Explain = why + "."
		} else {
			e.Explain = t.reason(l)
		}
		a.Edges, text = append(a.Edges, e), append(text, why)
	}
	a.Explain = "No order of these transactions is possible: " + strings.Join(text, "; ") + "."
}

// way returns the dependencies that make transaction w visible to read m.
func (s *visibility) way(w, m int32) []link {
	t, i := s.t, s.t.op[m]
	for r := t.x.From[i]; r < t.x.From[i+1]; r++ {
		if t.x.Kind[r] == history.KindRead && t.at[r] != none {
			if at := t.withoutOwn(i, r); at != none && t.order[at] == w {
				return []link{{from: w, to: i, kind: "wr", m: r}}
			}
		}
	}
	if s.level == sessionAtomic {
		return []link{{from: w, to: i, kind: "process", m: none}}
	}
	return s.causes(w, i)
}

// lastOf returns the last write of transaction i to key k, or none.
func (t *table) lastOf(i, k int32) int32 {
	of := t.of(k)
	at, _ := slices.BinarySearch(of, t.x.From[i+1])
	for at--; at >= 0 && of[at] >= t.x.From[i]; at-- {
		if t.x.Kind[of[at]] != history.KindRead {
			return of[at]
		}
	}
	return none
}
