package consistency

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
)

// maxLosses is the maximum length of Losses.Ops.
const maxLosses = 1000

// Losses returns the acknowledged writes that h proves to be lost, as Survey does.
func (s Subject) Losses(ctx context.Context, h *history.History) Losses {
	e, cancel := s.begin(ctx, h)
	defer cancel()
	_, l := e.lost()
	return l
}

// vanished finds acknowledged updates that are missing in the end, in whatever order the replicas have
// applied them. It also returns these updates or, for counters, the final reads.
func (e *exam) vanished(end ending) (r checker.Result, ops []int) {
	r = e.findAtEnd(end, func(found *checker.Findings) {
		switch e.Data {
		case Set:
			ops = e.missingElements(found, end)
		case Counter:
			ops = e.wrongSums(found, end)
		default:
			ops = e.emptyKeys(found, end)
		}
	})
	return r, ops
}

// emptyKeys reports registers and entries of a cache that were written, and are empty in the end without
// a reason. It returns their last writes.
func (e *exam) emptyKeys(found *checker.Findings, end ending) (writes []int) {
	h, words := e.h, table{actors: actors{h: e.h}}
	skip := make([]bool, len(h.Keys()))
	for i := range h.Len() {
		found.Step()
		skip[h.KeyID(i)] = skip[h.KeyID(i)] || e.mayEmpty(i)
	}
	for _, r := range end.finals() {
		k := h.KeyID(r)
		w := end.written[k]
		if skip[k] || w < 0 || !empty(h, h.Out(r)) {
			continue
		}
		skip[k] = true
		writes = append(writes, w)
		found.Add(checker.Anomaly{
			Name: reads.Lost, Key: h.Keys()[k], Time: h.Done(r),
			Explain: fmt.Sprintf("%s in the end, although %s.", words.say(r), words.say(w)),
		}, w, r)
	}
	return writes
}

// mayEmpty reports whether operation i can explain that its key has no value.
func (e *exam) mayEmpty(i int) bool {
	if e.Data == Cache {
		return !e.Promise.NotEarly || deletesOrExpires(e.h, i)
	}
	_, _, left, known := reads.Decode(e.h, i)
	return !known || empty(e.h, left)
}

// lost finds acknowledged updates that were lost, if they had to take effect in the order of real time.
// These include the ones that have vanished.
func (e *exam) lost() (checker.Result, Losses) {
	end := e.ending()
	r, ops := e.vanished(end)
	var l Losses
	switch e.Data {
	case Register:
		reverted, writes := e.revertedWrites(end)
		ops = append(ops, writes...)
		undone := e.findAtEnd(end, func(found *checker.Findings) {
			if e.Imported || faults.Finished(e.h) { // until then, any node may answer again
				proofs := e.undoneWrites(found.Step)
				l.Undone = e.reportUndone(found, proofs)
				ops = slices.AppendSeq(ops, maps.Keys(proofs))
			}
		})
		r = merged(merged(undone, r), reverted)
	case Set, Cache:
		outdated := e.outdatedFinals(end)
		if e.Data == Cache && outdated.Verdict == checker.Invalid {
			r, ops = checker.Result{}, nil // outdated has the empty keys too, as early evictions
		}
		r = merged(outdated, r)
		for _, a := range outdated.Anomalies {
			ops = append(ops, e.culprit(a))
		}
		for _, t := range r.Count() { // not all of them are described
			if e.Data == Cache { // the final read at each node has missed the same write
				t.Count = t.Keys
			}
			l.Count += t.Count
		}
	}
	slices.Sort(ops)
	ops = slices.Compact(ops)
	l.Verdict, l.Count = r.Verdict, cmp.Or(l.Count, len(ops))
	if total, found := r.Totals[reads.Lost]; found && e.Data == Register { // merged has kept only one count
		total.Count = l.Count
		r.Totals[reads.Lost] = total
	}
	for _, i := range ops[:min(len(ops), maxLosses)] {
		l.Ops = append(l.Ops, e.h.Index(i))
	}
	return r, l
}

// reportUndone reports the result of undoneWrites.
func (e *exam) reportUndone(found *checker.Findings, proofs map[int]int) (u Undone) {
	h, words := e.h, table{actors: actors{h: e.h}}
	for n, w := range slices.Sorted(maps.Keys(proofs)) {
		found.Step()
		r := proofs[w]
		if n == 0 {
			u = Undone{len(proofs), h.Index(w), h.Index(r)}
		}
		found.Add(checker.Anomaly{
			Name: reads.Lost, Key: h.Keys()[h.KeyID(r)], Time: h.Done(r),
			Explain: fmt.Sprintf("%s on the minority side of a partition. The other side never returned that, "+
				"and later %s, which is older.", words.say(w), words.say(r)),
		}, w, r)
	}
	return u
}

// revertedWrites finds the writes of registers that a compare-and-set or all later reads have missed.
func (e *exam) revertedWrites(end ending) (checker.Result, []int) {
	h, writes := e.h, map[int]bool{}
	r := e.wrongReads(func(s reads.Seen) bool {
		op, w := int(s.Op), int(s.Newest)
		swapped := h.F(op) == "cas" && h.Type(op) == history.OK
		final := end.start[h.KeyID(op)] != history.Forever
		if s.Anomaly() != reads.Lost || writes[w] || !swapped && !final {
			return false
		}
		// Before the final reads, another node may only lag. A later read is then the one that shows the loss.
		early := h.Invoke(op) < end.start[h.KeyID(op)]
		if !swapped && early && h.ServerID(op) != h.ServerID(w) {
			return false
		}
		writes[w] = true
		return true
	})
	return r, slices.Collect(maps.Keys(writes))
}

// outdatedFinals compares the final reads of caches or sets with the order of the updates.
func (e *exam) outdatedFinals(end ending) checker.Result {
	finals := end.finals()
	r := e.checkLoosened(e.rules(false), 0, func(i int) bool {
		_, final := slices.BinarySearch(finals, i)
		return final
	}, func(ops string) string { return "an acknowledged update is missing in the end: " + ops + "." })
	if e.Data == Cache && r.Verdict == checker.Unknown && e.ctx.Err() == nil {
		r.Verdict, r.Reason = checker.Valid, "" // only the expiry was in doubt
	}
	return only(r, sets.Lost, sets.Resurrected, caches.StaleRead, caches.EarlyEviction)
}

// culprit returns the last update in the witness of a loss.
func (e *exam) culprit(a checker.Anomaly) int {
	for _, index := range slices.Backward(a.Ops) {
		if i := e.h.At(index); isUpdate(e.h.F(i)) {
			return i
		}
	}
	return e.h.At(a.Ops[len(a.Ops)-1])
}
