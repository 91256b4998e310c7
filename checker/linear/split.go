package linear

import (
	"errors"
	"slices"
)

// stretch is a range of the history's operations that one goroutine sorts by key.
type stretch struct {
	from, to int
	starts   []int32 // per key: the sorted position of its first operation in this stretch
}

// minStretch is the number of operations that are worth a goroutine: waking one takes as long as
// sorting a few thousand.
const minStretch = 1 << 14

// split creates one part per key. It groups the operations by counting sort in O(n).
func (p *plan) split() error {
	h := p.h
	whole := view{h: h, cut: h.EventCount()}
	switch {
	case p.can.elements:
		return p.splitElements(whole)
	case len(h.Keys()) == 0:
		return nil
	case len(h.Keys()) == 1:
		p.parts = []part{{v: whole, name: h.Keys()[0]}}
		p.stretches = []stretch{{0, h.Len(), []int32{0}}}
		return nil
	}
	n := max(1, min(p.processors(), h.Len()/max(minStretch, len(h.Keys()))))
	if err := p.b.grow(int64(h.Len())*4 + int64(len(h.Keys())*(64+8*n))); err != nil {
		return errors.New(p.b.describe(err, p.o))
	}
	keys, ops := h.Columns().Key, make([]int32, h.Len())
	p.stretches = stretchesOf(keys, len(h.Keys()), n)
	inParallel(n, n, func(i int) { p.stretches[i].sort(keys, ops) })
	starts := append(slices.Clip(p.stretches[0].starts), int32(h.Len())) //nolint:gosec // fewer than 2^31 operations
	p.parts = make([]part, len(h.Keys()))
	for k, name := range h.Keys() {
		from, to := starts[k], starts[k+1]
		p.parts[k] = part{whole.subview(ops[from:to:to]), name, int(from)}
	}
	return nil
}

// stretchesOf divides operations into n stretches. keys has the key of each, below distinct.
func stretchesOf(keys []int32, distinct, n int) []stretch {
	all := make([]stretch, n)
	inParallel(n, n, func(i int) {
		from, to := len(keys)*i/n, len(keys)*(i+1)/n
		counts := make([]int32, distinct)
		for _, key := range keys[from:to] {
			counts[key]++
		}
		all[i] = stretch{from, to, counts}
	})
	position := int32(0)
	for key := range distinct {
		for _, s := range all {
			s.starts[key], position = position, position+s.starts[key]
		}
	}
	return all
}

// sort writes the indexes of the stretch's operations to their positions in ops.
func (s stretch) sort(keys, ops []int32) {
	next := slices.Clone(s.starts)
	for i, key := range keys[s.from:s.to] {
		ops[next[key]] = int32(s.from + i) //nolint:gosec // fewer than 2^31 operations
		next[key]++
	}
}
