// Package batches checks batches that are atomic but not isolated. An add writes a new element to
// two tables; a read returns the elements of both, as in [[1,2],[1]].
//
//   - After an add has returned, or a read has found its element in both tables, every read does so.
//   - No read finds an element whose add failed or was not invoked yet.
//   - An add with an unknown outcome may be visible in only one table, until the system completes it.
//     The system must do that within Patience after the last fault and the last add.
package batches

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// Kinds of operations.
const (
	Add  = "add"
	Read = "read"
)

// Names of anomalies.
const (
	Partial = "partial-batch" // in only one table at the end of the run
	Lost    = "lost"          // acknowledged, but in neither table at the end of the run
	Stale   = "stale-read"    // acknowledged and eventually present, but a read missed it
	Phantom = "phantom"       // read, but its add failed or had not been invoked
)

// Patience is how long a healthy and idle system may take to complete a batch. Cassandra looks for
// incomplete batches every 10 s.
const Patience = 45 * time.Second

// New returns the "batch" checker.
func New() checker.Checker { return checker.Func("batch", check) }

// place is the set of tables that contain an element.
type place uint8

const (
	neither place = iota
	first
	second
	both
)

func (p place) String() string {
	return [...]string{"in neither table", "only in the first table", "only in the second table", "in both tables"}[p]
}

// key holds the operations on one key.
type key struct {
	adds  map[int64]int // keyed by element
	reads []int         // successful reads, in invocation order
}

// read is a successful read, and where it found each element.
type read struct {
	op    int
	found map[int64]place
}

type job struct {
	*checker.Findings

	h        *history.History
	quiet    time.Duration // end of the last fault and the last add
	finished bool          // the history contains the final reads
}

func check(ctx context.Context, h *history.History) checker.Result {
	found, ok := checker.Find(ctx, h, "elements", 0, "completed_later")
	if ok {
		j := &job{Findings: found, h: h, finished: faults.Finished(h)}
		if err := j.checkKeys(); err != nil {
			j.Unknown(err.Error())
		}
	}
	return found.Done()
}

func (j *job) checkKeys() error {
	h := j.h
	for _, s := range faults.Spans(h) {
		if j.quiet = max(j.quiet, s.End); !s.Ended {
			j.quiet = history.Forever
		}
	}
	keys := make([]key, len(h.Keys()))
	for i := range keys {
		keys[i].adds = map[int64]int{}
	}
	for i := range h.Len() {
		j.Step()
		k := &keys[h.KeyID(i)]
		element, number := h.In(i).IsInt()
		_, again := k.adds[element]
		switch {
		case h.F(i) == Add && number && !again:
			k.adds[element], j.quiet = i, max(j.quiet, h.Done(i))
		case h.F(i) != Read:
			return fmt.Errorf("event %d: expected a read, or an add of a unique integer", h.Index(i))
		case h.Type(i) == history.OK:
			k.reads = append(k.reads, i)
		}
	}
	for _, k := range keys {
		if err := j.checkKey(k); err != nil {
			return err
		}
	}
	return nil
}

func (j *job) checkKey(k key) error {
	if len(k.reads) == 0 {
		return nil // the coverage check reports missing final reads
	}
	reads := make([]read, len(k.reads))
	for n, i := range k.reads {
		found, ok := j.places(i)
		if !ok {
			return fmt.Errorf("event %d: a read must return two lists of integers", j.h.Index(i))
		}
		reads[n] = read{i, found}
	}
	j.phantoms(k, reads)
	for _, element := range slices.Sorted(maps.Keys(k.adds)) {
		switch add := k.adds[element]; j.h.Type(add) {
		case history.OK:
			j.complete(element, j.earliestProof(element, add, reads), reads)
		case history.Fail:
		default:
			j.unknownOutcome(element, add, reads)
		}
	}
	return nil
}

// places parses the result of a read.
func (j *job) places(op int) (map[int64]place, bool) {
	tables, _ := j.h.Go(j.h.Out(op)).([]any)
	found := map[int64]place{}
	for t, table := range tables {
		elements, ok := table.([]any)
		if !ok {
			return nil, false
		}
		for _, e := range elements {
			j.Step()
			n, ok := e.(int64)
			if !ok {
				return nil, false
			}
			found[n] |= first << t
		}
	}
	return found, len(tables) == 2
}

// phantoms reports elements that were read although their add failed or had not been invoked. Each
// element is reported once.
func (j *job) phantoms(k key, reads []read) {
	reported := map[int64]bool{}
	for _, r := range reads {
		for _, element := range slices.Sorted(maps.Keys(r.found)) {
			j.Step()
			var why string
			add, added := k.adds[element]
			switch {
			case !added:
				add, why = -1, "nobody ever added it"
			case j.h.Type(add) == history.Fail:
				why = "its batch had failed"
			case j.h.Invoke(add) > j.h.Return(r.op):
				why = "its batch was invoked only later"
			}
			if why != "" && !reported[element] {
				reported[element] = true
				j.report(Phantom, fmt.Sprintf("%d was read at %s, but %s.", element, checker.At(j.h.Return(r.op)), why), r.op, add)
			}
		}
	}
}

// earliestProof returns the operation that first showed that a batch was complete: the given one, or a
// read that found the element in both tables and returned before it.
func (j *job) earliestProof(element int64, proof int, reads []read) int {
	for _, r := range reads {
		if j.Step(); r.found[element] == both && j.h.Return(r.op) < j.h.Return(proof) {
			proof = r.op
		}
	}
	return proof
}

// complete checks that a completed batch stays visible in both tables, and reports the last read
// that missed it. proof shows that the batch completed: it is the acknowledged add, or a read that
// found the element in both tables.
func (j *job) complete(element int64, proof int, reads []read) {
	h, how := j.h, "acknowledged"
	if h.F(proof) == Read {
		how = "read from both tables"
	}
	for n, r := range slices.Backward(reads) {
		j.Step()
		where := r.found[element]
		if where == both || h.Invoke(r.op) <= h.Return(proof) {
			continue
		}
		name, which := Partial, "last read"
		if n < len(reads)-1 || !j.finished {
			name, which = Stale, "read"
		} else if where == neither {
			name = Lost
		}
		j.report(name, fmt.Sprintf("The batch of %d was %s at %s. But the %s, invoked at %s, found %[1]d %[6]v.",
			element, how, checker.At(h.Return(proof)), which, checker.At(h.Invoke(r.op)), where), r.op, proof)
		return
	}
}

// unknownOutcome reports a batch with an unknown outcome that stayed in one table.
func (j *job) unknownOutcome(element int64, add int, reads []read) {
	h, last := j.h, reads[len(reads)-1]
	partial := func(r read) bool { j.Step(); return r.found[element] == first || r.found[element] == second }
	if i := slices.IndexFunc(reads, func(r read) bool { j.Step(); return r.found[element] == both }); i >= 0 {
		if slices.ContainsFunc(reads[:i], partial) {
			j.Figures["completed_later"]++
		}
		j.complete(element, j.earliestProof(element, reads[i].op, reads), reads)
		return
	}
	if !partial(last) {
		return
	}
	i := slices.IndexFunc(reads, func(r read) bool { return partial(r) && h.Invoke(r.op) > j.quiet })
	if i < 0 || h.Invoke(last.op)-h.Return(reads[i].op) < Patience {
		j.Unknown(fmt.Sprintf("element %d of %s is %v, but the history ends before the system had %v to complete its batch",
			element, h.Keys()[h.KeyID(add)], last.found[element], Patience))
		return
	}
	j.report(Partial, fmt.Sprintf("The batch of %d was invoked at %s, and its outcome is unknown. From %s to %s, without a fault or a write, %[1]d stayed %[5]v.",
		element, checker.At(h.Invoke(add)), checker.At(h.Return(reads[i].op)), checker.At(h.Invoke(last.op)), last.found[element]), last.op, reads[i].op, add)
}

// report adds an anomaly. ops[0] is the read that exposed the anomaly.
func (j *job) report(name, explain string, ops ...int) {
	j.Add(checker.Anomaly{Name: name, Key: j.h.Keys()[j.h.KeyID(ops[0])], Time: j.h.Return(ops[0]), Explain: explain}, ops...)
}
