package operations

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/search/schedules/gate"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
)

// Time passes without waiting: keys expire, stored times move back, and the program moves its own clock.

const (
	// shortWait outlasts the usual holds and leases, but not the time for which queues keep their jobs.
	shortWait = 2 * time.Hour
	// longWait outlasts a yearly subscription.
	longWait = 400 * 24 * time.Hour
)

// The entries of Scenario.Prepare that stand for these waits.
const (
	hoursPass  = "+2h"
	yearPasses = "+400d"
)

// waitOf returns the time that an entry of Scenario.Prepare lets pass, or 0 for an operation.
func waitOf(entry string) time.Duration {
	return map[string]time.Duration{hoursPass: shortWait, yearPasses: longWait}[entry]
}

func waitWords(wait time.Duration) string {
	return map[time.Duration]string{shortWait: "two hours", longWait: "400 days"}[wait]
}

// passTime reports whether the time can have made a difference.
func (r *run) passTime(ctx context.Context, wait time.Duration) (matters bool) {
	r.gate.Note(gate.Entry{Client: gate.NoClient, Note: waitWords(wait) + " pass"})
	for _, k := range r.keys(ctx) {
		if 0 < k.TTL && k.TTL <= wait {
			r.fail(k.expire(ctx))
			matters = true
		}
	}
	r.fail(each(ctx, r.stores, "age the data", func(ctx context.Context, store appdata.Dated) error {
		aged, err := store.Age(ctx, wait)
		matters = matters || aged
		return err
	}))
	r.fail(r.setClocks(ctx, r.clockAhead+wait))
	return matters || r.Program.Clock != ""
}

// setClocks tells all running instances by how much their clocks are ahead.
func (r *run) setClocks(ctx context.Context, ahead time.Duration) error {
	if r.Program.Clock == "" || ahead == r.clockAhead {
		return nil
	}
	r.clockAhead = ahead
	for client, running := range r.running {
		if !running {
			continue
		}
		answer, err := r.ask(ctx, serial.Call{Client: client, F: r.Program.Clock, Value: int64(ahead.Seconds())})
		if err != nil {
			return err
		}
		if answer.Type != "ok" {
			return badinput.Errorf("the client program cannot set its clock: %s", answer.Error)
		}
	}
	return nil
}

// addOldStates adds the states in which the operations behave in a new way after some time.
func (t *Tester) addOldStates(ctx context.Context, states [][]string) ([][]string, error) {
	seen := map[string]bool{"": true}
	for _, prepare := range states {
		signature, err := t.studyState(ctx, prepare)
		if err != nil {
			return nil, err
		}
		seen[signature] = true
	}
	for _, prepare := range slices.Clone(states) {
		for _, wait := range []string{hoursPass, yearPasses} {
			signature, err := t.studyOldState(ctx, prepare, wait)
			if err != nil {
				return nil, err
			}
			if !seen[signature] {
				seen[signature], states = true, append(states, append(slices.Clip(prepare), wait))
			}
		}
	}
	return states, nil
}

// studyOldState is studyState after a wait. It returns "" if that state is not worth testing.
func (t *Tester) studyOldState(ctx context.Context, prepare []string, wait string) (string, error) {
	r, err := t.runSerially(ctx, calls{prepare: t.callsOf(Scenario{Prepare: prepare}).prepare}, 0)
	if err != nil {
		return "", err
	}
	if !r.passTime(ctx, waitOf(wait)) || r.err != nil {
		return "", r.err
	}
	old, hanging := append(slices.Clip(prepare), wait), t.hanging
	signature, err := t.studyState(ctx, old)
	t.hanging = hanging
	for _, f := range t.Program.Operations {
		// Times in numbers and texts have not moved, so these data may be ones that the program could never have.
		if p := t.studied(old, f); err == nil && !t.waiters[f] && (p == nil || p.ops.BreaksInvariant()) {
			t.note("Not tested: some data that are %s old, since the invariant fails or %s hangs with them.",
				waitWords(waitOf(wait)), f)
			return "", nil
		}
	}
	return signature, err
}
