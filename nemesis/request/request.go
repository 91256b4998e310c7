// Package request implements the fault that strikes one request of a client, or its reply. A trigger
// chooses the message (see nemesis.Trigger).
package request

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
)

// Fault returns the fault "request".
func Fault() nemesis.Fault {
	return nemesis.Fault{
		Name:   "request",
		Doc:    "one request or reply is held or lost, or its client fails there; needs a schedule with a trigger",
		Method: "The client's connections pass through a relay of faultline, which stops the message",
		Args: []nemesis.Arg{
			{Name: nemesis.HoldMessage, Doc: "it arrives when the fault is reverted, even if its sender has given up"},
			{Name: nemesis.LoseMessage, Doc: "it is lost, and its connection is silent until the revert resets it"},
			{Name: nemesis.ResetConnection, Doc: "it is lost, and its connection is reset at once"},
			{Name: nemesis.KillSender, Doc: "its client is killed (SIGKILL)"},
			{Name: nemesis.PauseSender, Doc: "its client is paused (SIGSTOP)"},
			{Name: nemesis.CutSender, Doc: "its client is cut off from all nodes, so that its session ends"},
			{Name: nemesis.DelayMessage, Doc: "like hold, but other calls of gRPC overtake a request, so that its session lives on"},
			{Name: nemesis.CancelCall, Doc: "like hold, and the caller gives up: the context of its operation ends"},
		},
		Color: "#d67195", Programs: true, Requests: true,
		Start: start,
	}
}

func start(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	if env.Requests == nil {
		return nil, errors.New("request needs a trigger at a request")
	}
	s := strike{env.Requests, step.ID}
	if err := env.Requests.Strike(ctx, step.ID, step.Arg); err != nil {
		return nil, errors.Join(err, s.Heal(ctx))
	}
	return s, nil
}

// strike implements nemesis.Active.
type strike struct {
	requests nemesis.Requests
	id       string
}

func (strike) Targets() []string { return []string{cluster.Clients} }

func (s strike) Probe(context.Context) (bool, any, error) {
	inEffect, evidence := s.requests.Struck(s.id)
	return inEffect, evidence, nil
}

func (s strike) Heal(ctx context.Context) error { return s.requests.Revert(ctx, s.id) }

func (s strike) Gone(context.Context) (bool, any, error) {
	inEffect, evidence := s.requests.Struck(s.id)
	return !inEffect, evidence, nil
}
