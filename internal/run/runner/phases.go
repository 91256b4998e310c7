package runner

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// This file has what the clients of a workload do in the main phase, after the last fault, and at the end.

// mainPhaseOf returns the generator of the main phase, with the limits of a record on time and rate.
func mainPhaseOf(r rundir.Test, w *workloads.Instance) generator.Generator {
	together := spec.Subset(spec.RunOptions(), r.Options).Int(spec.TogetherOption)
	isProbed := r.Preflight != nil && r.Preflight.Refusing != nil // the list may be empty
	if isProbed && r.Options[spec.TogetherOption] == "" {
		together = len(r.Serving()) + 1 // followers may refuse most, and the others would then too rarely overlap
	}
	return generator.Main(r.Time, r.Rate, together, w.Main)
}

const (
	// After faults, the main phase is extended by recoverStep at a time, up to recoverMax in total,
	// until each kind of operation has succeeded often enough. A slow store gets more time.
	recoverStep = 500 * time.Millisecond
	recoverMax  = 10 * time.Second
	// Expiry times cannot always be checked while clocks are skewed. After clock faults, the main
	// phase therefore continues for at least expiryFor, and until each kind of operation has
	// succeeded expiryMin times.
	expiryMin = 30
	expiryFor = 4 * time.Second
)

// recover extends the main phase after the last fault, to show whether the system recovers. It
// continues until each kind of operation has succeeded often enough, including at least once since
// the last fault. If the workload checks expiry times, it also waits for the effects of clock
// faults to wear off.
func (t *team) recover(ctx context.Context) {
	most, since, until := recoverMax+t.allowFor(t.speed.VerdictTime(t.workloads)+t.timers), 1, time.Duration(0)
	if right := t.clocks.harmlessFrom(); right > 0 && (t.workload.Promise.NotEarly || t.workload.Promise.NotLate) {
		most, since, until = most+min(max(0, right-t.recording.Now()), clocksMax), expiryMin, right+expiryFor
		t.source.fault(right)
	}
	if t.clients.ArePrograms() { // one that hangs makes each step last a whole timeout
		var cancel context.CancelFunc
		ctx, cancel = t.Runtime.WithTimeout(ctx, most+t.OpTimeout)
		defer cancel()
	}
	step := max(recoverStep, t.speed.Timeout()) // each step waits for its last operation
	for range int(most / step) {
		if ctx.Err() != nil {
			return
		}
		hasLasted := t.recording.Now() >= until
		if hasLasted && t.source.recovered(t.need.Kinds, t.need.Enough(), since) {
			return
		}
		t.source.extend(t.recording.Now() + step)
		t.work(ctx)
	}
}

// Final implements Clients. If there are fewer workers than nodes, it adds
// some, so that the nodes are compared at the same time.
func (t *team) Final(ctx context.Context) {
	if t.finalOps == nil || t.clients.IsBroken() {
		return
	}
	t.progress.enter("final")
	t.endMoves()
	reads := t.workloads * len(t.source.keys()) * len(cluster.Serving(t.Cluster))
	limit := t.finalLimit + t.allowFor(t.speed.TimeFor(reads)+t.longerFinal)
	limited, cancel := t.Runtime.WithTimeout(clients.WithFinal(ctx), limit)
	defer cancel()
	if len(cluster.Serving(t.Cluster)) == 1 || t.workload.FinalSessions {
		for _, w := range t.workers {
			t.renew(w) // so that the final reads do not use the writers' sessions
			w.shared = nil
		}
	}
	t.addWorkers(max(len(t.workers), len(cluster.Serving(t.Cluster))) + t.workload.FinalWorkers)
	t.readAtServingNodes(limited)
	t.source.restart(t.finalOps(t.source.keys()))
	t.work(limited)
	if t.readAtServingNodes(limited) { // the leader has changed meanwhile
		t.source.restart(t.finalOps(t.source.keys()))
		t.work(limited)
	}
	if limited.Err() != nil && ctx.Err() == nil {
		t.recording.AddProblem("the final operations did not end in time")
	}
}

// readAtServingNodes keeps the next operations away from nodes that refuse all reads. It reports whether the
// nodes that get them have changed.
func (t *team) readAtServingNodes(ctx context.Context) (changed bool) {
	if t.prober == nil || t.workload.Lease > 0 {
		return false
	}
	before := t.onlyAt
	t.onlyAt = t.prober.Readers(ctx)
	return !slices.Equal(before, t.onlyAt)
}
