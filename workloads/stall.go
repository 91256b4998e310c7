package workloads

import (
	"context"
	"errors"
	"time"
)

type (
	stallKey struct{}
	clockKey struct{}
)

// Clock is the clock of a run. It also provides the timestamps in the history.
type Clock interface {
	// Now returns the time since the start of the history.
	Now() time.Duration
	// Sleep waits for the duration d. It returns early, with the error of ctx, when ctx is done.
	Sleep(ctx context.Context, d time.Duration) error
}

// WithClock returns a context in which Now and Sleep use the clock c.
func WithClock(ctx context.Context, c Clock) context.Context {
	return context.WithValue(ctx, clockKey{}, c)
}

// Now returns the time since the start of the history, or 0 if ctx has no clock.
func Now(ctx context.Context) time.Duration {
	if c, ok := ctx.Value(clockKey{}).(Clock); ok {
		return c.Now()
	}
	return 0
}

// Sleep waits for d on the run's clock. It returns early, with the error of ctx, when ctx is done.
// It also returns an error if ctx has no clock.
func Sleep(ctx context.Context, d time.Duration) error {
	if c, ok := ctx.Value(clockKey{}).(Clock); ok {
		return c.Sleep(ctx, d)
	}
	return errNoClock
}

var errNoClock = errors.New("workloads: the context has no clock")

// WithStall returns a context in which Stall calls the given function.
func WithStall(ctx context.Context, stall func(context.Context) context.Context) context.Context {
	return context.WithValue(ctx, stallKey{}, stall)
}

// Stall marks a point where the fault pause:clients may pause a worker. Workloads call it between
// two dependent steps. Example: a client checks that it still holds a lock, and then writes the
// guarded data. If the client stalls between these steps, the lock can expire.
//
// If a fault stalls the worker, Stall waits until the fault ends, and returns a new context for the
// second step. Without such a fault, it returns ctx at once.
func Stall(ctx context.Context) context.Context {
	if stall, ok := ctx.Value(stallKey{}).(func(context.Context) context.Context); ok {
		return stall(ctx)
	}
	return ctx
}
