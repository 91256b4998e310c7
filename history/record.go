package history

import (
	"cmp"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// laneLimit is the maximum number of events that a Lane buffers. When the buffer is full,
// Lane.Record calls Flush.
const laneLimit = 1 << 15

// Recorder records the operations of many workers in one history, in the order of their times. Use
// Invoke in your own program. The test runner gives each worker a Lane instead, which avoids lock
// contention.
//
// If the process is killed, the file can still be checked: it contains all events up to a certain
// time, and no later events.
type Recorder struct {
	clock func() time.Duration
	// moved is the highest timestamp that Lane.Record has bumped an invocation to. It is a lower
	// bound for the timestamps of later completions. Without it, a read could appear to return a
	// value before its write was invoked.
	moved atomic.Int64

	lanesMu sync.Mutex
	lanes   []*Lane
	// workers contains the lane of each worker, and processes contains the worker of each process so
	// far. Only Invoke adds to these two fields.
	workers   map[int]*Lane
	processes map[Process]int
	// given stays empty unless the history is kept in memory.
	given    []*Given
	inMemory bool

	mu      sync.Mutex // held while writing
	w       *Writer    // nil if the events are not written
	n       int        // number of events so far
	pending []Event    // collected from the lanes, but not written yet
	order   []place    // of the pending events, sorted
	spare   []Event    // memory for the events that stay pending
	sink    func(Event)
	err     error
	events  []Event // collected for History
}

// place is the position of a pending event. Sorting places is faster than sorting events.
type place struct {
	time        time.Duration
	lane, index int32
}

// RecordTo returns a Recorder that writes to w. It never closes w. If w is io.Discard, the events
// are only passed to the Tee callback. clock must return the time since the start of the run, and
// never run backwards.
func RecordTo(w io.Writer, clock func() time.Duration) *Recorder {
	r := &Recorder{clock: clock, workers: map[int]*Lane{}, processes: map[Process]int{}}
	if w != io.Discard {
		r.w = NewWriter(w)
	}
	return r
}

// Tee registers sink to be called with each event after it is written. The events arrive in order,
// and sink runs in the goroutine that calls Flush. Call Tee before the first Flush.
func (r *Recorder) Tee(sink func(Event)) { r.sink = sink }

// Lane records the events of one worker. The caller sets all fields of an Event, except its time. A
// Lane is not safe for concurrent use.
type Lane struct {
	r      *Recorder
	number int
	// process is the worker's current process. open is true if its last operation is in flight or
	// has an unknown outcome; the next operation then needs a new process number. Both fields serve
	// Recorder.Invoke and are guarded by Recorder.lanesMu.
	process Process
	open    bool

	mu    sync.Mutex // only the worker and Flush use it
	ops   []Event
	last  time.Duration
	spare []Event // the slice that Flush emptied last, for reuse
}

// Lane adds a lane for a worker. It is safe for concurrent use.
func (r *Recorder) Lane() *Lane {
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	return r.addLane()
}

func (r *Recorder) addLane() *Lane {
	l := &Lane{r: r, number: len(r.lanes), last: -1}
	r.lanes = append(r.lanes, l)
	return l
}

// Record sets the time of op to the current time, and buffers op until the next Flush. Two events
// of a lane never have the same time: if necessary, op gets a time 1 ns after the previous event.
func (l *Lane) Record(op Event) Event {
	l.mu.Lock()
	full := len(l.ops) >= laneLimit
	if !full {
		l.record(&op)
	}
	l.mu.Unlock()
	if !full {
		return op
	}
	if op.Type != Invoke { // timestamp a completion before blocking on Flush
		l.mu.Lock()
		l.record(&op)
		l.mu.Unlock()
		_ = l.r.Flush() // reported by Recorder.Err
		return op
	}
	_ = l.r.Flush()
	l.mu.Lock()
	l.record(&op)
	l.mu.Unlock()
	return op
}

func (l *Lane) record(op *Event) {
	op.Time = l.r.clock()
	if op.Type != Invoke {
		op.Time = max(op.Time, time.Duration(l.r.moved.Load()))
	}
	if op.Time <= l.last {
		op.Time = l.last + 1
		for m := l.r.moved.Load(); op.Type == Invoke && m < int64(op.Time); m = l.r.moved.Load() {
			l.r.moved.CompareAndSwap(m, int64(op.Time))
		}
	}
	l.last = op.Time
	if len(l.ops) == cap(l.ops) {
		l.ops = slices.Grow(l.ops, max(len(l.ops), 64)) // faster than append
	}
	l.ops = append(l.ops, *op)
}

// Flush writes all events that were recorded before the call. After an error, nothing more is
// written, so the file never has gaps.
func (r *Recorder) Flush() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Lanes keep recording while r.take drains them. Write only events older than this cutoff,
	// because newer ones may not all have been collected.
	until := r.clock()
	r.take()
	n, _ := slices.BinarySearchFunc(r.order, until, func(p place, t time.Duration) int { return cmp.Compare(p.time, t) })
	return r.write(n)
}

// take moves the events of all lanes to pending, and sorts them.
func (r *Recorder) take() {
	r.lanesMu.Lock()
	lanes := r.lanes
	r.lanesMu.Unlock()
	for _, l := range lanes {
		l.mu.Lock()
		ops := l.ops
		l.ops = l.spare[:0]
		l.mu.Unlock()
		for i := range ops {
			r.order = append(r.order, place{ops[i].Time, int32(l.number), int32(len(r.pending) + i)}) //nolint:gosec // bounded by memory
		}
		if len(r.pending) == 0 { // no copy is needed
			r.pending, l.spare = ops, r.pending
			continue
		}
		r.pending = append(r.pending, ops...)
		clear(ops)
		l.spare = ops
	}
	slices.SortFunc(r.order, func(a, b place) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return cmp.Compare(a.lane, b.lane)
	})
}

func (r *Recorder) write(n int) error {
	for _, p := range r.order[:n] {
		if r.err != nil {
			break
		}
		op := &r.pending[p.index]
		op.Index = r.n
		r.n++
		if r.w != nil {
			r.err = r.w.Write(*op)
		}
		if r.err == nil && r.sink != nil {
			r.sink(*op)
		}
	}
	r.order = slices.Delete(r.order, 0, n)
	rest := r.spare[:0]
	for i, p := range r.order {
		rest, r.order[i].index = append(rest, r.pending[p.index]), int32(i) //nolint:gosec // bounded by memory
	}
	clear(r.pending)
	r.pending, r.spare = append(r.pending[:0], rest...), rest
	if r.err == nil && n > 0 && r.w != nil {
		r.err = r.w.Flush()
	}
	return r.err
}

// Err returns the first write error.
func (r *Recorder) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close writes all remaining events and the line that marks the end. Do not use the lanes
// afterwards.
func (r *Recorder) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.take()
	if err := r.write(len(r.pending)); err != nil || r.w == nil {
		return err
	}
	r.err = r.w.Close()
	return r.err
}
