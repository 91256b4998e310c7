package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// assignBlocks creates a block for each value and indexes the blocks by value. It fails if a value
// was written twice.
func (z *zones) assignBlocks() error {
	if err := z.makeBlocks(); err != nil {
		return err
	}
	least, most, tags := int64(1<<62), int64(-1<<62), 0
	written := z.col.written
	for i := 1; i < len(z.blocks); i++ {
		to := written[z.blocks[i].writer]
		if to.IsPair() {
			return inapplicable{"values are arrays"}
		}
		if to == history.Nil {
			return inapplicable{"a value is written twice"}
		}
		tags |= 1 << (to & 3)
		least, most = min(least, int64(to>>2)), max(most, int64(to>>2))
	}
	if err := z.table.init(len(z.blocks)-1, least, most, tags, z); err != nil {
		return err
	}
	for i := 1; i < len(z.blocks); i++ {
		if !z.table.put(written[z.blocks[i].writer], int32(i)) { //nolint:gosec // fewer than 2^31 blocks
			return inapplicable{"a value is written twice"}
		}
	}
	return nil
}

// makeBlocks creates a block for the initial value and for each value that was written.
func (z *zones) makeBlocks() error {
	codes, all := z.col.code, uint8(0)
	for _, c := range codes {
		all |= c
	}
	if all&alien != 0 {
		return inapplicable{"the history has operations other than read, write and cas [old,new]"}
	}
	z.swaps, z.mays, z.fails = all&swapping != 0, all&open != 0, countCodes(codes, failing)
	writers := countCodes(codes, writing|swapping)
	if err := z.reserve(int64(writers+1) * blockBytes); err != nil {
		return err
	}
	blocks := make([]block, writers+1)
	n := int32(len(codes))                                                                   //nolint:gosec // fewer than 2^31 events
	blocks[0] = block{writer: -1, minRet: -1, first: n, last: -1, prev: -1, flags: flagKept} // block of the initial value
	i := 1
	for k := range withCode(codes, writing|swapping) {
		b := &blocks[i]
		b.writer, b.first, b.last = k, k, k
		b.minRet, b.prev, b.flags = z.col.ret[k], -1, flagKept
		if codes[k]&open != 0 {
			b.flags = flagMay
		}
		i++
	}
	z.blocks = blocks
	return nil
}

// prefix checks the history up to event index cut. Operations that returned later get an unknown
// outcome.
func (z *zones) prefix(cut int) (*zones, conflict, error) {
	v := z.v.asOf(cut)
	n := v.len()
	p := &zones{v: v, b: z.b, n: n, table: z.table}
	if z.ends != nil {
		p.ends = z.ends[:n] // z no longer needs it
	}
	defer p.release()
	if err := p.reserve(int64(n) * (4 + 1)); err != nil {
		return nil, conflict{}, err
	}
	p.col = z.col.part(0, n)
	p.col.ret, p.col.code = slices.Clone(p.col.ret), slices.Clone(p.col.code)
	for k := range n {
		if v.h.Ret(v.at(k)) <= cut {
			continue
		}
		p.col.ret[k] = never
		if c := p.col.code[k]; c&(writing|swapping) != 0 {
			p.col.code[k] = c | open
		} else {
			p.col.code[k] = dropped
		}
	}
	if err := p.makeBlocks(); err != nil {
		return nil, conflict{}, err
	}
	c, err := p.decide()
	return p, c, err
}

// fill adds every read to the block of its value. It records impossible reads in z.found, such
// as reads of a value that was never written.
func (z *zones) fill() {
	blocks, table := z.blocks, z.table
	inv, ret, read := z.col.inv, z.col.ret, z.col.read
	for k := range withCode(z.col.code, reading) {
		value := read[k]
		i, near := table.near(value)
		if !near {
			i = table.sparse(value)
		}
		if i == 0 && value != history.Nil || int(i) >= len(blocks) { // the table may contain values that were written only later
			z.found = append(z.found, conflict{kind: kindPhantom, a: k})
			continue
		}
		b, r := &blocks[i], ret[k]
		if b.writer >= 0 && r < inv[b.writer] {
			z.found = append(z.found, conflict{kind: kindFuture, a: k, b: b.writer})
			continue
		}
		b.flags |= flagRead
		b.minRet = min(b.minRet, r)
		b.first, b.last = min(b.first, k), max(b.last, k)
	}
}

// phantomBlock is stored in block.prev when a compare-and-set expected a value that was never
// written. Such a compare-and-set cannot have taken effect.
const phantomBlock = -2

// block returns the index of the block of value v, and false if v was never written.
func (z *zones) block(v history.Value) (int32, bool) {
	b := z.table.get(v)
	return b, b > 0 && int(b) < len(z.blocks) || v == history.Nil // the table may contain values that were written only later
}

// link connects blocks into chains: the compare-and-set 1→2 puts the block of 2 after the block of
// 1.
func (z *zones) link() conflict {
	if !z.swaps {
		return conflict{}
	}
	for i := 1; i < len(z.blocks); i++ {
		own, k := int32(i), z.blocks[i].writer //nolint:gosec // fewer than 2^31 blocks
		if z.col.code[k]&swapping == 0 {
			continue
		}
		b, ok := z.block(z.col.from[k])
		if !ok {
			b = phantomBlock
		}
		z.blocks[own].prev = b
		if z.blocks[own].flags&flagKept == 0 {
			continue
		}
		if !ok {
			return conflict{kind: kindPhantom, a: k}
		}
		if c := z.attach(b, own); c.kind != kindNone {
			return c
		}
	}
	return conflict{}
}

// attach makes block own the successor of block b: a compare-and-set replaced b's value with own's.
// It returns a violation if another compare-and-set has already replaced the value of b.
func (z *zones) attach(b, own int32) conflict {
	x := &z.blocks[b]
	if o := x.next; o != 0 {
		return conflict{kind: kindTwice, a: z.blocks[o].writer, b: z.blocks[own].writer, with: []int32{x.writer}}
	}
	x.next = own
	x.flags |= flagReplaced
	return conflict{}
}

// promote resolves unknown outcomes: a write or compare-and-set must have taken effect if its value
// was later read or replaced. Example: a read returned 3, which only the compare-and-set 2→3 wrote.
// Then 2→3 took effect, and so did the write of 2.
func (z *zones) promote() conflict {
	if !z.mays {
		return conflict{}
	}
	for i := range z.blocks {
		for b := int32(i); z.blocks[b].flags&flagKept == 0 && z.blocks[b].flags&(flagRead|flagReplaced) != 0; { //nolint:gosec // fewer than 2^31 blocks
			x := &z.blocks[b]
			x.flags |= flagKept
			if x.prev == phantomBlock {
				return conflict{kind: kindPhantom, a: x.writer, b: -1}
			}
			if x.prev < 0 {
				break
			}
			if c := z.attach(x.prev, b); c.kind != kindNone {
				return c
			}
			b = x.prev
		}
	}
	return conflict{}
}
