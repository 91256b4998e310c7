package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// The history is written to disk at these intervals. The second interval is for simulations, in
// virtual time.
const (
	flushEvery     = 10 * time.Millisecond
	flushSimulated = time.Second
)

// A recording is the history of one workload while it is written. It implements History.
type recording struct {
	probes.Site

	folder  *rundir.Folder      // nil keeps the history in memory
	earlier []history.Event     // with which the history begins
	began   func(time.Duration) // Test.Began; may be nil
	logs    logNeeds

	// update shows the progress.
	update func()
	// ofNodes are the problems that concern all workloads.
	ofNodes *problems

	problems    problems
	recorder    *history.Recorder
	shared      *history.Lane  // of all tasks in a simulation
	start       time.Duration  // Runtime.Now() at the start of the history
	earlierTime *time.Duration // the time of the event that recordEarlier is recording, or nil
	logSizes    *logSizes
	kept        history.Builder  // the history, if the workload has no folder
	inMemory    *history.History // what kept has built

	file      io.Writer
	closeFile func() error
}

func newRecording(m *member, ofNodes *problems) *recording {
	s, l := &m.settings, &m.learned
	return &recording{
		Site: s.Site, folder: s.Folder, earlier: slices.Concat(l.required.History, l.start.Earlier),
		began: m.test.Began, update: m.progress.update, ofNodes: ofNodes,
		logs: logNeeds{
			source: m.logSource(), areReplaced: l.required.Logs != nil,
			hasPaths: len(m.record().Paths) > 0, hasRisks: len(s.Risks) > 0,
		},
	}
}

// An opening is what the record needs to know about the beginning of a history.
type opening struct {
	logMarks

	nodes   []string
	hasLogs bool
	// With a folder, the history begins at logOrigin on the clock of simulated logs, or else at the time `started`.
	logOrigin *time.Duration
	started   time.Time
}

// open creates the history's file, and starts its clock. All histories of a run have the clock of the first one, and
// first is nil for that one. After a success, the caller must call either begin and close, or abandon.
func (r *recording) open(ctx context.Context, first *recording) (o opening, err error) {
	if r.file, r.closeFile, err = r.journal(); err != nil {
		return o, err
	}
	o.logMarks = r.markLogs(ctx)
	r.start = r.Runtime.Now() - endOf(r.earlier)
	if first != nil {
		r.start = first.start
	} else if r.began != nil {
		r.began(r.start)
	}
	o.nodes = r.NodeNames()
	switch {
	case r.folder == nil:
	case r.Simulated():
		o.hasLogs, o.logOrigin = r.logs.source != nil, new(r.start)
	default:
		o.hasLogs, o.started = r.logs.source != nil, time.Now().UTC().Add(r.start-r.Runtime.Now())
	}
	return o, nil
}

func (r *recording) abandon() error { return r.closeFile() }

// begin lets tasks record events. stream, which may be nil, gets each event. If it fails, stop is called.
func (r *recording) begin(stream func(history.Event) error, stop func()) {
	r.recorder = history.RecordTo(r.file, r.eventTime)
	if r.Simulated() {
		r.shared = r.recorder.Lane()
	}
	r.tee(stream, stop)
}

// close appends the problems and the violated invariants, and ends the history.
func (r *recording) close() error {
	lane := r.Lane()
	for _, reason := range slices.Concat(r.ofNodes.all(), r.problems.all()) {
		lane.Record(faults.Problem(reason))
	}
	if a, ok := r.Cluster.(cluster.Auditor); ok {
		for _, v := range a.Violations() {
			lane.Record(faults.ViolationAt(max(1, v.Time-r.origin()), v.Name, v.Nodes, v.Explain))
		}
	}
	return errors.Join(r.recorder.Close(), r.closeFile())
}

func (r *recording) hasBegun() bool { return r.recorder != nil }

// origin returns Runtime.Now() at the start of the history.
func (r *recording) origin() time.Duration { return r.start }

// AddProblem implements History.
func (r *recording) AddProblem(reason string) { r.problems.add(reason) }

// failure returns why the history cannot be written, or nil.
func (r *recording) failure() error {
	if err := r.recorder.Err(); err != nil {
		return fmt.Errorf("cannot write the history: %w", err)
	}
	return nil
}

// storePlan stores a schedule beside the history, if that has a folder.
func (r *recording) storePlan(executed nemesis.Plan) error {
	if r.folder == nil {
		return nil
	}
	return r.folder.WritePlan(executed)
}

func (r *recording) noteLogSizes() { r.logSizes.note() }

// recorded returns the history after its end.
func (r *recording) recorded() (*history.History, error) {
	if r.folder != nil {
		return r.folder.History()
	}
	if r.inMemory == nil {
		r.inMemory = r.kept.History(true)
	}
	return r.inMemory, nil
}

// Now implements History.
func (r *recording) Now() time.Duration { return r.Runtime.Now() - r.start }

// Lane implements History. Simulated tasks take turns, so they can share one.
func (r *recording) Lane() *history.Lane {
	if r.shared != nil {
		return r.shared
	}
	return r.recorder.Lane()
}

// historyClock is the runtime's clock, except that its time is 0 when the history begins.
type historyClock struct {
	cluster.Runtime
	zero time.Duration
}

// Now implements workloads.Clock.
func (c historyClock) Now() time.Duration { return c.Runtime.Now() - c.zero }

// journal creates the history's file. If the run has no folder, the history is only kept in memory.
func (r *recording) journal() (to io.Writer, closed func() error, err error) {
	if r.folder == nil {
		return io.Discard, func() error { return nil }, nil
	}
	file, err := r.folder.CreateHistory()
	if err != nil {
		return nil, nil, err
	}
	return file, func() error { return errors.Join(file.Sync(), file.Close()) }, nil
}

// keep adds an event to the history in memory.
func (r *recording) keep(op history.Event) {
	if err := r.kept.Add(op); err != nil {
		r.problems.add("the history cannot be written: " + err.Error())
	}
}

// tee passes each event to stream, and keeps it in memory if there is no folder. If stream returns
// an error, tee ends the main phase.
func (r *recording) tee(stream func(history.Event) error, stop func()) {
	over := stream == nil
	r.recorder.Tee(func(op history.Event) {
		if r.folder == nil {
			r.keep(op)
		}
		if over {
			return
		}
		if err := stream(op); err != nil {
			over = true
			r.problems.add("stopped early: " + err.Error())
			stop()
		}
	})
}

// flush writes the history to disk regularly until stop is called. If writing fails, it ends the
// run, since operations that are not recorded prove nothing. stop returns how the logs have grown meanwhile.
func (r *recording) flush(ctx context.Context, cancel func()) (stop func() map[string][]rundir.LogSize) {
	r.logSizes = r.newLogSizes()
	flushCtx, end := context.WithCancel(context.WithoutCancel(ctx))
	every := flushEvery
	if r.Simulated() {
		every = flushSimulated
	}
	wait := r.Runtime.Go(func() {
		for last := r.Runtime.Now(); r.Runtime.Sleep(flushCtx, every) == nil; {
			if err := r.recorder.Flush(); err != nil {
				cancel()
				return
			}
			if now := r.Runtime.Now(); now-last >= time.Second {
				r.update()
				r.logSizes.note()
				last = now
			}
		}
	})
	return func() map[string][]rundir.LogSize {
		end()
		wait()
		return r.logSizes.all()
	}
}

// histories are those of all workloads of a run.
type histories []*recording

// record adds an event about the nodes to every history.
func (all histories) record(e history.Event) {
	for _, h := range all {
		h.Lane().Record(e)
	}
}

func (all histories) addProblem(reason string) {
	for _, h := range all {
		h.AddProblem(reason)
	}
}
