package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

const (
	// healTries is the maximum number of attempts to revert a fault.
	healTries = 5
	// goneTimeout is how long Run waits for the effect of a reverted fault to end. The timer is
	// reset while other faults are active, since they can delay recovery.
	goneTimeout = 20 * time.Second
	// probePause and pauseMax are the shortest and the longest pause between two measurements of a
	// fault.
	probePause = 50 * time.Millisecond
	pauseMax   = 400 * time.Millisecond
	// latestAfter is the maximum delay between a cluster event and the step that it triggers (see
	// Step.After).
	latestAfter = 100 * time.Millisecond
	// momentStream is the second PCG seed for the random choices of event-triggered steps.
	momentStream = 0x6d6f6d656e74
	// skipPause is the delay before Run retries a fault that failed to start.
	skipPause = 200 * time.Millisecond
)

// Run executes a schedule. The schedule starts at the time env.Began or, if env.Began is 0, at
// once. It ends when all steps have ended, or when ctx is done. In both cases, Run reverts all
// faults before it returns. The returned schedule contains the result of each step. The error lists
// the faults that could not be started or reverted. A fault that has not taken effect is not an
// error.
//
// Overlapping faults can hide each other's effects. Run therefore delays a fault that cannot start
// yet, and extends one during which no operation has succeeded.
//
// Each step runs in its own task of rt, so steps can overlap.
func Run(ctx context.Context, rt cluster.Runtime, plan Plan, env Env) (Plan, error) {
	done := plan
	done.Steps = append([]Step(nil), plan.Steps...)
	x := newExecutor(rt, env)
	e := x.env
	x.latest = x.base + plan.Time - quietEnd(plan.Time)/2
	for _, s := range plan.Steps {
		if _, err := Find(e.Faults, s.Fault); err != nil {
			return done, fmt.Errorf("step %s: %w", s.ID, err)
		}
	}
	if plan.Pace != nil {
		return x.runDense(ctx, plan)
	}
	if plan.Patience > 0 && len(plan.Steps) > 0 {
		return x.runPatient(ctx, plan)
	}
	x.play(ctx, done.Steps)
	if len(done.Steps) > 0 {
		x.fail(x.retry(context.WithoutCancel(ctx), e.restore))
	}
	return done, errors.Join(x.errs...)
}

// play starts each step at its time, and returns when all have ended.
func (x *executor) play(ctx context.Context, steps []Step) {
	rt := x.env.Runtime
	var waits []func()
	order := make([]int, len(steps))
	for i := range order {
		order[i], steps[i].Done = i, nil
	}
	slices.SortStableFunc(order, func(a, b int) int { return byStart(steps[a], steps[b]) })
	for _, i := range order {
		s := &steps[i]
		if rt.Sleep(ctx, x.base+s.At-rt.Now()) != nil {
			break // the run has ended before the step could start
		}
		waits = append(waits, rt.Go(func() { x.step(ctx, s, steps[:i]) }))
	}
	for _, wait := range waits {
		wait()
	}
}

// executor is the state of one call of Run, or of a Manual.
type executor struct {
	env    *Env
	base   time.Duration
	latest time.Duration // latest time to which Run extends a fault

	mu      sync.Mutex // protects the fields below and calls of Record; never held during a call that can block
	errs    []error
	tested  map[string]bool     // kinds of fault that were exercised at least once; see linger
	acting  int                 // number of steps that were started and not reverted yet
	started map[string][]string // by ID: the targets of steps that have started
	ended   map[string]bool     // by ID: steps that have ended
	due     map[string]int      // by fault: number of steps that wait for the end of an earlier step
}

func newExecutor(rt cluster.Runtime, env Env) *executor {
	e := env.Prepare(rt)
	x := &executor{env: e, base: cmp.Or(env.Began, rt.Now()), tested: map[string]bool{}, ended: map[string]bool{}, due: map[string]int{}, started: map[string][]string{}}
	record := e.Record
	e.Record = func(op history.Event) { // faults record events too
		x.mu.Lock()
		defer x.mu.Unlock()
		record(op)
	}
	return x
}

// now returns the time since the start of the schedule.
func (x *executor) now() time.Duration { return x.env.Runtime.Now() - x.base }

// awaitTurn waits until earlier steps of the same fault have ended. It returns false if no time is
// left for s.
func (x *executor) awaitTurn(ctx context.Context, s *Step, earlier []Step) bool {
	rt := x.env.Runtime
	var ahead []string
	for i := range earlier {
		if e := &earlier[i]; e.Fault == s.Fault && e.At+e.For <= s.At && e.When == nil && s.When == nil {
			ahead = append(ahead, e.ID)
		}
	}
	if ahead = x.running(ahead); len(ahead) == 0 {
		return true
	}
	x.countWaiting(s, +1)
	defer x.countWaiting(s, -1)
	for ; len(ahead) > 0; ahead = x.running(ahead) {
		pause := min(time.Duration(len(ahead))*probePause, pauseMax) // a long queue takes longer
		if rt.Now()+pause > x.stepDeadline(s) || rt.Sleep(ctx, pause) != nil {
			return false
		}
	}
	return true
}

// running removes the steps that have ended from a list of IDs.
func (x *executor) running(ids []string) []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.DeleteFunc(ids, func(id string) bool { return x.ended[id] })
}

func (x *executor) countWaiting(s *Step, more int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.due[s.Fault] += more
}

// hasSuccessor reports whether another step waits for the end of s.
func (x *executor) hasSuccessor(s *Step) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.due[s.Fault] > 0
}

func (x *executor) end(s *Step) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.ended[s.ID] = true
}

// acts adds delta to the number of active steps, and returns the new number.
func (x *executor) acts(delta int) int {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.acting += delta
	return x.acting
}

// subject returns the step's key in executor.tested. Client faults and node faults have different
// keys, such as "pause:clients" and "pause".
func (s Step) subject() string {
	if s.Arg == cluster.Clients {
		return s.Fault + ":" + s.Arg
	}
	return s.Fault
}

// stepDeadline returns the deadline for a step to start and take effect. If this kind of fault has
// already been exercised, that is the step's scheduled end. Otherwise the deadline is extended to
// nearly the end of the run.
func (x *executor) stepDeadline(s *Step) time.Duration {
	planned := x.base + s.At + s.For
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.tested[s.subject()] {
		return planned
	}
	return max(planned, x.latest)
}

func (x *executor) fail(err error) {
	if err == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.errs = append(x.errs, err)
}
