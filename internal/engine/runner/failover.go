package runner

import (
	"cmp"
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/promotions"
	"github.com/faultline-dev/faultline/internal/engine/leaders"
	"github.com/faultline-dev/faultline/internal/facts/replication"
)

const (
	// watchLeadersEvery is the pause between two questions for the leaders during a run. A new leader usually stays
	// until the next fault, which is seconds away.
	watchLeadersEvery = time.Second
	// watchOffsetsEvery replaces it if a fail-over may lose writes. The writes of one pause count as not replicated.
	watchOffsetsEvery = 250 * time.Millisecond
)

// watchRoles asks the nodes for their roles until stop is called, which stores the fail-overs in the run's record.
func (r *run) watchRoles(ctx context.Context) (stop func()) {
	if !r.WatchLeaders && !r.WatchReplication {
		return func() {}
	}
	pause := watchLeadersEvery
	if r.WatchReplication && r.System.Leads != nil {
		pause = watchOffsetsEvery
	}
	source, tracker, clock := r.leaderSource(), leaders.NewTracker(), r.members[0].recording
	ask := func(ctx context.Context) {
		began := clock.now()
		view := source.Ask(ctx)
		tracker.See(view, began, clock.now())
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
		for _, m := range r.members {
			m.Record.Replication = cmp.Or(tracker.Observed(), m.Record.Replication)
		}
		r.checkChoices(tracker.Choices())
	}
}

// checkChoices records an anomaly for each fail-over that has promoted the wrong replica.
func (r *run) checkChoices(choices []replication.Choice) {
	if len(choices) == 0 {
		return
	}
	problem := promotions.Untested
	if injected, err := r.faults.faultsSoFar(); err != nil {
		problem = "the choice of the new primary cannot be checked: " + err.Error()
	} else {
		violations, tested := promotions.Check(choices, injected)
		for _, violation := range violations {
			r.members.record(violation)
		}
		if tested || violations != nil {
			return
		}
	}
	for _, m := range r.members {
		m.recording.addProblem(problem)
	}
}
