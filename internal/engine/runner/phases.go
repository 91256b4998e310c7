package runner

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// This file has what the clients of a workload do in the main phase, after the last fault, and at the end.

// paced returns the generator of the main phase, with the run's limits on time and rate.
func (t *team) paced() generator.Generator {
	together := spec.Subset(spec.RunOptions(), t.Record.Options).Int(spec.TogetherOption)
	isProbed := t.Record.Preflight != nil && t.Record.Preflight.Refusing != nil // the list may be empty
	if isProbed && t.Record.Options[spec.TogetherOption] == "" {
		together = len(t.Record.Serving()) + 1 // followers may refuse most, and the others would then too rarely overlap
	}
	return generator.MainInGroups(t.Record.Time, t.Record.Rate, together, t.Workload.Main)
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
	most, since, until := recoverMax+t.deadline.allowFor(t.Speed.VerdictTime(t.workloads)), 1, time.Duration(0)
	if right := t.clocks.harmlessFrom(); right > 0 && (t.Workload.Promise.NotEarly || t.Workload.Promise.NotLate) {
		most, since, until = most+min(max(0, right-t.recording.now()), clocksMax), expiryMin, right+expiryFor
		t.source.fault(right)
	}
	if t.programs != nil { // one that hangs makes each step last a whole timeout
		var cancel context.CancelFunc
		ctx, cancel = t.Runtime.WithTimeout(ctx, most+t.OpTimeout)
		defer cancel()
	}
	need := t.Record.Coverage
	step := max(recoverStep, t.Speed.Timeout()) // each step waits for its last operation
	for range int(most / step) {
		if ctx.Err() != nil || t.recording.now() >= until && t.source.recovered(need.Kinds, need.Enough(), since) {
			return
		}
		t.source.extend(t.recording.now() + step)
		t.work(ctx)
	}
}

// final performs the final operations at every node. If there are fewer workers than nodes, it adds
// some, so that the nodes are compared at the same time.
func (t *team) final(ctx context.Context) {
	if t.Workload.Final == nil || t.programs.failed() {
		return
	}
	t.progress.enter("final")
	t.endMoves()
	reads := t.workloads * len(t.source.keys()) * len(cluster.Serving(t.Cluster))
	limit := t.Limits.Final + t.deadline.allowFor(t.Speed.TimeFor(reads))
	limited, cancel := t.Runtime.WithTimeout(clients.WithFinal(ctx), limit)
	defer cancel()
	if len(cluster.Serving(t.Cluster)) == 1 || t.Workload.FinalSessions {
		for _, w := range t.workers {
			t.renew(w) // so that the final reads do not use the writers' sessions
		}
	}
	t.addWorkers(max(len(t.workers), len(cluster.Serving(t.Cluster))) + t.Workload.FinalWorkers)
	t.readAtServingNodes(limited)
	t.source.restart(t.Workload.Final(t.source.keys()))
	t.work(limited)
	if t.readAtServingNodes(limited) { // the leader has changed meanwhile
		t.source.restart(t.Workload.Final(t.source.keys()))
		t.work(limited)
	}
	if limited.Err() != nil && ctx.Err() == nil {
		t.recording.addProblem("the final operations did not end in time")
	}
}

// readAtServingNodes keeps the next operations away from nodes that refuse all reads. It reports whether the
// nodes that get them have changed.
func (t *team) readAtServingNodes(ctx context.Context) (changed bool) {
	prober := t.health.prober()
	if prober == nil || t.Workload.Lease > 0 {
		return false
	}
	before := t.onlyAt
	t.onlyAt = prober.Readers(ctx)
	return !slices.Equal(before, t.onlyAt)
}
