package history

import "time"

// Given is an operation that Recorder.Invoke has recorded. Unlike in a History, In and Out are the very values that
// Invoke and Return have received, with their Go types.
type Given struct {
	Worker int
	F, Key string
	In     any
	Invoke time.Duration
	// Only the following fields change. Return is Forever unless the outcome is known.
	Type   Type
	Out    any
	Return time.Duration
}

// WithGiven calls `use` with the operations so far, which do not change until it returns. The Recorder must come from
// NewRecorder.
func (r *Recorder) WithGiven(use func([]*Given)) {
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	use(r.given)
}

// Elapsed returns the current time on the clock of the recorded operations.
func (r *Recorder) Elapsed() time.Duration { return r.clock() }

// keep notes an invocation for WithGiven.
func (r *Recorder) keep(worker int, e Event, value any) *Given {
	op := &Given{Worker: worker, F: e.F, Key: e.Key, In: value, Invoke: e.Time, Type: Info, Return: Forever}
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	if r.inMemory {
		r.given = append(r.given, op)
	}
	return op
}

// complete notes the completion for WithGiven. The caller holds lanesMu.
func (i *Invocation) complete(e Event, value any) {
	op := i.given
	op.Type, op.Out = e.Type, value
	if e.Type != Info {
		op.Return = e.Time
	}
}
