package scenario

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

const (
	// RestartLease outlasts a restart of several containers on a busy machine. The scenario does not wait for its end.
	RestartLease = time.Minute
	// answerMost is how long the other clients may take to ask for the lock after a restart. Then they count as blocked.
	answerMost = 5 * time.Second

	latencyDoc = "A keeps its lock for 35 s over a slow network"
	// roundTrip is the latency in that scenario, in leases. Some libraries allow a request only a twentieth of the lease.
	roundTrip = 0.025
	// roundTripMost keeps the latency ordinary if the lease is long. It is that between two continents.
	roundTripMost = 150 * time.Millisecond
)

// AcrossRestart describes the scenario that shows whether servers keep a lock in a restart. Its schedule needs that
// restart, with the trigger "holder".
func AcrossRestart() Scenario {
	return Scenario{Name: coverage.RestartScenario, Doc: "A keeps its lock", Restarts: true}
}

// keep lets A keep its lock in the background, until done returns true or A no longer relies on the lock.
func (l *lockPlay) keep(ctx context.Context, done func() bool) {
	l.a.start(func() {
		for !done() && l.a.relies(ctx) && ctx.Err() == nil {
			_ = wait.Sleep(ctx, retryEvery/2)
		}
		l.a.release(ctx)
	})
}

// holdAcrossRestart lets the other clients ask for A's lock as soon as they have got another lock from the restarted servers.
// It does not wait for the lock to become free afterwards, which would take a long lease if A's release fails.
func (l *lockPlay) holdAcrossRestart(ctx context.Context) error {
	if !l.a.acquire(ctx, Key, nil) {
		return errRefused
	}
	l.a.expose(ctx, l.a.hold.Load())
	var asked atomic.Bool
	l.keep(ctx, asked.Load)
	l.await(ctx, RestartLease, func() bool { _, active := l.lastFaultEnd(); return !active })
	for _, r := range l.rivals {
		if !l.getsNewLock(ctx, r, nil) && (l.awaitNodes(ctx) != nil || !l.getsNewLock(ctx, r, nil)) {
			return errors.New("no client worked after the restart")
		}
	}
	for _, r := range l.rivals {
		r.start(func() {
			for !r.acquire(ctx, Key, nil) && r.unsure.Load() && !asked.Load() && ctx.Err() == nil {
				_ = wait.Sleep(ctx, retryEvery)
			}
		})
	}
	l.await(ctx, answerMost, l.rivalsIdle)
	asked.Store(true)
	l.await(ctx, answerMost, func() bool { return l.a.idle() && l.leave(ctx) })
	return l.awaitNodes(ctx)
}

// holdWithLatency lets A renew its lease many times, while each renewal takes as long as in a real network. On one
// machine a request takes almost no time, which hides renewals that come late or that fall behind little by little.
func (l *lockPlay) holdWithLatency(ctx context.Context) error {
	if !l.a.acquire(ctx, Key, nil) {
		return errRefused
	}
	latency := min(l.leases(roundTrip), roundTripMost)
	l.requests.Note(l.a.worker, fmt.Sprint("from now on, each reply to A takes ", latency))
	l.SetLatency(l.a.worker, latency/2)
	end := l.now() + longWait
	l.keep(ctx, func() bool { return l.now() >= end || l.rivalsHold(0) })
	for !l.a.idle() && l.now() < end && wait.Sleep(ctx, tick) == nil {
		l.contend(ctx, fresh)
	}
	l.SetLatency(l.a.worker, 0)
	return l.free(ctx)
}
