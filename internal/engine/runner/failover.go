package runner

import (
	"cmp"
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/leaders"
)

func (r *run) leaderSource() leaders.Source {
	return leaders.Source{System: r.System, Options: r.Options, Cluster: r.Cluster, Runtime: r.Runtime}
}

const (
	// watchLeadersEvery is the pause between two questions for the leaders during a run. A new leader usually stays
	// until the next fault, which is seconds away.
	watchLeadersEvery = time.Second
	// watchOffsetsEvery replaces it if a fail-over may lose writes. The writes of one pause count as not replicated.
	watchOffsetsEvery = 250 * time.Millisecond
)

// WatchRoles asks the nodes for their roles until stop is called, which stores the fail-overs in the run's record.
func (h *Handle) WatchRoles(ctx context.Context) (stop func()) {
	r := h.run
	if !r.WatchLeaders && !r.WatchReplication {
		return func() {}
	}
	pause := watchLeadersEvery
	if r.WatchReplication && r.System.Leads != nil {
		pause = watchOffsetsEvery
	}
	source, tracker := r.leaderSource(), leaders.NewTracker()
	ask := func(ctx context.Context) {
		began := r.now()
		view := source.Ask(ctx)
		tracker.See(view, began, r.now())
	}
	watching, end := context.WithCancel(ctx)
	wait := r.Runtime.Go(func() {
		ask(watching)
		for r.Runtime.Sleep(watching, pause) == nil {
			ask(watching)
		}
	})
	return func() {
		end()
		wait()
		ask(ctx)
		failovers, known := tracker.Failovers()
		if known && r.WatchLeaders {
			r.Record.Failovers = &failovers
		}
		for _, m := range r.members() {
			m.Record.Replication = cmp.Or(tracker.Observed(), m.Record.Replication)
		}
	}
}
