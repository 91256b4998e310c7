package api

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/workloads"
)

const (
	// gatePoll is the pause between two looks at the gate.
	gatePoll = 2 * time.Millisecond
	// drainFor is how long a step waits for the other clients. A fault may hold them up.
	drainFor = 2 * time.Second
)

var errBusy = errors.New("api: other clients are still waiting for replies, so the step was not performed")

// A gate keeps steps apart from sequences, so that each difference has one cause. It polls, because
// a task of the simulator must not block on a lock.
type gate struct {
	closed atomic.Bool
	inside atomic.Int64
}

// pass calls f while no step is in progress.
func (g *gate) pass(ctx context.Context, f func() error) error {
	for g.inside.Add(1); g.closed.Load(); g.inside.Add(1) {
		g.inside.Add(-1)
		if err := workloads.Sleep(ctx, gatePoll); err != nil {
			return err
		}
	}
	defer g.inside.Add(-1)
	return f()
}

// alone calls f while nobody else is inside.
func (g *gate) alone(ctx context.Context, f func() error) error {
	if !g.closed.CompareAndSwap(false, true) {
		return errBusy
	}
	defer g.closed.Store(false)
	for end := workloads.Now(ctx) + drainFor; g.inside.Load() > 0; {
		if workloads.Now(ctx) > end {
			return errBusy
		}
		if err := workloads.Sleep(ctx, gatePoll); err != nil {
			return err
		}
	}
	return f()
}
