package consistency

import (
	"fmt"
	"slices"
	"sort"

	"github.com/faultline-dev/faultline/checker"
)

func sortInts(a []int) { sort.Ints(a) }

// monotonicReads checks that no process reads a value, then a newer one, and then the old one
// again. O(n).
func (t *table) monotonicReads() Outcome {
	for _, ops := range t.sessions {
		last := map[int]int32{}  // per key: the previous read
		now := map[int]int32{}   // per key: the write whose value was seen last
		past := map[int32]bool{} // writes whose values were replaced by newer ones
		for _, i := range ops {
			if !t.reads(i) {
				continue
			}
			k := t.h.KeyID(int(i))
			if src, ok := now[k]; ok && src != t.from[i] {
				if t.from[i] == initial || past[t.from[i]] {
					return t.anomaly(MonotonicReads, fmt.Sprintf("%s, after %s: the %s went back from a newer value to an older one.", t.say(int(i)), t.say(int(last[k])), t.noun()),
						int(last[k]), int(i), int(src), int(t.from[i]), int(t.firstRead(ops, i)))
				}
				past[src] = true
			}
			if src, ok := now[k]; t.writes(i) && (past[i] || ok && src == i) {
				return t.anomaly(MonotonicReads, fmt.Sprintf("%s, after %s: the value was read before it was written.", t.say(int(i)), t.say(int(last[k]))), int(last[k]), int(i))
			}
			last[k], now[k] = i, t.from[i]
			if t.writes(i) {
				past[t.from[i]] = true
				now[k] = i
			}
		}
	}
	return Outcome{Verdict: checker.Valid}
}

// firstRead returns the first read of the process that returned the same value as read i.
func (t *table) firstRead(ops []int32, i int32) int32 {
	for _, j := range ops {
		if t.reads(j) && t.from[j] == t.from[i] && t.h.KeyID(int(j)) == t.h.KeyID(int(i)) {
			return j
		}
	}
	return i
}

// readYourWrites checks that each read sees all earlier writes of its own process. Two results are
// impossible:
//
//   - The process wrote a key and then read its initial value.
//   - The process wrote A and B to a key, then read A's value, then B's value. The first read
//     requires that B came before A, the second that A came before B.
//
// For the second case, it is enough to remember the last two of its own writes that the process has
// read. O(n).
func (t *table) readYourWrites() Outcome {
	if r := t.ownReads(); r.Verdict != checker.Valid {
		return r
	}
	for _, ops := range t.sessions {
		if slices.ContainsFunc(ops, func(i int32) bool { return t.kind[i] == both }) {
			if r := t.ownGraph(ops); r.Verdict != checker.Valid {
				return r
			}
		}
	}
	return Outcome{Verdict: checker.Valid}
}

// ownReads looks for the two results that readYourWrites describes.
func (t *table) ownReads() Outcome {
	type seen struct {
		source, by int32
		own        int // how often the process had written the key by then
	}
	for _, ops := range t.sessions {
		count := map[int]int{}      // per key: how often this process has written it so far
		first := map[int]int32{}    // per key: this process's first write
		place := map[int32]int{}    // per write: its index among this process's writes to the key
		latest := map[int][2]seen{} // per key: the last two distinct writes that this process read back
		for _, i := range ops {
			if k := t.h.KeyID(int(i)); t.writes(i) {
				place[i] = count[k]
				count[k]++
			}
		}
		clear(count)
		for _, i := range ops {
			k := t.h.KeyID(int(i))
			if t.reads(i) && count[k] > 0 {
				w := t.from[i]
				if w == initial {
					return t.anomaly(ReadYourWrites, fmt.Sprintf("%s, although %s before.", t.say(int(i)), t.say(int(first[k]))), int(first[k]), int(i))
				}
				if p, mine := place[w]; mine {
					l := latest[k]
					for _, o := range l {
						if o.own > p && o.source != w && place[o.source] < count[k] {
							return t.anomaly(ReadYourWrites, fmt.Sprintf("%s, and later %s. The %s had written both values before, so the two reads disagree about which write came last.",
								t.say(int(o.by)), t.say(int(i)), t.noun()), int(o.source), int(w), int(o.by), int(i))
						}
					}
					if l[0].source != w || l[0].own == 0 {
						l[1] = l[0]
					}
					l[0] = seen{w, i, count[k]}
					latest[k] = l
				}
			}
			if t.writes(i) {
				if count[k] == 0 {
					first[k] = i
				}
				count[k]++
			}
		}
	}
	return Outcome{Verdict: checker.Valid}
}

// ownGraph does the work of readYourWrites for a process that used compare-and-set. It builds a
// graph of the required order, and looks for a cycle. A compare-and-set directly follows the write
// whose value it replaced. So everything that must come before the compare-and-set must also come
// before that write.
//
// If n is the number of operations, node n+i stands for the process's write i and all its earlier
// writes to the same key.
func (t *table) ownGraph(ops []int32) Outcome {
	o := own{t: t, n: int32(len(t.kind)), last: map[int]int32{}, prev: map[int32]int32{}, causes: causes{}} //nolint:gosec // fewer than 2^31 events
	for _, i := range ops {
		k := t.h.KeyID(int(i))
		before := len(o.edges)
		if last, wrote := o.last[k]; wrote && t.reads(i) && !o.need(last, t.from[i]) {
			return t.anomaly(ReadYourWrites, fmt.Sprintf("%s, although %s before.", t.say(int(i)), t.say(int(last))), int(last), int(i), int(t.from[i]))
		}
		for _, e := range o.edges[before:] {
			o.causes[e] = cause{read: i}
		}
		if t.kind[i] == both && t.from[i] >= 0 {
			o.edges = append(o.edges, [2]int32{t.from[i], i})
		}
		if t.writes(i) {
			o.write(i, k)
		}
	}
	if c := o.cycle(); c != nil {
		return t.cyclic(ReadYourWrites, c, int(ops[0]), o.causes)
	}
	return Outcome{Verdict: checker.Valid}
}

// cycle returns a cycle of the graph, or nil. To save memory, it renumbers the nodes that have
// edges.
func (o *own) cycle() []int32 {
	var nodes []int32
	small := map[int32]int32{}
	number := func(v int32) int32 {
		n, ok := small[v]
		if !ok {
			n = int32(len(nodes)) //nolint:gosec // fewer than 2^31 events
			small[v] = n
			nodes = append(nodes, v)
		}
		return n
	}
	for i, e := range o.edges {
		o.edges[i] = [2]int32{number(e[0]), number(e[1])}
	}
	roots := make([]int32, len(nodes))
	for n := range roots {
		roots[n] = int32(n) //nolint:gosec // fewer than 2^31 events
	}
	g := build(len(nodes), o.edges)
	c := g.shortened(g.cycle(roots))
	for i, n := range c {
		c[i] = nodes[n]
	}
	return c
}

type own struct {
	t      *table
	n      int32
	last   map[int]int32   // per key: this process's last write
	prev   map[int32]int32 // per write: this process's previous write to the key, or initial
	edges  [][2]int32
	causes causes
}

func (o *own) write(i int32, key int) {
	o.edges = append(o.edges, [2]int32{i, o.n + i})
	o.prev[i] = initial
	if last, ok := o.last[key]; ok {
		o.edges = append(o.edges, [2]int32{last, o.n + i}, [2]int32{o.n + last, o.n + i})
		o.prev[i] = last
	}
	o.last[key] = i
}

// need adds the edges implied by a read of write w. last is the reading process's most recent write
// to the key.
//
// The process's writes so far must all precede w. If w is part of a compare-and-set chain, they
// must precede the whole chain. need returns false if that is impossible because the chain starts
// at the initial value.
func (o *own) need(last, w int32) bool {
	chain := map[int32]bool{}
	head := w
	for {
		if chain[head] {
			return true // a cycle of compare-and-sets; the graph contains it already
		}
		chain[head] = true
		if _, mine := o.prev[head]; !mine || head == initial || o.t.kind[head] != both {
			break
		}
		head = o.t.from[head]
	}
	left := 0 // this process's writes in the chain that are still to be visited
	for c := range chain {
		if _, mine := o.prev[c]; mine {
			left++
		}
	}
	for x := last; x != initial; x = o.prev[x] {
		switch {
		case chain[x]:
			left--
			continue
		case head == initial:
			return false
		case left == 0: // no write of the chain is at or before x
			o.edges = append(o.edges, [2]int32{o.n + x, head})
			return true
		}
		o.edges = append(o.edges, [2]int32{x, head})
	}
	return true
}
