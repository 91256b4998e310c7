package linear

import (
	"cmp"
	"math/bits"
	"slices"
)

// This file contains a search for counters. The general search cannot finish a long history with
// unknown outcomes, because it tells apart all combinations of the adds that may have taken effect.
// This one knows only which of the other operations are placed, and the counter's value. Its rules
// lose no legal order:
//
//   - A read of the current value is placed at once.
//   - Among adds of the same amount that can come next, the one that returned first is placed
//     first. Exchanging two such adds in a legal order gives a legal order.
//   - Adds with an unknown outcome come directly before a read, because they can always be moved
//     later. Together they form a jump to the value of that read.
//   - If no amount is negative, the value never exceeds that of a read which is not placed yet.
//
// A jumper decides which jumps are possible. One that allows too few can still find a legal order,
// and one that allows too many can still prove that there is none; see counter.go.

// maxOpen is the maximum number of concurrent operations, without those with an unknown outcome.
const maxOpen = 128

// slots is a set of concurrent operations; see counterOp.slot.
type slots [maxOpen / 64]uint64

func (s *slots) has(i uint8) bool { return s[i/64%(maxOpen/64)]>>(i%64)&1 != 0 }

func (s *slots) flip(i uint8) { s[i/64%(maxOpen/64)] ^= 1 << (i % 64) }

// counterOp is an add or a read that certainly took effect.
type counterOp struct {
	inv, ret int64
	n        int64 // the amount added, or the value read
	entry    int32 // index in problem.must
	from     int32 // the first layer in which it can be placed
	slot     uint8 // differs from those of all concurrent operations
	read     bool
}

// position is a state of the search. All operations before ops[layer] are placed, and ops[layer] is
// not. So the operations that were invoked before its return can come next.
type position struct {
	placed slots // the operations after ops[layer] that are placed
	value  int64
	layer  int32
}

// counterNode is a position, and the way to it.
type counterNode struct {
	position

	parent int32
	op     int32 // the add that was placed, or the read to which the value jumped
	stock  int32 // the jumper's state
	score  int32 // the number of placed operations, minus the cost of the jumps
}

// jumper provides the adds with an unknown outcome.
type jumper interface {
	// jump changes the value by delta, with adds that were invoked by the given time. It returns its
	// next state, and the number of adds, which is 0 if the jump is impossible.
	jump(stock int32, delta, by int64) (next int32, adds int)
}

// counterSearch is a best-first search. It prefers the positions with the most placed operations,
// and each add with an unknown outcome costs as much as penalty of them.
type counterSearch struct {
	ops     []counterOp // by return
	byInv   []int32     // indexes in ops, by invocation
	width   int         // the largest number of concurrent operations
	rising  bool        // no amount is negative
	jumper  jumper
	penalty int32
	b       *budget

	layer   int32   // the layer that open describes
	open    []int32 // indexes in ops of the operations of this layer, ascending
	invoked int     // byInv[:invoked] are in this or earlier layers
	recent  [recentLayers]layerOps

	nodes    []counterNode
	seen     []uint32 // hash table of the nodes; see indexMask
	queue    []int64  // max-heap; see push
	furthest int32    // the highest layer that a search has reached
	steps    int      // remaining
}

// newCounterSearch returns a search for ops, which must be in the order of their invocations. It
// returns nil if too many of them are concurrent.
func newCounterSearch(ops []counterOp, rising bool, b *budget) *counterSearch {
	s := &counterSearch{ops: make([]counterOp, 0, len(ops)), byInv: make([]int32, len(ops)), rising: rising, b: b, layer: -1}
	var pending []int32 // indexes in the parameter ops, by return
	var taken slots
	complete := func() {
		o := ops[pending[0]]
		s.byInv[pending[0]], s.ops = int32(len(s.ops)), append(s.ops, o) //nolint:gosec // fewer than 2^31 events
		taken.flip(o.slot)
		pending = slices.Delete(pending, 0, 1)
	}
	for i := range ops {
		o := &ops[i]
		for len(pending) > 0 && ops[pending[0]].ret < o.inv {
			complete()
		}
		if len(pending) == maxOpen {
			return nil
		}
		word := slices.IndexFunc(taken[:], func(w uint64) bool { return ^w != 0 })
		o.from, o.slot = int32(len(s.ops)), uint8(64*word+bits.TrailingZeros64(^taken[word])) //nolint:gosec // less than 2^31 and maxOpen
		taken.flip(o.slot)
		at, _ := slices.BinarySearchFunc(pending, o.ret, func(j int32, ret int64) int { return cmp.Compare(ops[j].ret, ret) })
		pending = slices.Insert(pending, at, int32(i)) //nolint:gosec // fewer than 2^31 events
		s.width = max(s.width, len(pending))
	}
	for len(pending) > 0 {
		complete()
	}
	return s
}

// end returns the layer in which all operations are placed.
func (s *counterSearch) end() int32 { return int32(len(s.ops)) } //nolint:gosec // fewer than 2^31 events

// recentLayers is the number of layers whose operations are remembered. A search that is stuck goes
// back and forth between about so many.
const recentLayers = 256

type layerOps struct {
	layer int32
	open  []int32 // never empty, once it is set
}

// openAt returns the operations of a layer. They are valid until the next call.
func (s *counterSearch) openAt(layer int32) []int32 {
	known := &s.recent[layer%recentLayers]
	if known.layer != layer || len(known.open) == 0 {
		s.seek(layer)
		known.layer, known.open = layer, append(known.open[:0], s.open...)
	}
	return known.open
}

// seek makes s.open describe a layer.
func (s *counterSearch) seek(layer int32) {
	for ; s.layer < layer; s.layer++ {
		if s.layer >= 0 {
			s.open = s.open[:copy(s.open, s.open[1:])]
		}
		for ; s.invoked < len(s.byInv) && s.ops[s.byInv[s.invoked]].from == s.layer+1; s.invoked++ {
			at, _ := slices.BinarySearch(s.open, s.byInv[s.invoked])
			s.open = slices.Insert(s.open, at, s.byInv[s.invoked])
		}
	}
	for ; s.layer > layer; s.layer-- {
		for ; s.invoked > 0 && s.ops[s.byInv[s.invoked-1]].from == s.layer; s.invoked-- {
			at, _ := slices.BinarySearch(s.open, s.byInv[s.invoked-1])
			s.open = slices.Delete(s.open, at, at+1)
		}
		s.open = slices.Insert(s.open, 0, s.layer-1)
	}
}

// settle places all reads of the current value, and advances to the first layer whose operation is
// not placed. It appends the reads to order, unless that is nil. It returns their number, or -1 if
// another read can no longer be placed.
func (s *counterSearch) settle(p *position, order *[]int32) (reads int32) {
	for p.layer < s.end() {
		for _, i := range s.openAt(p.layer) {
			switch o := &s.ops[i]; {
			case !o.read || o.n > p.value || p.placed.has(o.slot):
			case o.n == p.value:
				p.placed.flip(o.slot)
				if reads++; order != nil {
					*order = append(*order, o.entry)
				}
			case s.rising:
				s.furthest = max(s.furthest, p.layer)
				return -1
			}
		}
		from := p.layer
		for ; p.layer < s.end() && p.placed.has(s.ops[p.layer].slot); p.layer++ {
			p.placed.flip(s.ops[p.layer].slot)
		}
		if p.layer == from {
			break
		}
	}
	s.furthest = max(s.furthest, p.layer)
	return reads
}

// Results of counterSearch.run, other than a node.
const (
	noOrder = -1 - iota // no order reaches the layer
	gaveUp              // a limit was reached
)

const (
	fewNodes  = 1 << 14
	maxNodes  = 1 << 21
	nodeBytes = 2 * (48 + 8 + 16) // with its entries in seen and queue, and unused capacity
)

// run searches from start, which must be settled, and returns the index of a node in which all
// operations are placed. Once it has more than fewNodes, a node in the given layer suffices.
func (s *counterSearch) run(start position, layer int32) int32 {
	s.nodes, s.queue = s.nodes[:0], s.queue[:0]
	s.seen = append(s.seen[:0], make([]uint32, 64)...)
	s.add(counterNode{position: start})
	reserved := int64(0)
	defer func() { _ = s.b.grow(-reserved) }()
	for round := 1; len(s.queue) > 0; round++ {
		i, jumps := s.pop()
		if at := s.nodes[i].layer; at == s.end() || at >= layer && len(s.nodes) > fewNodes {
			return i
		}
		if need := int64(len(s.nodes)) * nodeBytes; need > reserved {
			more := min(need, 1<<18)
			if reserved += more; s.b.grow(more) != nil || s.b.spent() != nil {
				return gaveUp
			}
		}
		if s.steps--; s.steps < 0 || len(s.nodes) > maxNodes || round%256 == 0 && s.b.spent() != nil {
			return gaveUp
		}
		s.expand(i, jumps)
	}
	return noOrder
}

// expand adds the next successor of node i by an add, or all its successors by jumps.
func (s *counterSearch) expand(i int32, jumps bool) {
	n := s.nodes[i]
	var buffer [maxOpen]int32
	next, ceiling := buffer[:0], forever
	for _, k := range s.openAt(n.layer) {
		o := &s.ops[k]
		if n.placed.has(o.slot) {
			continue
		}
		if o.read && s.rising {
			ceiling = min(ceiling, o.n)
		}
		if o.read == jumps && !slices.ContainsFunc(next, func(j int32) bool { return s.ops[j].n == o.n }) {
			next = append(next, k)
		}
	}
	for j, k := range next {
		o, child := &s.ops[k], n
		if child.parent, child.op, child.value = i, k, o.n; !jumps {
			child.value += n.value
			child.placed.flip(o.slot)
			child.score++
		}
		if child.value > ceiling {
			continue
		}
		s.steps--
		reads := s.settle(&child.position, nil)
		if reads < 0 || s.visited(&child.position) {
			continue
		}
		child.score += reads
		if jumps {
			stock, adds := s.jumper.jump(n.stock, o.n-n.value, s.ops[n.layer].ret)
			if adds > 0 {
				child.stock, child.score = stock, child.score-s.penalty*int32(min(adds, 3)) //nolint:gosec // at most 3
				s.add(child)
			}
			continue
		}
		s.push(i, j+1 == len(next))
		s.add(child)
		return
	}
	if !jumps {
		s.push(i, true)
	}
}

// An entry of counterSearch.seen has a node's index plus 1 in these bits. The others are from the hash of its position,
// so that a collision rarely has to fetch the node from main memory.
const indexMask = 2*maxNodes - 1

func (p *position) hash() (slot uint64, tag uint32) {
	h := mix(mix(p.placed[0]^uint64(p.layer)<<40) ^ p.placed[1]*31 ^ uint64(p.value)) //nolint:gosec // only the bit pattern matters
	return h, uint32(h>>32) &^ indexMask
}

// visited reports whether a node has the position.
func (s *counterSearch) visited(p *position) bool {
	mask := uint64(len(s.seen) - 1)
	for slot, tag := p.hash(); s.seen[slot&mask] != 0; slot++ {
		entry := s.seen[slot&mask]
		if entry&^indexMask == tag && s.nodes[entry&indexMask-1].position == *p {
			return true
		}
	}
	return false
}

// remember puts a node into s.seen.
func (s *counterSearch) remember(node int) {
	mask := uint64(len(s.seen) - 1)
	slot, tag := s.nodes[node].hash()
	for s.seen[slot&mask] != 0 {
		slot++
	}
	s.seen[slot&mask] = tag | uint32(node+1) //nolint:gosec // at most indexMask
}

func (s *counterSearch) add(n counterNode) {
	s.nodes = append(s.nodes, n)
	from := len(s.nodes) - 1
	if 2*len(s.nodes) > len(s.seen) {
		s.seen, from = append(s.seen[:0], make([]uint32, 4*len(s.seen))...), 0
	}
	for i := from; i < len(s.nodes); i++ {
		s.remember(i)
	}
	s.push(int32(len(s.nodes)-1), false) //nolint:gosec // at most maxNodes
}

// push queues the expansion of node i. The highest score comes first, and then the newest node.
func (s *counterSearch) push(i int32, jumps bool) {
	key := int64(s.nodes[i].score)<<32 | int64(i)<<1
	if jumps {
		key += 1 - int64(s.penalty)<<32
	}
	q := append(s.queue, key) //nolint:gocritic // assigned below
	at := len(q) - 1
	for ; at > 0 && q[(at-1)/2] < key; at = (at - 1) / 2 {
		q[at] = q[(at-1)/2]
	}
	q[at], s.queue = key, q
}

func (s *counterSearch) pop() (i int32, jumps bool) {
	q := s.queue
	top, last, at := q[0], q[len(q)-1], 0
	for c := 1; c < len(q)-1; at, c = c, 2*c+1 {
		if c+1 < len(q)-1 && q[c+1] > q[c] {
			c++
		}
		if q[c] <= last {
			break
		}
		q[at] = q[c]
	}
	q[at], s.queue = last, q[:len(q)-1]
	return int32(top >> 1 & (1<<31 - 1)), top&1 != 0 //nolint:gosec // 31 bits
}
