package operations

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/explore"
	"github.com/faultline-dev/faultline/internal/engine/gate"
)

// playsMax is how often a case is played until its clients follow it. Their requests can vary, and so can the speed of
// the machine.
const playsMax = 3

// morePatience is added to the usual duration of the operations if one of them was only slow, and seemed to wait.
const morePatience = 200 * time.Millisecond

// An Attempt is a case that was played and judged.
type Attempt struct {
	Case
	serial.Judgement

	Trace explore.Trace
	// Unreached is set if the case is undecided only because the program has not sent a request of its schedule, and
	// Hangs if an operation has not returned.
	Unreached, Hangs bool

	played *playback
}

// knowledge is what the serial runs of one scenario have shown.
type knowledge struct {
	calls calls
	spec  serial.Spec
	// runs has all of them if keeps is set.
	runs  []serial.Run
	keeps bool
	// killed has runs in which A has died before a request.
	killed map[explore.Position][]serial.Run
}

// learn performs a serial run with this order of the tested calls.
func (t *Tester) learn(ctx context.Context, k *knowledge, order []serial.Call, pause time.Duration) error {
	r, err := t.runSerially(ctx, calls{k.calls.prepare, order, k.calls.observe}, pause)
	if err != nil {
		return err
	}
	k.spec.Learn(r.ops)
	if k.keeps {
		k.runs = append(k.runs, r.ops)
	}
	return nil
}

// learnAll performs each serial order that could explain a run once more.
func (t *Tester) learnAll(ctx context.Context, k *knowledge, r serial.Run, pause time.Duration) error {
	for _, order := range serial.Orders(r) {
		if err := t.learn(ctx, k, order, pause); err != nil {
			return err
		}
	}
	return nil
}

func (t *Tester) noteMasks(s *serial.Spec) {
	for _, m := range s.Masks() {
		if !slices.Contains(t.masks, m) {
			t.masks = append(t.masks, m)
		}
	}
}

// Try plays a case once, and compares it with the serial runs. An anomaly is only a suspicion until Prove confirms it.
func (t *Tester) Try(ctx context.Context, c Case) (Attempt, error) {
	a, err := t.tryWith(ctx, c, t.knowledgeOf(c.Scenario))
	if err == nil && a.Undecided != "" && !a.Unreached && !a.Hangs {
		// One odd serial run, for example at the end of a time window, must not spoil all cases of its scenario.
		delete(t.scenarios, c.Scenario.String())
		return t.tryWith(ctx, c, t.knowledgeOf(c.Scenario))
	}
	return a, err
}

func (t *Tester) knowledgeOf(s Scenario) *knowledge {
	k := t.scenarios[s.String()]
	if k == nil {
		k = &knowledge{calls: t.callsOf(s), killed: map[explore.Position][]serial.Run{}}
		t.scenarios[s.String()] = k
	}
	return k
}

func (t *Tester) tryWith(ctx context.Context, c Case, k *knowledge) (Attempt, error) {
	a, err := t.attempt(ctx, c, pace{})
	if err != nil || a.Undecided != "" {
		return a, err
	}
	if len(c.Schedule) == 0 && !a.played.Waited[explore.A] { // it was a serial run
		k.spec.Learn(a.played.ops)
	}
	err = t.judge(ctx, &a, k)
	t.noteMasks(&k.spec)
	return a.unlessHanging(err)
}

// unlessHanging turns the error of an operation that hangs into an attempt without a verdict.
func (a Attempt) unlessHanging(err error) (Attempt, error) {
	if errors.Is(err, errHangs) {
		a.Judgement, a.Hangs = serial.Judgement{Undecided: err.Error()}, true
		return a, nil
	}
	return a, err
}

// attempt plays a case until its clients follow it, and leaves them fit for the next run. It does not judge it.
func (t *Tester) attempt(ctx context.Context, c Case, pace pace) (a Attempt, _ error) {
	a.Case = c
	var habits []gate.Habits
	for _, call := range t.callsOf(c.Scenario).tested {
		alone, err := t.study(ctx, c.Scenario.Prepare, call.F)
		if err != nil {
			return a, err
		}
		if alone == nil {
			return a.unlessHanging(fmt.Errorf("%s %w even when it ran alone", call.F, errHangs))
		}
		habits = append(habits, gate.Habits{Duration: alone.tested, Counts: t.counts[call.F]})
	}
	for play := 1; play <= playsMax; play++ {
		p, err := t.play(ctx, c, habits, pace)
		if err == nil {
			err = t.recover(ctx, p)
		}
		if err != nil {
			return a.unlessHanging(err)
		}
		a.played, a.Trace, a.Unreached = p, p.Trace, !p.Followed && !p.TimedOut
		switch {
		case p.TimedOut:
			a.Undecided = "a client gave up on a request that was held while the other client ran; " +
				"give the drivers timeouts that are longer than an operation"
		case !p.Followed:
			a.Undecided = "the program has not sent the request that this schedule holds back or interrupts; " +
				"if you have changed its code, check it with a new hunt"
		case p.Hasty && play < playsMax: // the machine may have been busy
			for i := range habits {
				habits[i].Duration += morePatience
			}
		default:
			a.Undecided = ""
			return a, nil
		}
	}
	return a, nil
}

// recover makes sure that a client which has met a fault or an error works as before. Many programs keep a broken
// connection or an aborted transaction, and every later run would go wrong.
func (t *Tester) recover(ctx context.Context, p *playback) error {
	for _, op := range p.ops.Tested() {
		if op.Client > serial.B || t.remembers {
			continue
		}
		troubled := op.Fault != "" || p.TimedOut || op.Outcome != serial.Returned && len(p.Schedule) > 0
		if !troubled {
			continue
		}
		works, err := t.worksAsBefore(ctx, p.Scenario.Prepare, op.Call)
		if err == nil && !works {
			t.programs[op.Client] = nil
			if err = t.pool.Kill(op.Client); err == nil {
				_, err = t.worksAsBefore(ctx, p.Scenario.Prepare, op.Call)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// worksAsBefore lets a client perform an operation alone. It gets two tries, since some drivers notice a broken
// connection only when they use it. That also warms a new program up, whose first requests are often unusual.
func (t *Tester) worksAsBefore(ctx context.Context, prepare []string, c serial.Call) (bool, error) {
	usual := t.studied(prepare, c.F)
	again := t.callsOf(usual.Scenario)
	again.tested[0].Client = c.Client
	for range 2 {
		r, err := t.runSerially(ctx, again, 0)
		switch {
		case errors.Is(err, errHangs):
			return false, nil
		case err != nil:
			return false, err
		case sketch(r.ops) == sketch(usual.ops):
			return true, nil
		}
	}
	return false, nil
}

// judge compares an attempt with as few serial runs as possible. Before it reports an anomaly, it repeats them all. A
// clock that has moved since the earlier ones is then masked.
func (t *Tester) judge(ctx context.Context, a *Attempt, k *knowledge) error {
	wanted := 1
	if len(t.masks) > 0 {
		wanted = 2
	}
	for _, order := range serial.Orders(a.played.ops) {
		if k.spec.Repetitions(order) >= wanted {
			continue
		}
		if k.spec.Check(a.played.ops).Passed() {
			return nil
		}
		for k.spec.Repetitions(order) < wanted {
			if err := t.learn(ctx, k, order, 0); err != nil {
				return err
			}
		}
	}
	if k.spec.Check(a.played.ops).Passed() {
		return nil
	}
	if err := t.learnAll(ctx, k, a.played.ops, 0); err != nil {
		return err
	}
	if k.spec.Check(a.played.ops).Anomaly == serial.PartialOperation {
		if err := t.markTwoStores(ctx, a.played); err != nil {
			return err
		}
	}
	a.Judgement = k.spec.Check(a.played.ops)
	if a.Anomaly != "" && a.Scenario.B != "" && t.shortestLease > 0 && a.played.tested >= t.shortestLease {
		why := fmt.Sprintf("the run took %v, so a lease of %v may have ended while its holder was held; "+
			"use longer leases",
			a.played.tested.Round(time.Millisecond), t.shortestLease)
		a.Judgement = serial.Judgement{Undecided: why}
	}
	return nil
}

// Notes returns sentences on how the program's results were compared, and on what the tester had to do for that.
func (t *Tester) Notes() (masks []serial.Mask, notes []string) {
	if t.remembers {
		notes = append(notes, "The program remembers earlier runs, so each run had to start it again. "+
			"The search is much faster if the program keeps in memory only what belongs to the given key.")
	}
	if t.setup != nil {
		notes = append(notes, "The setup is slow or creates tables, so it was called once, "+
			"and its data were restored for each run.")
	}
	if t.gate.Background() {
		notes = append(notes, "The program has traffic between its operations. "+
			"Faultline does not reorder that traffic.")
	}
	return t.masks, notes
}
