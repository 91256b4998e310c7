package sim

import (
	"context"
	"errors"
	"iter"
	"math"
	"time"
)

// task is a function that runs in a coroutine. It runs until it has to wait. Until then, no other
// task runs.
type task struct {
	f       func()
	in      *coroutine // nil before the task starts, and after it has ended
	done    bool
	waiting []*waiter // tasks that wait until this one has ended
}

// coroutine runs one task after another. Reusing it saves the time that a new stack needs to grow.
type coroutine struct {
	next  func() (struct{}, bool)
	stop  func()
	yield func(struct{}) bool
}

// errStopped is the panic value used to unwind blocked tasks when the World is closed.
var errStopped = errors.New("sim: the simulation has ended")

// fire starts or resumes the task.
func (t *task) fire(w *World) {
	if t.done {
		return
	}
	if t.in == nil {
		t.in = w.idleCoroutine()
	}
	outer := w.current
	w.current = t
	t.in.next()
	w.current = outer
	if t.done {
		w.idle = append(w.idle, t.in)
		for _, x := range t.waiting {
			x.wake(w)
		}
		t.f, t.in, t.waiting = nil, nil, nil
	}
}

// idleCoroutine returns a coroutine that runs w.current when it is resumed.
func (w *World) idleCoroutine() *coroutine {
	if n := len(w.idle) - 1; n >= 0 {
		c := w.idle[n]
		w.idle = w.idle[:n]
		return c
	}
	c := &coroutine{}
	c.next, c.stop = iter.Pull(func(yield func(struct{}) bool) {
		c.yield = yield
		defer func() {
			if p := recover(); p != nil && p != errStopped { //nolint:errorlint // panic must get exactly this value
				panic(p)
			}
		}()
		for more := true; more; more = yield(struct{}{}) {
			t := w.current
			t.f()
			t.done = true
		}
	})
	w.coroutines = append(w.coroutines, c)
	return c
}

// Now implements cluster.Runtime. Each call advances the time by 1 ns, so all events in a history
// have different times.
func (w *World) Now() time.Duration {
	w.now++
	return w.now
}

// Go implements cluster.Runtime. It does not run f at once: f starts when the caller waits for
// something.
func (w *World) Go(f func()) (wait func()) {
	t := &task{f: f}
	w.after(0, t)
	return func() {
		if t.done {
			return
		}
		x := w.newWaiter(context.Background())
		t.waiting = append(t.waiting, x)
		x.wait(w)
	}
}

// waiter blocks a task until it is woken, a timeout expires, or its context ends. If the caller is
// the main goroutine rather than a task, it runs the event loop while it waits.
type waiter struct {
	t     *task           // nil if the main goroutine is waiting
	ctx   context.Context //nolint:containedctx // the wait ends when this context ends
	until time.Duration
	timed bool
	ends  bool      // ctx can end
	limit *deadline // the innermost deadline in ctx; nil if there is none
	over  bool
}

func (w *World) newWaiter(ctx context.Context) *waiter { return &waiter{t: w.current, ctx: ctx} }

// pollEvery is how often a waiting task checks whether its context has ended. This is necessary
// because contexts from the standard library do not tell the World when they end.
const pollEvery = 100 * time.Millisecond

const never = time.Duration(math.MaxInt64)

// fire ends the wait if the time limit is reached or the context has ended. Otherwise, it schedules
// the next check.
func (x *waiter) fire(w *World) {
	if x.over {
		return
	}
	if x.ctx.Err() != nil || x.timed && w.now >= x.until {
		x.wake(w)
		return
	}
	x.arm(w)
}

// arm schedules the next check.
func (x *waiter) arm(w *World) {
	at := never
	if x.ends {
		at = w.now + pollEvery
	}
	if x.timed {
		at = min(at, x.until)
	}
	if x.limit != nil && x.limit.at > w.now {
		at = min(at, x.limit.at)
	}
	if at != never {
		w.at(at, x)
	}
}

// wake ends the wait. The task continues at the current time.
func (x *waiter) wake(w *World) {
	if x.over {
		return
	}
	x.over = true
	if x.t != nil {
		w.after(0, x.t)
	}
}

// wait blocks until wake is called.
func (x *waiter) wait(w *World) {
	if x.limit = own(x.ctx); x.limit != nil {
		x.limit.waiters = append(x.limit.waiters, x)
		defer x.limit.forget(x)
	}
	x.ends = x.limit != nil || x.ctx.Done() != nil
	x.arm(w)
	if x.t == nil {
		for !x.over && w.step() {
		}
		return
	}
	for !x.over {
		if !x.t.in.yield(struct{}{}) {
			panic(errStopped)
		}
	}
}

// Sleep implements cluster.Runtime.
func (w *World) Sleep(ctx context.Context, d time.Duration) error {
	if err := ctx.Err(); err != nil || d <= 0 {
		return err
	}
	x := w.newWaiter(ctx)
	x.until, x.timed = w.now+d, true
	x.wait(w)
	return ctx.Err()
}

// Close ends all tasks that are still waiting. The World cannot be used afterwards.
func (w *World) Close() {
	for _, c := range w.coroutines {
		c.stop()
	}
	w.coroutines, w.idle, w.events = nil, nil, nil
}
