package random

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/search"
)

// An earlyRun is performed while another search is in progress. It leaves the core alone until FinishEarly records it.
type earlyRun struct {
	attempt *attempt
	began   time.Time
	cancel  context.CancelFunc
	done    chan struct{}
}

// StartEarly begins one run in the background. The caller must then call FinishEarly.
func (s *Search) StartEarly(ctx context.Context) error {
	a, err := s.nextAttempt(s.Rows()[0].Name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	early := &earlyRun{attempt: a, began: time.Now(), cancel: cancel, done: make(chan struct{})}
	s.early = early
	go func() {
		defer close(early.done)
		s.perform(ctx, a)
	}()
	return nil
}

// FinishEarly waits for the early run, and records it. If ctx ends, the run is interrupted, and counts only if it has
// shown an anomaly. The result is how long the run has overlapped with the caller's work, or 0 if no run counts.
func (s *Search) FinishEarly(ctx context.Context) (overlap time.Duration, _ error) {
	if s.early == nil {
		return 0, nil
	}
	a := s.early.attempt
	overlap = time.Since(s.early.began)
	defer context.AfterFunc(ctx, s.early.cancel)()
	<-s.early.done
	s.early.cancel()
	s.early = nil
	result, err := s.resultOf(ctx, a)
	if result.Case.Outcome == "" {
		return 0, err
	}
	return min(overlap, a.took), errors.Join(err, search.RecordResult(s.Core, s, a, result))
}
