package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// Values of the fields of a Trigger at a client's request.
const (
	// AnyRequest as Request or Reply matches all names.
	AnyRequest = "*"
	// Handshake as Reply matches the replies that a new connection gets before its first request.
	Handshake = "handshake"
	// InBackground as Op means heartbeats, pushes, and requests between two operations.
	InBackground = "background"
	// RivalDone means that another client has finished an operation on the same key.
	RivalDone = "done"
	// RivalHolds means that another client has acquired the same lock.
	RivalHolds = "holds"
	// RivalLeft means that another client has acquired the same lock, and has released it again.
	RivalLeft = "left"
)

// Variants of the fault "request", and actions of Requests.Strike.
const (
	HoldMessage     = "hold"
	DelayMessage    = "delay"
	LoseMessage     = "lose"
	ResetConnection = "reset"
	KillSender      = "kill-client"
	PauseSender     = "pause-client"
	CutSender       = "cut-client"
	CancelCall      = "cancel"
)

// Requests stops single messages between the clients and the nodes. Each id is that of a step.
type Requests interface {
	// Await returns when the event t has happened, with its node and its message. The message then waits.
	Await(ctx context.Context, id string, t Trigger) (node, message string, err error)
	// Continue lets the message go on, unless Strike has taken it.
	Continue(id string)
	// Strike applies an action to the waiting message or to its client.
	Strike(ctx context.Context, id, action string) error
	// Struck measures whether the action is in effect.
	Struck(id string) (inEffect bool, evidence any)
	// AwaitEnd returns at the event t.Rival or t.Returned.
	AwaitEnd(ctx context.Context, id string, t Trigger) error
	// Revert ends the action. A second call does nothing.
	Revert(ctx context.Context, id string) error
}

// AtClient reports whether the trigger fires at a request, a reply or a holder. It is false for nil.
func (t *Trigger) AtClient() bool { return t != nil && (t.Request != "" || t.Reply != "" || t.Holder) }

func (t *Trigger) endsRequest() bool { return t != nil && (t.Rival != "" || t.Returned) }

// AtHandshake reports whether the trigger fires at a reply in a handshake. It is false for nil.
func (t *Trigger) AtHandshake() bool { return t != nil && t.Reply == Handshake }

// NeedsRequests reports whether a run must see the requests of its clients.
func (p Plan) NeedsRequests() bool {
	return p.Scenario != "" || slices.ContainsFunc(p.Steps, func(s Step) bool { return s.When.AtClient() })
}

// requestWords describes a trigger at a client.
func (t *Trigger) requestWords() string {
	switch {
	case t.Holder:
		return "before a holder writes"
	case t.Rival == RivalHolds:
		return "when another client holds the lock"
	case t.Rival == RivalLeft:
		return "when another client has taken and released the lock"
	case t.Rival != "":
		return "when another client is done"
	case t.Returned:
		return "when the operation has returned"
	}
	name := cmp.Or(t.Request, t.Reply)
	if name == AnyRequest {
		name = "a request"
	}
	if t.Reply != "" {
		name = "the reply to " + name
	}
	switch t.Op {
	case "":
		return "at " + name
	case InBackground:
		return "at " + name + " in the background"
	}
	return "at " + name + " in " + t.Op
}

// checkRequests returns an error if a step uses the triggers at clients wrongly.
func (s Step) checkRequests(f Fault) error {
	switch when := s.When; {
	case f.Requests && (!when.AtClient() || when.Delay != "" || len(s.Targets) > 0 || s.Arg == ""):
		return fmt.Errorf("%s acts on one request of a client: use it in a schedule, without targets and delay, "+
			`like {fault: "request:hold", when: {request: DEL, op: release}, for: 3s}`, f.Name)
	case f.Requests && when.Holder && slices.Contains([]string{HoldMessage, DelayMessage, LoseMessage, CancelCall}, s.Arg):
		return fmt.Errorf("when: %s needs request or reply, not holder", s.Spec())
	case when.endsRequest():
		return errors.New(`when: rival and returned belong in "until"`)
	case when != nil && when.Op != "" && when.Request == "" && when.Reply == "":
		return errors.New("when: op needs request or reply")
	case s.Until.endsRequest() && !when.AtClient():
		return errors.New("until: rival and returned need a step that starts at a request, a reply or a holder")
	case s.Until != nil && !slices.Contains([]string{"", RivalDone, RivalHolds, RivalLeft}, s.Until.Rival):
		return fmt.Errorf("until: rival %q: expected done, holds or left", s.Until.Rival)
	}
	return nil
}

// awaitRequest waits until a client's message has been stopped.
func (x *executor) awaitRequest(ctx context.Context, s Step) (e event, release func(), err error) {
	requests := x.env.Requests
	if requests == nil {
		return e, func() {}, errors.New("this run cannot see the requests of its clients")
	}
	node, message, err := requests.Await(ctx, s.ID, *s.When)
	if e.what = message; node != "" {
		e.nodes = []string{node}
	}
	return e, func() { requests.Continue(s.ID) }, err
}

// awaitUntil waits for the event that ends a step.
func (x *executor) awaitUntil(ctx context.Context, s Step) error {
	if s.Until.endsRequest() {
		return x.env.Requests.AwaitEnd(ctx, s.ID, *s.Until)
	}
	_, err := x.awaitStep(ctx, s, s.Until)
	return err
}
