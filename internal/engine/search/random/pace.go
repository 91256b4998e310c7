package random

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/engine/runner"
)

// startupReserve is how many usual starts lie between the start of a run's nodes and its turn. A start takes up to twice
// as long as usual with more nodes, or beside a run at full speed.
const startupReserve = 2

// awaitStart waits until the next run may start its nodes. It returns when its clients may begin.
func (s *Search) awaitStart(ctx context.Context) (turn time.Time) {
	switch previous := s.latest; {
	case previous == nil:
	case s.Parallel == 0:
		previous.await(ctx, 0)
		s.Core.Lock()
		startup := cmp.Or(s.Known.usual(Trial.startup), previous.before(runner.StageUp))
		s.Core.Unlock()
		lasts := previous.job.Test().Time
		lead := min(lasts/2, startupReserve*startup) // more overlap would only slow a busy machine down further
		if worked, goesOn := previous.await(ctx, lasts-lead); goesOn {
			return time.Now().Add(lasts - worked)
		}
	case previous.number == 1: // it may have to build an image, and later runs need what it shows
		previous.await(ctx, math.MaxInt64)
	}
	return time.Time{}
}

// awaitTurn lets a run whose nodes are ready wait until its clients may begin.
func (a *attempt) awaitTurn(ctx context.Context) {
	began := time.Now()
	_ = wait.Sleep(ctx, time.Until(a.turn)) // the run notices the end of ctx itself
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waited = time.Since(began)
}

// usual returns the median of a duration in the latest runs that have one, or 0.
func (k *Knowledge) usual(of func(Trial) time.Duration) time.Duration {
	const latest = 9
	var all []time.Duration
	for _, t := range slices.Backward(k.runs) {
		if d := of(t); d > 0 && len(all) < latest {
			all = append(all, d)
		}
	}
	if all == nil {
		return 0
	}
	slices.Sort(all)
	return all[(len(all)-1)/2]
}

// stages follows a run in progress.
type stages struct {
	launched       time.Time
	working, ended chan struct{} // closed when the operations begin, and when the hunt has learned from the run

	mu      sync.Mutex
	entered map[string]time.Time
	waited  time.Duration // for its turn
}

func newStages() *stages {
	return &stages{launched: time.Now(), working: make(chan struct{}), ended: make(chan struct{})}
}

// enter notes that the run is in a stage.
func (s *stages) enter(stage string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entered == nil {
		s.entered = map[string]time.Time{}
	}
	if !s.entered[stage].IsZero() {
		return
	}
	if s.entered[stage] = time.Now(); stage == runner.StageRun {
		close(s.working)
	}
}

// before returns how long before its operations the run has entered a stage, or 0. The wait for its turn does not count.
func (s *stages) before(stage string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entered[stage].IsZero() {
		return 0
	}
	return max(0, s.entered[runner.StageRun].Sub(s.entered[stage])-s.waited)
}

// await waits until the clients have worked for at least the time d, and returns for how long. It returns false if the
// run or ctx ends before that.
func (s *stages) await(ctx context.Context, d time.Duration) (worked time.Duration, goesOn bool) {
	select {
	case <-ctx.Done():
		return 0, false
	case <-s.ended:
		return 0, false
	case <-s.working:
	}
	s.mu.Lock()
	began := s.entered[runner.StageRun]
	s.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-s.ended:
	case <-time.After(d - time.Since(began)):
		return time.Since(began), true
	}
	return 0, false
}
