package requests

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/scenariorun"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/rundir"
)

// baselinePlays is how often a lock's scenario without faults is played if its results stay unclear.
const baselinePlays = 3

// playUntilClear plays a lock's scenario without faults. A busy machine can make a correct lock run out of time,
// and the run does not measure every such delay. So a lock that only gives up or fails must do so twice, and a run
// that a measured delay may have spoiled is repeated.
func (s *programSearch) playUntilClear(
	ctx context.Context, j job.Job, o scenariorun.RunOptions,
) (scenariorun.Played, error) {
	return untilClear(func() (scenariorun.Played, error) {
		return scenariorun.Play(ctx, s.cluster, j, s.core.Runs(), o)
	})
}

// untilClear repeats a scenario until its result is clear, and returns the run that counts. It removes the others.
func untilClear(play func() (scenariorun.Played, error)) (scenariorun.Played, error) {
	failedBefore := false
	for plays := 1; ; plays++ {
		played, err := play()
		if err != nil || played.Broken != nil || slices.ContainsFunc(played.Anomalies, isCertainBug) {
			return played, err
		}
		failed := slices.ContainsFunc(played.Anomalies, needsRepetition)
		spoiled := len(played.Delays) > 0 && (played.Verdict != checker.Valid || len(played.Limitations) > 0)
		spoiled = spoiled || plays == 1 && played.Verdict == checker.Unknown // a program may have been slow to start
		unclear := failed != failedBefore || !failed && spoiled
		// A first failure in the last play gets one more, so that it never counts alone.
		last := plays >= baselinePlays && (!failed || failedBefore)
		if !unclear || last {
			return played, nil
		}
		failedBefore = failedBefore || failed
		if err := os.RemoveAll(played.Folder); err != nil {
			return played, err
		}
	}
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
	played scenariorun.Played
	err    error
	// taken is set once the search has the result.
	taken bool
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

// finishLengthy waits for the lengthy scenario, and records its result. It is left out if the search is over before
// the scenario is. The wait takes no time from the faults of the servers.
func (s *programSearch) finishLengthy(ctx context.Context) error {
	if s.lengthy == nil {
		return nil
	}
	defer s.lengthy.stop()
	budget := search.Budget{Workers: 1, Until: s.Until}
	select {
	case <-s.lengthy.done:
		budget.Unlimited = true
	default:
		if !s.core.Over(budget) {
			s.core.Progress("waiting for a scenario: %v", s.lengthy.attempt.scenario.Doc)
		}
	}
	began := s.core.Elapsed()
	err := search.Run(ctx, s.core, &batch{programSearch: s, all: []*attempt{s.lengthy.attempt}}, budget)
	if s.lengthy.attempt.WaitCutShort {
		s.omitted = append(s.omitted, "a long wait, since the waiting client always got the lock earlier")
	}
	s.Until += s.core.Elapsed() - began
	return err
}

// await returns the result. The time limit of the scenario ends this wait.
func (r *sideRun) await() (scenariorun.Played, error) {
	<-r.done
	r.taken = true
	return r.played, r.err
}

// stop ends the scenario, and removes its run unless the search has taken it. r may be nil.
func (r *sideRun) stop() {
	if r == nil {
		return
	}
	r.cancel()
	<-r.done
	if !r.taken {
		_ = os.RemoveAll(r.played.Folder) // a folder that remains only takes some space
	}
}
