package operations

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// setupJobs is how many jobs a setup may create. A recovery works off these, and one for each earlier call.
const setupJobs = 5

// recoveryRounds lets a timer first mark a job as suspect, and only the next time hand it out again.
const recoveryRounds = 2

// promisesRecovery reports whether the program has declared that it repairs later what a case's fault leaves. Such a
// case always ends with the recovery: without it, a lost job would look like one that has not begun.
func (t *Tester) promisesRecovery(c Case) bool {
	return slices.ContainsFunc(c.Schedule, func(d interleave.Decision) bool {
		if d.Action == interleave.Switch || d.Action == interleave.Expire {
			return false
		}
		f := c.Scenario.Operation(d.At.Client)
		return t.Program.Recovery != "" && t.writers[f] || slices.Contains(t.Program.AtLeastOnce, f)
	})
}

// tryRecovery calls the recovery once, so that the gate has seen its scripts before time first passes.
func (t *Tester) tryRecovery(ctx context.Context) error {
	if t.Program.Recovery == "" {
		return nil
	}
	recovery := serial.Call{Role: serial.Later, Client: serial.C, F: t.Program.Recovery}
	if _, err := t.runSerially(ctx, calls{observe: []serial.Call{recovery}}, 0); !errors.Is(err, errHangs) {
		return err
	}
	return nil
}

// letRecover lets the claims of a failed worker expire, and C finish the work. Serial runs end in the same way, so
// a lost job still shows. What these calls return does not matter.
func (r *run) letRecover(ctx context.Context, c serial.Call) (serial.Outcome, string) {
	r.passTime(ctx, shortWait)
	for round := 0; round < recoveryRounds && r.Program.Recovery != ""; round++ {
		outcome, text := r.callProgram(ctx, serial.Call{Client: serial.C, F: r.Program.Recovery})
		if outcome != serial.Returned {
			r.fail(badinput.Errorf("the recovery of the client program fails: %s", text))
			return outcome, text
		}
		r.passTime(ctx, shortWait) // a queue may delay the next attempt
	}
	// These values differ from those of all other calls.
	value := int64(2 * prepareMax)
	for range c.Value + setupJobs {
		for _, f := range r.Program.AtLeastOnce {
			value++
			if outcome, text := r.callProgram(ctx, serial.Call{Client: serial.C, F: f, Value: value}); r.err != nil {
				return outcome, text
			}
			r.gate.AwaitQuiet(ctx)
		}
	}
	r.gate.Note(gate.Entry{Client: gate.NoClient, Note: "C has recovered what it could"})
	return serial.Returned, "null"
}

// declarationFor returns sentences on the one declaration with which an attempt would pass, or "".
func (t *Tester) declarationFor(ctx context.Context, a Attempt) (string, error) {
	if a.Hangs || a.Limitation != "" {
		return "", nil
	}
	faulted, hasFault := a.played.ops.Faulted()
	if observer := a.Scenario.B; !hasFault && t.Program.Observes(observer) && !t.plainWriters[observer] {
		const text = "If users may see a state in between, such as a job that is running, let %s count only at the " +
			"end: @faultline.observer(final=True), or \"final\" in the other helpers."
		return fmt.Sprintf(text, observer), nil
	}
	if a.Scenario.Recovers && t.Program.Recovery == "" && a.Anomaly != serial.PartialOperation {
		return "If a job only stays claimed, and a timer of yours hands it out again, declare the timer's function: " +
			"@faultline.recovery, or \"recovery\" in the other helpers.", nil
	}
	if !hasFault || a.Anomaly != serial.PartialOperation || t.hangers[faulted.F] || a.Schedule.Cancels() {
		return "", nil
	}
	declared, known := t.Program, t.scenarios
	defer func() { t.Program, t.scenarios = declared, known }()
	t.Program.AtLeastOnce = append(slices.Clip(declared.AtLeastOnce), faulted.F)
	t.scenarios = map[string]*knowledge{}
	a.Scenario.Recovers = true
	if again, err := t.tryOnce(ctx, a.Case); err != nil || !again.Passed() {
		return "", err
	}
	const text = "Later calls of %s repair this. If it runs again and again by itself, as the worker of a queue does, " +
		"declare that: @faultline.operation(at_least_once=True), or \"atLeastOnce\" in the other helpers."
	return fmt.Sprintf(text, faulted.F), nil
}
