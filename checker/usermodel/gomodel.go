package usermodel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
)

// This file checks operations with a porcupine.Model. They keep their Go values, which a history cannot hold.

// A GoModel is a user's porcupine.Model, with what else is known about its operations.
type GoModel struct {
	porcupine.Model

	// HasUnknown is set if the operations that return at Never have an unknown outcome, and so may have had no effect.
	// Otherwise each operation takes effect, as in Porcupine.
	HasUnknown bool
	// Returns, if set, gives such an operation the output that it has in a state.
	Returns func(state, input any) any
	// Advice says what to add if the model does not tell what such an operation may have done.
	Advice string

	// hasSets is set if the search may follow the states of a nondeterministic model one by one.
	hasSets bool
}

// Never is the return time of an operation with an unknown outcome.
const Never = math.MaxInt64

// GoOptions limit a check with a GoModel.
type GoOptions struct {
	checker.Budget

	// Patience is how long the other parts may take once a part is illegal.
	Patience time.Duration
	// ConfirmsValid lets Porcupine repeat each legal order, which takes longer than finding it.
	ConfirmsValid bool
}

// GoResult is the result of GoModel.Check.
type GoResult struct {
	// Parts lacks those in which a step has not returned in time. Hanging counts them.
	Parts   []*Part
	Hanging int
	// Err is set if the model has failed, which its author must correct.
	Err error
}

// Check decides whether some operations are linearizable.
func (m *GoModel) Check(ctx context.Context, ops []porcupine.Operation, o GoOptions) (r GoResult) {
	if m.Init == nil || m.Step == nil && m.StepContext == nil {
		return GoResult{Err: errors.New("the model needs the functions Init and Step")}
	}
	if o.Time > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.Time)
		defer cancel()
	}
	own := *m
	own.hasSets = m.Returns == nil && isNondeterministic(m.Model) // Returns expects the whole set
	parts, err := own.partition(ops)
	if err != nil {
		return GoResult{Err: err}
	}
	return checkParts(ctx, parts, o)
}

// partition splits the operations with either of the model's functions for that.
func (m *GoModel) partition(ops []porcupine.Operation) (parts []*Part, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the model panics in Partition: %v", p)
		}
	}()
	groups := [][]porcupine.Operation{ops}
	switch {
	case m.Partition != nil:
		groups = m.Partition(ops)
	case m.PartitionEvent != nil:
		groups = m.partitionEvents(ops)
	}
	all := make([]Part, len(groups))
	for i, group := range groups {
		if len(group) > 0 {
			all[i] = Part{Operations: group, model: m}
			parts = append(parts, &all[i])
		}
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("the model's Partition has left none of the %d operations", len(ops))
	}
	return parts, nil
}

func (m *GoModel) partitionEvents(ops []porcupine.Operation) (groups [][]porcupine.Operation) {
	events := make([]porcupine.Event, 0, 2*len(ops))
	for i, op := range ops {
		events = append(events,
			porcupine.Event{ClientId: op.ClientId, Id: i, Kind: porcupine.CallEvent, Value: op.Input},
			porcupine.Event{ClientId: op.ClientId, Id: i, Kind: porcupine.ReturnEvent, Value: op.Output})
	}
	for _, part := range m.PartitionEvent(events) {
		var group []porcupine.Operation
		for _, e := range part {
			if e.Kind == porcupine.CallEvent {
				group = append(group, ops[e.Id])
			}
		}
		groups = append(groups, group)
	}
	return groups
}

const (
	// If no part has ended for hardPartTime, twice as many goroutines take the next ones. Otherwise hard parts could use
	// up the time in which another would have been found illegal. The memory is divided for spareWorkers more goroutines.
	hardPartTime, spareWorkers = 100 * time.Millisecond, 8
	// hangTime is how long a check waits for the model's steps after its limit on time.
	hangTime = 500 * time.Millisecond
)

// checkParts decides the parts on all processors. It returns when no step is in progress any more, unless the model hangs.
func checkParts(ctx context.Context, parts []*Part, o GoOptions) GoResult {
	searching, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	workers := min(len(parts), runtime.GOMAXPROCS(0))
	isHeapFull := watchHeap(o.Memory)
	o.Memory /= int64(min(len(parts), workers+spareWorkers))
	var taken atomic.Int64
	ended := make(chan *Part, len(parts))
	work := func() {
		for i := int(taken.Add(1)) - 1; i < len(parts); i = int(taken.Add(1)) - 1 {
			parts[i].decide(ctx, searching, o, i == 0)
			if o.Patience == 0 && parts[i].settlesVerdict() {
				stop(nil) // on a busy processor, the loop below would do that only many milliseconds later
			}
			ended <- parts[i]
		}
	}
	for range workers {
		go work()
	}
	r := GoResult{Hanging: len(parts)}
	ticker := time.NewTicker(hardPartTime)
	defer ticker.Stop()
	var impatient, hung <-chan time.Time
	for isStuck, limit := false, ctx.Done(); r.Hanging > 0; {
		select {
		case part := <-ended:
			r.Parts, r.Hanging, r.Err, isStuck = append(r.Parts, part), r.Hanging-1, cmp.Or(r.Err, part.err), false
			if impatient == nil && part.settlesVerdict() {
				impatient = time.After(o.Patience)
			}
		case <-ticker.C:
			for most := min(2*workers, len(parts)); isStuck && workers < most; workers++ {
				go work()
			}
			if isStuck = true; isHeapFull() {
				stop(orders.ErrMemory)
			}
		case <-impatient:
			stop(nil)
		case <-limit:
			limit, hung = nil, time.After(hangTime)
		case <-hung:
			return r
		}
	}
	return r
}

// watchHeap returns a function that reports whether the heap has grown by some bytes since the function's first call. A
// search can only guess how large the model's states are. 0 bytes mean no limit.
func watchHeap(bytes int64) (isFull func() bool) {
	read := func(name string) int64 {
		sample := []metrics.Sample{{Name: name}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64())
	}
	before := sync.OnceValue(func() int64 { return read("/memory/classes/heap/objects:bytes") })
	return func() bool { return bytes > 0 && before()+bytes/2 < read("/gc/heap/live:bytes") } // garbage doubles the heap
}

// Verdict returns the verdict on all parts.
func (r GoResult) Verdict() checker.Verdict {
	verdict := checker.Valid
	if r.Hanging > 0 {
		verdict = checker.Unknown
	}
	for _, part := range r.Parts {
		verdict = checker.Merge(verdict, part.verdict)
	}
	if r.Err != nil { // no anomaly can be trusted
		return checker.Unknown
	}
	return verdict
}

// FirstIllegal returns the part with the earliest violation, or nil if the verdict is not invalid.
func (r GoResult) FirstIllegal() *Part {
	if r.Verdict() != checker.Invalid {
		return nil
	}
	return slices.MinFunc(r.Parts, byViolation)
}

func byViolation(a, b *Part) int { return cmp.Compare(a.violatedAt(), b.violatedAt()) }

// Describe returns the result for a history that has the operations. `source` returns the position of an operation in h.
// It gets only operations of witnesses.
func (r GoResult) Describe(ctx context.Context, h *history.History, source func(part *Part, call int) int) (result checker.Result) {
	defer func() {
		if p := recover(); p != nil {
			result = failed(h, fmt.Errorf("the model panics while it describes an operation or a state: %v", p))
		}
	}()
	if r.Err != nil {
		return failed(h, r.Err)
	}
	found, _ := checker.Find(ctx, h, engine, 0)
	all := report{h: h, found: found, alone: aloneUntil(h), Detail: Detail{Keys: r.Hanging}, open: r.Hanging}
	for _, part := range slices.SortedStableFunc(slices.Values(r.Parts), byViolation) {
		t := partTeller{part, func(call int) int { return source(part, call) }}
		key := ""
		if part.witness != nil {
			key = h.Keys()[h.KeyID(t.source(part.witness.Culprit))]
		}
		all.add(key, part.decision, t)
	}
	found.Detail = all.finish("mark the errors that have no effect, use fewer clients at once, or spread the operations " +
		"over many keys and give the model a Partition")
	result = found.Done()
	result.Checker = Name
	return result
}
