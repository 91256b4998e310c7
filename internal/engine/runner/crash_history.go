package runner

import (
	"maps"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
)

// nextWrites is the number of writes after a crash. Several make it likely that one is not a failing
// compare-and-set, and that one appends to each file that the crash has damaged.
const nextWrites = 4

// A Recording has the file operations and the history of one run. The times that its methods take are those
// of the file operations.
type Recording struct {
	Folders []crashfs.Disk
	Files   []*crashfs.Recording // for each of the Folders

	ahead      span // how far the clock of the files is ahead of the history's
	events     []history.Event
	writes     []history.Event // invocations
	activities []Activity
}

// A span contains a duration that is not known exactly.
type span struct{ least, most time.Duration }

// An Activity says what the clients and the maintenance did last.
type Activity struct {
	// Write is the kind of the latest write, or "writes" if that has met the task. Task is the maintenance that
	// runs, or has run since then. Both may be "".
	Write, Task string
	// Since is a time of the history.
	Since time.Duration
}

func (rec *Recording) index(events []history.Event, pure func(history.Event) bool) {
	rec.events = events
	var now Activity
	running := false // the task
	for _, e := range events {
		next := now
		fault, _ := evidence.Read(e)
		switch {
		case e.Process == history.Nemesis && e.F == adminFault:
			next.Task, running = fault.Arg, fault.Phase != evidence.Gone
		case e.Process == history.Nemesis || e.Type != history.Invoke || pure != nil && pure(e):
		case running:
			rec.writes, next.Write = append(rec.writes, e), "writes"
		default:
			rec.writes, next.Write, next.Task = append(rec.writes, e), e.F, ""
		}
		if next != now {
			next.Since = e.Time
			now = next
			rec.activities = append(rec.activities, now)
		}
	}
}

// InSetup reports whether the clients had not begun by a time.
func (rec *Recording) InSetup(at time.Duration) bool { return at < rec.ahead.most }

// End returns the latest time after which enough writes have followed.
func (rec *Recording) End() time.Duration {
	return rec.writes[len(rec.writes)-nextWrites].Time + rec.ahead.least - 1
}

// Activity returns the activity at a time.
func (rec *Recording) Activity(at time.Duration) Activity {
	at -= rec.ahead.least
	i := sort.Search(len(rec.activities), func(i int) bool { return rec.activities[i].Since > at })
	if i == 0 {
		return Activity{}
	}
	return rec.activities[i-1]
}

// Until returns the history that clients would have if all nodes had crashed at a time, which is at most
// End. It has each operation that may have been sent by then. Unless the reply certainly came earlier, the
// outcome is unknown. next has the first writes that were certainly sent later.
func (rec *Recording) Until(at time.Duration) (before, next []history.Event) {
	replied, sent := at-rec.ahead.most, max(0, at-rec.ahead.least)
	open := map[history.Process]history.Event{}
	faults := map[string]history.Event{}
	for _, e := range rec.events {
		if e.Time > sent {
			break
		}
		_, waits := open[e.Process]
		switch {
		case e.Process == history.Nemesis:
			if fault, ok := evidence.Read(e); ok && fault.Phase == evidence.Start {
				faults[fault.ID] = e
			} else if fault.Phase == evidence.Gone {
				delete(faults, fault.ID)
			}
		case e.Type == history.Invoke && waits: // its last reply is not certain, so it needs a process of its own
			e.Process = history.Process(len(rec.events) + e.Index)
			open[e.Process] = e
		case e.Type == history.Invoke:
			open[e.Process] = e
		case e.Time >= replied:
			continue
		default:
			delete(open, e.Process)
		}
		before = append(before, e)
	}
	cut := len(before)
	for _, process := range slices.Sorted(maps.Keys(open)) {
		e := open[process]
		e.Type, e.Error = history.Info, "the nodes crashed"
		before = append(before, e)
	}
	for _, id := range slices.Sorted(maps.Keys(faults)) {
		before = append(before, endOfFault(faults[id], true)...)
	}
	for i := range before[cut:] {
		before[cut+i].Time = sent
	}
	first := sort.Search(len(rec.writes), func(i int) bool { return rec.writes[i].Time > sent })
	return before, rec.writes[first:min(first+nextWrites, len(rec.writes))]
}

// beginFault records a fault, such as "disk:torn", that the run has caused without a schedule. facts may be
// nil. The caller calls felt once it has seen the fault take effect, and must call end.
func (r *run) beginFault(spec string, targets []string, facts map[string]any) (felt func(), end func(reverted bool)) {
	name, arg, _ := strings.Cut(spec, ":")
	fault := evidence.Event{Phase: evidence.Start, Arg: arg, Targets: targets, Background: name == adminFault}
	fault.ID = name + "-" + strconv.FormatInt(r.unscheduled.Add(1), 10)
	switch name {
	case "kill", "disk":
		fault.Effect = history.Restarts
	case "partition":
		fault.Effect = history.Silences
	}
	lane := r.lane()
	start := lane.Record(history.Event{Process: history.Nemesis, Type: history.Invoke, F: name, Value: fault.Value()})
	fault.Phase, fault.TookEffect, fault.Evidence = evidence.Probe, true, evidence.JSON(facts)
	felt = func() {
		lane.Record(history.Event{Process: history.Nemesis, Type: history.OK, F: name, Value: fault.Value()})
	}
	return felt, func(reverted bool) {
		for _, e := range endOfFault(start, reverted) {
			lane.Record(e)
		}
	}
}

// endOfFault returns the events that end the fault that an event has started.
func endOfFault(start history.Event, reverted bool) (events []history.Event) {
	fault, _ := evidence.Read(start)
	fault.Reverted = reverted
	for _, fault.Phase = range []string{evidence.Heal, evidence.Gone} {
		events = append(events, history.Event{Process: history.Nemesis, Type: history.OK, F: start.F, Value: fault.Value()})
	}
	return events
}

// recall begins the history with that of the crash. It sets `now` to the time of each event, and finally
// to -1.
func (r *run) recall(now *time.Duration) {
	lane := r.lane()
	invoked := map[history.Process]time.Duration{}
	highest := history.Process(-1)
	for _, e := range r.Crash.Before {
		*now = e.Time
		lane.Record(e)
		highest = max(highest, e.Process)
		switch {
		case e.Process == history.Nemesis:
			if e.Type == history.Invoke {
				r.unscheduled.Add(1)
			}
		case e.Type == history.Invoke:
			invoked[e.Process] = e.Time
			r.source.noteKeys(&e)
		case r.Workload.Observe != nil:
			r.Workload.Observe(e, invoked[e.Process])
		}
	}
	*now = -1
	for i := range r.processes {
		r.processes[i].Store(int64(int(highest)+len(r.processes)) / int64(len(r.processes)))
	}
}

// crashedAt returns the time of the history at which the run's nodes start; 0 if they start empty.
func (r *run) crashedAt() time.Duration {
	if r.Crash == nil || len(r.Crash.Before) == 0 {
		return 0
	}
	const gap = time.Millisecond // events of one lane cannot share a time, so the last may move a little
	return r.Crash.Before[len(r.Crash.Before)-1].Time + gap
}
