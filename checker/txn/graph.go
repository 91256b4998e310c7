package txn

import (
	"sort"

	"github.com/faultline-dev/faultline/history"
)

// kind is the kind of a dependency T1 → T2, which means that T1 must come before T2:
//
//   - ww: T2 replaced a value that T1 wrote.
//   - wr: T2 read a value that T1 wrote.
//   - rw: T1 read a value that T2 replaced.
//
// The other kinds are like ww and rw, but depend on an assumption.
type kind uint8

const (
	ww kind = iota
	wr
	rw
	wwUpdates // like ww and rw, but assuming that no update was lost
	rwUpdates
	wwGuessed // like ww and rw, but based on a guessed order of writes
	rwGuessed
	wwUnread // ww between two unobserved appends; their order is guessed
	kindBits = 3
)

// Sets of kinds, with one bit for each kind.
const (
	certain = 1<<ww | 1<<wr
	proven  = certain | 1<<rw | 1<<wwUpdates | 1<<rwUpdates
	guesses = 1<<wwGuessed | 1<<rwGuessed | 1<<wwUnread
)

func (k kind) anti() bool { return k == rw || k == rwUpdates || k == rwGuessed }

// edges calls emit for each dependency that follows from the operations of transaction i. Example:
// i is T2, which read 5. T1 had written 5, and T3 replaced it with 6. Then T1 → T2 is a wr
// dependency, and T2 → T3 is an rw dependency.
func (t *table) edges(i int32, emit func(from, to int32, k kind, m int32)) {
	if !t.live[i] {
		return
	}
	add := func(from, to int32, k kind, m int32) {
		if from != none && from != to && t.live[from] && t.live[to] {
			emit(from, to, k, m)
		}
	}
	for m := t.x.From[i]; m < t.x.From[i+1]; m++ {
		s, k := t.at[m], t.x.Key[m]
		if s == none {
			continue
		}
		if t.x.Kind[m] != history.KindRead {
			t.replaced(i, m, add)
			continue
		}
		if t.order[s] == i {
			continue // it read its own write, whose dependencies are added anyway
		}
		add(t.order[s], i, wr, m)
		next := s + 1
		switch {
		case next > t.end[k]:
			continue
		case next == t.shown[k]+1: // after this state come writes in an unknown order
			add(i, t.order[next], t.laterKind(k, rw), m)
			for next++; t.fork[k] && next <= t.end[k]; next++ {
				if t.step[next] == guessed {
					add(i, t.order[next], t.laterKind(k, rw), m)
				}
			}
			continue
		case t.order[next] == i:
			continue // it read its own write, whose dependencies are added anyway
		}
		switch t.step[next] {
		case sure:
			add(i, t.order[next], rw, m)
		case updates:
			add(i, t.order[next], rwUpdates, m)
		case guessed:
			add(i, t.order[next], rwGuessed, m)
		case tree:
		}
	}
}

// replaced adds the dependencies of write m on earlier writes to its key.
func (t *table) replaced(i, m int32, add func(from, to int32, k kind, m int32)) {
	s, k := t.at[m], t.x.Key[m]
	p, how := t.pred(m), t.step[s]
	for p > t.base[k] && !t.live[t.order[p]] && t.step[p] != tree { // an aborted write
		if t.step[p] != sure {
			how = t.step[p]
		}
		p--
	}
	if p == none {
		return
	}
	switch how {
	case sure, tree:
		add(t.order[p], i, ww, m)
	case updates:
		add(t.order[p], i, wwUpdates, m)
	case guessed:
		if t.regs[k] {
			add(t.order[p], i, wwGuessed, m)
		} else {
			add(t.order[p], i, wwUnread, m)
		}
	}
	if s > t.shown[k] && t.step[s] == guessed {
		add(t.order[t.known[k]], i, t.laterKind(k, ww), m)
	}
}

// laterKind returns the kind of a dependency on an unobserved write. base is ww or rw. For a
// register, the dependency is certain only if no update was lost, so the result is wwUpdates or
// rwUpdates.
func (t *table) laterKind(k int32, base kind) kind {
	switch {
	case !t.regs[k]:
		return base
	case base == rw:
		return rwUpdates
	}
	return wwUpdates
}

// graph holds the dependencies between all transactions.
type graph struct {
	n    int32
	from []int32 // the edges of transaction i are to[from[i]:from[i+1]]
	to   []int32 // target and kind of each edge, as transaction·8 + kind
	next []int32 // per transaction: the next one of the same process, or none
	// after[i] is the first transaction that was invoked after transaction i had returned. It is n
	// if there is no such transaction, and none if transaction i did not commit or never returned.
	after []int32

	*scratch
}

// scratch holds the memory that view.components needs. It is reused for each isolation level.
type scratch struct {
	number []int32 // per vertex: 0 if new, negative if its component is complete
	frames []frame
	stack  []int32
}

type frame struct{ vertex, edge, low int32 }

func (t *table) graph() *graph {
	n := int32(len(t.live))
	g := &graph{n: n, from: make([]int32, n+2), next: make([]int32, n), after: make([]int32, n), scratch: new(scratch)}
	for i := range n {
		t.edges(i, func(from, _ int32, _ kind, _ int32) { g.from[from+2]++ })
	}
	for i := range n {
		g.from[i+2] += g.from[i+1]
	}
	g.to = make([]int32, g.from[n+1])
	for i := range n {
		t.edges(i, func(from, to int32, k kind, _ int32) {
			g.to[g.from[from+1]] = to<<kindBits | int32(k)
			g.from[from+1]++
		})
	}
	last := map[history.Process]int32{}
	for i := range n {
		g.next[i], g.after[i] = none, none
		if !t.live[i] {
			continue
		}
		if p, ok := last[t.h.Process(int(i))]; ok {
			g.next[p] = i
		}
		last[t.h.Process(int(i))] = i
		if d := t.h.Return(int(i)); d != history.Forever && t.h.HasInvocations() {
			// Most transactions are short, so the first transaction that was invoked after time d
			// is usually among the next 32.
			j := i + 1
			for j < n && j < i+32 && t.h.Invoke(int(j)) <= d {
				j++
			}
			if j < n && t.h.Invoke(int(j)) <= d {
				j += int32(sort.Search(int(n-j), func(x int) bool { return t.h.Invoke(int(j)+x) > d }))
			}
			g.after[i] = j
		}
	}
	return g
}

// extra is a dependency that follows only if an assumption is true.
type extra struct {
	from, to int32
	kind     kind
}

// extended returns a copy of the graph with the dependencies of the given kinds, and n more.
func (g *graph) extended(kinds uint8, n int, more func(int) extra) *graph {
	// The processor cannot predict which edges stay, so kept returns a number for use in place of a branch.
	kept := func(edge int32) int32 { return int32(kinds >> (edge & (1<<kindBits - 1)) & 1) }
	h := *g
	h.from = make([]int32, g.n+2)
	for i := range n {
		h.from[more(i).from+2]++
	}
	for i := range g.n {
		size := h.from[i+2]
		for _, edge := range g.to[g.from[i]:g.from[i+1]] {
			size += kept(edge)
		}
		h.from[i+2] = h.from[i+1] + size
	}
	h.to = make([]int32, h.from[g.n+1]+1) // the last edge that is written may be one that does not stay
	for i := range g.n {
		at := h.from[i+1]
		for _, edge := range g.to[g.from[i]:g.from[i+1]] {
			h.to[at] = edge // unless it is kept, a later edge overwrites it
			at += kept(edge)
		}
		h.from[i+1] = at
	}
	for i := range n {
		x := more(i)
		h.to[h.from[x.from+1]] = x.to<<kindBits | int32(x.kind)
		h.from[x.from+1]++
	}
	h.to = h.to[:len(h.to)-1]
	return &h
}

// view is the part of a graph that matters for one isolation level. Its vertices are the
// transactions.
//
// If realtime is set, each transaction also has a time vertex, or moment, just before its
// invocation. An edge leads from each transaction to the first moment after its return, and from
// each moment to its transaction and to the next moment. This encodes the real-time order in O(n)
// edges.
//
// Snapshot isolation allows cycles with two rw dependencies in a row. If double is set, the view
// has no such cycles, because each transaction i has two vertices. An rw dependency leads from
// vertex 2i to vertex 2j+1, and other dependencies lead from both vertices to vertex 2j. So a
// second rw dependency cannot follow directly.
type view struct {
	*graph

	kinds             uint8
	session, realtime bool
	double            bool
	only              []bool // the transactions that belong to the view; nil for all
}

// firstMoment returns the index of the first time vertex (see view). All lower indexes are
// transactions.
func (v *view) firstMoment() int32 {
	if v.double {
		return 2 * v.n
	}
	return v.n
}

func (v *view) size() int32 {
	if v.realtime {
		return v.firstMoment() + v.n
	}
	return v.firstMoment()
}

// txn returns the transaction of vertex x, or none if x is a time vertex.
func (v *view) txn(x int32) int32 {
	switch {
	case x >= v.firstMoment():
		return none
	case v.double:
		return x >> 1
	}
	return x
}

// Sentinel results of view.edge.
const (
	end  = -1
	skip = -2
)

// edge returns the target of the e-th edge of vertex x. It returns skip if the edge is not part of
// the view, and end if x has no more edges.
func (v *view) edge(x, e int32) int32 {
	moments := v.firstMoment()
	if x >= moments {
		j := x - moments
		switch {
		case e == 0 && (v.only == nil || v.only[j]):
			return v.enter(j)
		case e == 0:
			return skip
		case e == 1 && j+1 < v.n:
			return x + 1
		}
		return end
	}
	i := v.txn(x)
	if at := v.from[i] + e; at < v.from[i+1] {
		k, to := kind(v.to[at]&(1<<kindBits-1)), v.to[at]>>kindBits
		switch {
		case v.kinds>>k&1 == 0 || v.only != nil && !v.only[to]:
			return skip
		case !v.double:
			return to
		case !k.anti():
			return 2 * to
		case x&1 == 1:
			return skip
		}
		return 2*to + 1
	}
	switch e - (v.from[i+1] - v.from[i]) {
	case 0:
		if to := v.next[i]; v.session && to != none && (v.only == nil || v.only[to]) {
			return v.enter(to)
		}
		return skip
	case 1:
		if to := v.after[i]; v.realtime && to != none && to < v.n {
			return moments + to
		}
	}
	return end
}

func (v *view) enter(i int32) int32 {
	if v.double {
		return 2 * i
	}
	return i
}

// passVisited moves f past the dependencies that lead to no new transaction, and lowers f.low as components would. Most
// edges are of this kind, and this loop is faster than a call of edge for each.
func (v *view) passVisited(f *frame, number []int32) {
	edges := v.to[v.from[f.vertex]:v.from[f.vertex+1]]
	e, low := int(f.edge), uint32(f.low)
	for ; e < len(edges); e++ {
		k, to := edges[e]&(1<<kindBits-1), edges[e]>>kindBits
		if v.kinds>>k&1 == 0 || v.only != nil && !v.only[to] {
			continue
		}
		if number[to] == 0 {
			break
		}
		low = min(low, uint32(number[to])) // a negative number becomes too large to count
	}
	f.edge, f.low = int32(e), int32(low)
}

// components finds all strongly connected components (Tarjan's algorithm without recursion) and
// calls the given function for each of them. If an edge leads from component A to component B, the
// call for B comes first. The given function must not call components for the same graph.
func (v *view) components(stop func() error, each func([]int32)) error {
	size := v.size()
	s := v.scratch
	if int(size) > cap(s.number) {
		s.number = make([]int32, size)
	}
	number, frames, stack := s.number[:size], s.frames[:0], s.stack[:0]
	clear(number)
	defer func() { s.frames, s.stack = frames, stack }()
	count, steps := int32(0), 0
	for root := range size {
		if i := v.txn(root); number[root] != 0 || i != none && v.only != nil && !v.only[i] {
			continue
		}
		count++
		number[root] = count
		frames, stack = append(frames, frame{root, 0, count}), append(stack, root)
		for len(frames) > 0 {
			if steps++; steps&0xffff == 0 {
				if err := stop(); err != nil {
					return err
				}
			}
			f := &frames[len(frames)-1]
			if !v.double && f.vertex < v.n {
				v.passVisited(f, number)
			}
			to := v.edge(f.vertex, f.edge)
			f.edge++
			switch {
			case to == skip:
			case to != end && number[to] == 0:
				count++
				number[to] = count
				frames, stack = append(frames, frame{to, 0, count}), append(stack, to)
			case to != end:
				if number[to] > 0 {
					f.low = min(f.low, number[to])
				}
			default:
				done := *f
				frames = frames[:len(frames)-1]
				if len(frames) > 0 {
					up := &frames[len(frames)-1]
					up.low = min(up.low, done.low)
				}
				if done.low == number[done.vertex] {
					at := len(stack) - 1
					for stack[at] != done.vertex {
						at--
					}
					for _, x := range stack[at:] {
						number[x] = -1
					}
					each(stack[at:])
					stack = stack[:at]
				}
			}
		}
	}
	return nil
}
