package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// probeMargin is how much longer than the checker's patience the probes go on, so that they span it.
const probeMargin = 500 * time.Millisecond

// reconnectMost replaces warmUpMost after a fault of the servers. Drivers back off during an outage, and may wait
// long for the handshake of a server that was just starting.
const reconnectMost = 25 * time.Second

// free ends a script: all give up the lock, and it must then be free. The checker decides whether it is stuck.
func (l *lockPlay) free(ctx context.Context) error {
	allLeft := func() bool {
		l.leave(ctx)
		return !slices.ContainsFunc(l.all, func(x *locker) bool { return !x.idle() })
	}
	l.await(ctx, l.leases(renewal), allLeft)
	for _, x := range l.all {
		if x.unsure.Load() && !l.killed(x) { // its next operation makes a program release what it may still hold
			x.start(func() { l.spare(ctx, x) })
		}
	}
	l.await(ctx, l.leases(renewal), allLeft)
	sleeper := l.awaitWaiters(ctx)
	prober := l.available()
	if !l.spare(ctx, prober) {
		return errors.New("no client worked at the end")
	}
	probed := l.now()
	if !l.probe(ctx, prober) {
		l.outcome.StillWaits = l.a.asking.Load() > 0
		l.outcome.Stuck = true
		l.spare(ctx, l.available())
		return nil
	}
	if sleeper != nil && l.now() < probed+l.leases(renewal) { // so the lock was free
		l.outcome.Overslept = &rundir.Overslept{Client: sleeper.String(), From: probed - l.patience(), To: probed}
		return nil
	}
	l.await(ctx, locks.Patience(l.Workload.Lease), allLeft)
	if err := l.finished(ctx, 0); err != nil {
		return err
	}
	l.judgeNap(ctx)
	return nil
}

func (l *lockPlay) patience() time.Duration {
	if l.ShortTimeouts {
		return l.leases(renewal) // the rivals have already waited for a lease to expire
	}
	return locks.Patience(l.Workload.Lease)
}

// final returns the fields by which the checker knows a probe or a spare lock.
func (l *lockPlay) final(role string) map[string]any {
	return map[string]any{"final": role, "patience_ns": int64(l.patience())}
}

// available returns C, or else an idle reserve.
func (l *lockPlay) available() *locker {
	others := l.all[l.c.worker:]
	return others[max(0, slices.IndexFunc(others, (*locker).idle))]
}

// spare shows that a client works, with a lock that nobody has used.
func (l *lockPlay) spare(ctx context.Context, x *locker) bool {
	return l.getsNewLock(ctx, x, l.final(locks.Spare))
}

// getsNewLock is like spare, with other fields of the acquire.
func (l *lockPlay) getsNewLock(ctx context.Context, x *locker, fields map[string]any) bool {
	limit := warmUpMost
	if slices.ContainsFunc(l.requests.Faults(), intercept.Fault.OfNodes) {
		limit = reconnectMost
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !x.visit(ctx, fmt.Sprint(locks.Spare, l.Unique()), fields) {
		if wait.Sleep(ctx, retryEvery) != nil {
			return false
		}
	}
	return true
}

// probe lets a client try the lock for some time, and reports whether it got it. Meanwhile the rivals hold all
// permits but one, so that a single lost permit shows.
func (l *lockPlay) probe(ctx context.Context, prober *locker) bool {
	final, most := l.final(locks.Probe), l.patience()+probeMargin
	var got atomic.Bool
	var firstReply atomic.Int64
	began := l.now()
	for !got.Load() && l.now() < max(began, time.Duration(firstReply.Load()))+most && wait.Sleep(ctx, tick) == nil {
		l.rivals[0].leave(ctx)
		full := true
		for _, r := range l.rivals[1:] {
			if prober.idle() && !r.holds(l.leases(fresh)) {
				r.contend(ctx, l.leases(fresh))
			}
			full = full && r.idle() && r.holds(l.leases(spent))
		}
		if waited := l.now() > began+probeMargin/2; (full || waited && l.rivalsIdle()) && l.now() >= prober.next {
			prober.next = l.now() + retryEvery
			prober.start(func() {
				got.Store(prober.visit(ctx, Key, final))
				firstReply.CompareAndSwap(0, int64(l.now()))
			})
		}
	}
	if !got.Load() && firstReply.Load() > 0 && l.await(ctx, l.leases(expiry), prober.idle) && !got.Load() {
		prober.start(func() { got.Store(prober.visit(ctx, Key, final)) }) // an attempt that waits may have begun too early
		l.await(ctx, l.leases(expiry), prober.idle)
	}
	return got.Load()
}
