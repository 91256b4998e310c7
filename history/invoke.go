package history

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"reflect"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// NewRecorder returns a Recorder that keeps the history in memory. Use it in your own program: call
// Invoke before each operation and Return after it. At the end, pass the result of Recorder.History
// to a checker.
func NewRecorder() *Recorder {
	start := time.Now()                                                          //nolint:forbidigo // the caller has no clock of its own
	r := RecordTo(io.Discard, func() time.Duration { return time.Since(start) }) //nolint:forbidigo // see above
	r.inMemory = true
	r.Tee(func(e Event) { r.events = append(r.events, e) })
	return r
}

// Invocation is an in-flight operation. Return completes it.
type Invocation struct {
	r        *Recorder
	lane     *Lane
	event    Event
	given    *Given
	returned bool
}

// nextProcess is added to the process number of a worker after an operation with an unknown
// outcome: worker 3 then continues as process 1003.
const nextProcess = 1000

// Invoke records that a worker starts an operation. Example: Invoke(0, "write", "x", 1). Workers
// are numbered from 0, and each performs one operation at a time.
//
// Numbers, strings, slices and maps are converted to JSON types (see Event). Other values are
// recorded as text, with fmt.Sprint.
func (r *Recorder) Invoke(worker int, f, key string, value any) *Invocation {
	r.lanesMu.Lock()
	l := r.workers[worker]
	if l == nil {
		l = r.addLane()
		l.process, l.open = Process(worker), true
		r.workers[worker] = l
	}
	if l.open { // the outcome of the previous operation is unknown: continue as a new process
		for _, isUsed := r.processes[l.process]; isUsed; _, isUsed = r.processes[l.process] {
			l.process += nextProcess
		}
		r.processes[l.process] = worker
	}
	l.open = true
	e := Event{Process: l.process, F: f, Key: key, Value: jsonValue(value)}
	r.lanesMu.Unlock()
	e = l.Record(e)
	return &Invocation{r: r, lane: l, event: e, given: r.keep(worker, e, value)}
}

// Return records the outcome of the operation. If err is nil, the operation succeeded and returned
// the given value. If err was marked by Definite, the operation had no effect. After any other
// error, such as a timeout, the outcome is unknown. The outcome is also unknown if Return is never
// called. Only the first call counts.
func (i *Invocation) Return(value any, err error) {
	if i.returned {
		return
	}
	i.returned = true
	e := i.event
	e.Type, e.Value = TypeOf(err), jsonValue(value)
	if err != nil {
		e.Error = err.Error()
	}
	e = i.lane.Record(e)
	i.r.lanesMu.Lock()
	defer i.r.lanesMu.Unlock()
	i.complete(e, value)
	if i.lane.process == e.Process {
		i.lane.open = e.Type == Info
	}
}

// History returns what was recorded so far, and calls worker 3 "client 3" in explanations.
// The Recorder must come from NewRecorder.
func (r *Recorder) History() *History {
	for last := r.last(); r.clock() <= last; { // Flush writes only events from before the current time
		time.Sleep(time.Microsecond) //nolint:forbidigo // see NewRecorder
	}
	err := r.Flush()
	r.mu.Lock()
	defer r.mu.Unlock()
	h, invalid := Of(r.events...)
	if err = errors.Join(err, invalid); err != nil {
		panic(err) // more than 256 kinds of operations, or a value that is nested too deeply
	}
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	workers := maps.Clone(r.processes)
	return h.WithNames(func(p Process) string { return "client " + strconv.Itoa(workers[p]) })
}

// last returns the time of the last event.
func (r *Recorder) last() time.Duration {
	r.lanesMu.Lock()
	defer r.lanesMu.Unlock()
	last := time.Duration(-1)
	for _, l := range r.lanes {
		l.mu.Lock()
		last = max(last, l.last)
		l.mu.Unlock()
	}
	return last
}

// jsonValue converts v to one of the JSON types that Event.Value allows.
func jsonValue(v any) any {
	x := reflect.ValueOf(v)
	switch x.Kind() {
	case reflect.Invalid:
		return nil
	case reflect.Bool:
		return x.Bool()
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return x.Int()
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		if n := x.Uint(); n <= math.MaxInt64 {
			return int64(n)
		}
	case reflect.Float32, reflect.Float64:
		if f := x.Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return syntax.Integral(f)
		}
	case reflect.String:
		return x.String()
	case reflect.Pointer, reflect.Interface:
		if x.IsNil() {
			return nil
		}
		return jsonValue(x.Elem().Interface())
	case reflect.Slice, reflect.Array:
		if x.Type().Elem().Kind() == reflect.Uint8 {
			return fmt.Sprintf("%s", v)
		}
		list := make([]any, x.Len())
		for i := range list {
			list[i] = jsonValue(x.Index(i).Interface())
		}
		return list
	case reflect.Map:
		fields := map[string]any{}
		for _, k := range x.MapKeys() {
			fields[fmt.Sprint(k)] = jsonValue(x.MapIndex(k).Interface())
		}
		return fields
	default:
	}
	return fmt.Sprint(v)
}
