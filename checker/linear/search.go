package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// outcome is the answer of a search.
type outcome struct {
	valid bool
	// order is the linearization found, if valid is true. Its elements index the concatenation of
	// problem.must and problem.may.
	order []int32
	// If valid is false, bad is the first operation that cannot be linearized.
	bad int32
	// passed counts the operations that returned before the offending one.
	passed int
	// exhausted is the number of dead ends found; see Detail.Exhausted.
	exhausted int
}

// search finds a legal order of a problem's operations, or proves that there is none. It builds the
// order from the front, depth-first (Wing & Gong 1993, Lowe 2017).
//
// Example: process 1 writes 1 while process 2 reads 1. The search first tries the operation that
// returned first. If that is the read, it is not legal yet, because the register is still empty. So
// the write comes first, then the read.
//
// Consider the earliest return among the operations not yet linearized. Only operations that were
// invoked before this return can come next. So the candidates are the calls at the start of a
// linked list of calls and returns. The following rules reduce the number of orders to try:
//
//   - A read that is legal now is linearized at once, without alternatives. This is safe,
//     because a read does not change the state: if an order with the read at a later place is
//     legal, it stays legal when the read moves forward.
//   - The operation that returned first is tried first, because it has the earliest deadline.
//   - Dead ends are memoized in search.dead, by a 128-bit hash. Two of N dead ends have the
//     same hash with a probability below N²/2^129. As a precaution, a valid answer is replayed, and
//     the witness of an invalid one is checked again.
//   - Operations with an unknown outcome are tried last, because perhaps they never took effect.
//     If a state is a dead end, so is every state that differs only in having used more of these
//     operations.
//   - Among equal operations with an unknown outcome, such as two "write 5", the one invoked
//     first is used first. For registers, a write with an unknown outcome is tried only if another
//     operation needs its value.
//
// Memory grows linearly with the number of operations and of dead ends. In the worst case, time is
// exponential in the number of concurrent operations.
type search struct {
	p    *problem
	b    *budget
	next []int32 // linked list: node 2k is the call of must[k], node 2k+1 its return
	prev []int32
	head int32

	state  model.State
	hashed bool // h1 and h2 are up to date; they are needed only after the first dead end
	h1, h2 uint64
	used   int32 // index in arena of the list of linearized unknown-outcome operations
	stack  []frame

	classes  []class
	byValue  map[history.Value][]int32 // index in classes of the operations that write a value
	keyed    model.Keyed
	growing  model.Growing
	line     *line
	arena    []usedNode
	dead     table
	steps    int
	reserved int64

	pure    bool // some operations do not change the state, such as reads
	left    int  // number of operations in p.must not yet linearized
	passed  int  // furthest progress so far, counted in returns
	bad     int32
	cand    []candidate
	retRank []int32 // retRank[k] is the number of returns before that of must[k]
}

type frame struct {
	entry  int32 // index into must, or len(must) plus an index into classes
	cursor int32 // number of the chosen alternative, or forced if there was no choice
	used   int32
	state  model.State
}

const forced = -1

type usedNode struct{ id, parent, depth int32 }

// class holds equal operations with an unknown outcome, such as two "write 5", in invocation order.
// The search has used items[:taken].
type class struct {
	op    model.Op
	items []int32
	taken int
}

type candidate struct {
	entry int32
	ret   int64
	state model.State
}

// bytes estimates the memory that the search uses.
func (s *search) bytes() int64 {
	each := int64(searchBytes + entryBytes)
	if s.line != nil {
		each += spanBytes
	}
	return int64(len(s.p.must)+len(s.p.may))*each + int64(cap(s.arena))*12 + s.dead.bytes() + s.p.m.Bytes()
}

const searchBytes = 16 + 4 + 24 // links, rank and frame of one operation

func runSearch(p *problem, b *budget) (outcome, error) {
	s := &search{p: p, b: b, arena: make([]usedNode, 1), bad: -1}
	defer func() { _ = b.grow(-s.reserved) }()
	if err := s.reserve(s.bytes()); err != nil {
		return outcome{}, err
	}
	s.init()
	ok, err := s.run()
	out := outcome{valid: ok && err == nil, passed: s.passed, exhausted: len(s.dead.entries)}
	if out.valid {
		out.order = s.order()
	} else if err == nil {
		out.bad = s.bad
	}
	return out, err
}

func (s *search) reserve(n int64) error {
	s.reserved += n
	return s.b.grow(n)
}

func (s *search) init() {
	n := len(s.p.must)
	s.next, s.prev = make([]int32, 2*n+1), make([]int32, 2*n+1)
	s.retRank = make([]int32, n)
	s.head = int32(2 * n) //nolint:gosec // fewer than 2^31 events
	last, rank := s.head, int32(0)
	s.p.events(func(node int32) {
		s.next[last], s.prev[node] = node, last
		last = node
		if node&1 == 1 {
			s.retRank[node/2] = rank
			rank++
		}
	})
	s.next[last], s.prev[s.head] = s.head, last
	s.left = n
	s.state = s.p.m.Init()
	s.stack = make([]frame, 0, n)
	s.pure = slices.ContainsFunc(s.p.must, func(e entry) bool { return e.op.Pure })
	s.keyed, _ = s.p.m.(model.Keyed)
	s.growing, _ = s.p.m.(model.Growing)
	if m, ok := s.p.m.(model.Lined); ok {
		s.line = newLine(s.p, m)
	}
	s.byValue = map[history.Value][]int32{}
	index := map[model.Op]int32{}
	for i, e := range s.p.may {
		c, ok := index[e.op]
		if !ok {
			c = int32(len(s.classes)) //nolint:gosec // fewer than 2^31 events
			index[e.op] = c
			s.classes = append(s.classes, class{op: e.op})
			if s.keyed != nil {
				if v, ok := s.keyed.Gives(e.op); ok {
					s.byValue[v] = append(s.byValue[v], c)
				}
			}
		}
		s.classes[c].items = append(s.classes[c].items, int32(i)) //nolint:gosec // fewer than 2^31 events
	}
}

// unlink removes a node from the linked list, and relink puts it back. Nodes must be put back in
// the reverse order of their removal (Knuth's dancing links).
func (s *search) unlink(node int32) {
	s.next[s.prev[node]], s.prev[s.next[node]] = s.next[node], s.prev[node]
}

func (s *search) relink(node int32) {
	s.next[s.prev[node]], s.prev[s.next[node]] = node, node
}

func zobrist(k int32) (uint64, uint64) {
	x := mix(uint64(k)*2 + 1) //nolint:gosec // only the bit pattern matters
	return x, mix(x ^ 0x6a09e667f3bcc909)
}

func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (s *search) place(entry, cursor int32, to model.State) {
	s.stack = append(s.stack, frame{entry, cursor, s.used, s.state})
	s.state = to
	if n := int32(len(s.p.must)); entry >= n { //nolint:gosec // fewer than 2^31 events
		c := &s.classes[entry-n]
		id := c.items[c.taken]
		c.taken++
		s.arena = append(s.arena, usedNode{id, s.used, s.arena[s.used].depth + 1})
		s.used = int32(len(s.arena) - 1) //nolint:gosec // bounded by the budget
		return
	}
	s.unlink(2 * entry)
	s.unlink(2*entry + 1)
	s.left--
	if s.hashed {
		s.rehash(entry)
	}
}

// rehash updates the hash after operation must[entry] was placed or removed.
func (s *search) rehash(entry int32) {
	a, b := zobrist(entry)
	s.h1 ^= a
	s.h2 ^= b
}

// hash computes the hash of all operations placed so far.
func (s *search) hash() {
	s.hashed = true
	for _, f := range s.stack {
		if int(f.entry) < len(s.p.must) {
			s.rehash(f.entry)
		}
	}
}

// note records the search's furthest progress. n is the list node of the earliest return not yet
// linearized. If the search fails, it blames the operation at the furthest such node.
func (s *search) note(n int32) {
	if r := int(s.retRank[n/2]); r > s.passed || s.bad < 0 {
		s.passed, s.bad = r, s.p.must[n/2].id
	}
}

// pending returns the first return in the linked list, which must contain one.
func (s *search) pending() int32 {
	n := s.next[s.head]
	for n&1 == 0 {
		n = s.next[n]
	}
	return n
}

func (s *search) undo() frame {
	f := s.stack[len(s.stack)-1]
	s.stack = s.stack[:len(s.stack)-1]
	s.state, s.used = f.state, f.used
	if n := int32(len(s.p.must)); f.entry >= n { //nolint:gosec // fewer than 2^31 events
		s.classes[f.entry-n].taken--
		return f
	}
	s.relink(2*f.entry + 1)
	s.relink(2 * f.entry)
	s.left++
	if s.hashed {
		s.rehash(f.entry)
	}
	return f
}

// run performs the depth-first search. It reports whether all operations in p.must could be
// linearized.
func (s *search) run() (bool, error) {
	cursor := int32(0)
	for {
		if s.steps++; s.steps&0xfff == 0 {
			if err := s.account(); err != nil {
				return false, err
			}
		}
		pruned := false
		if cursor == 0 {
			s.purge()
			if s.left == 0 {
				s.passed, s.bad = len(s.p.must), -1
				return true, nil
			}
			pruned = s.pruned()
			if !pruned && (s.growing != nil || s.line != nil) {
				s.note(s.pending())
				pruned = s.growing != nil && s.hopeless() || s.line != nil && s.stuck()
			}
		}
		if !pruned {
			if s.try(cursor) {
				cursor = 0
				continue
			}
			if !s.hashed {
				s.hash()
			}
			s.dead.add(s.key(), s.used)
		}
		for {
			if len(s.stack) == 0 {
				return false, nil
			}
			if f := s.undo(); f.cursor != forced {
				cursor = f.cursor + 1
				break
			}
		}
	}
}

// account reserves the memory that the search has used since the last call. It returns an error if
// a limit is reached.
func (s *search) account() error {
	if err := s.b.spent(); err != nil {
		return err
	}
	if s.b.steps > 0 && s.steps >= s.b.steps {
		return errSteps
	}
	if n := s.bytes(); n > s.reserved {
		return s.reserve(n - s.reserved)
	}
	return nil
}

// purge greedily linearizes operations that never need backtracking: reads that are legal now, and
// dequeues that must come next (see line.sure).
func (s *search) purge() {
	if !s.pure && s.line == nil {
		return
	}
	for n := s.next[s.head]; n != s.head && n&1 == 0; {
		e := &s.p.must[n/2]
		if e.op.Pure {
			if to, ok := s.p.m.Step(s.state, e.op); ok {
				after := s.next[n]
				ret := n + 1
				if after == ret {
					after = s.next[ret]
				}
				s.place(n/2, forced, to)
				n = after
				continue
			}
		}
		if s.line != nil && s.line.sure(e.op) {
			if to, ok := s.p.m.Step(s.state, e.op); ok {
				s.place(n/2, forced, to)
				n = s.next[s.head] // the new state can make other operations legal
				continue
			}
		}
		n = s.next[n]
	}
}

// try linearizes one of the operations that can come next. The alternatives are numbered from 0:
// first the operations in p.must, by return time, then those with an unknown outcome. cursor is the
// first alternative to try. try returns false if no alternative is left.
func (s *search) try(cursor int32) bool {
	if cursor == 0 && s.tryFirst() {
		return true
	}
	s.cand = s.cand[:0]
	minRet := forever
	n := s.next[s.head]
	for ; n != s.head && n&1 == 0; n = s.next[n] {
		e := &s.p.must[n/2]
		if e.op.Pure {
			continue
		}
		if to, ok := s.p.m.Step(s.state, e.op); ok {
			s.insert(candidate{n / 2, s.due(e), to})
		}
	}
	if n != s.head {
		minRet = s.p.must[n/2].ret
	}
	if int(cursor) < len(s.cand) {
		c := s.cand[cursor]
		s.place(c.entry, cursor, c.state)
		return true
	}
	if len(s.classes) == 0 {
		return false
	}
	return s.tryMay(cursor, int32(len(s.cand)), minRet) //nolint:gosec // few
}

// tryFirst is the fast path of try. Without sorting the candidates, it linearizes the legal
// operation with the earliest deadline (see due).
func (s *search) tryFirst() bool {
	best := candidate{entry: -1, ret: forever}
	n := s.next[s.head]
	for ; n&1 == 0 && n != s.head; n = s.next[n] {
		e := &s.p.must[n/2]
		if s.pure && e.op.Pure {
			continue
		}
		due := s.due(e)
		if due >= best.ret && best.entry >= 0 {
			continue
		}
		if to, ok := s.p.m.Step(s.state, e.op); ok {
			best = candidate{n / 2, due, to}
		}
	}
	s.note(n)
	if best.entry < 0 {
		return false
	}
	s.place(best.entry, 0, best.state)
	return true
}

// due returns the deadline for linearizing an operation. Operations with an earlier deadline are
// tried first.
func (s *search) due(e *entry) int64 {
	if s.line != nil && e.op.Code == model.CodeEnqueue {
		return s.line.spans[e.op.A].by // elements are dequeued in the order in which they were enqueued
	}
	return e.ret
}

func (s *search) insert(c candidate) {
	s.cand = append(s.cand, c)
	for i := len(s.cand) - 1; i > 0 && s.cand[i].ret < s.cand[i-1].ret; i-- {
		s.cand[i], s.cand[i-1] = s.cand[i-1], s.cand[i]
	}
}

// hopeless reports whether some read can never become legal, so that the current state is a dead
// end. Example: a list is [1 2], and a pending read returned [1 3]. Appends cannot change [1 2]
// into [1 3]. Only a write that replaces the whole list could.
func (s *search) hopeless() bool {
	for n := s.next[s.head]; n != s.head && n&1 == 0; n = s.next[n] {
		e := &s.p.must[n/2]
		if e.op.Pure && !s.growing.Leads(s.state, e.op) && !s.resetBefore(n+1, e.ret) {
			return true
		}
	}
	return false
}

func (s *search) resetBefore(ret int32, at int64) bool {
	for n := s.next[s.head]; n != ret; n = s.next[n] {
		if n&1 == 0 && s.growing.Resets(s.p.must[n/2].op) {
			return true
		}
	}
	for i := range s.classes {
		c := &s.classes[i]
		if s.growing.Resets(c.op) && c.taken < len(c.items) && s.p.may[c.items[c.taken]].inv <= at {
			return true
		}
	}
	return false
}

// order returns the order in which the search placed the operations.
func (s *search) order() []int32 {
	n := int32(len(s.p.must)) //nolint:gosec // fewer than 2^31 events
	taken := make([]int, len(s.classes))
	order := make([]int32, 0, len(s.stack))
	for _, f := range s.stack {
		if f.entry < n {
			order = append(order, f.entry)
			continue
		}
		c := f.entry - n
		order = append(order, n+s.classes[c].items[taken[c]])
		taken[c]++
	}
	return order
}
