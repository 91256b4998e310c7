package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

const (
	// playsMax is how often a case is played until its clients follow it. Their requests can vary, and so can
	// the speed of the machine.
	playsMax = 3
	// rarePlaysMax replaces playsMax for a single decision, which a valid verdict needs. It nearly always
	// reaches a request that is sent in a quarter of the runs.
	rarePlaysMax = 20
)

// morePatience is added to the usual duration of the operations if one of them was only slow, and seemed to wait.
const morePatience = 200 * time.Millisecond

const notReached = "the program has not sent the request that this schedule holds back or interrupts; " +
	"if you have changed its code, check it with a new hunt"

// An Attempt is a case that was played and judged.
type Attempt struct {
	Case
	serial.Judgement

	Trace interleave.Trace
	// Unreached is set if the program has not sent a request of the schedule. If that request is incidental, the run is
	// still judged, but its pass does not test the case. Hangs is set if an operation has not returned.
	Unreached, Hangs bool

	// Cause is set if there is an anomaly. Doubt says how faultline itself may have caused that, or is "".
	Cause Cause
	Doubt string

	played *playback
}

// knowledge is what the serial runs of one scenario have shown.
type knowledge struct {
	calls calls
	spec  serial.Spec
	since time.Time
	// simplified has the attempts that Simplify has made, by their schedules.
	simplified map[string]Attempt
	// data has what the latest serial runs of each order have left in the stores.
	data map[string][]serial.Data
	// killed has runs in which A has died before a request.
	killed map[interleave.Position][]serial.Run
}

// learn performs a serial run with this order of the tested calls.
func (t *Tester) learn(ctx context.Context, k *knowledge, order []serial.Call, pause time.Duration) error {
	inOrder := k.calls
	inOrder.tested = order
	r, err := t.runSerially(ctx, inOrder, pause)
	if err != nil {
		return err
	}
	k.spec.Learn(r.ops)
	k.learnData(order, r.data)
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

// Try plays a case, and compares it with the serial runs. An anomaly is only a suspicion until Prove confirms it.
func (t *Tester) Try(ctx context.Context, c Case) (Attempt, error) {
	c.Scenario.Recovers = c.Scenario.Recovers || t.promisesRecovery(c)
	if t.comparesData(c) && t.choicesOf(c.Scenario) > 0 { // data that vary by chance can hide any damage
		c.Scenario.Again = true
	}
	a, err := t.tryOnce(ctx, c)
	options := a.Trace.Options
	for play := 1; play < t.playsFor(c) && err == nil && a.Passed(); play++ {
		a, err = t.tryOnce(ctx, a.Case)
		options = withOptions(options, a.Trace.Options)
	}
	if a.Trace.Options = options; t.hasWaiter(c.Scenario) {
		a.Trace.Options = onlySwitches(options)
	}
	if err != nil || !a.Passed() {
		return a, err
	}
	if t.Program.Cancels && c.Scenario.B == "" && !c.Scenario.Again {
		return t.followCancel(ctx, a)
	}
	a.Trace.Urgent = a.played.conflictingSwitches()
	if len(c.Schedule) == 0 || c.Scenario.Again || a.Unreached || !t.comparesData(c) {
		return a, nil
	}
	return t.followDamage(ctx, a)
}

func (t *Tester) tryOnce(ctx context.Context, c Case) (Attempt, error) {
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
	// The times in old serial runs could explain a time that is wrong.
	if k == nil || len(t.masks) > 0 && time.Since(k.since) > 2*serial.ClockSlack {
		k = &knowledge{calls: t.callsOf(s), since: time.Now()}
		k.calls.readsData, k.data = !s.Again && t.comparesData(Case{Scenario: s}), map[string][]serial.Data{}
		k.simplified, k.killed = map[string]Attempt{}, map[interleave.Position][]serial.Run{}
		t.scenarios[s.String()] = k
	}
	return k
}

func (t *Tester) tryWith(ctx context.Context, c Case, k *knowledge) (Attempt, error) {
	a, err := t.attempt(ctx, c, pace{})
	if err != nil || a.Undecided != "" {
		return a, err
	}
	if len(c.Schedule) == 0 && !a.Hangs && !a.played.Waited[interleave.A] { // it was a serial run
		k.spec.Learn(a.played.ops)
		k.learnData(a.played.ops.Tested().Calls(), a.played.data)
	}
	err = t.judge(ctx, &a, k)
	t.noteMasks(&k.spec)
	a.Cause = t.causeOf(a, &k.spec)
	return a.unlessHanging(err)
}

// unlessHanging turns the error of a serial run that hangs into an attempt without a verdict. That order
// of the operations is a case of its own, which reports the hang.
func (a Attempt) unlessHanging(err error) (Attempt, error) {
	if errors.Is(err, errHangs) {
		a.Judgement, a.Hangs = serial.Judgement{Undecided: err.Error()}, true
		return a, nil
	}
	return a, err
}

// habitsIn returns what the operations of a scenario do when they run alone.
func (t *Tester) habitsIn(ctx context.Context, s Scenario) (all []gate.Habits, _ error) {
	for _, call := range t.callsOf(s).tested {
		alone, err := t.study(ctx, s.Prepare, call.F)
		if err != nil {
			return nil, err
		}
		habits := gate.Habits{Counts: t.counts[call.F]}
		if alone != nil {
			habits.Duration = alone.tested
		}
		all = append(all, habits)
	}
	return all, nil
}

// attempt plays a case until its clients follow it, and leaves them fit for the next run. It does not judge it.
func (t *Tester) attempt(ctx context.Context, c Case, pace pace) (Attempt, error) {
	habits, err := t.habitsIn(ctx, c.Scenario)
	if err != nil {
		return Attempt{Case: c}, err
	}
	for play := 1; ; play++ {
		a, err := t.playOnce(ctx, c, habits, pace)
		if err != nil || a.Hangs {
			return a, err
		}
		single := len(c.Schedule) == 1
		switch {
		case a.Unreached && (play < playsMax || single && play < rarePlaysMax):
			c.Schedule = c.Schedule.ByPlace()
		case a.Unreached && single && c.Schedule[0].Incidental:
			// Drivers send such requests when they connect, or on a timer. The run is judged as it was.
			t.note("Not tried: switches and faults at a read or a background request (%s) "+
				"that did not come again in %d runs.",
				interleave.Command(c.Schedule[0].At.Shape), rarePlaysMax)
			a.Undecided = ""
			return a, nil
		case play >= playsMax, !a.played.TimedOut && (!a.played.Hasty || t.hasWaiter(c.Scenario)):
			return a, nil
		case a.played.Hasty: // the machine may have been busy
			for i := range habits {
				habits[i].Duration += morePatience
			}
		}
	}
}

func (t *Tester) playOnce(ctx context.Context, c Case, habits []gate.Habits, pace pace) (Attempt, error) {
	p, err := t.play(ctx, c, habits, pace)
	if p == nil {
		return Attempt{Case: c}, err
	}
	a := Attempt{Case: c, played: p}
	if op, hangs := p.ops.Hanging(); hangs && errors.Is(err, errHangs) {
		a.Hangs = true
		if t.waiters[op.F] && !t.lostWakeUp(p, op) || op.Role == serial.Recover {
			a.Undecided = err.Error() + "; if it is meant to wait, limit the wait and raise Refused"
		}
		return a, t.endPrograms()
	}
	if err != nil {
		return a, err
	}
	a.Trace, a.Unreached = p.Trace, !p.Followed && !p.TimedOut
	switch {
	case p.TimedOut:
		a.Undecided = "a client gave up on a request that was held while the other client ran; " +
			"give the drivers timeouts that are longer than an operation"
	case !p.Followed:
		a.Undecided = notReached
	}
	return a, t.recover(ctx, p)
}

// recover makes sure that a client which has met a fault or an error works as before. Many programs keep a broken
// connection or an aborted transaction, and every later run would go wrong.
func (t *Tester) recover(ctx context.Context, p *playback) error {
	for _, op := range p.ops.Tested() {
		if op.Role == serial.Retry || op.Role == serial.Expire || t.remembers {
			continue
		}
		troubled := op.Fault != "" || p.TimedOut || op.Outcome != serial.Returned && len(p.Schedule) > 0
		if !troubled {
			continue
		}
		works, err := t.worksAsBefore(ctx, p.Scenario.Prepare, op.Call)
		if err == nil && !works {
			if err = t.endProgram(op.Client); err == nil {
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
	if usual == nil {
		return false, nil
	}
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
	if a.Hangs {
		a.Judgement = k.spec.Check(a.played.ops)
		return nil
	}
	explained := func() bool { return k.spec.Check(a.played.ops).Passed() && t.newlyReordered(a, k) == nil }
	wanted := 1
	if len(t.masks) > 0 {
		wanted = 2
	}
	for _, order := range likeliestFirst(a.played.ops) {
		for k.spec.Repetitions(order) < wanted {
			if explained() {
				return nil
			}
			if err := t.learn(ctx, k, order, 0); err != nil {
				return err
			}
		}
	}
	if explained() {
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
	if a.Passed() {
		t.reordered = append(t.reordered, t.newlyReordered(a, k)...)
	}
	if a.Anomaly != "" && a.Scenario.B != "" && t.shortestLease > 0 && a.played.tested >= t.shortestLease {
		const doubt = "the run took %v, so a lease of %v may have ended while its holder was held; use longer leases"
		a.Doubt = fmt.Sprintf(doubt, a.played.tested.Round(time.Millisecond), t.shortestLease)
	}
	if a.Anomaly != "" && a.played.unmoved != nil && a.Scenario.Recovers {
		a.Doubt = "the recovery may have come too early, since no time has passed for " + a.played.unmoved[0]
	}
	return nil
}

// likeliestFirst returns the serial orders that can explain a run, and first that in which its calls have returned.
func likeliestFirst(r serial.Run) [][]serial.Call {
	returned := slices.DeleteFunc(r.Tested(), func(op serial.Op) bool { return op.Outcome == serial.Raised })
	slices.SortFunc(returned, func(a, b serial.Op) int { return cmp.Compare(a.End, b.End) })
	if len(returned) > 0 && returned[0].Waits {
		return serial.Orders(r)
	}
	return slices.Insert(serial.Orders(r), 0, returned.Calls())
}

// newlyReordered returns the operations of which an attempt is the first to show a list in another order.
func (t *Tester) newlyReordered(a *Attempt, k *knowledge) (names []string) {
	for _, f := range k.spec.Reordered(a.played.ops) {
		if !slices.Contains(t.reordered, f) {
			names = append(names, f)
		}
	}
	return names
}

// note adds a sentence to the result, once.
func (t *Tester) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(t.notes, text) {
		t.notes = append(t.notes, text)
	}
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
	for _, f := range t.reordered {
		notes = append(notes, fmt.Sprintf("%s returned a list in an order that no serial run gave. "+
			"If the order matters, declare %[1]s as ordered, and the hunt will fail for it.", f))
	}
	return t.masks, append(notes, t.notes...)
}
