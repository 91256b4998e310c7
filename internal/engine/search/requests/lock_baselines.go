package requests

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync/atomic"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	// spoiledPlays is how often a lock's scenario without faults is played if delays keep spoiling it.
	spoiledPlays = 3
	// busyPercent is the share of a run in which tasks must wait for a processor if the machine is to
	// count as busy. On an idle machine it stays far below that, since scenarios mostly sleep.
	busyPercent = 50
)

// A performance is the run that counts for a case.
type performance struct {
	scenariorun.Played

	// unrepeated has the anomalies that only an earlier run of the case has shown.
	unrepeated []search.Occurrence
}

// playUntilClear plays a lock's scenario without faults. A busy machine can make a correct lock run out of time,
// and the run does not measure every such delay. So a run in which a lock only gives up or fails is repeated,
// and so is one that a measured delay may have spoiled.
func (s *programSearch) playUntilClear(
	ctx context.Context, j job.Job, o scenariorun.RunOptions,
) (performance, error) {
	return untilClear(func() (scenariorun.Played, error) {
		played, err := scenariorun.Play(ctx, s.cluster, j, s.core.Runs(), o)
		return played, cmp.Or(ctx.Err(), err)
	})
}

// untilClear repeats a scenario until its result is clear. It removes all runs but the last.
func untilClear(play func() (scenariorun.Played, error)) (p performance, err error) {
	replay := func() (_ search.Try, err error) {
		if err = os.RemoveAll(p.Folder); err == nil {
			p.Played, err = play()
		}
		switch {
		case p.Broken != nil || slices.ContainsFunc(p.Anomalies, isCertainBug):
			return search.Final, err
		case slices.ContainsFunc(p.Anomalies, needsRepetition):
			return search.Hit, err
		}
		return search.Miss, err
	}
	try, err := replay()
	for plays := 1; err == nil && try == search.Miss && plays < spoiledPlays && isSpoiled(p.Played, plays); plays++ {
		try, err = replay()
	}
	if err != nil || try != search.Hit {
		return p, err
	}
	failures := failuresIn(p.Played)
	seen, err := search.Repeat(findings.Once(), replay, nil)
	for i := range failures {
		failures[i].Sightings = seen
	}
	if !seen.Confirmed() {
		p.unrepeated = failures
	}
	return p, err
}

// isSpoiled reports whether a delay, or the slow start of a program, may have spoiled the latest of some plays.
func isSpoiled(p scenariorun.Played, plays int) bool {
	delayed := len(p.Delays) > 0 && (p.Verdict != checker.Valid || len(p.Limitations) > 0)
	return delayed || plays == 1 && p.Verdict == checker.Unknown
}

// failuresIn returns the anomalies of a run in which a lock has given up or failed.
func failuresIn(p scenariorun.Played) []search.Occurrence {
	shown := search.CaseOf(Name, p.Outcome, nil).Shown
	if p.Load != nil && (p.Load.Overloaded || p.Load.WaitingPercent >= busyPercent) {
		for i := range shown {
			shown[i].Excuse = "the machine was busy in that run"
		}
	}
	return shown
}

// needsRepetition reports whether an anomaly could also come from a program that did not get to run.
func needsRepetition(a rundir.Anomaly) bool {
	return a.Name == locks.FalseLoss || a.Name == locks.AcquireError
}

func isCertainBug(a rundir.Anomaly) bool { return a.Class == anomaly.Bug && !needsRepetition(a) }

// onlyFails reports whether a lock has only given up or failed. Runs with faults allow both, so these bugs cannot
// hide others there.
func (a *attempt) onlyFails() bool {
	other := func(x rundir.Anomaly) bool { return !needsRepetition(x) }
	return len(a.Anomalies) > 0 && !slices.ContainsFunc(a.Anomalies, other)
}

// A sideRun plays a lengthy scenario with its own programs, while the search goes on.
type sideRun struct {
	attempt *attempt
	cancel  context.CancelFunc
	done    chan struct{}
	// These are valid when done is closed.
	played performance
	err    error
	// taken is set once a worker has the task of recording the result.
	taken atomic.Bool
}

// startLengthy starts the lengthy scenario among the baselines, and returns the others.
func (s *programSearch) startLengthy(ctx context.Context, baselines []*attempt) []*attempt {
	i := slices.IndexFunc(baselines, func(a *attempt) bool { return a.scenario.Lengthy })
	if i < 0 {
		return baselines
	}
	ctx, cancel := context.WithCancel(ctx)
	side := &sideRun{attempt: baselines[i], cancel: cancel, done: make(chan struct{})}
	s.lengthy = side
	j, err := s.job.WithPlan(side.attempt.plan())
	go func() {
		defer close(side.done)
		side.err = err
		if err == nil {
			pool := s.cluster.NewClientPool()
			side.played, side.err = s.playUntilClear(ctx, j, scenariorun.RunOptions{Clients: pool})
			side.err = errors.Join(side.err, pool.Close())
		}
	}()
	return slices.Delete(slices.Clone(baselines), i, i+1)
}

// finishLengthy waits for the lengthy scenario, unless the search is over, and records its result. The wait
// takes no time from the faults of the servers. The time limit of the scenario ends it.
func (s *programSearch) finishLengthy(ctx context.Context) error {
	side := s.lengthy
	if side != nil && !side.ended() && !s.core.Over(s.budget(s.Until)) {
		s.core.Progress("waiting for a scenario: %v", side.attempt.scenario.Doc)
		began := s.core.Elapsed()
		<-side.done
		s.Until += s.core.Elapsed() - began
	}
	return s.stopLengthy(ctx)
}

// stopLengthy ends the lengthy scenario, and records what it has shown, even if the hunt was interrupted.
func (s *programSearch) stopLengthy(ctx context.Context) error {
	side := s.lengthy
	if side == nil {
		return nil
	}
	side.cancel()
	<-side.done
	budget := search.Budget{Workers: 1, Unlimited: true}
	err := search.Run(context.WithoutCancel(ctx), s.core, &batch{programSearch: s}, budget)
	if side.attempt.WaitCutShort {
		s.omitted = append(s.omitted, "a long wait, since the waiting client always got the lock earlier")
	}
	s.lengthy = nil
	return err
}

func (r *sideRun) ended() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// take reports, to one caller only, that the result is ready. r may be nil.
func (r *sideRun) take() bool { return r != nil && r.ended() && !r.taken.Swap(true) }
