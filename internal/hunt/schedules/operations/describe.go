package operations

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// stepAt returns the position of a request among a client's steps, or -1.
func stepAt(steps []gate.Step, at interleave.Position) int {
	return slices.IndexFunc(steps, func(s gate.Step) bool { return s.At == at })
}

// Describe returns a text such as "After login, A calls visit and B calls logout; A's SET is held while B runs".
func Describe(c Case) string {
	var prepare []string
	for _, s := range streaks(c.Scenario.Prepare) {
		if wait := waitOf(s.f); wait > 0 {
			s.f = waitWords(wait)
		}
		if s.times > 1 {
			s.f += fmt.Sprintf(" (%d times)", s.times)
		}
		prepare = append(prepare, s.f)
	}
	var calls []string
	for client, f := range c.Scenario.Tested() {
		calls = append(calls, fmt.Sprintf("%c calls %s", 'A'+client, f))
	}
	text := phrase.List(calls)
	if c.Scenario.TwoKeys {
		text += " with another key"
	}
	if prepare != nil {
		text = "After " + phrase.List(prepare) + ", " + text
	}
	parts := []string{text}
	for i, d := range c.Schedule {
		target := interleave.Partner(d.At.Client)
		if c.Scenario.C != "" && c.Schedule[:i].Count(interleave.Switch) == 1 {
			target = interleave.C
		}
		parts = append(parts, d.WordsBeside(target))
	}
	if first := c.Scenario.First; first != "" {
		parts = append(parts, "later each operation runs once more, first "+first)
	} else if c.Scenario.Again {
		parts = append(parts, "later each operation runs once more")
	}
	if c.Scenario.Recovers {
		parts = append(parts, "later the program recovers")
	}
	return strings.Join(parts, "; ")
}

// Damage returns the request that has done the damage, or "" if no single one has. The case must come from Simplify.
func (a Attempt) Damage() string {
	if a.Anomaly == serial.RepeatedRequest {
		return a.played.resent
	}
	if len(a.played.Taken) != 1 || a.Limitation != "" || a.Anomaly == serial.UnexpectedError || a.Hangs {
		return ""
	}
	d := a.played.Taken[0]
	step, _, found := a.played.StepAt(d.At)
	if found && step.Writes() && d.Action == interleave.Expire && a.Anomaly == serial.MissingExpiry {
		return step.Request
	}
	return a.played.LateWrite(a.played.Taken)
}

func waits(c serial.Call) bool { return c.Waits }

func isRetry(op serial.Op) bool { return op.Role == serial.Retry }

// Fix says how to avoid the bug of an attempt.
func (a Attempt) Fix() string {
	expired := a.Schedule.Count(interleave.Expire) > 0
	switch {
	case a.Anomaly == serial.MissingExpiry:
		return "Give the key its expiry in the same step that can create it: with SET … EX, in MULTI, or in a script."
	case a.Schedule.Cancels():
		return search.FixAfterCancel
	case a.Anomaly == serial.PartialOperation && a.Scenario.Recovers:
		return "Hours later, the work is still half done. Hand out again what a failed worker has claimed. " +
			"If a timer does that, declare its function as the recovery."
	case a.Anomaly == serial.PartialOperation && slices.ContainsFunc(a.played.ops, isRetry):
		return "The operation is declared as retried, but its retry does not complete it. Make the writes one " +
			"atomic step, such as a transaction or a script, or let the retry finish what has begun."
	case a.Anomaly == serial.PartialOperation:
		return "Make the writes one atomic step, such as a transaction or a script. If a repetition completes the " +
			"operation and its callers do repeat it, declare it as retried. For the worker of a queue, declare " +
			"instead that it runs at least once, and the recovery that hands its jobs out again."
	case a.Anomaly == serial.WrongOutcome:
		return "Pass the error on to the caller, or repeat the request until it succeeds. After a broken connection, " +
			"do not assume that the request has had no effect."
	case a.Anomaly == serial.HangingOperation && slices.ContainsFunc(a.played.ops.Calls(), waits):
		return "The waiter has missed its wake-up. Let it subscribe or set its watch first, then look at the state " +
			"again, and only then sleep. Let the other operation change the state before it sends its message."
	case a.Anomaly == serial.HangingOperation:
		return "Release each lock on every path, and give it an expiry. If the operation is meant to wait, " +
			"limit the wait and raise Refused. If it is only slow, raise --opt timeout."
	case a.Anomaly == serial.RepeatedRequest && a.played.resent == "":
		return "The operation is declared as retried, but its retry takes effect again. Store an id of the call " +
			"in the same atomic step as its effect, and skip a call whose id is known."
	case a.Anomaly == serial.RepeatedRequest:
		return "The store had executed the request, and your code or its driver has sent it again. Many drivers do " +
			"that by default. Turn their retries off, or let the store recognize a repetition, for example by " +
			"an id."
	case expired:
		return "A key can expire between any two requests. Use one atomic step, or handle the key that is gone."
	case a.Anomaly == serial.UnexpectedError:
		return "Handle the conflict, for example by trying again. If the error is an honest refusal without any " +
			"effect, such as a serialization failure or a lock that is taken, raise Refused for it."
	case a.Schedule.Faults() > 0:
		return "The invariant must also hold after a fault. Make the writes one atomic step, or order them " +
			"so that each one keeps the invariant."
	case a.Scenario.C != "":
		return "The code copes with one other client, but not with two. If it tries again after a conflict, " +
			"do so until it succeeds, or raise Refused in the end."
	case slices.ContainsFunc(a.Schedule, func(d interleave.Decision) bool { return d.AtCommit }):
		return "Two statements can run at once, and neither sees what the other has not committed. Add a unique " +
			"constraint, lock a row that both need, or use the isolation level serializable."
	case len(a.Schedule) == 0:
		return "The invariant fails although the operations ran one after the other. Check their logic, and the " +
			"invariant."
	case len(storeChanges(a.played.Steps[interleave.A])) > 0 && a.heldAtCache():
		return "No transaction spans the cache and the database. Invalidate the cache after the commit, and fill it " +
			"only if no write has come in between, for example by a version."
	}
	return "Let no other client get between the requests: use one conditional write, a transaction that locks " +
		"what it reads, WATCH, or a script."
}

// heldAtCache reports whether the attempt's first switch has held a write to the cache.
func (a Attempt) heldAtCache() bool {
	if len(a.played.Taken) == 0 {
		return false
	}
	step, _, _ := a.played.StepAt(a.played.Taken[0].At)
	return isCache(step) && step.Writes()
}
