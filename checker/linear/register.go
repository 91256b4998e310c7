package linear

import (
	"iter"
	"math/bits"
)

// This file decides in linear time whether the history of a register is linearizable, if no value
// was written twice. It extends an algorithm of Gibbons & Korach ("Testing shared memories", SIAM
// J. Comput. 26(4), 1997, §4) to compare-and-sets.
//
// The idea: if each value is written once, all operations on one value are contiguous in every
// legal order. First comes the write, then the reads, then the write of another value. So whole
// groups can be sorted instead of single operations. Example:
//
//   write 1: 0–2 s     read 1: 5–6 s     value 1 was present at least from 2 s to 5 s
//   write 2: 1–3 s     read 2: 7–8 s     value 2 was present at least from 3 s to 7 s
//
// These periods overlap, so the history is not linearizable.
//
// A block contains the operations on one value. A compare-and-set 1→2 writes 2 directly after the
// last read of 1. So it connects the blocks of 1 and 2 into a chain, whose blocks are also
// contiguous. A write without compare-and-sets is a chain of one block.
//
// For a chain C, let f(C) be the earliest return and g(C) the latest invocation of its operations.
// If f(C) < g(D), some operation of C returned before one of D was invoked, so C must come before
// D. Two chains overlap if each must come before the other: f(C) < g(D) and f(D) < g(C).
//
// The history is linearizable if and only if:
//
//   1. Every value that a read returned was written by an operation invoked before this return, no
//      value was replaced by two compare-and-sets, and no compare-and-sets form a cycle such as
//      1→2, 2→1.
//   2. Within a chain, no operation returned before an operation of an earlier block was invoked.
//   3. No two chains overlap.
//
// These rules are clearly necessary. They also suffice: by rule 2, the operations within a chain
// can be sorted. The chains themselves can be sorted unless the relation "must come before" has a
// cycle. Assume that it has one. Let M be the chain with the smallest f in the cycle, P the chain
// before M, and Q the one before P. Then f(M) ≤ f(Q) < g(P), and f(P) < g(M). So M and P overlap,
// which rule 3 excludes.
//
// One pass over the chains in the order of g finds those that overlap; see sweep. All times are
// positions in the order of events, so no sorting is needed and the algorithm takes O(n).
//
// A write with an unknown outcome counts only if a read returned its value or a compare-and-set
// replaced it.

// zones holds the state of the linear-time register check.
type zones struct {
	v   view
	b   *budget
	n   int
	col columns

	table values
	// blocks[0] is the block of the initial value. The others are in the order in which their
	// writes were invoked.
	blocks []block
	// ends indexes the chains by the position of their last invoked operation. Each entry is the
	// chain's first block plus 1, or 0 if no chain ends there.
	ends  []int32
	swaps bool // the history has compare-and-sets
	mays  bool // some writes have an unknown outcome
	fails int  // number of failed compare-and-sets; they prove that a value was absent
	bytes int64
	found []conflict // reads of values that had not been written
	// clashing lists the first blocks of contradictory chains: {C, D} if chains C and D overlap,
	// and {C, C} if the operations of C contradict each other.
	clashing [][2]int32
}

// block contains the operations on one value.
type block struct {
	writer      int32 // position of the write or compare-and-set; -1 for the initial value
	minRet      int32 // the earliest return
	first, last int32 // all operations of the block are between these positions
	next        int32 // next block in the compare-and-set chain, or 0
	prev        int32 // previous block in the compare-and-set chain, or -1
	flags       uint8
}

const blockBytes = 28

const (
	flagRead     = 1 << iota // a read returned the value
	flagMay                  // the writer's outcome is unknown
	flagKept                 // the value was certainly written
	flagReplaced             // a compare-and-set that took effect replaced the value
)

// conflict is a violation: the positions of operations that contradict each other.
type conflict struct {
	kind conflictKind
	// a, b, c and d are the positions of the conflicting operations. See conflictKind for the
	// meaning of each.
	a, b, d, c int32
	// with lists the positions of the writes and compare-and-sets that connect a, b, c and d.
	with []int32
}

type conflictKind uint8

const (
	kindNone    conflictKind = iota
	kindPhantom              // operation a read a value that was never written
	kindFuture               // read a returned before the write of its value (b) was invoked
	kindTwice                // compare-and-sets a and b replaced the same value
	kindCycle                // compare-and-sets that expect each other's values
	kindChain                // operation a returned before c was invoked, but must come after c
	kindZones                // a and b show that chain C precedes chain D; d and c show that D precedes C
)

// inapplicable is the error that an engine returns for a history it cannot handle.
type inapplicable struct{ why string }

func (e inapplicable) Error() string { return e.why }

// checkZones runs the linear-time register check on v. col holds the same operations in columnar
// form. If a value was written twice or is an array, the error has type inapplicable. The returned
// state is needed to explain a violation.
func checkZones(v view, col columns, b *budget) (*zones, conflict, error) {
	z := &zones{v: v, b: b, n: len(col.code), col: col}
	defer z.release()
	if err := z.assignBlocks(); err != nil {
		return z, conflict{}, err
	}
	c, err := z.decide()
	if err == nil && c.kind == kindNone && z.fails > 0 {
		err = z.schedule()
	}
	return z, c, err
}

func (z *zones) reserve(n int64) error {
	z.bytes += n
	return z.b.grow(n)
}

func (z *zones) release() {
	_ = z.b.grow(-z.bytes) // releasing memory never fails
	z.bytes = 0
}

// decide checks the operations in z.col by the rules at the top of this file.
func (z *zones) decide() (conflict, error) {
	if err := z.b.spent(); err != nil {
		return conflict{}, err
	}
	z.fill()
	if c := z.link(); c.kind != kindNone {
		return c, nil
	}
	if c := z.promote(); c.kind != kindNone {
		return c, nil
	}
	if err := z.b.spent(); err != nil {
		return conflict{}, err
	}
	return z.check()
}

// check looks for contradictions within each chain, then for chains that overlap.
func (z *zones) check() (conflict, error) {
	if z.ends == nil {
		if err := z.reserve(int64(z.n) * 4); err != nil {
			return conflict{}, err
		}
		z.ends = make([]int32, z.n)
	}
	ends := z.ends
	clear(ends)
	var broken conflict // the first conflict found within a single chain
	seen, kept := 0, 0
	for i := range z.blocks {
		b := &z.blocks[i]
		if b.flags&flagKept == 0 {
			continue
		}
		kept++
		if b.prev >= 0 {
			continue
		}
		g := b.last
		if z.swaps {
			var n int
			var c conflict
			// From here on, minRet of the first block is the earliest return in the whole chain.
			if b.minRet, g, n, c = z.chain(int32(i)); c.kind != kindNone { //nolint:gosec // fewer than 2^31 blocks
				z.clashing = append(z.clashing, [2]int32{int32(i), int32(i)}) //nolint:gosec // fewer than 2^31 blocks
				if broken.kind == kindNone {
					broken = c
				}
			}
			seen += n - 1
		}
		seen++
		if g >= 0 {
			ends[g] = int32(i) + 1 //nolint:gosec // fewer than 2^31 blocks
		}
	}
	if seen < kept {
		return z.cycle(), nil
	}
	pairs := z.sweep(ends)
	z.clashing = append(z.clashing, pairs...)
	if broken.kind != kindNone {
		return broken, nil
	}
	return z.earliest(pairs), nil
}

// chain follows the chain that starts with block b. f is the earliest return of its operations. g
// is the operation that was invoked last. n is the number of blocks. c is the first contradiction
// within the chain.
func (z *zones) chain(b int32) (f, g int32, n int, c conflict) {
	first := b
	f, g = never, -1
	after := int32(-1) // when the operation at position g was invoked
	for {
		x := &z.blocks[b]
		if x.minRet < after && c.kind == kindNone {
			c = z.inChain(first, b)
		}
		f = min(f, x.minRet)
		if x.last > g {
			g, after = x.last, z.col.inv[x.last]
		}
		n++
		if x.next == 0 {
			return f, g, n, c
		}
		b = x.next
	}
}

// maxPairs is the number of overlapping pairs after which sweep stops.
const maxPairs = 256

// sweep returns the pairs of chains that overlap, meaning that each would have to precede the
// other. It visits the chains in the reverse order of their last invocations.
func (z *zones) sweep(ends []int32) [][2]int32 {
	var pairs [][2]int32
	type zone struct{ b, f, g int32 }
	var active []zone
	blocks, inv := z.blocks, z.col.inv
	for p := range occupied(ends) {
		b := ends[p] - 1
		f, g := blocks[b].minRet, inv[p]
		n := 0
		for _, o := range active {
			if o.f >= g {
				continue
			}
			active[n] = o
			n++
			if f < o.g {
				if pairs = append(pairs, [2]int32{b, o.b}); len(pairs) == maxPairs {
					return pairs
				}
			}
		}
		active = active[:n]
		if f < g {
			active = append(active, zone{b, f, g})
		}
	}
	return pairs
}

// occupied yields the positions at which a chain ends, from the last to the first. It collects
// them as bits, because the processor cannot predict a branch for each position.
func occupied(ends []int32) iter.Seq[int] {
	return func(yield func(int) bool) {
		for to := len(ends); to > 0; to -= 64 {
			var set uint64
			for _, end := range ends[max(0, to-64):to] {
				set = set<<1 | uint64(uint32(-end)>>31) //nolint:gosec // the sign bit: 1 if end is positive
			}
			for ; set != 0; set &= set - 1 {
				if !yield(to - 1 - bits.TrailingZeros64(set)) {
					return
				}
			}
		}
	}
}
