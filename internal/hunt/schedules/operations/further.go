package operations

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// This file has what a case that has passed says about further cases.

func (p *playback) conflictsWithB(s gate.Step) bool {
	return slices.ContainsFunc(p.Steps[interleave.B], s.Conflicts)
}

// conflictingSwitches returns the options of a run without a switch that most likely show a race: they hold a
// write of A after A has already touched data that B uses.
func (p *playback) conflictingSwitches() (all []interleave.Decision) {
	if len(p.Schedule) > 0 {
		return nil
	}
	for _, d := range p.Options {
		if d.Action != interleave.Switch {
			continue
		}
		held, before, _ := p.StepAt(d.At)
		if held.Writes() && p.conflictsWithB(held) && (d.AtCommit || slices.ContainsFunc(before, p.conflictsWithB)) {
			all = append(all, d)
		}
	}
	return all
}

// passedSwitch returns the position of A's held step, if an attempt has passed with one switch before a request.
func (a Attempt) passedSwitch() (held int, ok bool) {
	if !a.Passed() || a.played == nil || len(a.Schedule) != 1 || len(a.played.Taken) != 1 {
		return 0, false
	}
	d := a.played.Taken[0]
	held = stepAt(a.played.Steps[interleave.A], d.At)
	return held, d.Action == interleave.Switch && !d.AtCommit && held >= 0
}

// EqualSwitches returns the later switches that are certain to end like the only switch of an attempt, since none
// of A's requests in between conflicts with one of B. It leaves out the last of these, so that A also reads its
// clock before B in one play.
func (t *Tester) EqualSwitches(a Attempt) (all []interleave.Decision) {
	held, ok := a.passedSwitch()
	if !ok || slices.Contains(a.played.Waited[:], true) || t.choicesOf(a.Scenario) > 0 || a.played.Notified {
		return nil
	}
	// Work in the background may depend on the order, unless it only keeps its subscriptions.
	if slices.ContainsFunc(t.gate.Outside(), func(e gate.Entry) bool { return !e.Access.ReadOnly || !e.Access.Waits }) {
		return nil
	}
	steps := a.played.Steps[interleave.A]
	for i := held; i < len(steps)-1 && !a.played.conflictsWithB(steps[i]); i++ {
		if i > held {
			all = append(all, a.played.decisionAt(steps[i].At, interleave.Switch))
		}
	}
	return all
}

// WithThirdClient returns the cases that add a switch to C after the only switch of an attempt. In retries, C
// does to A's second try what B has done to its first.
func (t *Tester) WithThirdClient(a Attempt) (retries, others []Case) {
	held, ok := a.passedSwitch()
	s := a.Scenario
	alone := t.studied(s.Prepare, s.A)
	if !ok || held == 0 || alone == nil || slices.ContainsFunc(s.Tested(), t.Program.Observes) {
		return nil, nil
	}
	ofA, ofB := a.played.Steps[interleave.A], a.played.Steps[interleave.B]
	for _, step := range slices.Concat(ofA[held+1:], ofB[min(1, len(ofB)):]) {
		schedule := append(slices.Clip(a.Schedule), a.played.decisionAt(step.At, interleave.Switch))
		unusual := step.At.Client == interleave.A && stepAt(alone.Steps[interleave.A], step.At) < 0
		for _, s.C = range t.Program.Operations {
			switch {
			case !t.writers[s.C] || t.hangers[s.C] || t.Program.Observes(s.C):
			case unusual && s.C == s.B:
				retries = append(retries, Case{Scenario: s, Schedule: schedule})
			default:
				others = append(others, Case{Scenario: s, Schedule: schedule})
			}
		}
	}
	return retries, others
}

// followCancel searches on from an attempt of A alone that has passed. To an attempt without a fault, it adds the
// decisions at which the caller can give up. If the caller has given up, it plays the case again with further calls,
// and returns that attempt if it shows an anomaly.
func (t *Tester) followCancel(ctx context.Context, a Attempt) (Attempt, error) {
	if len(a.Schedule) == 0 {
		first, err := t.attempt(ctx, a.Case, pace{offersCancel: true})
		for _, d := range first.Trace.Options {
			if d.Action.Cancels() {
				a.Trace.Options = append(a.Trace.Options, d)
			}
		}
		return a, err
	}
	if !a.Schedule.Cancels() || a.Unreached {
		return a, nil
	}
	longer := a.Case
	longer.Scenario.Again = true
	again, err := t.tryOnce(ctx, longer)
	// Many drivers close the connection when a caller gives up. So A may fail later, but must not return wrong results.
	failsLater := func(op serial.Op) bool {
		return op.Role == serial.Later && op.Client == serial.A && op.Outcome == serial.Raised
	}
	if err != nil || again.Anomaly == "" || !again.Hangs && slices.ContainsFunc(again.played.ops, failsLater) {
		return a, err
	}
	return again, nil
}
