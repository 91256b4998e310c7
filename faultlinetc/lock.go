package faultlinetc

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// A Hold has the arguments of a lock's operations.
type Hold struct {
	// Key names the lock. Owner is different for each acquire.
	Key, Owner string
	// TTL is the duration that the lease must have. Wait is explained at Lock.Waits.
	TTL, Wait time.Duration
	// Shared is set for the read lock of a read-write lock. Nested is set if the Owner holds the lock both before
	// this acquire and after this release.
	Shared, Nested bool
	// Lost tells faultline that this hold may have ended. A lock that renews its lease must call it, from any
	// goroutine.
	Lost func()
}

// A Lock is a lock, a semaphore or a read-write lock, whose clients have the type T. Each client holds at most one lock
// at a time. Only the first three fields are required.
type Lock[T any] struct {
	// Connect creates a client. Many exist at a time, which must share nothing but the stores. When a client is
	// killed, it loses its connections, ctx is canceled, and its method Close is called if it has one. [Lease]
	// returns the lease from ctx.
	Connect func(ctx context.Context, servers Servers) (T, error)
	// Acquire returns false if the lock is taken. It may instead block until ctx is done. If it returns in time, ctx
	// lasts as long as the client.
	Acquire func(ctx context.Context, client T, h Hold) (bool, error)
	// Release is called once after each successful Acquire, even if the lock was lost.
	Release func(ctx context.Context, client T, h Hold) error

	// Promise is "exclusion" (the default), which means that there are never two holders. "exclusion-within-lease"
	// allows a second holder once the lease of the first has ended. "fenced-data" means that data which refuse
	// old tokens lose no update, and needs Token.
	Promise string
	// Token returns the fencing token of the lock that the client has just acquired.
	Token func(client T) int64
	// Renews is true if the lease is renewed in the background. Otherwise a holder stops after Hold.TTL.
	Renews bool
	// Held returns whether the library still holds the lock. After false, the holder stops.
	Held func(ctx context.Context, client T, h Hold) (bool, error)
	// Permits is how many owners may hold the lock at once. More than 1 makes it a semaphore.
	Permits int
	// Shares is true for a read-write lock, which obeys Hold.Shared.
	Shares bool
	// Waits is true if Acquire waits for the lock, but for at most Hold.Wait. That may be 0.
	Waits bool
	// Reentrant is true if the holder may call Acquire again, with the same Owner. Each call gets its Release.
	Reentrant bool

	// Options are those of the command's flag --opt, such as "timeout": "5s". Set "ttl" only if the lease cannot be
	// chosen, since a test of a restart needs a long one.
	Options map[string]string
	// Limits are those of [Hunt], such as For and Known.
	Limits faultline.Hunting
}

func (l Lock[T]) describe() (program, error) {
	switch {
	case l.Connect == nil || l.Acquire == nil || l.Release == nil:
		return program{}, errors.New("a Lock needs Connect, Acquire and Release")
	case l.Promise == "fenced-data" && l.Token == nil:
		return program{}, errors.New(`a Lock with the Promise "fenced-data" needs Token`)
	}
	return program{workload: "lock", options: l.Options, limits: l.Limits, client: l.client}, nil
}

func (l Lock[T]) client(i instance) helper.Client {
	own := new(T)
	lock := helper.Lock{
		Promise: l.Promise, Renews: l.Renews, Permits: l.Permits, Waits: l.Waits, Reentrant: l.Reentrant,
		Connect: connecting(i, l.Connect, own),
		Acquire: func(call context.Context, r helper.Request) (bool, error) {
			ctx, returned := i.outlasting(call)
			granted, err := l.Acquire(ctx, *own, holdOf(r))
			if !returned() && l.Renews && errors.Is(call.Err(), context.Canceled) {
				r.Lost() // the renewals may end with ctx, and a caller that has given up knows that
			}
			return granted, err
		},
		Release: func(ctx context.Context, r helper.Request) error { return l.Release(ctx, *own, holdOf(r)) },
	}
	if l.Shares {
		lock.AcquireShared = lock.Acquire
	}
	if l.Token != nil {
		lock.Token = func() int64 { return l.Token(*own) }
	}
	if l.Held != nil {
		lock.Held = func(ctx context.Context, r helper.Request) (bool, error) { return l.Held(ctx, *own, holdOf(r)) }
	}
	return lock
}

func holdOf(r helper.Request) Hold {
	return Hold{Key: r.Key, Owner: r.Owner, TTL: r.TTL, Wait: r.Wait, Shared: r.Shared, Nested: r.Nested, Lost: r.Lost}
}
