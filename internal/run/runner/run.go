// Package runner performs one run. Execute shows its stages, each of which is the work of one part: the nodes, the
// clients of each workload with their recording, the faults, and the recovery. Session makes the Test from a job.
//
// A Test is a cluster and a list of workloads. What concerns only some runs has its own package: startup finds out how
// a user's store serves, and intercept relays requests. Client programs take part in a run as a clientSource, and a
// search as a Procedure.
//
// The state of a workload has three owners, and assemble makes test.json from them:
//   - Test is what the caller has asked for. Nothing changes it.
//   - The start of the nodes returns what it has learned, such as their version. That fixes the Settings.
//   - Each later part keeps what it sees, and returns it to the task of Execute as observations.
//
// A part gets copies of the settings that it uses, and uses only the methods of other parts. So a test can build one
// part alone, and no part can change what another one relies on.
//
// Each call of Runtime.Now advances a simulation. So a seed keeps its meaning only if these calls keep their order.
package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/probes/copies"
)

// Execute performs one run, and returns the result of each workload.
//
// It reverts the faults, stops the cluster and keeps the histories even after an error, a panic or a timeout. If ctx is
// canceled, it ends the main phase and checks the histories so far. If it returns an error, no verdict is valid.
func Execute(ctx context.Context, t Test) ([]Result, error) {
	r, err := prepareRun(t)
	if err != nil {
		return make([]Result, len(t.Workloads)), err
	}
	err = r.deadline.enforce(ctx, func(ctx context.Context) (err error) {
		ctx, unwatch := r.watchCluster(ctx)
		defer unwatch()

		defer func() { err = errors.Join(err, r.stopCluster(ctx)) }()
		if err := r.startCluster(ctx); err != nil {
			return err
		}

		defer r.endClients()
		if err := r.startClients(ctx); err != nil {
			return err
		}

		return r.record(ctx, func(ctx, mainCtx context.Context) error {
			defer r.watchEvictions(ctx)()
			if p := r.first().learned.procedure; p != nil {
				return p.Perform(ctx, mainCtx, r.handle(r.first()))
			}
			r.assignRandomOperations(ctx)
			defer r.watchRoles(ctx)()
			awaitFaults := r.startFaults(mainCtx)
			r.work(mainCtx)
			late, err := r.heal(ctx, awaitFaults())
			r.readBack(ctx, mainCtx, late)
			return err
		})
	})
	return r.checkAndReport(ctx, err)
}

// startCluster starts the nodes, lets each workload learn about them, and fixes the settings.
func (r *run) startCluster(ctx context.Context) error {
	defer r.fixSettings()
	endLoad := r.test.measureLoad(true)
	err := r.startNodes(ctx)
	if load := endLoad(); err != nil && (r.start.Reached() || errors.Is(err, context.DeadlineExceeded)) {
		r.first().observed.load = load // it can explain slow nodes or a slow engine, but no missing image
	}
	if err != nil {
		return err
	}
	r.yieldToExperiments()
	first := &r.first().learned
	for _, m := range r.members[1:] {
		own := &m.learned
		own.start.Speed = first.start.Speed
		own.start.Preflight = first.start.AddTo(own.start.Preflight)
		questions := newInquiry(m)
		err := questions.ask(ctx, r.health.ServingNode(), &first.servers)
		own.servers = questions.known()
		if err != nil {
			return err
		}
	}
	return nil
}

// startNodes starts the nodes, and lets the first workload learn about them. That has its effect even after an error.
func (r *run) startNodes(ctx context.Context) error {
	first := r.first()
	first.progress.enter(StageUp)
	err := r.start.Up(ctx)
	first.learned.start = r.start.Findings()
	questions := newInquiry(first)
	if err == nil {
		err = questions.ask(ctx, r.health.ServingNode(), nil)
	}
	first.learned.servers = questions.known()
	if err == nil && r.test.SyncSetup {
		err = r.start.SyncSetup(ctx)
	}
	if err != nil {
		return r.start.Explain(ctx, err)
	}
	reportCost(ctx, r.test.Cluster)
	return nil
}

// startClients starts the clients of each workload. The caller must call endClients, even after an error.
func (r *run) startClients(ctx context.Context) error {
	for _, m := range r.members { // all programs at once could miss their limit for the start
		if err := m.startClients(ctx, r.health.Service()); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) endClients() {
	for _, m := range slices.Backward(r.members) {
		m.endClients()
	}
}

// record calls play while all workloads record their histories. Procedure.Perform explains the contexts.
func (r *run) record(ctx context.Context, play func(ctx, mainCtx context.Context) error) (err error) {
	for _, m := range r.members {
		m.examineCache(ctx)
	}
	phase, endFirst, err := r.first().beginRecording(ctx, nil)
	if err != nil {
		return err
	}
	ends, hasFailed := []func(failed bool) error{endFirst}, true
	defer func() {
		for _, end := range slices.Backward(ends) {
			err = errors.Join(err, end(hasFailed))
		}
	}()
	r.endMain = phase.end
	for _, m := range r.members[1:] {
		_, end, err := m.beginRecording(phase.run, r.first().recording)
		if err != nil {
			return err
		}
		ends = append(ends, end)
	}
	if r.hasWorkingClients() {
		err = play(phase.run, phase.main)
		if err == nil {
			err = r.experimentAfterwards(phase.main)
		}
	}
	hasFailed = false
	return err
}

// hasWorkingClients reports whether any workload is left after the trials of the programs' caches.
func (r *run) hasWorkingClients() (some bool) {
	for _, m := range r.members {
		if m.team.clientSource().IsBroken() {
			r.goOnWithout(m)
		} else {
			some = true
		}
	}
	return some
}

// goOnWithout lets the other workloads of a random run continue after the program of one has failed. A procedure
// waits for the operations of every workload, so it ends.
func (r *run) goOnWithout(failed *member) {
	working := slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return m.team.clientSource().IsBroken() })
	if r.first().learned.procedure == nil && len(working) > 0 {
		return
	}
	for _, m := range working {
		m.recording.AddProblem("stopped early because of the client program of the workload " + failed.settings.Workload.Name)
	}
	r.endMain()
}

// assignRandomOperations lets each workload's generator choose the operations.
func (r *run) assignRandomOperations(ctx context.Context) {
	for _, m := range r.members {
		m.team.assign(mainPhaseOf(m.record(), m.settings.Workload))
		m.team.addWorkers(m.settings.Concurrency)
	}
	takeCalls(ctx, &r.first().settings.Site) // those of the first start
	r.first().progress.enter(StageRun)
}

// startFaults starts the schedule, whose times are those of the history.
func (r *run) startFaults(ctx context.Context) (await func() error) {
	zero := r.first().settings.Runtime.Now() - r.first().recording.Now()
	awaitFaults := r.faults.start(ctx, zero, r.members.succeeded)
	return func() error {
		err := awaitFaults()
		if plan := r.test.Plan; plan.Pace != nil || plan.Patience > 0 && len(plan.Steps) > 0 { // a replay needs as much time
			for _, m := range r.members {
				m.observed.time = r.faults.plan().Time
			}
		}
		return err
	}
}

// work is the main phase. It ends when the generators have no more operations.
func (r *run) work(ctx context.Context) {
	first := r.first()
	stopBeside := startBeside(ctx, &first.settings.Site, first.asked.Record.Seed)
	r.members.each(func(m *member) { m.team.work(ctx) })
	first.observed.clientNotes = append(first.observed.clientNotes, stopBeside()...)
}

// watchEvictions tells each workload, when stop is called, when the nodes have evicted keys.
func (r *run) watchEvictions(ctx context.Context) (stop func()) {
	first := r.first()
	stopWatching := watchEvictions(ctx, &first.settings.Site, first.settings.Risks, first.recording.Now)
	return func() {
		evictions := stopWatching()
		for _, m := range r.members {
			m.observed.evictions = evictions
		}
	}
}

// heal waits for the nodes once the faults are reverted, and returns those that are late. faultErr names the faults
// that could not be injected or reverted.
func (r *run) heal(ctx context.Context, faultErr error) (late []cluster.Node, _ error) {
	if faultErr != nil {
		r.problems.add("a fault could not be injected or reverted: " + faultErr.Error())
	}
	if ctx.Err() != nil {
		return nil, r.first().recording.failure()
	}
	late = r.recovery.await(ctx)
	calls := takeCalls(ctx, &r.first().settings.Site)
	for _, m := range r.members {
		m.observed.calls = calls
	}
	return late, nil
}

// readBack shows whether the store works again, reads all data at every node, and compares the nodes. Only then does it
// restart the late nodes, since that may lose data.
func (r *run) readBack(ctx, mainCtx context.Context, late []cluster.Node) {
	if !r.recovery.hasBegun() { // the run was interrupted
		return
	}
	r.members.each(func(m *member) {
		m.team.recover(mainCtx)
		if len(late) == 0 {
			r.health.Service().Settle(ctx)
		}
		m.team.Final(ctx)
	})
	r.compareNodes(ctx, late)
	r.recovery.restartLate(ctx, late)
}

// compareNodes records an anomaly if the nodes keep different data. The late nodes have not recovered.
func (r *run) compareNodes(ctx context.Context, late []cluster.Node) {
	var results []copies.Result
	hasPreflight := r.first().learned.start.Preflight != nil // it holds the results
	// A node that does not serve may have been evicted, so only the check of recovery judges it.
	if hasPreflight && len(late) == 0 {
		results = r.copies.OwnCopies(ctx)
	}
	for _, c := range results {
		i := slices.IndexFunc(r.members, func(m *member) bool { return m.settings.Workload.Name == c.Workload })
		r.members[i].observed.comparisons = append(r.members[i].observed.comparisons, c)
	}
	r.copies.Digests(ctx)
}

// stopCluster stores what the nodes have logged, and removes them, even if ctx was canceled. Kept nodes stay.
func (r *run) stopCluster(ctx context.Context) error {
	first := r.first()
	site := &first.settings.Site
	down, cancel := site.Runtime.WithTimeout(context.WithoutCancel(ctx), r.test.Limits.Down)
	defer cancel()
	first.progress.enter("down")
	remove := site.Cluster.Down
	if r.test.Kept == nil {
		r.start.Close()
	} else {
		defer r.start.Close() // its probes must show that the nodes are fit for the next run
		remove = newReuseCheck(r).release
	}
	r.storeNodes(ctx, down)
	if r.start.Reached() {
		removeKeys(down, site, first.recording.hasBegun())
	}
	if err := remove(down); err != nil {
		return fmt.Errorf("cannot remove the cluster: %w", err)
	}
	return nil
}

// storeNodes gives the folder of each workload the files of the nodes, which are read only once.
func (r *run) storeNodes(ctx, down context.Context) {
	var current *archive
	for _, m := range r.members {
		if current != nil {
			m.archive.link(current)
			m.noteLogs()
			continue
		}
		if isCurrent := m.archive.store(ctx, down); isCurrent {
			current = m.archive
			m.noteLogs()
		}
		m.archive.keepData(down)
	}
}

// watchCluster returns a context that is canceled when the cluster can no longer be controlled. The run
// then ends early and writes its report.
func (r *run) watchCluster(ctx context.Context) (context.Context, func()) {
	w, ok := r.test.Cluster.(cluster.Watcher)
	if !ok {
		return ctx, func() {}
	}
	watching, stop := context.WithCancel(context.WithoutCancel(ctx))
	ctx, lose := context.WithCancelCause(ctx)
	wait := r.test.Runtime.Go(func() {
		if err := w.Watch(watching); err != nil {
			r.problems.add("stopped early: " + err.Error())
			lose(err)
		}
	})
	return ctx, func() {
		stop()
		wait()
		lose(nil)
	}
}
