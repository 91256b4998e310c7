// Package answers says which answer in the witness of an anomaly is the wrong one, and which writes it is about.
// A witness only proves that its operations contradict each other, and most of them are correct.
package answers

import (
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/history"
)

// None is the result of Wrong if no single answer is to blame.
const None = -1

// maxWitness limits the work for results from elsewhere. Real witnesses have a few operations.
const maxWitness = 64

// A witness has the positions of an anomaly's operations in a history.
type witness struct {
	checker.Anomaly
	h   *history.History
	ops []int
}

func newWitness(h *history.History, a checker.Anomaly) witness {
	w := witness{Anomaly: a, h: h}
	for _, index := range a.Ops[:min(len(a.Ops), maxWitness)] {
		if i := h.At(index); i >= 0 {
			w.ops = append(w.ops, i)
		}
	}
	return w
}

func (w witness) is(names ...string) bool { return slices.Contains(names, w.Name) }

// where returns the operations that match.
func (w witness) where(match func(int) bool) []int {
	return slices.DeleteFunc(slices.Clone(w.ops), func(i int) bool { return !match(i) })
}

// Wrong returns the position in h of the operation whose answer is wrong. It returns None if the answers only
// contradict each other, so that any of them may be the correct one.
func Wrong(h *history.History, a checker.Anomaly) int {
	w := newWitness(h, a)
	switch {
	case len(w.ops) == 0, len(a.Edges) > 0:
		return None
	case w.is("diverged") && len(w.lastReads()) == 1: // a cache differs from its store
		return w.decisive(w.lastReads())
	case w.is("diverged"):
		return w.deviating()
	case len(w.ops) > 1 && w.is(mutual()...):
		return None
	case w.is("G1b", "fractured-read", "fractured-read-process", "dirty-update"):
		return only(w.where(w.readsFromOthers))
	case w.isStaleEntry():
		return w.staleGet()
	case w.is("stale-read", "lost", "lost-write", "resurrected", "not-bounded-staleness", "not-read-your-writes"):
		return w.outdatedAnswer()
	}
	return w.decisive(w.where(w.answers))
}

// mutual lists the anomalies in which each answer would be possible without the others, in any order.
func mutual() []string {
	return []string{
		"nonlinearizable", "not-sequential", "version-conflict", "revision-conflict", "inconsistent-offsets",
		"incompatible-order", "cyclic-versions",
	}
}

func only(ops []int) int {
	if len(ops) != 1 {
		return None
	}
	return ops[0]
}

// answers reports whether operation i has a result that can be wrong. The acknowledgement of a plain write has none.
func (w witness) answers(i int) bool {
	o := w.h.Operation(i)
	switch {
	case w.is("acquire-error", "stuck-lock", "early-expiry", "unexpected-error", "hanging-operation"):
		return true // the error is the wrong answer
	case o.Type == history.Info:
		return false
	case o.Type == history.Fail:
		return o.Observed != nil
	case w.is("version-regression", "nonmonotonic-send", "int-nonmonotonic-send"):
		return true // the acknowledgement has the wrong number
	case o.F == "txn":
		return slices.ContainsFunc(mops(o), observes)
	}
	return !IsUpdate(o) || o.F == "cas" || returnsData(o)
}

// returnsData reports whether an update's output is more than an echo of its input.
func returnsData(o history.Operation) bool { return o.Out != nil && !same(o.Out, o.In) }

// decisive returns the one among some operations that has ended at the time of the anomaly, or else the last to end.
func (w witness) decisive(ops []int) int {
	last := None
	for _, i := range ops {
		done := w.h.Done(i)
		switch {
		case w.Time > 0 && done == w.Time:
			return i
		case last == None, w.h.Done(last) == history.Forever:
			last = i
		case done != history.Forever && done >= w.h.Done(last):
			last = i
		}
	}
	return last
}

// isStaleEntry reports whether the anomaly is a stale read of a cache with times to live.
func (w witness) isStaleEntry() bool {
	return w.is(caches.StaleRead) && slices.ContainsFunc(w.ops, func(i int) bool { return w.h.F(i) == caches.Set })
}

// staleGet returns the get that has found a deleted or replaced value. It was invoked at the time of the anomaly.
// If the value has only vanished for a while, the get that has missed it may be the wrong one.
func (w witness) staleGet() int {
	updates := w.where(func(i int) bool { return w.h.F(i) != caches.Get })
	if len(updates) < 2 {
		return None
	}
	return only(w.where(func(i int) bool { return w.h.F(i) == caches.Get && w.h.Invoke(i) == w.Time }))
}

// outdatedAnswer prefers a read that the writes alone refute. The witness may also have a later, correct read.
func (w witness) outdatedAnswer() int {
	all := w.where(w.answers)
	if len(all) > 1 {
		refuted := slices.DeleteFunc(slices.Clone(all), func(i int) bool { return !outdated(w.h, i) })
		if len(refuted) > 0 {
			all = refuted
		}
	}
	return w.decisive(all)
}

// readsFromOthers reports whether transaction i has read what another one in the witness had written.
func (w witness) readsFromOthers(i int) bool {
	if w.h.Type(i) != history.OK {
		return false
	}
	var written []history.Mop
	for _, other := range w.where(func(j int) bool { return j != i }) {
		written = append(written, slices.DeleteFunc(mops(w.h.Operation(other)), observes)...)
	}
	return slices.ContainsFunc(mops(w.h.Operation(i)), func(read history.Mop) bool {
		return observes(read) && slices.ContainsFunc(written, func(write history.Mop) bool {
			return write.Key == read.Key && includes(read.Value, write.Value)
		})
	})
}
