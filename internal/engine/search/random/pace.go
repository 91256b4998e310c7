package random

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/runner"
)

// awaitTurn waits until the next run may start its nodes.
func (s *Search) awaitTurn(ctx context.Context) {
	switch previous := s.latest; {
	case previous == nil:
	case s.Parallel == 0:
		s.Core.Lock()
		lead := s.Known.usual(Trial.startup)
		s.Core.Unlock()
		lasts := previous.job.Test().Time
		previous.await(ctx, lasts-min(lasts/2, lead)) // more overlap would only slow a busy machine down further
	case previous.number == 1: // it may have to build an image, and later runs need what it shows
		previous.await(ctx, math.MaxInt64)
	}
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

// before returns how long before its operations the run has entered a stage, or 0.
func (s *stages) before(stage string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entered[stage].IsZero() {
		return 0
	}
	return max(0, s.entered[runner.StageRun].Sub(s.entered[stage]))
}

// await waits until the clients have worked for the time d, or the run has ended.
func (s *stages) await(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
		return
	case <-s.ended:
		return
	case <-s.working:
	}
	s.mu.Lock()
	worked := time.Since(s.entered[runner.StageRun])
	s.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-s.ended:
	case <-time.After(d - worked):
	}
}
