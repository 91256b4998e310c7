package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

const (
	// refusedFor is how long a partition lasts at least if it was to reset connections, and the kernel cannot abort
	// them. A node then loses a connection only when it sends. TCP first repeats a dropped packet after 0.2 s and
	// after 0.6 s, and the usual heartbeats are not rarer.
	refusedFor = time.Second
	// droppedFor is the same for an interruption among local processes, which must miss a heartbeat to feel it.
	droppedFor = 200 * time.Millisecond
)

// CutAndReset is like Cut, but also resets the connections over the links. Where that is not possible,
// it returns the reason. It still cuts the links, and refuses their packets if it can.
func (e *Env) CutAndReset(ctx context.Context, id string, links []cluster.Link) (whyNot string, _ error) {
	refusal := e.resets(ctx)
	if refusal != nil {
		whyNot = refusal.Error()
	}
	if refusal != nil && !errors.Is(refusal, cluster.ErrNoAborts) {
		return whyNot, e.Cut(ctx, id, links)
	}
	return whyNot, with(ctx, e, resetting, func(ctx context.Context, r cluster.Resetter) error {
		e.held.note(e.held.cuts, id, links)
		return r.CutAndReset(ctx, id, links)
	})
}

const resetting = "reset connections"

func (e *Env) resets(ctx context.Context) error {
	return with(ctx, e, resetting, func(ctx context.Context, r cluster.Resetter) error { return r.Resets(ctx) })
}

// awaitNotice waits until the nodes have had time to notice a partition that could not reset their connections.
// A round may end a partition at once, since a reset is noticed at once.
func (i *Injection) awaitNotice(ctx context.Context) {
	env, least := i.x.env, refusedFor
	switch _, hasConnections := env.Cluster.(cluster.Resetter); {
	case !hasConnections && i.step.When != nil && i.step.Fault == "partition":
		least = droppedFor
	case !hasConnections, i.step.Opts["connections"] != "reset", env.resets(ctx) == nil:
		return
	}
	_ = env.Runtime.Sleep(ctx, i.since+least-env.Runtime.Now()) // if ctx ends, the fault is reverted at once
}

// resetAtMessage reports whether a partition has reset the connection whose message has triggered it. The node has
// felt that, even if it sends nothing more before the partition ends.
func (e *Env) resetAtMessage(ctx context.Context, s *Step) bool {
	atMessage := s.When != nil && s.When.Message > 0
	if !atMessage || s.Opts["connections"] != "reset" {
		return false
	}
	isolated := s.Arg == "" && slices.Equal(s.Done.Targets, []string{s.When.Node})
	return isolated && e.resets(ctx) == nil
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
