// Package lock implements a workload of locks that guard data. A worker acquires a lock and holds
// it for some time. Meanwhile it reads the guarded data, writes a new value, and finally releases
// the lock.
//
// Each update writes a unique value, and records the value that it replaced. So a lost update is
// easy to see: two updates have replaced the same value.
package lock

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Locker is the interface that clients must implement. Each client decides how to map a key to a
// lock and its guarded data.
type Locker interface {
	// LockPromise returns what the lock guarantees with the given options: exclusion,
	// exclusion-within-lease or fenced-data (see package checker/locks). The guarantee holds only
	// while the nodes' clocks differ by at most `clocks`.
	LockPromise(o options.Values) (promise string, clocks time.Duration)
	// Acquire tries to acquire the lock for the duration ttl. The workload uses a new owner for
	// each operation. Some systems choose the owner's name themselves; their clients ignore this
	// argument. The reply's value is {"owner": …, "token": …, "lease_ns": …}, with those fields
	// that the system provides.
	//
	// If another owner holds the lock, Acquire returns an error marked with history.Definite. If a
	// release has failed, the client's own session may still hold the lock. Then the system may
	// grant the lock again, with the same token.
	Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error)
	// Release releases the lock. If the owner no longer holds the lock, Release returns an error
	// marked with history.Definite, and the current holder in Reply.Observed.
	Release(ctx context.Context, key, owner string, token int64) (history.Reply, error)
	// Load reads the guarded data. It must use the strongest kind of read that the system offers.
	Load(ctx context.Context, key string) (history.Reply, error)
	// Store writes the guarded data. If the lock has fencing tokens, the system must check the
	// token. If the system refuses the write, Store returns an error marked with history.Definite,
	// and sets Reply.Observed.
	Store(ctx context.Context, key string, value any, owner string, token int64) (history.Reply, error)
}

// Waiter is a Locker with a queue of waiting clients. If a Locker has no such queue, the workload
// retries until it gets the lock.
type Waiter interface {
	// AcquireWait is like Acquire, but waits for the lock until shortly before the deadline of ctx.
	AcquireWait(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error)
}

// Watcher is a Locker that notices if a lock is lost, for example because the session has ended.
type Watcher interface {
	// Lost reports whether the owner has lost the lock, or must assume so. The result `ago` is the
	// time since the client learned of the loss.
	Lost(key, owner string, token int64) (ago time.Duration, lost bool)
}

// Freezer is a Locker with background activity, such as session heartbeats. To simulate a paused
// client process, Freeze suspends this activity and Thaw resumes it.
type Freezer interface {
	Freeze()
	Thaw()
}

// Leaser is a Locker that supports only certain lease durations, such as whole seconds.
type Leaser interface {
	// LockTTL returns the supported duration that is closest to ttl.
	LockTTL(o options.Values, ttl time.Duration) time.Duration
}

// Expirer marks a Locker whose locks end with their leases, and whose new sessions give up what the old
// ones held. Then each lock must become free at the end of a run.
type Expirer interface{ LocksExpire() }

// Blocker is an Expirer whose operations may go on after their deadline. Until such an operation has ended,
// Acquire fails with the value {"waiting": OWNER}, which names the owner in that operation.
type Blocker interface{ MayBlock() bool }

// Sharer is a Locker that may have several holders.
type Sharer interface {
	// LockSharing returns how many clients may hold a semaphore. For a read-write lock, it returns a Locker
	// that takes the lock for reading.
	LockSharing() (permits int, reader any)
}

// Renewer is a Watcher that may renew its leases even though it promises nothing beyond the first.
type Renewer interface {
	LockRenews() bool
	// Confirm asks whether the latest lock is still held. Lost then has the answer.
	Confirm(ctx context.Context, key string)
}

// Nester is a Locker whose holder may take the lock again.
type Nester interface {
	// LockNesting returns a Locker whose Acquire and Release begin and end a nested hold of the present owner.
	// It returns nil if the lock is not reentrant.
	LockNesting() any
}

// Isolable is a Locker that a fault can cut off from all nodes. A holder that is cut off keeps its lock
// for longer than the lease, unless it learns that it has lost it.
type Isolable interface{ CutOff() bool }

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "lock",
		Doc:  "locks with leases that guard data; finds locks with two holders, and lost updates",
		Options: []options.Option{
			{Name: "ttl", Kind: options.Duration, Default: "500ms", Min: "10ms", Max: "10m", Vary: []string{"50ms", "3s"}, Doc: "lease or session timeout of a lock, adjusted to what the system supports"},
			{Name: "hold", Kind: options.Duration, Default: "0s", Min: "0s", Max: "10m", Vary: []string{"1ms", "3s"}, Doc: "maximum time that a client holds a lock (the actual time is random); 0 means 1.2 times the lease"},
			{
				Name: "long-holders", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "1000",
				Doc: "how many clients of each node keep a lock for one to two leases; if there are any, the others hold theirs " +
					"for a few milliseconds, and a new lock replaces each one that a lost session blocks (needs hold=0s)",
				Fixed: "with few clients, it would leave none that hands a lock over",
				Dense: "1",
			},
			{
				Name: "watch", Kind: options.Bool, Advanced: true, Default: "true",
				Doc:   "whether a client stops using a lock when its lease ends",
				Fixed: "a client that ignores the end of its lease is wrong by itself",
			},
			{
				Name: "acquire", Kind: options.String, Default: "try", Values: []string{"try", "wait"}, Vary: []string{"wait"},
				Doc: "what a client does if another client holds the lock: with try, the operation fails; with wait, it waits until its time limit (--opt timeout)",
			},
			{Name: "contention", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "10000", Vary: []string{"1", "10"}, Doc: "number of clients that compete for each lock; 0 means that --keys determines this number"},
			{
				Name: "await-expiry", Kind: options.Bool, Advanced: true, Default: "false",
				Doc:   "in the end, take each lock once more; with etcd, ZooKeeper, Redis and client programs, that always happens",
				Fixed: "it only waits, and not every lock expires",
			},
			{Name: "updates", Kind: options.Int, Advanced: true, Default: "1", Min: "0", Max: "1000", Vary: []string{"0", "10"}, Doc: "how often a client updates the guarded data while it holds the lock"},
			dataOption(),
			{
				Name: "level", Kind: options.String, Values: []string{consistency.Promised},
				Doc:   "promised checks only what the lock promises (default: also that no update is lost)",
				Fixed: "it changes what is checked, and not what the servers do",
			},
			{
				Name: "work", Kind: options.Duration, Default: "0s", Min: "0s", Max: "10m",
				Doc:   "how long a holder works between its read of the guarded data and its write, without looking at its lock",
				Fixed: "it changes the application around the lock, and not what the servers do",
			},
		},
		New: build,
		Check: func(p checker.Promise, _ checker.Budget) []checker.Checker {
			return []checker.Checker{locks.New(locks.OptionsOf(p))}
		},
		Ignores:        []string{"reads"},
		ClockAnomalies: []string{"double-hold", "lost-update-under-lock"},
		PauseClients:   true,
		// With long leases, clients release every lock before it expires, even on a busy machine.
		Conformance: map[string]string{"opts.ttl": "5s", "opts.hold": "300ms"},
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	l, ok := p.Opened.(Locker)
	if !ok {
		return nil, fmt.Errorf("the workload lock needs a client with Acquire, Release, Load, Store and LockPromise; %T lacks at least one of them", p.Opened)
	}
	wait, keys := p.Options.String("acquire") == "wait", p.Keys
	if n := p.Options.Int("contention"); n > 0 {
		keys = max(1, p.Concurrency/n)
	}
	promise, clocks := l.LockPromise(p.System)
	data, err := guardedDataOf(p, promise)
	if err != nil {
		return nil, err
	}
	if data.isFenced {
		promise = string(locks.FencedData)
	}
	ttl, hold := p.Options.Duration("ttl"), p.Options.Duration("hold")
	if x, ok := p.Opened.(Leaser); ok {
		ttl = x.LockTTL(p.System, ttl)
	}
	longHolders := p.Options.Int("long-holders")
	switch {
	case hold > 0:
		longHolders = 0
	case longHolders > 0:
		hold = briefHold
	default:
		hold = ttl * 6 / 5
	}
	promised := checker.Promise{Lock: promise, Clocks: clocks}
	promised.EveryUpdate = p.Options.String("level") != consistency.Promised
	updates := p.Options.Int("updates")
	if s, ok := p.Opened.(Sharer); ok {
		permits, reader := s.LockSharing()
		promised.Shared = reader != nil
		if permits > 1 {
			promised.Permits, updates = permits, 0 // a semaphore guards no data
		}
	}
	if r, ok := p.Opened.(Renewer); ok {
		promised.Renews = r.LockRenews()
	}
	if n, ok := p.Opened.(Nester); ok {
		promised.Reentrant = n.LockNesting() != nil
	}
	r := recipe{
		scripted: p.Scripted, wait: wait, watch: p.Options.Bool("watch"), rules: locks.OptionsOf(promised),
		data: data, work: p.Options.Duration("work"),
	}
	sometimes := []string{locks.Acquire, locks.Release}
	if updates > 0 {
		sometimes = append(sometimes, locks.Update)
	}
	instance := &workloads.Instance{
		Main: operations{
			keys: keys, ttl: ttl, hold: hold, updates: updates, next: 1, aims: !p.Simulated, readers: promised.Shared,
			longHolders: longHolders,
		},
		Promise:   promised,
		Perform:   r.perform,
		Repeat:    repeat,
		Work:      r.workIn,
		Model:     "lock",
		Lease:     ttl,
		Sometimes: sometimes,
	}
	if _, ok := p.Opened.(Expirer); ok || p.Options.Bool("await-expiry") {
		if b, ok := p.Opened.(Blocker); ok && b.MayBlock() {
			instance.FinalWorkers = reserves
		}
		instance.Final = func(keys []string) generator.Generator {
			return freeing{ttl: ttl, taken: keys, reserves: instance.FinalWorkers}
		}
		instance.FinalSessions, instance.FinalFor = true, 2*gathering+2*locks.Patience(ttl)
	}
	return instance, nil
}
