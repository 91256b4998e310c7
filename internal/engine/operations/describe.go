package operations

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/explore"
	"github.com/faultline-dev/faultline/internal/engine/gate"
	"github.com/faultline-dev/faultline/rundir"
)

// stepAt returns the position of a request among a client's steps, or -1.
func stepAt(steps []gate.Step, at explore.Position) int {
	return slices.IndexFunc(steps, func(s gate.Step) bool { return s.At == at })
}

// Describe returns a text such as "After login, A calls visit and B calls logout; A's SET is held while B runs".
func Describe(c Case) string {
	var prepare []string
	for _, s := range streaks(c.Scenario.Prepare) {
		if s.times > 1 {
			s.f += fmt.Sprintf(" (%d times)", s.times)
		}
		prepare = append(prepare, s.f)
	}
	text := "A calls " + c.Scenario.A
	if c.Scenario.B != "" {
		text += " and B calls " + c.Scenario.B
	}
	if prepare != nil {
		text = "After " + phrase.List(prepare) + ", " + text
	}
	parts := []string{text}
	for _, d := range c.Schedule {
		parts = append(parts, d.Words())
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
	if found && step.Writes() && d.Action == explore.Expire && a.Anomaly == serial.MissingExpiry {
		return step.Request
	}
	return a.played.LateWrite(a.played.Taken)
}

// Fix says how to avoid the bug of an attempt.
func (a Attempt) Fix() string {
	expired := a.Schedule.Count(explore.Expire) > 0
	switch {
	case a.Anomaly == serial.MissingExpiry:
		return "Give the key its expiry in the same step that can create it: with SET … EX, in MULTI, or in a script."
	case a.Anomaly == serial.PartialOperation:
		return "Make the writes one atomic step, such as a transaction or a script. If a repetition completes the " +
			"operation and its callers do repeat it, declare it as retried."
	case a.Anomaly == serial.WrongOutcome:
		return "Pass the error on to the caller, or repeat the request until it succeeds. After a broken connection, " +
			"do not assume that the request has had no effect."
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
	case len(a.Schedule) == 0:
		return "The invariant fails although the operations ran one after the other. Check their logic, and the " +
			"invariant."
	}
	return "Let no other client get between the requests: use one conditional write, a transaction that locks " +
		"what it reads, WATCH, or a script."
}

const (
	// roundsShown is how many requests of one shape a diagram shows before it only counts them.
	roundsShown = 3
	// linesMax limits a diagram.
	linesMax = 200
)

// continues reports whether a line can belong to the same loop as the line before it.
func continues(before, line rundir.Exchange) bool {
	return before.Client == line.Client && line.Fault == "" && (before.Outcome == "") == (line.Outcome == "")
}

// Exchanges returns the diagram of a proof, with the table of its results. Loops are folded.
func (p Proof) Exchanges() (all []rundir.Exchange) {
	if p.played == nil {
		return nil
	}
	// streak has the lines since the last other event, by the shapes of their requests or by their operations.
	streak := map[string][]int{}
	for _, e := range p.played.transcript {
		line := rundir.Exchange{At: e.Time, Node: e.Store, Request: e.Request, Reply: e.Reply}
		line.Outcome, line.Fault = e.Outcome, e.Note
		if e.Client != gate.NoClient {
			line.Client = string(rune('A' + e.Client))
		}
		if e.Late && e.Note == "" {
			line.Late, line.Fault = true, "arrives now"
		}
		if len(all) > 0 && !continues(all[len(all)-1], line) {
			clear(streak)
		}
		operation, _, _ := strings.Cut(e.Outcome, " ")
		alike := e.Access.Shape + operation
		shown := streak[alike]
		same := slices.IndexFunc(shown, func(i int) bool {
			return all[i].Request == line.Request && all[i].Reply == line.Reply && all[i].Outcome == line.Outcome
		})
		switch {
		case same >= 0:
			all[shown[same]].Repeats++
		case len(shown) == roundsShown:
			all[shown[roundsShown-1]].Repeats++
		case len(all) < linesMax:
			if line.Fault == "" {
				streak[alike] = append(shown, len(all))
			}
			all = append(all, line)
		}
	}
	for _, row := range p.Table {
		all = append(all, rundir.Exchange{Comparison: row})
	}
	return all
}
