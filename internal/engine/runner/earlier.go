package runner

import (
	"time"

	"github.com/faultline-dev/faultline/history"
)

// This file lets a history begin with the events of Requirements.History.

// endOf returns the time of the history at which a run continues after earlier events.
func endOf(earlier []history.Event) time.Duration {
	if len(earlier) == 0 {
		return 0
	}
	const gap = time.Millisecond // events of one lane cannot share a time, so the last one may be recorded a bit later
	return earlier[len(earlier)-1].Time + gap
}

// eventTime is the clock of the recorder.
func (r *run) eventTime() time.Duration {
	if r.earlierTime != nil {
		return *r.earlierTime
	}
	return r.now()
}

// recordEarlierEvents records the events with their original times, and tells the workload about them. The run's
// own workers get higher process IDs than these events have.
func (r *run) recordEarlierEvents() {
	if len(r.required.History) == 0 {
		return
	}
	lane := r.lane()
	invoked := map[history.Process]time.Duration{}
	highest := history.Process(-1)
	for _, e := range r.required.History {
		r.earlierTime = &e.Time
		lane.Record(e)
		highest = max(highest, e.Process)
		switch {
		case e.Process == history.Nemesis:
		case e.Type == history.Invoke:
			invoked[e.Process] = e.Time
			r.source.noteKeys(&e)
		case r.Workload.Observe != nil:
			r.Workload.Observe(e, invoked[e.Process])
		}
	}
	r.earlierTime = nil
	series := len(r.processes)
	for i := range r.processes {
		r.processes[i].Store(int64((int(highest) + series) / series))
	}
}
