package linear

import (
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// This file applies sparse.go to all keys at once. It reads the history in order: the operations of one key lie far
// apart, and fetching them one by one from main memory would take longer than checking them.

const (
	// minSparseKeys is the number of keys from which the usual ten clients rarely meet on one.
	minSparseKeys = 32
	// sparseKeyBytes is the most memory that one key needs.
	sparseKeyBytes = (maxBurst+maxUnknown)*entryBytes + 2*maxEndings*16 + 160
	// sparseBatch is the number of operations that are selected at once, without a branch for each.
	sparseBatch = 512
)

// settleSparseKeys records a valid verdict for each key of a long history for which sparse.go finds an order.
// It reports whether these are all keys.
func (p *plan) settleSparseKeys() (all bool) {
	keys := len(p.h.Keys())
	applies := p.can.streams && (p.o.Engine == Auto || p.o.Engine == Search)
	if !applies || keys < minSparseKeys || p.h.Len() < max(minStretch, keys*maxBurst) {
		return false
	}
	bytes := int64(keys) * sparseKeyBytes
	if p.o.Memory > 0 && bytes+int64(p.h.Len())*entryBytes > p.o.Memory/4 { // the models may keep each value
		return false
	}
	defer func() { _ = p.b.grow(-bytes) }()
	if p.b.grow(bytes) != nil {
		return false
	}
	settled := decision{verdict: checker.Valid, engine: Fast}
	if p.o.Engine == Search {
		settled.engine = Search
	}
	p.got = make([]decision, keys)
	n := min(p.processors(), keys)
	inParallel(n, n, func(worker int) {
		first, end := keys*worker/n, keys*(worker+1)/n
		for _, key := range orderedKeys(p.h, p.o.Model.New(p.h), first, end, p.b) {
			p.got[key] = settled
		}
	})
	return !slices.ContainsFunc(p.got, func(d decision) bool { return d.verdict != checker.Valid })
}

// orderedKeys returns the keys in [first, end) for which it has found a legal order. At a limit of the budget, it
// returns none.
func orderedKeys(h *history.History, m model.Machine, first, end int, b *budget) (ordered []int) {
	followed := make([]sparseKey, end-first)
	for i := range followed {
		followed[i] = newSparseKey(m)
	}
	var own [sparseBatch]int
	keys := h.Columns().Key
	for from := 0; from < len(keys); from += sparseBatch {
		if b.spent() != nil {
			return nil
		}
		n := 0
		for i := from; i < min(from+sparseBatch, len(keys)); i++ {
			own[n] = i
			if uint(int(keys[i])-first) < uint(len(followed)) { //nolint:gosec // earlier keys wrap around
				n++
			}
		}
		for _, i := range own[:n] {
			followed[int(keys[i])-first].decode(h, i)
		}
	}
	for i := range followed {
		followed[i].endBurst()
		if !followed[i].gaveUp() {
			ordered = append(ordered, first+i)
		}
	}
	return ordered
}

// decode adds operation i of the history.
func (k *sparseKey) decode(h *history.History, i int) {
	if k.gaveUp() {
		return
	}
	op, effect, err := k.m.Decode(i)
	switch {
	case err != nil: // the next engine reports it
		k.giveUp()
	case effect == model.Must:
		k.add(int64(h.Invoke(i)), int64(h.Done(i)), op)
	case effect == model.May:
		k.addUnknown(int64(h.Invoke(i)), op)
	}
}
