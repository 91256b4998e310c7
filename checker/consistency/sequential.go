package consistency

import (
	"cmp"
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
)

// sequential looks for one order of all operations that respects the order in every process and
// explains all reads. It first tries some likely orders of the writes, such as the order in which
// they returned, each in O(n). Then it searches, with a limit, because the problem is NP-hard.
func (t *table) sequential(ctx context.Context) Outcome {
	for _, l := range t.orders() {
		if l.fitsAll() {
			return Outcome{Verdict: checker.Valid}
		}
	}
	return newSearch(t).run(ctx)
}

// orders returns a few candidate orders of the writes, such as by return time. The result is
// cached.
func (t *table) orders() []*layout {
	if t.layouts == nil {
		for _, r := range t.ranks() {
			t.layouts = append(t.layouts, t.lay(r))
		}
	}
	return t.layouts
}

// ranks returns the sort keys for each candidate order of the writes. Within an order, the write
// with the smallest key comes first.
func (t *table) ranks() [][]int64 {
	h := t.h
	n := len(t.kind)
	sure, done, invoked, late := make([]int64, n), make([]int64, n), make([]int64, n), make([]int64, n)
	versions := h.HasVersions()
	for i := range n {
		sure[i], done[i], invoked[i], late[i] = int64(h.Return(i)), int64(h.Return(i)), int64(h.Invoke(i)), int64(h.Invoke(i))
	}
	for i := range n {
		if t.reads(int32(i)) && t.from[i] >= 0 { //nolint:gosec // fewer than 2^31 operations
			w := t.from[i]
			sure[w] = min(sure[w], int64(h.Return(i)))
			late[w] = max(late[w], int64(h.Invoke(i)))
		}
		if t.writes(int32(i)) && h.Version(i) == 0 { //nolint:gosec // fewer than 2^31 operations
			versions = false
		}
	}
	ranks := [][]int64{t.zones(sure, late), sure, done, invoked}
	if versions {
		claimed := make([]int64, n)
		for i := range n {
			claimed[i] = h.Version(i)
		}
		ranks = append([][]int64{claimed}, ranks...)
	}
	return ranks
}

// zones sorts the writes by the time when their value appeared. If the history of a key is
// linearizable, this order is legal (see package linear, register.go).
func (t *table) zones(sure, late []int64) []int64 {
	writes := t.chained(sure, late)
	t.setLate(writes, sure, late)
	writes = t.chained(sure, late)
	zone := make([]int64, len(t.kind))
	most, last := make([]int64, len(t.h.Keys())), make([]int64, len(t.h.Keys()))
	for _, w := range writes {
		k := t.h.KeyID(int(w))
		start := max(min(sure[w], late[w]), most[k])
		zone[w] = max(min(start, sure[w]), last[k])
		most[k], last[k] = max(most[k], late[w]), zone[w]
	}
	slices.SortStableFunc(writes, func(a, b int32) int { return cmp.Compare(zone[a], zone[b]) })
	for n, w := range writes {
		zone[w] = int64(n)
	}
	return zone
}

// chained sorts the writes by the time when their value appeared. A write and the compare-and-sets
// that follow it form a chain, which stays together.
func (t *table) chained(sure, late []int64) []int32 {
	writes := t.byRank(late)
	head, place := make([]int32, len(t.kind)), make([]int32, len(t.kind))
	for _, w := range writes {
		head[w] = initial
	}
	var chain []int32
	for _, w := range writes {
		chain = chain[:0]
		for u := w; head[u] == initial; u = t.from[u] { // go back to a write whose chain is known, or to the start of the chain
			chain = append(chain, u)
			head[u] = u // overwritten below, unless compare-and-sets form a cycle
			if t.kind[u] != both || t.from[u] == initial {
				break
			}
		}
		for _, u := range slices.Backward(chain) {
			if s := t.from[u]; t.kind[u] == both && s != initial {
				head[u], place[u] = head[s], place[s]+1
			}
		}
	}
	first, last := slices.Clone(sure), slices.Clone(late) // start and end of each chain, by its first write
	for _, w := range writes {
		first[head[w]], last[head[w]] = min(first[head[w]], sure[w]), max(last[head[w]], late[w])
	}
	// The columns are large, so sorting is faster with a copy of what it compares.
	type entry struct {
		time               int64
		head, place, write int32
	}
	entries := make([]entry, len(writes))
	for i, w := range writes {
		entries[i] = entry{min(first[head[w]], last[head[w]]), head[w], place[w], w}
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return cmp.Or(cmp.Compare(a.head, b.head), cmp.Compare(a.place, b.place), cmp.Compare(a.write, b.write))
	})
	for i, e := range entries {
		writes[i] = e.write
	}
	return writes
}

// byRank returns the writes, sorted by rank.
func (t *table) byRank(rank []int64) []int32 {
	var writes []int32
	for i := range t.kind {
		if t.writes(int32(i)) { //nolint:gosec // fewer than 2^31 operations
			writes = append(writes, int32(i)) //nolint:gosec // fewer than 2^31 operations
		}
	}
	slices.SortStableFunc(writes, func(a, b int32) int { return cmp.Compare(rank[a], rank[b]) })
	return writes
}

// setLate computes, for each write, when the last read of its value was invoked. It ignores reads
// that were invoked after the next value had certainly been written.
func (t *table) setLate(writes []int32, sure, late []int64) {
	h := t.h
	next := make([]int32, len(t.kind)) // per write: the next write to the same key, or 0
	last := make([]int32, len(h.Keys()))
	for k := range last {
		last[k] = initial
	}
	for _, w := range writes {
		k := h.KeyID(int(w))
		if last[k] >= 0 {
			next[last[k]] = w
		}
		last[k] = w
		late[w] = int64(h.Invoke(int(w)))
	}
	for i := range t.kind {
		if w := t.from[i]; t.reads(int32(i)) && w >= 0 { //nolint:gosec // fewer than 2^31 operations
			if at := int64(h.Invoke(i)); next[w] == 0 || at < sure[next[w]] {
				late[w] = max(late[w], at)
			}
		}
	}
}

// layout is a total order of the writes. Positions start at 1.
type layout struct {
	t      *table
	place  []int  // per write: its position
	until  []int  // per write: the position of the next write to its key
	behind []bool // per compare-and-set: whether it directly follows the write that it replaced
	first  []int  // per key: the position of its first write
	causal bool   // the order respects causality; see isCausal
}

func (t *table) lay(rank []int64) *layout {
	order := t.byRank(rank)
	n := len(t.kind)
	l := &layout{t: t, place: make([]int, n), until: make([]int, n), behind: make([]bool, n), first: make([]int, len(t.h.Keys()))}
	last := make([]int32, len(t.h.Keys())) // per key: its last write so far
	for k := range last {
		l.first[k], last[k] = len(order)+1, initial
	}
	for n, w := range order {
		k := t.h.KeyID(int(w))
		l.place[w], l.until[w] = n+1, len(order)+1
		if o := last[k]; o >= 0 {
			l.until[o] = n + 1
		} else {
			l.first[k] = n + 1
		}
		l.behind[w] = t.reads(w) && t.from[w] == last[k]
		last[k] = w
	}
	l.causal = l.isCausal()
	return l
}

// isCausal reports whether each write is ordered after every write that its process had already
// made or observed.
func (l *layout) isCausal() bool {
	for _, ops := range l.t.sessions {
		most := 0
		for _, i := range ops {
			if w := l.t.from[i]; l.t.reads(i) && w >= 0 {
				most = max(most, l.place[w])
			}
			if l.t.writes(i) {
				if l.place[i] <= most {
					return false
				}
				most = l.place[i]
			}
		}
	}
	return true
}

func (l *layout) fitsAll() bool {
	for _, ops := range l.t.sessions {
		if !l.fits(ops) {
			return false
		}
	}
	return true
}

// fits reports whether one process could have seen the writes in this order. It places each
// operation as early as possible. O(n).
func (l *layout) fits(ops []int32) bool {
	t, at := l.t, 0
	for _, i := range ops {
		switch {
		case t.writes(i):
			if l.place[i] <= at || t.reads(i) && !l.behind[i] {
				return false
			}
			at = l.place[i]
		default:
			end := l.first[t.h.KeyID(int(i))]
			if w := t.from[i]; w >= 0 {
				at, end = max(at, l.place[w]), l.until[w]
			}
			if at >= end {
				return false
			}
		}
	}
	return true
}

// fitsCausal reports whether some candidate write order respects causality and explains all reads
// of a process. If so, these reads satisfy causal consistency and all weaker models.
func (t *table) fitsCausal(ops []int32) bool {
	for _, l := range t.orders() {
		if l.causal && l.fits(ops) {
			return true
		}
	}
	return false
}
