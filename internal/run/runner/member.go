package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// A member is what a run knows about one Workload, and the parts that belong to that workload alone.
type member struct {
	test     *Test // of the whole run
	asked    *Workload
	learned  learned
	settings Settings // empty until run.fixSettings
	observed observations

	progress *progress
	// These parts are nil until run.fixSettings.
	recording *recording
	team      *team
	archive   *archive
}

// record returns test.json with all that is known by now.
func (m *member) record() rundir.Test { return assemble(m.asked.Record, m.learned, m.observed) }

// storeRecord writes test.json, if the workload has a folder.
func (m *member) storeRecord() error {
	if m.asked.Folder == nil {
		return nil
	}
	return m.asked.Folder.WriteTest(m.record())
}

// logSource returns the logs that belong to this run, or nil if it has none. The logs of a shared cluster are not
// used, because they also show what other runs have done.
func (m *member) logSource() cluster.Logs {
	logs, ok := m.test.Cluster.(cluster.Logs)
	switch {
	case ok && m.learned.required.Logs != nil:
		return m.learned.required.Logs
	case m.test.sharesCluster:
		return nil
	}
	return logs
}

// stream returns the check during the run, or nil.
func (m *member) stream(ctx context.Context) func(history.Event) error {
	if m.learned.isExperiment {
		return nil
	}
	w := m.settings.Workload
	if m.asked.Stream != nil && (m.observed.ignoresTTL || w != m.asked.Instance) { // Workload.Stream has the old promise
		return checker.Growing(ctx, w.Checkers(w.Promise, judge.BudgetOf(m.asked.Record)))
	}
	return m.asked.Stream
}

// beginRecording opens the member's history. first is that of the run's first member, or nil.
//
// After a success, the caller must call end, and tell it whether faultline itself has failed.
func (m *member) beginRecording(ctx context.Context, first *recording) (_ mainPhase, end func(failed bool) error, _ error) {
	stream := m.stream(ctx)
	ctx, cancel := context.WithCancel(ctx)
	var phase mainPhase
	var mainCtx context.Context
	mainCtx, phase.end = context.WithCancel(ctx)
	opened, err := m.recording.open(ctx, first)
	if err != nil {
		cancel()
		return phase, nil, err
	}
	m.observed.opening = &opened
	if err := m.storeRecord(); err != nil {
		cancel()
		return phase, nil, errors.Join(err, m.recording.abandon())
	}
	m.recording.begin(stream, phase.end)
	clock := historyClock{m.settings.Runtime, m.recording.origin()}
	phase.run, phase.main = workloads.WithClock(ctx, clock), workloads.WithClock(mainCtx, clock)
	m.recording.recordEarlier()
	m.team.prepare()
	endLoad := m.test.measureLoad(m.settings.Rate > 0)
	stopFlushing := m.recording.flush(ctx, cancel)
	return phase, func(failed bool) error {
		defer cancel()
		defer func() { m.observed.load = endLoad() }()
		if ctx.Err() != nil && !failed {
			m.recording.AddProblem(faults.Interrupted)
		}
		m.observed.logSizes = stopFlushing()
		m.team.CloseSessions()
		if failed {
			m.recording.AddProblem("faultline failed")
		}
		return m.recording.close()
	}, nil
}

// noteLogs stores the record once the archive has the logs. A run that is killed during its teardown can then be checked.
func (m *member) noteLogs() {
	m.observed.logs = m.archive.storedLogs()
	if m.observed.logs.bytes == nil {
		return
	}
	m.observed.pauses = m.team.pauses()
	if err := m.storeRecord(); err != nil {
		m.settings.Warn(fmt.Sprintf("cannot record the sizes of the logs: %v", err))
	}
}

// A mainPhase has the two contexts that Procedure.Perform explains. end cancels main.
type mainPhase struct {
	run, main context.Context //nolint:containedctx // they are only returned together
	end       func()
}

// members are the workloads of a run. The settings of the first one apply to the cluster and the faults.
type members []*member

// each calls f for all members at the same time, and waits for them.
func (all members) each(f func(*member)) {
	var waits []func()
	for _, m := range all[1:] {
		waits = append(waits, m.settings.Runtime.Go(func() { f(m) }))
	}
	f(all[0])
	for _, wait := range waits {
		wait()
	}
}

func (all members) histories() (each histories) {
	for _, m := range all {
		each = append(each, m.recording)
	}
	return each
}

// succeeded returns the number of successful operations so far.
func (all members) succeeded() (sum int) {
	for _, m := range all {
		sum += m.team.succeeded()
	}
	return sum
}

// count adds the operations so far to a snapshot.
func (all members) count(s *live.Snapshot) {
	for i, m := range all {
		if m.team != nil { // otherwise the nodes are still starting
			m.team.count(s, i == 0)
		}
	}
}

// shareCauses tells each member what the clients of the others have done to trigger known bugs. Such a bug can damage the
// data of every workload.
func (all members) shareCauses() {
	for _, m := range all {
		h, err := m.recording.recorded()
		if err != nil { // its own check reports that
			continue
		}
		for name, at := range excuses.FirstEvents(h) {
			for _, other := range all {
				if other != m {
					other.observed.noteElsewhere(name, at)
				}
			}
		}
	}
}

// storeEvidence is explained at Control.StoreEvidence.
func (m *member) storeEvidence(ctx context.Context) {
	m.archive.storeEarly(ctx)
	m.noteLogs()
}
