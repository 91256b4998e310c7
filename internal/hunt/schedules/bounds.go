package schedules

import (
	"slices"

	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// A bound is a stage of the search: all schedules with so many switches and faults.
type bound int

// The bounds, in the order in which they are tried. Kills come late, since each needs a new program.
const (
	noSwitch bound = iota
	oneSwitch
	oneLoss
	oneCancel
	oneExpiry
	oneKill
	// similarState has the schedules of the bounds above, from the states that look like one of theirs.
	similarState
	thirdClient
	switchAndFault
	twoSwitches
	switchAndKill
	boundCount
)

// required reports whether a valid verdict needs all schedules of the bound. Nearly all known bugs need only one
// switch or one fault.
func (b bound) required() bool { return b <= oneKill }

func (b bound) String() string {
	return [...]string{
		"no switch", "one switch", "one lost request or reply", "one caller that gives up", "one expiry", "one kill",
		"one switch or fault from a similar state", "a third client",
		"one switch and a loss or an expiry", "two switches", "one switch and a kill",
	}[b]
}

// roundsMax limits the requests of one shape in one operation that get decisions beyond the required
// bounds. More are the rounds of a loop.
const roundsMax = 8

// boundOf returns the bound to which a case belongs.
func boundOf(c operations.Case) (_ bound, wanted bool) {
	s := c.Schedule
	switches, faults, kills := s.Count(interleave.Switch), s.Faults(), s.Count(interleave.Kill)
	switch {
	case len(s) == 0:
		return noSwitch, true
	case s[0].At.Client == interleave.B, faults > 1, switches+faults > 2: // in the first case, B runs alone after A
		return 0, false
	case c.Scenario.C != "":
		return thirdClient, true
	case faults == 0:
		return map[int]bound{1: oneSwitch, 2: twoSwitches}[switches], true
	case c.Scenario.B != "" && kills > 0:
		return switchAndKill, true
	case c.Scenario.B != "":
		return switchAndFault, true
	case kills > 0:
		return oneKill, true
	case s.Cancels():
		return oneCancel, true
	case s.Count(interleave.Expire) > 0:
		return oneExpiry, true
	}
	return oneLoss, true
}

// inLoop reports whether a case has a decision in a late round of a loop.
func inLoop(c operations.Case) bool {
	return slices.ContainsFunc(c.Schedule, func(d interleave.Decision) bool { return d.At.Count > roundsMax })
}

// Table is the name of the table with a row for each situation.
const Table = "situations"

// The situations. Each case is in one of them.
const (
	serialRow  = "operations run one after the other"
	overlapRow = "two operations overlap"
	lossRow    = "a request or reply is lost"
	cancelRow  = "a caller gives up"
	expiryRow  = "a key expires between two requests"
	killRow    = "a client dies"
	// backgroundRow has no cases, and is shown only for programs that are in this situation.
	backgroundRow = "writes outside of operations"
)

// row returns the situation of the cases of a required bound.
func (b bound) row() string {
	return [...]string{serialRow, overlapRow, lossRow, cancelRow, expiryRow, killRow}[b]
}

// situation returns the row of a case, and what an anomaly in it needs.
func situation(c operations.Case) (row, needs string) {
	s := c.Schedule
	switch {
	case c.Scenario.C != "":
		return overlapRow, "three clients"
	case s.Count(interleave.Kill) > 0:
		row, needs = killRow, "a client that dies"
	case s.Count(interleave.Expire) > 0:
		row, needs = expiryRow, "a key that expires"
	case s.Cancels():
		row, needs = cancelRow, "a caller that gives up"
	case s.Count(interleave.LoseReply) > 0:
		row, needs = lossRow, "a lost reply"
	case s.Count(interleave.LoseRequest) > 0:
		row, needs = lossRow, "a lost request"
	case len(s) > 0:
		return overlapRow, "two clients"
	default:
		return serialRow, "no fault"
	}
	if s.Count(interleave.Switch) > 0 {
		needs = "two clients and " + needs
	}
	return row, needs
}
