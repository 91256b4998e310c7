package linear

import "cmp"

// schedule extends the algorithm of register.go to failed compare-and-sets. A failed
// compare-and-set 1→2 proves that the register did not have the value 1 at some moment between its
// invocation and its return.
//
// In register.go, a block contains the operations on one value, and a chain contains blocks that
// compare-and-sets connect. That algorithm proves that the chains can be sorted, but often in
// several ways. This file looks for an order that also explains each failed compare-and-set: at
// some moment while it was in progress, the register did not have the expected value.
//
// It builds the order from the front and starts each block as late as possible. For example, a
// failed compare-and-set 1→2 is about to return, and the register has held 1 ever since its
// invocation. Then another block must start before this return. This can be the next block of the
// chain. If the chain has ended, it can be another chain whose operations were already invoked, or
// a write with an unknown outcome. The search tries these alternatives depth-first.
//
// The search stops after O(n) steps. If it finds an order, verify checks that order, and the
// history is linearizable. If it finds none, another engine must decide.
type schedule struct {
	z *zones
	// due[t] is the constraint to satisfy before the return at time t. A positive entry is a block
	// that must have started. An entry -1-k refers to the failed compare-and-set k: the register
	// must have differed from its expected value at some point.
	due   []int32
	start []int32 // per block: its start time; 0 if it has not started
	named []int32 // per block: the last return of a failed compare-and-set that expected its value
	head  []int32 // per block: the first block of its chain
	last  []int32 // per chain head: when the chain's last operation was invoked
	// spare[b] is an optional successor of block b, or 0. It comes from a compare-and-set with an
	// unknown outcome whose new value was never observed.
	spare []int32
	// openNext and openPrev form two linked lists of blocks that can start next. One list contains
	// the first blocks of chains. The other list contains unobserved writes with an unknown
	// outcome. The last two elements are the heads of the lists.
	openNext, openPrev []int32

	cur    int32 // the current block
	order  []int32
	passed int32  // the next block for schedule.invoke to visit
	hash   uint64 // hash of the set of blocks that have started
	done   []int32
	picks  []pick
	failed map[moment]bool
	steps  int

	counted int64 // bytes reserved for picks and failed
}

// pick is a choice that the search can undo.
type pick struct {
	at     int32 // time of the failed compare-and-set that required the choice
	choice int
	done   int // len(schedule.done) before the choice
	cur    int32
	passed int32
}

// A moment identifies a search state, so that dead ends can be memoized. Its hash identifies the
// blocks that the search has already placed.
type moment struct {
	at, cur, since int32
	hash           uint64
}

const scheduleBytes = 4 * 10 // per block

// schedule returns nil if it finds a valid order, and otherwise an error of type inapplicable.
func (z *zones) schedule() error {
	w, events := len(z.blocks), z.events()
	if err := z.reserve(int64(w)*scheduleBytes + int64(events)*4); err != nil {
		return err
	}
	s := &schedule{
		z: z, due: make([]int32, events), start: make([]int32, w), named: make([]int32, w),
		head: make([]int32, w), last: make([]int32, w), spare: make([]int32, w),
		openNext: make([]int32, w+2), openPrev: make([]int32, w+2),
		order: make([]int32, 0, w), done: make([]int32, 0, 2*w), passed: 1, failed: map[moment]bool{},
	}
	s.prepare()
	ok, err := s.run()
	if err != nil {
		return err
	}
	if !ok || !s.verify() {
		return inapplicable{"found no order that explains every failed compare-and-set"}
	}
	return nil
}

// events returns an exclusive upper bound on the logical times in z.col.
func (z *zones) events() int {
	most := int32(-1)
	for k, r := range z.col.ret {
		if r != never {
			most = max(most, r)
		}
		most = max(most, z.col.inv[k])
	}
	return int(most) + 1
}

// prepare computes the latest possible start of each block. A block must start before any of its
// own operations returns, and before an operation of a later block in its chain returns.
func (s *schedule) prepare() {
	z := s.z
	for i := range z.blocks {
		b := int32(i) //nolint:gosec // fewer than 2^31 blocks
		switch x := &z.blocks[b]; {
		case x.flags&flagKept == 0:
			s.head[b] = b
			if x.prev >= 0 && s.spare[x.prev] == 0 {
				s.spare[x.prev] = b
			}
		case x.next == 0:
			s.chain(b)
		}
	}
	for k, c := range z.col.code {
		if c != failing {
			continue
		}
		if b, ok := z.block(z.col.value(k)); ok {
			r := z.col.ret[k]
			s.due[r] = -1 - int32(k) //nolint:gosec // fewer than 2^31 events
			s.named[b] = max(s.named[b], r)
		}
	}
	for list := len(z.blocks); list < len(s.openNext); list++ {
		s.openNext[list], s.openPrev[list] = int32(list), int32(list) //nolint:gosec // fewer than 2^31 blocks
	}
	s.start[0] = -1
	s.order = append(s.order, 0)
}

// chain computes the latest possible start of each block in a chain, given the chain's last block.
func (s *schedule) chain(tail int32) {
	latest, last, head := int32(never), int32(-1), tail
	for b := tail; b >= 0; b = s.z.blocks[b].prev {
		x := &s.z.blocks[b]
		if x.minRet < latest { // from here on, minRet is the latest possible start
			if latest = x.minRet; latest >= 0 {
				s.due[latest] = b
			}
		}
		x.minRet = latest
		last, head = max(last, x.last), b
	}
	for b := tail; b >= 0; b = s.z.blocks[b].prev {
		s.head[b] = head
	}
	s.last[head] = -1
	if last >= 0 {
		s.last[head] = s.z.col.inv[last]
	}
}

// run visits all returns in chronological order and starts blocks when they are due.
func (s *schedule) run() (bool, error) {
	limit := 16*s.z.n + 10_000
	ticks := 0
	for at := int32(0); int(at) < len(s.due); {
		if ticks++; ticks&0xffff == 0 {
			if err := s.account(); err != nil {
				return false, err
			}
		}
		d := s.due[at]
		ok := true
		switch {
		case d > 0 && s.start[d] == 0:
			ok = s.runTo(d, at)
		case d < 0 && s.missing(-1-d):
			ok = s.endCurrent(at, 0)
		}
		for !ok {
			if s.steps++; s.steps > limit || len(s.picks) == 0 {
				return false, nil
			}
			at, ok = s.backtrack()
		}
		at++
	}
	return true, nil
}

// account reserves the memory that the search has used since the last call. It returns an error if
// a limit is reached.
func (s *schedule) account() error {
	if n := int64(cap(s.picks))*24 + int64(len(s.failed))*64; n > s.counted {
		if err := s.z.reserve(n - s.counted); err != nil {
			return err
		}
		s.counted = n
	}
	return s.z.b.spent()
}

// missing reports whether the compare-and-set at position k has had no reason to fail so far: the
// register has held its expected value ever since it was invoked.
func (s *schedule) missing(k int32) bool {
	b, _ := s.z.block(s.z.col.value(int(k)))
	return b == s.cur && s.start[b] < s.z.col.inv[k]
}

// backtrack undoes the last choice and tries the next alternative.
func (s *schedule) backtrack() (int32, bool) {
	p := s.picks[len(s.picks)-1]
	s.picks = s.picks[:len(s.picks)-1]
	s.undo(p)
	return p.at, s.endCurrent(p.at, p.choice+1)
}

func (s *schedule) undo(p pick) {
	for len(s.done) > p.done {
		b := s.done[len(s.done)-1]
		s.done = s.done[:len(s.done)-1]
		if b < 0 { // undo the insertion of block -b into a list
			s.unlink(-b)
			s.openNext[-b] = 0
			continue
		}
		s.start[b] = 0
		s.order = s.order[:len(s.order)-1]
		s.hash ^= mix(uint64(b)) //nolint:gosec // only the bit pattern matters
		if s.listed(b) {
			s.relink(b)
		}
	}
	s.cur, s.passed = p.cur, p.passed
}

// endCurrent replaces the current value just before the given time, by starting another block. It
// starts the first feasible block in s.options(at)[choice:].
func (s *schedule) endCurrent(at int32, choice int) bool {
	x := &s.z.blocks[s.cur]
	if !s.allInvoked(s.cur, at) {
		return false
	}
	if x.next != 0 {
		return choice == 0 && s.advance(at)
	}
	m := moment{at, s.cur, s.start[s.cur], s.hash}
	if choice == 0 && s.failed[m] {
		return false
	}
	s.invoke(at)
	for options := s.options(at); choice < len(options); choice++ {
		p := pick{at, choice, len(s.done), s.cur, s.passed}
		if s.steps++; s.choose(options[choice], at) {
			s.picks = append(s.picks, p)
			return true
		}
		s.undo(p)
	}
	s.failed[m] = true
	return false
}

// maxOptions limits the alternatives tried at each choice point.
const maxOptions = 64

// options returns the blocks that can start next, most promising first. It postpones a block if a
// later failed compare-and-set expects its value. Otherwise, blocks are sorted by deadline.
// Unobserved writes with an unknown outcome come last.
func (s *schedule) options(at int32) []int32 {
	w := int32(len(s.z.blocks)) //nolint:gosec // fewer than 2^31 blocks
	var list []int32
	for b := s.openNext[w]; b != w && len(list) < maxOptions; b = s.openNext[b] {
		list = append(list, b)
	}
	sortOptions(list, func(a, b int32) int {
		if x, y := s.named[a] > at, s.named[b] > at; x != y {
			return map[bool]int{true: 1, false: -1}[x]
		}
		return cmp.Compare(s.z.blocks[a].minRet, s.z.blocks[b].minRet)
	})
	spare := int32(-1)
	for b, n := s.openPrev[w+1], 0; b != w+1 && n < maxOptions; b, n = s.openPrev[b], n+1 {
		if spare < 0 || s.named[b] <= at {
			spare = b
		}
		if s.named[spare] <= at {
			break
		}
	}
	if c := s.spare[s.cur]; c > 0 && s.z.col.inv[s.z.blocks[c].writer] < at {
		list = append(list, c)
	}
	if spare >= 0 {
		list = append(list, spare)
	}
	return list
}

// sortOptions is an insertion sort, which is fast for short lists.
func sortOptions(list []int32, compare func(a, b int32) int) {
	for i := range list {
		for j := i; j > 0 && compare(list[j], list[j-1]) < 0; j-- {
			list[j], list[j-1] = list[j-1], list[j]
		}
	}
}

// choose starts block b, one of the blocks returned by options. It returns false if something that
// must come before b cannot start yet.
func (s *schedule) choose(b, at int32) bool {
	if s.z.blocks[b].flags&flagKept == 0 {
		s.begin(b, at)
		return true
	}
	return s.runTo(b, at)
}

// runTo starts block b just before the given time. It first starts all blocks that must come before
// b.
func (s *schedule) runTo(b, at int32) bool {
	head := s.head[b]
	if s.start[head] == 0 {
		if !s.finish(at) || !s.flush(head, at) {
			return false
		}
		s.begin(head, at)
	}
	for s.cur != b {
		if !s.advance(at) {
			return false
		}
	}
	return true
}

// flush starts all chains that must precede the chain with the given head block.
func (s *schedule) flush(head, at int32) bool {
	for t := at + 1; t < s.last[head]; t++ {
		d := s.due[t]
		if d <= 0 || s.start[d] != 0 {
			continue
		}
		q := s.head[d]
		if q == head || s.start[q] != 0 {
			continue
		}
		if s.last[q] > at {
			return false
		}
		s.begin(q, at)
		if !s.finish(at) {
			return false
		}
	}
	return true
}

// allInvoked reports whether all operations of block b were invoked before the given time.
func (s *schedule) allInvoked(b, at int32) bool {
	l := s.z.blocks[b].last
	return l < 0 || s.z.col.inv[l] < at
}

// finish starts the remaining blocks of the current chain. It returns false if that is not possible
// yet.
func (s *schedule) finish(at int32) bool {
	for s.z.blocks[s.cur].next != 0 {
		if !s.advance(at) {
			return false
		}
	}
	return s.allInvoked(s.cur, at)
}

// advance starts the next block of the current chain. It returns false if that is not possible yet.
func (s *schedule) advance(at int32) bool {
	n := s.z.blocks[s.cur].next
	if n == 0 || !s.allInvoked(s.cur, at) || s.z.col.inv[s.z.blocks[n].writer] > at {
		return false
	}
	s.begin(n, at)
	return true
}

// begin starts block b just before the given time.
func (s *schedule) begin(b, at int32) {
	s.start[b] = at
	s.order = append(s.order, b)
	s.done = append(s.done, b)
	s.hash ^= mix(uint64(b)) //nolint:gosec // only the bit pattern matters
	s.cur = b
	if s.listed(b) {
		s.unlink(b)
	}
}

// listed reports whether invoke has added block b to a list. Most blocks start before that.
func (s *schedule) listed(b int32) bool { return s.openNext[b] != 0 }

// listOf returns the head of the linked list in which block b waits to be started, or -1.
func (s *schedule) listOf(b int32) int32 {
	x := &s.z.blocks[b]
	w := int32(len(s.z.blocks)) //nolint:gosec // fewer than 2^31 blocks
	switch {
	case b == 0 || x.prev >= 0 || x.prev == phantomBlock:
		return -1
	case x.flags&flagKept == 0:
		return w + 1
	}
	return w
}

// invoke makes blocks available to start: it adds a block to its linked list if its write was
// invoked before the given time.
func (s *schedule) invoke(at int32) {
	for ; int(s.passed) < len(s.z.blocks) && s.z.col.inv[s.z.blocks[s.passed].writer] < at; s.passed++ {
		b := s.passed
		if s.start[b] != 0 {
			continue
		}
		list := s.listOf(b)
		if list < 0 {
			continue
		}
		last := s.openPrev[list]
		s.openNext[last], s.openPrev[b] = b, last
		s.openNext[b], s.openPrev[list] = list, b
		s.done = append(s.done, -b)
	}
}

func (s *schedule) unlink(b int32) {
	s.openNext[s.openPrev[b]], s.openPrev[s.openNext[b]] = s.openNext[b], s.openPrev[b]
}

func (s *schedule) relink(b int32) {
	s.openNext[s.openPrev[b]], s.openPrev[s.openNext[b]] = b, b
}

// verify checks the order that was found against every operation. The value of a block is present
// from start[b] until the next block starts.
func (s *schedule) verify() bool {
	z := s.z
	end := s.openNext // per block: the start time of the next block
	kept := 0
	for n, b := range s.order {
		x := &z.blocks[b]
		end[b] = never
		if n+1 < len(s.order) {
			end[b] = s.start[s.order[n+1]]
		}
		if end[b] < s.start[b] || x.prev != -1 && (n == 0 || s.order[n-1] != x.prev) {
			return false
		}
		kept += int(x.flags & flagKept)
	}
	for i := range z.blocks {
		kept -= int(z.blocks[i].flags & flagKept)
	}
	if kept != 0 {
		return false
	}
	for k, c := range z.col.code {
		b, ok := z.block(z.col.value(k))
		if !ok || s.start[b] == 0 { // the value was never written, or its write was left out
			if c == reading {
				return false
			}
			continue
		}
		from, to, inv, ret := s.start[b], end[b], z.col.inv[k], z.col.ret[k]
		if c == reading && (from > ret || to < inv) ||
			c&(writing|swapping) != 0 && (from > ret || from < inv) ||
			c == failing && from < inv && to > ret {
			return false
		}
	}
	return true
}
