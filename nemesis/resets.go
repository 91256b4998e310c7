package nemesis

import (
	"context"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/cluster"
)

// CutAndReset is like Cut, but also resets the connections over the links. Where that is not possible,
// it only cuts the links, and returns the reason.
func (e *Env) CutAndReset(ctx context.Context, id string, links []cluster.Link) (whyNot string, _ error) {
	const capability = "reset connections"
	refusal := with(ctx, e, capability, func(ctx context.Context, r cluster.Resetter) error {
		return r.Resets(ctx)
	})
	if refusal != nil {
		return refusal.Error(), e.Cut(ctx, id, links)
	}
	return "", with(ctx, e, capability, func(ctx context.Context, r cluster.Resetter) error {
		e.held.note(e.held.cuts, id, links)
		return r.CutAndReset(ctx, id, links)
	})
}

// checkMessage returns an error if the fields for a message between nodes do not fit together.
func (t *Trigger) checkMessage() error {
	const portMax = 65535
	switch {
	case t.Message == 0 && (t.Half || t.Port != 0):
		return errors.New("half and port need message")
	case t.Message < 0 || t.Port < 0 || t.Port > portMax:
		return fmt.Errorf("message %d, port %d: expected a positive number, and a TCP port", t.Message, t.Port)
	case t.Message > 0 && (t.Node == "" || t.Node == "followers" || t.Count > 0 || t.Delay != ""):
		return errors.New("message needs one node, and has no count or delay, as in {node: n1, message: 4}")
	}
	return nil
}

// messageWords describes a trigger at a message between nodes.
func (t *Trigger) messageWords() string {
	text := fmt.Sprintf("after message %d of a new connection", t.Message)
	if t.Half {
		text = fmt.Sprintf("within message %d of a new connection", t.Message)
	}
	if t.Port != 0 {
		text += fmt.Sprint(" to port ", t.Port)
	}
	return text
}

// awaitMessage sets a trap for a message, and waits until it springs. The node is then cut off until
// release is called, so that no later message arrives before the fault.
func (x *executor) awaitMessage(ctx context.Context, s Step, armed func()) (e event, release func(), err error) {
	release = func() {}
	traps, ok := x.env.Cluster.(cluster.MessageTraps)
	if !ok {
		return e, release, Skip(s, cluster.Missing(x.env.Cluster, "stop at a message between nodes").Error())
	}
	if e.nodes, err = x.observed(ctx, s); err != nil {
		return e, release, err
	}
	id, always := s.ID+"-trap", context.WithoutCancel(ctx)
	release = func() { x.fail(x.env.Mend(always, id)) }
	trap := cluster.MessageTrap{Count: s.When.Message, Half: s.When.Half, Port: s.When.Port}
	if err := traps.TrapMessage(ctx, id, e.nodes[0], trap); err != nil {
		return e, release, Skip(s, err.Error())
	}
	armed()
	for {
		ended := x.env.Runtime.Sleep(ctx, eventPause)
		e.what, err = traps.Trapped(always, id, e.nodes[0]) // it may have sprung in the last moment
		if e.what != "" || err != nil {
			return e, release, err
		}
		if ended != nil {
			return e, release, ended
		}
	}
}
