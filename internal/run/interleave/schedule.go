// Package interleave enumerates the ways in which the requests of a few clients can interleave and fail.
//
// Without any decision, the client A performs its whole operation, and then B. A schedule lists the deviations from
// that. Play follows a schedule, and returns the decisions that could have been added to it. An Explorer collects
// these, and so reaches every schedule within its bounds exactly once.
//
// The package has no clock, socket or goroutine. Package gate connects it to real clients.
package interleave

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// The clients whose requests interleave.
const (
	A = 0
	B = 1
	C = 2
	// ClientsMax is their number. Most scenarios have no C.
	ClientsMax = 3
)

// An Action is what happens to a request that a client has sent.
type Action string

const (
	// Deliver passes the request on. It is the default, so no schedule lists it.
	Deliver Action = "deliver"
	// Switch keeps the request back, and lets another client run: the next one that has not begun, if any.
	Switch Action = "switch"
	// LoseRequest breaks the connection before the store gets the request.
	LoseRequest Action = "lose-request"
	// LoseReply breaks the connection after the store has executed the request.
	LoseReply Action = "lose-reply"
	// CancelRequest lets the caller give up before the store gets the request. The request then arrives.
	CancelRequest Action = "cancel-request"
	// CancelReply lets the caller give up after the store has executed the request. The reply then arrives.
	CancelReply Action = "cancel-reply"
	// Kill ends the client before the store gets the request.
	Kill Action = "kill"
	// Expire lets a key expire just before the request arrives.
	Expire Action = "expire"
)

// Cancels reports whether the action lets a caller give up.
func (a Action) Cancels() bool { return a == CancelRequest || a == CancelReply }

// holdCommit stands for a switch with AtCommit in the text of a schedule.
const holdCommit = "hold-commit"

// A Position identifies a request in different runs of the same operations. A plain number would not, because
// drivers send additional requests when they reconnect or prepare a statement.
type Position struct {
	Client int
	// Shape is the request without its keys and values.
	Shape string
	// Count is 1 for the client's first request with this shape, 2 for the second, and so on.
	Count int
}

// Command returns a shape without the hash that tells statements and scripts apart, such as "UPDATE".
func Command(shape string) string {
	command, _, _ := strings.Cut(shape, "-")
	return command
}

// AnyText returns the shape that stands for all statements or scripts with the same command, such as
// "UPDATE-*". It finds a request whose text differs in each run.
func AnyText(shape string) string {
	if command := Command(shape); command != shape {
		return command + "-*"
	}
	return shape
}

// A Decision is an action at a request.
type Decision struct {
	Action Action
	At     Position
	// Key is the key that expires. It is "" for the other actions.
	Key string
	// Place counts the request among all with the shape AnyText. It is 0 if that is not known, or if the
	// shape has no hash.
	Place int
	// AtCommit is set for a switch that lets its statement run, and holds only the commit.
	AtCommit bool
	// Incidental is set if the request certainly only reads, or belongs to work in the background.
	Incidental bool
}

// A Schedule lists decisions in the order in which they happen.
type Schedule []Decision

// ByPlace returns the same schedule for requests whose texts vary.
func (s Schedule) ByPlace() Schedule {
	s = slices.Clone(s)
	for i, d := range s {
		if d.Place > 0 {
			s[i].At.Shape, s[i].At.Count = AnyText(d.At.Shape), d.Place
		}
	}
	return s
}

// Count returns the number of decisions with one of the actions.
func (s Schedule) Count(actions ...Action) (n int) {
	for _, d := range s {
		if slices.Contains(actions, d.Action) {
			n++
		}
	}
	return n
}

// Cancels reports whether a caller gives up in the schedule.
func (s Schedule) Cancels() bool { return s.Count(CancelRequest, CancelReply) > 0 }

// Faults returns the number of decisions that are no switches.
func (s Schedule) Faults() int { return len(s) - s.Count(Switch) }

// String returns a text such as "switch at A SET 1, expire count:k at B INCR 2", which ParseSchedule reads.
func (s Schedule) String() string {
	var decisions []string
	for _, d := range s {
		action := string(d.Action)
		if d.Action == Expire {
			action += " " + Escape(d.Key)
		} else if d.AtCommit {
			action = holdCommit
		}
		decision := fmt.Sprintf("%s at %c %s %d", action, 'A'+d.At.Client, Escape(d.At.Shape), d.At.Count)
		decisions = append(decisions, decision)
	}
	return strings.Join(decisions, ", ")
}

// Escape turns a name into one word without separators. url.PathUnescape reverses it.
func Escape(name string) string {
	if !strings.ContainsAny(name, "% ,;|") { // a replacer is slow to build
		return name
	}
	return strings.NewReplacer("%", "%25", " ", "%20", ",", "%2C", ";", "%3B", "|", "%7C").Replace(name)
}

// ParseSchedule reads what Schedule.String returns.
func ParseSchedule(text string) (s Schedule, _ error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		d, ok := parseDecision(strings.Fields(part))
		if !ok {
			return nil, fmt.Errorf(`%.80q is no decision; expected a text like "switch at A SET 1", `+
				`with switch, hold-commit, lose-request, lose-reply, cancel-request, cancel-reply, kill or "expire KEY"`, strings.TrimSpace(part))
		}
		s = append(s, d)
	}
	return s, nil
}

func parseDecision(words []string) (d Decision, ok bool) {
	at := len(words) - len([]string{"at", "client", "shape", "count"})
	if at < 1 || words[at] != "at" {
		return d, false
	}
	var keyErr, shapeErr, countErr error
	d.Action = Action(words[0])
	switch {
	case at == 1 && d.Action == holdCommit:
		d.Action, d.AtCommit = Switch, true
	case at == 2 && d.Action == Expire:
		d.Key, keyErr = url.PathUnescape(words[1])
	case at != 1 || !slices.Contains([]Action{Switch, LoseRequest, LoseReply, CancelRequest, CancelReply, Kill}, d.Action):
		return d, false
	}
	d.At.Client = slices.Index([]string{"A", "B", "C"}, words[at+1])
	d.At.Shape, shapeErr = url.PathUnescape(words[at+2])
	d.At.Count, countErr = strconv.Atoi(words[at+3])
	return d, keyErr == nil && shapeErr == nil && countErr == nil && d.At.Client >= 0 && d.At.Count > 0
}

// Shorter returns the schedule without each of its decisions.
func (s Schedule) Shorter() (all []Schedule) {
	for i := range s {
		all = append(all, slices.Concat(s[:i], s[i+1:]))
	}
	return all
}
