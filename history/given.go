package history

import (
	"cmp"
	"slices"
	"time"
)

// Operations returns the operations that Invoke has recorded so far, in the order of their invocations.
// Unlike in History, In and Out are the very values that Invoke and Return received, with their Go types.
// Index and Ret are not set. The Recorder must come from NewRecorder.
func (r *Recorder) Operations() []Operation {
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	all := make([]Operation, len(r.given))
	for i, op := range r.given {
		all[i] = *op
	}
	slices.SortStableFunc(all, func(a, b Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return all
}

// Elapsed returns the current time on the clock of the recorded operations.
func (r *Recorder) Elapsed() time.Duration { return r.clock() }

// keep notes an invocation for Operations.
func (r *Recorder) keep(e Event, value any) *Operation {
	op := &Operation{
		Process: e.Process, Type: Info, F: e.F, Key: e.Key, In: value, Invoke: e.Time, Return: Forever, Done: Forever,
	}
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	if r.inMemory {
		r.given = append(r.given, op)
	}
	return op
}

// complete notes the completion for Operations. The caller holds lanesMu.
func (i *Invocation) complete(e Event, value any) {
	op := i.given
	op.Type, op.Out, op.Error, op.Done = e.Type, value, e.Error, e.Time
	if e.Type != Info {
		op.Return = e.Time
	}
}
