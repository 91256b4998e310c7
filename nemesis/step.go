package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
)

// This file executes one step of a schedule: it starts the fault, measures it, reverts it, and measures again.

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
