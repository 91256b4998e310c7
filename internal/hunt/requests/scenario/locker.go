package scenario

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
)

// A locker is a client of a lock.
type locker struct {
	*client

	play   *lockPlay
	shared bool // it takes the lock for reading

	hold   atomic.Pointer[hold] // nil unless it holds the lock
	asking atomic.Int64         // when its acquire in progress began, or 0
	unsure atomic.Bool          // its last operation has ended its session
	next   time.Duration        // when it may poll again; only the script's own task uses it
}

// A hold is a granted lock.
type hold struct {
	key   string
	value map[string]any // of the operations under the lock
	since time.Duration
	until time.Duration // the end of the lease; 0 if it is renewed
}

// acquisition returns an acquire with a new owner.
func (l *locker) acquisition(key string, more map[string]any) history.Event {
	value := map[string]any{"owner": fmt.Sprint(l.String(), l.play.Unique()), "ttl_ns": int64(l.play.Workload.Lease)}
	if l.shared {
		value[locks.Shared] = true
	}
	maps.Copy(value, more)
	return history.Event{F: locks.Acquire, Key: key, Value: value}
}

func (l *locker) granted(key string, reply any) *hold {
	fields, _ := reply.(map[string]any)
	until, _ := fields["until_ns"].(int64)
	h := &hold{key: key, since: l.play.now(), until: time.Duration(until), value: map[string]any{}}
	for _, name := range []string{"owner", "token", "until_ns", locks.Shared} {
		if fields[name] != nil {
			h.value[name] = fields[name]
		}
	}
	return h
}

func (h *hold) operation(f string, more map[string]any) history.Event {
	value := maps.Clone(h.value)
	maps.Copy(value, more)
	return history.Event{F: f, Key: h.key, Value: value}
}

func (l *locker) do(ctx context.Context, op history.Event) history.Event {
	done, lost := l.play.Do(ctx, l.worker, op)
	l.unsure.Store(lost)
	if lost {
		l.hold.Store(nil)
	}
	return done
}

// warmUp acquires and releases a lock, without a record.
func (l *locker) warmUp(ctx context.Context, key string) error {
	reply, err := l.play.Ask(ctx, l.worker, l.acquisition(key, nil))
	if err != nil {
		return err
	}
	h := l.granted(key, reply.Value)
	l.play.outcome.Renews = h.until == 0
	_, err = l.play.Ask(ctx, l.worker, h.operation(locks.Release, nil))
	return err
}

// acquire makes one attempt, which may block.
func (l *locker) acquire(ctx context.Context, key string, more map[string]any) bool {
	asked := max(1, l.play.now())
	l.asking.Store(int64(asked))
	defer l.asking.Store(0)
	done := l.do(ctx, l.acquisition(key, more))
	if done.Type == history.OK {
		l.hold.Store(l.granted(key, done.Value))
	}
	if key == Key {
		l.play.noteAnswer(l, asked, done.Type == history.OK)
	}
	return done.Type == history.OK
}

// nest takes the held lock again, and ends that nested hold. It reports whether both have succeeded.
func (l *locker) nest(ctx context.Context) bool {
	h := l.hold.Load()
	l.asking.Store(int64(max(1, l.play.now())))
	done := l.do(ctx, h.operation(locks.NestedAcquire, map[string]any{"ttl_ns": int64(l.play.Workload.Lease)}))
	l.asking.Store(0)
	return done.Type == history.OK && l.do(ctx, h.operation(locks.NestedRelease, nil)).Type == history.OK
}

// work updates the guarded data. A holder that may have company only checks its lock.
func (l *locker) work(ctx context.Context) {
	switch h := l.hold.Load(); {
	case h == nil:
	case l.shared || l.play.Workload.Promise.Permits > 1:
		l.expose(ctx, h)
	default:
		l.do(ctx, h.operation(locks.Update, map[string]any{"write": l.play.Unique()}))
	}
}

// expose lets a fault begin that waits for a holder, without an update of the data.
func (l *locker) expose(ctx context.Context, h *hold) {
	_, _ = l.play.Ask(ctx, l.worker, h.operation(locks.Check, map[string]any{"works": true})) // relies asks again
}

// relies reports whether the client still believes that it holds the lock.
func (l *locker) relies(ctx context.Context) bool {
	h := l.hold.Load()
	if h == nil {
		return false
	}
	reply, err := l.play.Ask(ctx, l.worker, h.operation(locks.Check, nil))
	return err == nil && reply.Value == true
}

func (l *locker) release(ctx context.Context) { l.releaseWith(ctx, nil) }

// releaseWith releases the lock, if the client has it. more has further fields of the operation.
func (l *locker) releaseWith(ctx context.Context, more map[string]any) {
	h := l.hold.Swap(nil)
	if h != nil && ctx.Err() == nil && l.do(ctx, h.operation(locks.Release, more)).Type == history.OK {
		l.play.noteRelease(h)
	}
}

// visit tries once to acquire a lock, and releases it at once.
func (l *locker) visit(ctx context.Context, key string, more map[string]any) bool {
	ok := l.acquire(ctx, key, more)
	l.release(ctx)
	return ok
}

// holds reports whether the client has the lock, with at least this much of its lease left.
func (l *locker) holds(left time.Duration) bool {
	h := l.hold.Load()
	return h != nil && (h.until == 0 || h.until-l.play.now() >= left)
}

// contend takes one step towards holds(left). A lease counts from the invocation of its acquire, so a client
// that has waited for long takes the lock anew.
func (l *locker) contend(ctx context.Context, left time.Duration) {
	if l.play.now() < l.next {
		return
	}
	l.next = l.play.now() + retryEvery
	l.start(func() {
		if l.holds(left) && l.relies(ctx) {
			return
		}
		l.release(ctx)
		if l.acquire(ctx, Key, nil) && l.holds(left) {
			l.work(ctx)
		}
	})
}

// leave releases the lock, if the client is idle and has it.
func (l *locker) leave(ctx context.Context) {
	if l.idle() && l.hold.Load() != nil {
		l.start(func() { l.release(ctx) })
	}
}

// queued returns the fields of an acquire that joins the lock's queue, if it should and the lock has one.
func queued(should bool) map[string]any {
	if !should {
		return nil
	}
	return map[string]any{"wait": true}
}
