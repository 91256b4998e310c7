package linear

import (
	"slices"
	"sync"

	"github.com/faultline-dev/faultline/checker/model"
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
// The candidates for the next place are in a window. The following rules reduce the number of
// orders to try:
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
	window
	unknowns

	p *problem
	m model.Machine
	b *budget

	state model.State
	order []int32 // see outcome.order
	stack []frame
	dead  table

	growing  model.Growing
	absorber absorber
	line     *line
	steps    int
	reserved int64

	// furthest is the latest return at which the search has arrived, as an index in must. If the
	// search fails, it blames this operation.
	furthest int32
}

// frame is a choice that the search can undo. The reads placed after it belong to it.
type frame struct {
	state   model.State
	placed  int32 // len(search.order)
	invoked int32
	used    int32
	cursor  int32 // number of the chosen alternative
}

const (
	searchBytes = 4 + 24 // the place and the frame of one operation
	// accountEvery is the number of steps between two looks at the budget, which all workers share.
	accountEvery = 1 << 12
)

// bytes estimates the memory that the search uses.
func (s *search) bytes() int64 {
	each := searchBytes
	if s.line != nil {
		each += spanBytes
	}
	own := (len(s.must)+len(s.p.may))*each + cap(s.arena)*usedBytes
	entries := (cap(s.must) + len(s.p.may)) * entryBytes
	return int64(own+entries) + s.dead.bytes() + s.m.Bytes()
}

// scratch is the memory that one search leaves to the next.
type scratch struct {
	stack []frame
	dead  table
}

// scratches pools that memory, since many keys or the search for a small witness need thousands of short searches.
var scratches = sync.Pool{New: func() any { return new(scratch) }} //nolint:gochecknoglobals // holds no state

func runSearch(p *problem, b *budget) (outcome, error) {
	s := &search{window: window{must: p.must}, p: p, m: p.m, b: b, furthest: -1}
	defer func() { _ = b.grow(-s.reserved) }()
	if err := s.reserve(s.bytes()); err != nil {
		return outcome{}, err
	}
	memory, _ := scratches.Get().(*scratch)
	defer func() {
		memory.dead = s.dead.emptied()
		scratches.Put(memory)
	}()
	s.init(memory)
	ok, err := s.run()
	out := outcome{exhausted: len(s.dead.entries)}
	if ok {
		out.valid, out.order, out.passed = true, s.order, len(p.must)
		return out, nil
	}
	out.passed = s.passed()
	if err == nil {
		out.bad = p.must[s.furthest].id
	}
	return out, err
}

func (s *search) reserve(n int64) error {
	s.reserved += n
	return s.b.grow(n)
}

func (s *search) init(memory *scratch) {
	n := len(s.p.must) + len(s.p.may)
	memory.stack = slices.Grow(memory.stack, n)
	s.order, s.stack = make([]int32, 0, n), memory.stack
	s.dead = memory.dead
	s.state = s.m.Init()
	if _, whole := s.m.(model.Keyed); !whole {
		s.growing, _ = s.m.(model.Growing)
		s.absorber, _ = s.m.(absorber)
	}
	if m, ok := s.m.(model.Lined); ok {
		s.line = newLine(s.p, m)
	}
	s.unknowns = newUnknowns(s.p)
}

// run performs the depth-first search. It reports whether all operations in p.must could be
// linearized.
func (s *search) run() (bool, error) {
	for {
		if err := s.step(); err != nil {
			return false, err
		}
		s.placeReads()
		for s.line != nil && s.placeSure() || s.absorber != nil && s.placeAbsorbed() {
			s.placeReads()
		}
		if s.done() {
			return true, nil
		}
		s.note()
		if !s.doomed() && s.try(0) {
			continue
		}
		if ok, err := s.backtrack(); !ok {
			return false, err
		}
	}
}

// doomed reports whether the current state is a dead end, without trying its alternatives.
func (s *search) doomed() bool {
	return s.pruned() || s.growing != nil && s.hopeless() || s.line != nil && s.stuck()
}

// backtrack undoes choices until one has another alternative, and takes that. It returns false if
// none has, or a limit is reached.
func (s *search) backtrack() (bool, error) {
	for len(s.stack) > 0 {
		if err := s.step(); err != nil {
			return false, err
		}
		tried := s.undo()
		if s.try(tried + 1) {
			return true, nil
		}
	}
	return false, nil
}

// step counts a step. It returns an error if a limit is reached.
func (s *search) step() error {
	if s.steps++; s.steps%accountEvery != 0 {
		return nil
	}
	return s.account()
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

// placeReads linearizes all reads that are legal now, and fills the window.
func (s *search) placeReads() {
	must, open, kept := s.must, s.open, 0
	for _, k := range open {
		if op := &must[k].op; !op.Pure || !s.placeRead(k, op) {
			open[kept] = k
			kept++
		}
	}
	s.open = open[:kept]
	k, deadline := s.invoked, s.deadline()
	for ; int(k) < len(must) && must[k].inv <= deadline; k++ {
		if e := &must[k]; !e.op.Pure || !s.placeRead(k, &e.op) {
			s.insert(k)
			deadline = min(deadline, e.ret)
		}
	}
	s.invoked = k
}

// placeRead linearizes the read k if it is legal now.
func (s *search) placeRead(k int32, op *model.Op) bool {
	to, ok := s.m.Step(s.state, *op)
	if ok {
		s.state = to
		s.order = append(s.order, k)
	}
	return ok
}

// An absorber is a model in which some updates need no alternatives, like legal reads.
type absorber interface {
	// Absorbs reports whether op leaves the state s as it is, and no other place for op can be better.
	Absorbs(s model.State, op model.Op) bool
}

// placeAbsorbed linearizes one such update, and reports whether there was any.
func (s *search) placeAbsorbed() bool {
	for _, k := range s.open {
		if s.absorber.Absorbs(s.state, s.must[k].op) {
			s.order = append(s.order, k)
			s.remove(k)
			return true
		}
	}
	return false
}

// try linearizes one of the operations that can come next. The alternatives are numbered from 0:
// first the candidates, then the operations with an unknown outcome. cursor is the first
// alternative to try. If none is left, try remembers the dead end and returns false.
func (s *search) try(cursor int32) bool {
	candidates := s.open
	if s.line != nil {
		candidates = s.line.byDue(&s.window)
	}
	n := int32(len(candidates)) //nolint:gosec // fewer than 2^31 events
	for ; cursor < n; cursor++ {
		k := candidates[cursor]
		op := &s.must[k].op
		if op.Pure {
			continue
		}
		if to, ok := s.m.Step(s.state, *op); ok {
			s.choose(k, cursor, to)
			s.remove(k)
			return true
		}
	}
	if s.tryMay(cursor, n) {
		return true
	}
	s.dead.add(s.key(), s.used, s.invoked)
	return false
}

// choose appends operation k to the order, as the alternative with the given number.
func (s *search) choose(k, cursor int32, to model.State) {
	s.stack = s.stack[:len(s.stack)+1]
	f := &s.stack[len(s.stack)-1] // field by field, which is faster than a literal
	f.state, f.invoked, f.used, f.cursor = s.state, s.invoked, s.used, cursor
	f.placed = int32(len(s.order)) //nolint:gosec // fewer than 2^31 events
	s.state = to
	s.order = append(s.order, k)
}

// undo takes back the last choice, and returns the number of its alternative.
func (s *search) undo() int32 {
	f := &s.stack[len(s.stack)-1]
	s.stack = s.stack[:len(s.stack)-1]
	if f.used != s.used {
		s.giveBack()
	}
	s.rewind(f.invoked, s.order[f.placed:])
	s.state, s.order = f.state, s.order[:f.placed]
	return f.cursor
}

// note records the search's progress.
func (s *search) note() {
	if k := s.open[0]; s.furthest < 0 || s.before(s.furthest, k) {
		s.furthest = k
	}
}

// passed counts the operations that returned before the furthest one.
func (s *search) passed() int {
	n := 0
	for i := range s.must {
		if s.furthest >= 0 && s.must[i].ret < s.must[s.furthest].ret {
			n++
		}
	}
	return n
}

// hopeless reports whether some read can never become legal, so that the current state is a dead
// end. Example: a list is [1 2], and a pending read returned [1 3]. Appends cannot change [1 2]
// into [1 3]. Only a write that replaces the whole list could, such as one of [1].
func (s *search) hopeless() bool {
	for _, k := range s.open {
		e := &s.must[k]
		if e.op.Pure && !s.growing.Leads(s.state, e.op) && !s.rescued(e) {
			return true
		}
	}
	return false
}

// rescued reports whether an operation can still come before a read, and replace the state with
// one that leads to the read's result.
func (s *search) rescued(read *entry) bool {
	rescues := func(op model.Op) bool {
		if !s.growing.Resets(op) {
			return false
		}
		to, legal := s.m.Step(s.state, op)
		return !legal || s.growing.Leads(to, read.op)
	}
	for _, k := range s.open {
		if rescues(s.must[k].op) {
			return true
		}
	}
	for later := s.upcoming(); len(later) > 0 && later[0].inv <= read.ret; later = later[1:] {
		if rescues(later[0].op) {
			return true
		}
	}
	for i := range s.classes {
		if c := &s.classes[i]; s.available(c, read.ret) && rescues(c.op) {
			return true
		}
	}
	return false
}
