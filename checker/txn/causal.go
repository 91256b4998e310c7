package txn

import (
	"math/bits"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// width is the number of sessions that the vector clocks cover at once. It limits their memory: a
// history with more sessions takes several passes.
const width = 32

// fewClocks limits the number of entries in all vector clocks if the level was not requested.
const fewClocks = 1 << 26

// causal applies the rule of causal consistency: a read sees every transaction from which a chain of
// reads and of steps within sessions leads to it. For each session it is enough to consider the last
// such transaction that wrote the key (Møldrup and Pavlogiannis, "AWDIT", PLDI 2025).
func (s *visibility) causal() error {
	t := s.t
	column, n := make([]int32, len(t.live)), int32(0) // per transaction: its session, if that has written anything so far
	for i, p := range s.prior {
		if column[i] = none; p != none {
			column[i] = column[p]
		}
		if column[i] == none && s.in[i] && t.wrote(int32(i)) {
			column[i] = n
			n++
		}
	}
	if n > 4*width && int(n)*len(column) > fewClocks && !s.wanted(causal) {
		s.reason[causal] = unrequested
		return nil
	}
	if err := s.fits(4*len(column)*int(min(n, width)) + 16*len(t.at)); err != nil {
		return err
	}
	c := clocks{visibility: s, column: column, entries: make([]int32, len(column)*int(min(n, width)))}
	order := s.sorted()
	all, from := c.accesses()
	for ; c.first < n; c.first += width {
		c.width = min(n-c.first, width)
		if err := c.advance(order); err != nil {
			return err
		}
		for k := range int32(len(t.x.Keys)) {
			reads, written := all[from[2*k]:from[2*k+1]], all[from[2*k+1]:from[2*k+2]]
			if err := c.key(k, reads, written); err != nil {
				return err
			}
		}
	}
	return nil
}

// wrote reports whether transaction i contains a write.
func (t *table) wrote(i int32) bool {
	return slices.ContainsFunc(t.x.Kind[t.x.From[i]:t.x.From[i+1]], func(k history.MopKind) bool { return k != history.KindRead })
}

// sorted returns the transactions so that each comes after its session's earlier ones and after those
// from which it read. It also sets visibility.rank.
func (s *visibility) sorted() []int32 {
	x := s.t.x
	order := make([]int32, 0, len(s.prior))
	s.rank = make([]int32, len(s.prior)) // 0 until the transaction is in the order
	var stack []int32
	for root := range int32(len(s.prior)) {
		if !s.in[root] {
			continue
		}
		for stack = append(stack, root); len(stack) > 0; {
			n := len(stack)
			i := stack[n-1]
			if s.rank[i] == 0 {
				if p := s.prior[i]; p != none && s.rank[p] == 0 {
					stack = append(stack, p)
				}
				for _, w := range s.src[x.From[i]:x.From[i+1]] {
					if w >= 0 && s.rank[w] == 0 {
						stack = append(stack, w)
					}
				}
				if len(stack) > n {
					continue
				}
				order = append(order, i)
				s.rank[i] = int32(len(order))
			}
			stack = stack[:n-1]
		}
	}
	return order
}

// clocks holds a vector clock for each transaction, for the sessions first to first+width-1. An entry
// is 1 + the last transaction of that session which is visible to it, or is the transaction itself.
type clocks struct {
	*visibility

	column       []int32
	first, width int32
	entries      []int32
	writers      [width]writes
	fetched      int32 // keeps the compiler from removing the loads in prefetch
}

// writes lists the transactions of one session that wrote the current key, and their last writes.
type writes struct {
	txns, mops []int32
	at         int // where the last search ended
}

func (c *clocks) of(i int32) []int32 { return c.entries[int(i)*int(c.width):][:c.width] }

// own returns the entry that belongs to a session, or none.
func (c *clocks) own(column int32) int32 {
	if n := column - c.first; n >= 0 && n < c.width {
		return n
	}
	return none
}

// advance computes the clocks.
func (c *clocks) advance(order []int32) error {
	x := c.t.x
	for _, i := range order {
		clock := c.of(i)
		if p := c.prior[i]; p != none {
			copy(clock, c.of(p))
		} else {
			clear(clock)
		}
		for _, w := range c.src[x.From[i]:x.From[i+1]] {
			if w < 0 {
				continue
			}
			if n := c.own(c.column[w]); n != none && clock[n] > w {
				continue // all that w has seen is visible already
			}
			for n, v := range c.of(w)[:len(clock)] {
				clock[n] = max(clock[n], v)
			}
		}
		if n := c.own(c.column[i]); n != none {
			clock[n] = i + 1
		}
		if err := c.step(int(c.t.size(i)) + 1); err != nil {
			return err
		}
	}
	return nil
}

// access is a read or a committed write. Its source is what table.sources has for a read, and none for
// a write.
type access struct{ m, txn, column, source int32 }

// accesses returns the accesses to each key in one place, since they are far apart in the history. The reads
// of key k are all[from[2k]:from[2k+1]], and its writes follow up to from[2k+2].
func (c *clocks) accesses() (all []access, from []int32) {
	x := c.t.x
	each := func(f func(i, m, group int32)) {
		for i, in := range c.in {
			for m := x.From[i]; in && m < x.From[i+1]; m++ {
				if write := oneIf(x.Kind[m] != history.KindRead); write|oneIf(c.src[m] != none) == 1 {
					f(int32(i), m, 2*x.Key[m]+write)
				}
			}
		}
	}
	from = make([]int32, 2*len(x.Keys)+2)
	each(func(_, _, group int32) { from[group+2]++ })
	for group := range 2 * len(x.Keys) {
		from[group+2] += from[group+1]
	}
	all = make([]access, from[len(from)-1])
	each(func(i, m, group int32) {
		at := &from[group+1]
		all[*at] = access{m, i, c.column[i], c.src[m]}
		*at++
	})
	return all, from
}

// key applies the rule to the reads of key k.
func (c *clocks) key(k int32, reads, written []access) error {
	used, steps := make([]int32, 0, width), len(reads)+len(written)
	for _, a := range written {
		if n := c.own(a.column); n != none {
			w := &c.writers[n]
			if len(w.txns) == 0 {
				used = append(used, n)
			}
			w.txns, w.mops = append(w.txns, a.txn), append(w.mops, a.m)
		}
	}
	open := c.t.fork[k] && c.t.regs[k]
	var nothing [width]int32
	for ; len(reads) > 0 && len(used) > 0; reads = reads[min(len(reads), batchSize):] {
		batch := reads[:min(len(reads), batchSize)]
		c.prefetch(batch)
		for _, a := range batch {
			// What the source of a read knows comes before that source anyway.
			visible, known := c.of(a.txn), nothing[:c.width]
			if a.source != first {
				known = c.of(a.source)
			}
			own := c.own(a.column)
			for newer := newerSessions(used, visible, known); newer != 0; newer &= newer - 1 {
				n := used[bits.TrailingZeros32(newer)]
				w, end := &c.writers[n], visible[n]
				if n == own {
					end = a.txn
				}
				switch at := w.before(end); {
				case at < 0 || w.txns[at] < known[n]:
				case open && a.source != first:
					c.add(late{w.txns[at], a.source, a.m})
				default:
					c.require(w.txns[at], w.mops[at], a.m)
				}
			}
		}
		if err := c.step(len(batch) * len(used)); err != nil {
			return err
		}
	}
	for _, n := range used {
		w := &c.writers[n]
		*w = writes{txns: w.txns[:0], mops: w.mops[:0]}
	}
	return c.step(steps)
}

// batchSize is the number of reads whose clocks are fetched at once. They fit into the processor's first cache.
const batchSize = 32

// prefetch brings the clocks of some reads and of their sources into the cache. They are far apart, and the processor
// waits for many of them at once only in a loop that does little else.
func (c *clocks) prefetch(reads []access) {
	entries, size, sum := c.entries, int(c.width), int32(0)
	for _, a := range reads {
		reader, source := int(a.txn)*size, int(max(a.source, 0))*size
		sum += entries[reader] + entries[reader+size-1] + entries[source] + entries[source+size-1]
	}
	c.fetched = sum
}

// before returns the position of the last write by a transaction below end, or -1. Consecutive
// searches usually end close to each other.
func (w *writes) before(end int32) int {
	for range 4 {
		switch {
		case w.at < len(w.txns) && w.txns[w.at] < end:
			w.at++
		case w.at > 0 && w.txns[w.at-1] >= end:
			w.at--
		default:
			return w.at - 1
		}
	}
	w.at, _ = slices.BinarySearch(w.txns, end)
	return w.at - 1
}

// causes returns a chain of dependencies that makes transaction w visible to transaction i. It has as
// few reads as possible.
func (s *visibility) causes(w, i int32) []link {
	x := s.t.x
	toward := map[int32]link{i: {}}
	visit := func(queue []int32, l link) []int32 {
		if _, ok := toward[l.from]; ok || l.from < 0 || s.rank[l.from] < s.rank[w] {
			return queue
		}
		toward[l.from] = l
		return append(queue, l.from)
	}
	for now := []int32{i}; len(now) > 0 && toward[w].kind == ""; {
		for at := 0; at < len(now); at++ {
			now = visit(now, link{from: s.prior[now[at]], to: now[at], kind: "process", m: none})
		}
		var then []int32
		for _, j := range now {
			for m := x.From[j]; m < x.From[j+1]; m++ {
				then = visit(then, link{from: s.src[m], to: j, kind: "wr", m: m})
			}
		}
		now = then
	}
	var way []link
	for j := w; j != i; j = toward[j].to {
		way = append(way, toward[j])
	}
	return joined(way, false)
}

// newerSessions returns a bit for each element of used in whose session more is visible than known. The processor could
// not predict a branch for each.
func newerSessions(used, visible, known []int32) (set uint32) {
	for _, n := range slices.Backward(used) {
		set = set<<1 | uint32(known[n]-visible[n])>>31
	}
	return set
}
