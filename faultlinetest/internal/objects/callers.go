package objects

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// This file makes the workers use clients as programs do: they share them, and sometimes give up.

// The workers of a node form groups of groupSize. Every third has a client of its own, and the others of the group
// share one. Two of these poll a key; see watch.go.
const groupSize, ownEvery = 9, 3

// A layout gives the workers their parts. The runner deals them to this many nodes in turn.
type layout int

// place returns which of its node's workers a worker is.
func (nodes layout) place(worker int) int { return worker / int(nodes) }

// shares is workloads.Instance.Shares.
func (nodes layout) shares(worker int) (first int, shares bool) {
	place := nodes.place(worker)
	firstPlace := place - place%groupSize + 1
	return firstPlace*int(nodes) + worker%int(nodes), place%ownEvery != 0
}

// polls reports whether a worker polls a key. A small test needs all its workers for the ordinary operations.
func (nodes layout) polls(worker int) bool {
	inGroup := nodes.place(worker) % groupSize
	return inGroup == 5 || inGroup == 8
}

// gaveUp begins the error of an operation whose context faultline has ended early.
const gaveUp = "the caller gave up"

const (
	// One caller in giveUpEvery gives up, which is twice for each key. Each unknown outcome makes the search longer.
	giveUpEvery = 50
	// Without keys, one search has all unknown outcomes. So only every rareGiveUpEvery-th caller gives up, and only
	// mostRareGiveUps do.
	rareGiveUpEvery, mostRareGiveUps = 200, 10
)

// callers decides which callers give up, and when.
type callers struct {
	isRare    bool
	succeeded atomic.Int64
	giveUps   atomic.Int64
	latency   atomic.Int64 // of the latest success
}

// call performs an operation. Some contexts end at a random time within the duration of an earlier operation.
func (c *callers) call(ctx context.Context, op history.Event, do func(context.Context) error) error {
	began, givesUp := time.Now(), c.givesUp(ctx, op)
	limited := ctx
	if givesUp {
		random := rand.New(rand.NewPCG(uint64(op.Time), uint64(op.Process)))
		var stop func()
		limited, stop = endingAfter(ctx, time.Duration(random.Int64N(c.latency.Load()+1)), random.IntN(2) == 0)
		defer stop()
	}
	err := do(limited)
	switch {
	case err == nil:
		c.succeeded.Add(1)
		c.latency.Store(int64(time.Since(began)))
	case givesUp && (limited.Err() != nil || isTimeout(err)) && ctx.Err() == nil:
		return fmt.Errorf("%s: %w", gaveUp, err)
	}
	return err
}

// givesUp counts a caller that gives up. The first operations must show whether the model fits, and the last ones
// whether data are lost.
func (c *callers) givesUp(ctx context.Context, op history.Event) bool {
	if clients.IsFinal(ctx) || isWatched(op.Key) {
		return false
	}
	const spared = 2 // turns at the beginning
	due := c.succeeded.Load()/giveUpEvery - spared
	if c.isRare {
		due = min(c.succeeded.Load()/rareGiveUpEvery, mostRareGiveUps)
	}
	count := c.giveUps.Load()
	return count < due && c.giveUps.CompareAndSwap(count, count+1)
}

// endingAfter returns a context that has a deadline, or that is canceled without notice. Some libraries heed only one.
func endingAfter(ctx context.Context, d time.Duration, hasDeadline bool) (_ context.Context, stop func()) {
	if hasDeadline {
		return context.WithTimeout(ctx, d)
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(d, cancel)
	return ctx, func() { timer.Stop(); cancel() }
}

// isTimeout reports whether an error says that the time was up, as those of the packages context and net can.
func isTimeout(err error) bool {
	timeout, knows := errors.AsType[interface {
		error
		Timeout() bool
	}](err)
	return knows && timeout.Timeout()
}
