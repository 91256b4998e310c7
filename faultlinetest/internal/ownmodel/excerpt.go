package ownmodel

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
)

// An excerpt is the history of some operations, with their values as text.
type excerpt struct {
	*history.History

	names actors.Names
	// positions has the position of each operation in History.
	positions map[*porcupine.Operation]int
}

// nearby is how many operations a report has on each side of a witness. Turning all operations of a long history into
// text would take many times as long as checking them.
const nearby = 50

// around returns the operations of an illegal part that are in its witness, or near it in the part.
func around(part *usermodel.Part) (operations []*porcupine.Operation) {
	w := part.Witness()
	calls := w.Shown()
	for _, c := range w.Calls {
		calls = append(calls, c.Call)
	}
	for call := max(0, w.Culprit-nearby); call < min(len(part.Operations), w.Culprit+nearby); call++ {
		calls = append(calls, call)
	}
	slices.Sort(calls)
	for _, call := range slices.Compact(calls) {
		operations = append(operations, &part.Operations[call])
	}
	return operations
}

// excerptOf returns the history of some operations, and of the test's faults.
func (r Recording) excerptOf(operations []*porcupine.Operation) (excerpt, error) {
	slices.SortStableFunc(operations, func(a, b *porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	x := excerpt{positions: map[*porcupine.Operation]int{}}
	for _, op := range operations {
		x.names.Clients = max(x.names.Clients, rowOf(op)+1)
	}
	var events []history.Event
	busyUntil := map[history.Process]int64{}
	clients := map[history.Process]int{}
	origin := r.origin()
	for i, op := range operations {
		process := history.Process(rowOf(op))
		for until, isUsed := busyUntil[process]; isUsed && until >= op.Call; until, isUsed = busyUntil[process] {
			process += history.Process(x.names.Clients)
		}
		busyUntil[process], clients[process], x.positions[op] = op.Return, op.ClientId, i
		e := history.Event{Time: time.Duration(op.Call - origin), Process: process, F: "call", Value: valueOf(op.Input)}
		if given, isRecorded := op.Metadata.(*history.Given); isRecorded {
			e.F, e.Key = given.F, given.Key
		}
		events = append(events, e)
		if op.Return != usermodel.Never && op.Return-origin >= 0 { // a time that stands for never can overflow
			e.Time, e.Type, e.Value = time.Duration(op.Return-origin), history.OK, valueOf(op.Output)
			events = append(events, e)
		}
	}
	for i, f := range r.timedFaults() {
		events = append(events, r.eventsOf(f, fmt.Sprint("test-", i+1))...)
	}
	// Operations that meet at one time are concurrent, so the invocations come first.
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Type, b.Type)) })
	h, err := history.Of(events...)
	if err == nil {
		x.History = h.WithNames(func(p history.Process) string { return x.names.Numbered(clients[p]) })
	}
	return x, err
}

// rowOf returns the number of an operation's client in the page's pictures, which need a small one.
func rowOf(op *porcupine.Operation) int {
	const rows = 10_000
	return max(0, op.ClientId) % rows
}

// origin returns the time of the operations that a report calls 0.
func (r Recording) origin() int64 {
	if !r.began.IsZero() || r.Len() == 0 {
		return 0
	}
	first := r.operations[0].Call
	for i := range r.operations {
		first = min(first, r.operations[i].Call)
	}
	return first
}

func valueOf(given any) any {
	if given == nil {
		return nil
	}
	return checker.Short(usermodel.Text(given))
}

// timedFaults returns the faults if the operations are on their clock.
func (r Recording) timedFaults() []testfaults.Fault {
	if r.began.IsZero() {
		return nil
	}
	return r.Faults
}

// since returns a time on the clock of the operations.
func (r Recording) since(t time.Time) time.Duration { return max(0, t.Sub(r.began)) }

// eventsOf returns a fault as the nemesis records it. Package faultlinetc has measured its start and its end.
func (r Recording) eventsOf(f testfaults.Fault, id string) (events []history.Event) {
	record := func(at time.Time, phase string) {
		measured := evidence.Event{ID: id, Phase: phase, Targets: f.Nodes, TookEffect: true, Reverted: true}
		events = append(events, history.Event{
			Time: r.since(at), Process: history.Nemesis, Type: history.OK, F: f.Kind, Value: measured.Value(),
		})
	}
	record(f.Start, evidence.Start)
	record(f.Start, evidence.Probe)
	if !f.End.IsZero() {
		record(f.End, evidence.Heal)
		record(f.End, evidence.Gone)
	}
	return events
}
