package intercept

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/nemesis"
)

// deliveryWait limits how long a revert waits for its message to arrive. Another fault may block it.
const deliveryWait = time.Second

// Strike implements nemesis.Requests.
func (x *Interceptor) Strike(ctx context.Context, id, action string) error {
	t := x.trap(id)
	x.announce(t, action)
	undo, err := x.apply(ctx, t, action)
	x.mu.Lock()
	defer x.mu.Unlock()
	t.undo = undo
	if undo == nil && err == nil { // a client without a connection feels no reset, however long a scenario waits
		t.Over, t.To = true, x.config.Now()
	}
	t.taken = holds(action) || action == nemesis.LoseMessage
	return err
}

func holds(action string) bool {
	return action == nemesis.HoldMessage || action == nemesis.DelayMessage || action == nemesis.CancelCall
}

// apply starts an action. undo is nil if it had no effect.
func (x *Interceptor) apply(ctx context.Context, t *trap, action string) (undo func() error, err error) {
	clients, worker := x.config.Clients, t.entry.Worker
	g := clients.Gateway(worker)
	then := func() {}
	switch action {
	case nemesis.HoldMessage:
		then = t.catch.Deliver
	case nemesis.DelayMessage:
		t.catch.SetAside()
		then = t.catch.Deliver
	case nemesis.CancelCall:
		then, err = t.catch.Deliver, clients.Cancel(ctx, worker)
	case nemesis.LoseMessage:
		t.catch.Mute()
		then = t.catch.Reset
	case nemesis.ResetConnection:
		if t.catch != nil {
			t.catch.Reset()
		} else if g.Reset() == 0 {
			return nil, nil
		}
	case nemesis.KillSender:
		err = clients.Kill(worker)
	case nemesis.PauseSender:
		return clients.Pause(ctx, worker)
	case nemesis.CutSender:
		g.Cut(true)
		then = func() { g.Cut(false) }
	}
	return func() error { then(); return nil }, err
}

// announce adds an action to the transcript.
func (x *Interceptor) announce(t *trap, action string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	message, client := "the request", Name(t.entry.Worker)
	if t.entry.Kind == wire.Push {
		message = "the message"
	} else if t.Step.When.Reply != "" {
		message = "the reply"
	}
	note := map[string]string{
		nemesis.HoldMessage:     message + " is held",
		nemesis.DelayMessage:    message + " is held",
		nemesis.CancelCall:      message + " is held, and the caller gives up",
		nemesis.LoseMessage:     message + " is lost",
		nemesis.ResetConnection: message + " is lost in a reset",
		nemesis.KillSender:      client + " is killed",
		nemesis.PauseSender:     client + " is paused",
		nemesis.CutSender:       client + " is cut off",
	}[action]
	if t.catch != nil {
		t.entry.Note = note
		return
	}
	if action == nemesis.ResetConnection {
		note = client + "'s connections are reset"
	}
	x.record(&Entry{Worker: t.entry.Worker, Note: note + " while it holds the lock"})
}

// Struck implements nemesis.Requests. An action on a message begins while the relay has it, and its effect
// has ended when the relay has delivered or dropped it.
func (x *Interceptor) Struck(id string) (inEffect bool, evidence any) {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.trap(id)
	facts := map[string]any{"client": Name(t.entry.Worker)}
	if sharers := x.config.Sharers; sharers != nil && len(sharers(t.entry.Worker)) > 1 {
		facts["shared_by"] = sharers(t.entry.Worker)
	}
	inEffect = t.undo != nil
	if inEffect && t.Step.Arg == nemesis.CutSender {
		return x.config.Clients.Gateway(t.entry.Worker).Blocked(), facts
	}
	if t.catch == nil {
		return inEffect, facts
	}
	facts["request"] = t.entry.Text
	select {
	case <-t.catch.Done():
		return inEffect, facts
	default:
		return true, facts
	}
}

// Revert implements nemesis.Requests.
func (x *Interceptor) Revert(ctx context.Context, id string) error {
	t := x.trap(id)
	defer t.reverted.fire()
	x.mu.Lock()
	undo := t.undo
	if undo != nil {
		x.announceEnd(t)
	}
	x.mu.Unlock()
	if undo == nil {
		return nil
	}
	if err := undo(); err != nil {
		return err
	}
	if t.catch != nil {
		select {
		case <-t.catch.Done():
		case <-ctx.Done():
		case <-time.After(deliveryWait):
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	t.undo = nil
	return nil
}

func (x *Interceptor) announceEnd(t *trap) {
	after := fmt.Sprintf(" after %v", (x.config.Now() - t.From).Round(time.Millisecond))
	e := &Entry{Worker: t.entry.Worker}
	request := t.Step.When.Request != ""
	switch action := t.Step.Arg; {
	case action == nemesis.PauseSender:
		e.Note = Name(e.Worker) + " continues" + after
	case request && (holds(action) || action == nemesis.CutSender):
		e.Message, e.Node, e.Note = t.entry.Message, t.entry.Node, "arrives"+after
		t.entry.arrival, e.late = e, true
	case holds(action):
		e.Note = "the held reply arrives" + after
	case action == nemesis.CutSender:
		e.Note = Name(e.Worker) + " reaches the nodes again" + after
	default:
		return
	}
	x.record(e)
}
