package scenario

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/engine/intercept"
)

// waitBehindDeadWaiter lets C wait until the place of the killed A has expired, while the holders keep the lock.
// A wrong queue lock admits C as soon as the client directly ahead of it is gone.
func (l *lockPlay) waitBehindDeadWaiter(ctx context.Context) {
	l.outcome.DeadWaiter = true
	l.c.start(func() { l.c.visit(ctx, Key, queued(true)) })
	l.await(ctx, l.leases(expiry), l.c.idle)
}

// awaitWaiters gives the waiters the time to take the lock that all holders have given up. It returns one that
// sleeps on, or nil. This must precede the probe, whose release could wake that client.
func (l *lockPlay) awaitWaiters(ctx context.Context) *locker {
	// After an outage, drivers may pause for long before they connect again.
	if l.ShortTimeouts || slices.ContainsFunc(l.requests.Faults(), intercept.Fault.OfNodes) {
		return nil
	}
	waits := func(x *locker) bool { return x.asking.Load() > 0 }
	for freeSince := l.now(); ; {
		waiter := slices.IndexFunc(l.all, waits)
		if waiter < 0 || wait.Sleep(ctx, tick) != nil {
			return nil
		}
		if slices.ContainsFunc(l.all, func(x *locker) bool { return x.hold.Load() != nil }) {
			freeSince = l.now()
		}
		if l.now() > freeSince+l.patience() {
			return l.all[waiter]
		}
		l.leave(ctx)
	}
}
