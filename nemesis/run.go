package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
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
	var waits []func()
	order := make([]int, len(done.Steps))
	for i := range order {
		order[i], done.Steps[i].Done = i, nil
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(plan.Steps[a].At, plan.Steps[b].At) })
	for _, i := range order {
		s := &done.Steps[i]
		if rt.Sleep(ctx, x.base+s.At-rt.Now()) != nil {
			break // the run has ended before the step could start
		}
		waits = append(waits, rt.Go(func() { x.step(ctx, s, done.Steps[:i]) }))
	}
	for _, wait := range waits {
		wait()
	}
	if len(order) > 0 {
		x.fail(x.retry(context.WithoutCancel(ctx), e.restore))
	}
	return done, errors.Join(x.errs...)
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

// event adds an event about a step to the history, with what s.Done says so far.
func (x *executor) event(s *Step, typ history.Type, phase string, err error) {
	e := evidence.Event{ID: s.ID, Phase: phase, Arg: s.Arg, Targets: s.Done.Targets}
	switch {
	case phase == evidence.Start && typ == history.Invoke:
		f, _ := Find(x.env.Faults, s.Fault) // start reports an unknown fault
		e.Effect, e.Background = f.Effect, f.Background
	case phase == evidence.Probe:
		e.TookEffect, e.Irrelevant, e.Evidence = s.Done.Bit, s.Done.Relevant != nil, s.Done.Evidence
	case phase == evidence.Gone:
		e.Reverted, e.Evidence = s.Done.Healed, s.Done.Gone
	}
	op := history.Event{Process: history.Nemesis, Type: typ, F: s.Fault, Value: e.Value()}
	if err != nil {
		op.Error = err.Error()
	}
	x.env.Record(op)
}

// step executes one step, from its start until its effect has ended. The parameter `earlier`
// contains all steps that come before s in the schedule.
func (x *executor) step(ctx context.Context, s *Step, earlier []Step) {
	rt := x.env.Runtime
	defer x.end(s)
	s.Done = &Report{ID: s.ID, Fault: s.Fault, Arg: s.Arg}
	if !x.awaitTurn(ctx, s, earlier) {
		s.Done.Start, s.Done.End, s.Done.Healed = rt.Now(), rt.Now(), true
		s.Done.Error = "skipped, because the previous " + s.Fault + " lasted too long"
		unchanged := func(node string) bool { return x.env.Version(node) == "" }
		if f, _ := Find(x.env.Faults, s.Fault); f.PerNode && ctx.Err() == nil && slices.ContainsFunc(x.env.Nodes(), unchanged) {
			x.fail(fmt.Errorf("%s never started, because the steps before it lasted until the end; use a longer --time", s.ID))
		}
		return
	}
	aimed, release, err := x.await(ctx, *s), func() {}, error(nil)
	if s.When != nil {
		waiting, cancel := rt.WithTimeout(ctx, x.latest-rt.Now())
		aimed, release, err = x.triggered(waiting, s, func() {})
		cancel()
		defer release()
	}
	active, since := x.inject(ctx, s, aimed, release, err)
	if active == nil {
		return
	}
	end := rt.Now() + s.For
	if planned := x.base + s.At + s.For; planned < x.latest {
		end = min(end, x.latest) // the fault may have started late
	}
	served := x.served()
	x.probe(ctx, s, active, end)
	x.sustain(ctx, s, active, end)
	x.linger(ctx, s, served)
	x.checkTraffic(context.WithoutCancel(ctx), s, since)
	x.heal(context.WithoutCancel(ctx), s, active)
	x.awaitGone(context.WithoutCancel(ctx), s, active)
}

// inject starts and records the fault of s, unless its trigger has failed with err. aimed is s with the
// targets that its trigger has chosen. The result is nil if the fault has not started.
func (x *executor) inject(
	ctx context.Context, s *Step, aimed Step, release func(), err error,
) (active Active, since time.Duration) {
	rt := x.env.Runtime
	x.acts(+1)
	x.event(s, history.Invoke, evidence.Start, nil)
	if err == nil {
		active, err = x.start(ctx, aimed)
	}
	s.Done.Start = rt.Now()
	since = s.Done.Start
	if err == nil && x.movable(aimed) {
		active, since, err = x.aim(ctx, s, active)
		s.Done.Start = rt.Now()
	}
	if f, _ := Find(x.env.Faults, s.Fault); !f.Calls {
		release()
	}
	if err != nil {
		x.cleanUp(ctx, s, err)
		return nil, since
	}
	s.Done.Targets = active.Targets()
	x.begin(s)
	x.event(s, history.OK, evidence.Start, nil)
	return active, since
}

// await waits for the cluster event s.After. For a single-node fault, it then targets the node
// where the event occurred, with probability 1/2.
func (x *executor) await(ctx context.Context, s Step) Step {
	m, ok := x.env.Cluster.(cluster.Moments)
	if s.After == "" || !ok {
		return s
	}
	node := m.Await(ctx, s.After, s.For)
	rng := rand.New(rand.NewPCG(s.Seed, momentStream))
	actsInNode := traits.Of(s.Fault + ":" + s.Arg).Any(traits.Disk | traits.Clock)
	hitsOneNode := actsInNode || traits.ChoiceOf(s.Arg).Has(traits.OneNode)
	if hitsOneNode && node != "" && len(s.Targets) == 0 {
		if followsEvent := rng.IntN(2) == 0; followsEvent {
			s.Targets = []string{node}
		}
	}
	// Wait for a short random time, so that the fault starts while other nodes react to the event.
	_ = x.env.Runtime.Sleep(ctx, time.Duration(math.Pow(float64(latestAfter), rng.Float64())))
	return s
}

// start injects the fault. It retries on failure, for example while other faults are in the way.
func (x *executor) start(ctx context.Context, s Step) (Active, error) {
	f, err := Find(x.env.Faults, s.Fault)
	if err != nil {
		return nil, err
	}
	rt := x.env.Runtime
	for {
		active, err := f.Start(ctx, x.env, s)
		if err == nil {
			return active, nil
		}
		// Revert the failed start first: the next attempt may choose other nodes.
		c, cancel := x.env.deadline(context.WithoutCancel(ctx))
		held := x.env.Release(c, s.ID)
		cancel()
		if held != nil || rt.Now()+skipPause > x.stepDeadline(&s) || rt.Sleep(ctx, skipPause) != nil {
			return nil, err
		}
	}
}

// cleanUp reverts a fault whose start has failed.
func (x *executor) cleanUp(ctx context.Context, s *Step, err error) {
	s.Done.Error = err.Error()
	x.event(s, history.Fail, evidence.Start, err)
	stuck := x.retry(context.WithoutCancel(ctx), func(c context.Context) error { return x.env.Release(c, s.ID) })
	x.acts(-1)
	s.Done.End, s.Done.Healed = x.env.Runtime.Now(), stuck == nil
	x.event(s, outcome(stuck == nil, stuck), evidence.Heal, stuck)
	if stuck != nil {
		x.fail(fmt.Errorf("cannot revert %s after its start failed: %w", s.ID, stuck))
	}
	skip, skipped := errors.AsType[*evidence.Skip](err)
	if skipped && s.Done.Healed { // a skipped step has no effects to wait for
		s.Done.Gone = evidence.Facts{Skipped: skip}.Into(nil)
		x.event(s, history.OK, evidence.Gone, nil)
		s.Done.Gone = nil // only the history keeps it
	}
	if !skipped && ctx.Err() == nil {
		x.fail(fmt.Errorf("cannot start %s: %w", s.ID, err))
	}
}

// probe polls until the fault has taken effect or the step's deadline has passed (see
// stepDeadline).
func (x *executor) probe(ctx context.Context, s *Step, active Active, end time.Duration) {
	rt := x.env.Runtime
	var err error
	for pause := probePause; ; pause = min(2*pause, pauseMax) {
		c, cancel := x.env.deadline(ctx)
		var bit bool
		var measured any
		bit, measured, err = active.Probe(c)
		cancel()
		if measured != nil {
			s.Done.Evidence = measured
		}
		s.Done.Bit = bit && err == nil
		if s.Done.Bit || ctx.Err() != nil || rt.Now()+pause > max(end, x.stepDeadline(s)) || rt.Sleep(ctx, pause) != nil {
			break
		}
	}
	s.Done.Evidence = evidence.JSON(s.Done.Evidence)
	if a, ok := active.(Aimed); ok && s.Done.Bit && !a.Relevant() {
		s.Done.Relevant = new(bool)
	}
	x.event(s, outcome(s.Done.Bit, err), evidence.Probe, err)
}

// sustain keeps the fault active until `end`, or until the event s.Until.
func (x *executor) sustain(ctx context.Context, s *Step, active Active, end time.Duration) {
	rt := x.env.Runtime
	ctx, stop := x.until(ctx, *s)
	defer stop()
	d, ok := active.(Driver)
	if !ok {
		_ = rt.Sleep(ctx, end-rt.Now())
		return
	}
	if err := d.Drive(ctx, end); err != nil && ctx.Err() == nil {
		s.Done.Error = err.Error()
		x.event(s, history.Info, evidence.Drive, err)
	}
}

// linger extends a fault until at least one operation has succeeded during it; otherwise the fault
// would test nothing. Faults that block operations themselves are not extended. linger gives up
// when the next fault of the same kind is due, or at the step's deadline.
func (x *executor) linger(ctx context.Context, s *Step, served int) {
	rt := x.env.Runtime
	for s.Done.Bit && x.env.Served != nil && x.served() == served && !x.env.disrupts(s.ID) {
		if x.hasSuccessor(s) || rt.Now()+pauseMax > x.stepDeadline(s) || rt.Sleep(ctx, pauseMax) != nil {
			return
		}
	}
	if f, _ := Find(x.env.Faults, s.Fault); f.PerNode {
		return // its later steps matter as much as this one
	}
	x.noteTested(s)
}

// noteTested notes that the fault of a step was exercised, if it has taken effect.
func (x *executor) noteTested(s *Step) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.tested[s.subject()] = x.tested[s.subject()] || s.Done.Bit
}

// served returns the number of successful operations so far.
func (x *executor) served() int {
	if x.env.Served == nil {
		return 0
	}
	return x.env.Served()
}

// heal reverts the fault.
func (x *executor) heal(ctx context.Context, s *Step, active Active) {
	rt := x.env.Runtime
	x.event(s, history.Invoke, evidence.Heal, nil)
	err := x.retry(ctx, active.Heal)
	if err != nil {
		err = errors.Join(err, x.env.Release(ctx, s.ID))
		x.fail(fmt.Errorf("cannot revert %s: %w", s.ID, err))
		s.Done.Error = err.Error()
	}
	x.env.unclaim(s.ID)
	x.acts(-1)
	s.Done.End = rt.Now()
	x.end(s)
	x.event(s, outcome(err == nil, err), evidence.Heal, err)
}

// retry calls f until it succeeds, at most healTries times.
func (x *executor) retry(ctx context.Context, f func(context.Context) error) error {
	var err error
	for try := range healTries {
		c, cancel := x.env.deadline(ctx)
		err = f(c)
		cancel()
		if err == nil || x.env.Runtime.Sleep(ctx, time.Duration(try+1)*probePause) != nil {
			break
		}
	}
	return err
}

// awaitGone polls until the effect of a reverted fault has ended. It times out after goneTimeout;
// the timer is reset while other faults are active.
func (x *executor) awaitGone(ctx context.Context, s *Step, active Active) {
	rt := x.env.Runtime
	end := rt.Now() + goneTimeout
	var err error
	for pause := probePause; ; pause = min(2*pause, pauseMax) {
		c, cancel := x.env.deadline(ctx)
		var healed bool
		healed, s.Done.Gone, err = active.Gone(c)
		cancel()
		s.Done.Healed = healed && err == nil
		if x.acts(0) > 0 {
			end = rt.Now() + goneTimeout
		}
		if s.Done.Healed || rt.Now()+pause > end || rt.Sleep(ctx, pause) != nil {
			break
		}
	}
	s.Done.Gone = evidence.JSON(s.Done.Gone)
	if !s.Done.Healed {
		x.fail(fmt.Errorf("%s still has an effect %v after it was reverted: %s", s.ID, goneTimeout, words(s.Done.Gone, err)))
	}
	x.event(s, outcome(s.Done.Healed, err), evidence.Gone, err)
}

func words(measured any, err error) string {
	if err != nil {
		return err.Error()
	}
	b, err := json.Marshal(measured)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// outcome maps the result of a probe to an event type: OK for true, Fail for false, and Info for an
// error.
func outcome(yes bool, err error) history.Type {
	switch {
	case yes:
		return history.OK
	case err != nil:
		return history.Info
	default:
		return history.Fail
	}
}
