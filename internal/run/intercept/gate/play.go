package gate

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// A Setup says what the clients of a Play do.
type Setup struct {
	// Clients has an entry for A, and for B and C if they take part.
	Clients []Client
	// Stores acts on the stores. If it is nil, no key expires, and only silence shows that a client is blocked.
	Stores Stores
	// KillsAnywhere also offers a kill before a client has written anything.
	KillsAnywhere bool
	// Pause is the time before each step.
	Pause time.Duration
}

// A Client is a program that performs one operation.
type Client struct {
	// Perform performs the operation, within a time limit. failed is set if it has ended with an error.
	Perform func() (failed bool)
	// Kill ends the program, so that Perform returns.
	Kill func()
	// Cancel lets the caller of the operation give up. If it is nil, no schedule can do that.
	Cancel func()
	// Usual is the operation when it runs alone.
	Usual Habits
}

// Habits are what tells an operation that waits from one that is only long.
type Habits struct {
	Duration time.Duration
	// Counts has the most requests of each shape, also of those that explore.AnyText returns.
	Counts map[string]int
	// AnyCount is the most requests of a shape that Counts lacks.
	AnyCount int
}

// most returns how many requests of a shape are no sign of a loop.
func (h Habits) most(shape string) int { return max(1, h.AnyCount, h.Counts[shape]) }

// Stores is what a Play needs to know about the stores, and to do to them.
type Stores interface {
	// Blocked reports whether a session of PostgreSQL waits for a lock.
	Blocked(backend uint32) bool
	// Expirable returns the keys that could expire now. Expire lets one of them expire, and reports whether it has.
	Expirable() []string
	Expire(key string) bool
	// Rested is called when a client has got as far as it can by itself.
	Rested(client int, s Standing)
}

// A Standing says where a client has come to rest.
type Standing struct {
	// Faulted is set if one of its requests has had a fault. LostReply is set if its latest request has lost its reply.
	Faulted, LostReply bool
	// Retrying is set if it keeps repeating a request whose reply was lost. Ended is set if its operation has ended.
	Retrying, Ended bool
}

// A Step is a batch of requests that a schedule has decided on.
type Step struct {
	At interleave.Position
	// Store and Request are those of its first request.
	Store, Request string
	// Further has its other requests, as in a pipeline.
	Further  []string
	ReadOnly bool
	// Keys has all keys that it touches, or is nil if they are not known.
	Keys []string
	// Action is Deliver or a fault.
	Action interleave.Action
	// Late is set if it was held while the other client ran.
	Late bool
	// Concurrent is set if its client has had several requests under way, so that their order can depend on timing.
	Concurrent bool
}

// Played is the outcome of a Play.
type Played struct {
	interleave.Trace

	// Steps has the steps of each client.
	Steps [interleave.ClientsMax][]Step
	// Waited is set for a client that has waited for the other one.
	Waited [interleave.ClientsMax]bool
	// Notified is set if a client has got a message from a store, such as an invalidation.
	Notified bool
	// Hasty is set if a client has counted as waiting only because it was silent, and its requests show no reason to
	// wait.
	Hasty bool
	// TimedOut is set if a client has given up on a request that the gate held. That is a fault which the schedule
	// does not have.
	TimedOut bool
}

// client is the state of a client during a Play. The gate's lock protects it.
type client struct {
	Client

	begun, ended bool
	// canAsk is set if a query to PostgreSQL can show whether the client is blocked.
	canAsk bool
	// reported is set once Stores.Rested has heard of its end.
	reported   bool
	held, sent []*batch
	counts     map[string]int
	// repeats counts its steps by their shapes, since the other client's latest step. Those with an
	// unusual text also count under explore.AnyText.
	repeats map[string]int
	// mayPoll lets it send one more request although it seems to poll.
	mayPoll bool
	// active is the time of its latest traffic.
	active                      time.Time
	waited, wasSilent, timedOut bool
	// notified is set if the client got a message that is neither a reply nor a confirmation.
	notified bool
}

// play implements explore.Clients.
type play struct {
	*Gate
	Setup

	ctx     context.Context //nolint:containedctx // explore.Clients knows no contexts
	clients [interleave.ClientsMax]*client
	// missed is set if a key could not expire as the schedule says.
	missed bool
}

// Play lets the clients perform their operations under a schedule, and returns when all have ended.
func (g *Gate) Play(ctx context.Context, s Setup, schedule interleave.Schedule) Played {
	p := &play{Gate: g, Setup: s, ctx: ctx}
	for i := range p.clients {
		p.clients[i] = &client{begun: true, ended: true, reported: true}
		if i < len(s.Clients) {
			p.clients[i] = &client{Client: s.Clients[i], counts: map[string]int{}, repeats: map[string]int{}}
			p.clients[i].canAsk = s.Stores != nil
		}
	}
	played := Played{Trace: interleave.Play(p, schedule)}
	played.Followed = played.Followed && !p.missed
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, c := range p.clients {
		played.Waited[i], played.Notified = c.waited, played.Notified || c.notified
		played.Hasty = played.Hasty || c.wasSilent && !c.hasCauseToWait()
		played.TimedOut = played.TimedOut || c.timedOut
		for _, b := range c.sent {
			played.Steps[i] = append(played.Steps[i], b.step())
			played.TimedOut = played.TimedOut || b.catch.Abandoned() && !b.action.Cancels()
		}
	}
	return played
}

func (b *batch) step() Step {
	first := b.requests[0]
	s := Step{
		At: b.at, Store: first.Store, Request: first.Request,
		ReadOnly: b.readOnly(), Keys: b.keys(), Action: b.action, Late: b.overtaken,
	}
	for _, e := range b.requests[1:] {
		s.Further = append(s.Further, e.Request)
	}
	s.Concurrent = b.concurrent || s.Further != nil || s.Subscribes()
	return s
}

// Count implements explore.Clients.
func (p *play) Count() int { return len(p.Clients) }

// others returns all clients but one.
func (p *play) others(number int) []*client {
	return slices.Concat(p.clients[:number], p.clients[number+1:])
}

// start begins a client's operation, unless it has begun.
func (p *play) start(number int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.clients[number]
	if c.begun {
		return
	}
	c.begun, c.active, p.gated[number] = true, time.Now(), c
	go func() {
		failed := c.Perform()
		defer p.wake()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.gated, number)
		faulted := c.faulted()
		for _, b := range slices.Clone(c.held) { // the operation has not waited for their replies
			c.timedOut = c.timedOut || failed && !faulted && b.overtaken
			p.background = p.background || !failed
			p.decide(b, interleave.Deliver)
		}
		c.ended = true
	}()
}

func (c *client) faulted() bool {
	return slices.ContainsFunc(c.sent, func(b *batch) bool { return b.action != interleave.Deliver })
}

// Faults implements explore.Clients. It leaves out faults that leave the same data as another one.
func (p *play) Faults(at interleave.Position) []interleave.Decision {
	p.mu.Lock()
	c := p.clients[at.Client]
	next, last := c.heldAt(at), c.last()
	writes := next != nil && !next.readOnly()
	hasWritten := last != nil && !last.readOnly()
	canOverlap := p.commitCanWait(at)
	p.mu.Unlock()
	all := []interleave.Decision{{Action: interleave.LoseRequest, At: at}}
	if writes {
		all = append(all, interleave.Decision{Action: interleave.LoseReply, At: at})
	}
	if c.Cancel != nil && writes {
		all = append(all, interleave.Decision{Action: interleave.CancelRequest, At: at})
	}
	if c.Cancel != nil {
		all = append(all, interleave.Decision{Action: interleave.CancelReply, At: at})
	}
	if canOverlap {
		all = append(all, interleave.Decision{Action: interleave.Switch, At: at, AtCommit: true})
	}
	if hasWritten || p.KillsAnywhere {
		all = append(all, interleave.Decision{Action: interleave.Kill, At: at})
	}
	if last != nil && p.Stores != nil {
		for _, key := range p.Stores.Expirable() {
			all = append(all, interleave.Decision{Action: interleave.Expire, At: at, Key: key})
		}
	}
	return all
}

// heldAt returns nil if the client's operation has just ended without the request.
func (c *client) heldAt(at interleave.Position) *batch {
	if len(c.held) == 0 || c.held[0].at != at {
		return nil
	}
	return c.held[0]
}

// last returns the client's latest step, or nil.
func (c *client) last() *batch {
	if len(c.sent) == 0 {
		return nil
	}
	return c.sent[len(c.sent)-1]
}

// Apply implements explore.Clients.
func (p *play) Apply(d interleave.Decision) {
	if p.Pause > 0 {
		_ = wait.Sleep(p.ctx, p.Pause) // the operations end with the context too
	}
	if d.Action == interleave.Expire {
		p.missed = p.missed || !p.Stores.Expire(d.Key)
		return
	}
	if d.AtCommit && !p.execute(d.At) {
		p.missed = true
	}
	c := p.clients[d.At.Client]
	switch {
	case !p.step(c, d):
	case d.Action == interleave.Kill:
		c.Kill()
	case d.Action.Cancels():
		p.giveUp(c)
	}
}

// step performs a decision in the relay, and reports whether its request was still there.
func (p *play) step(c *client, d interleave.Decision) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := c.heldAt(d.At)
	switch {
	case b == nil, d.Action.Cancels() && c.Cancel == nil:
		p.missed = p.missed || d.Action != interleave.Deliver
		return false
	case d.Action == interleave.Switch:
		first := b.requests[0]
		p.record(&Entry{
			Client: first.Client, Store: first.Store, Request: first.Request, Whole: first.Whole, Origin: first.Origin,
			Tested: true, Note: remarkOn(d),
		})
		p.announce(b, d.Action)
		b.overtaken, b.executed = true, d.AtCommit
		return true
	}
	for _, other := range p.others(d.At.Client) {
		for _, waiting := range other.held {
			waiting.overtaken = true
		}
		clear(other.repeats)
	}
	c.repeats[d.At.Shape]++
	if anyText := interleave.AnyText(d.At.Shape); anyText != d.At.Shape && c.Usual.Counts[d.At.Shape] == 0 {
		c.repeats[anyText]++
	}
	c.mayPoll = false
	p.decide(b, d.Action)
	return true
}
