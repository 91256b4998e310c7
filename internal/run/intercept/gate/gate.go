// Package gate stands between a few client programs and their stores. It records their requests, and during a Play it
// holds each one until a schedule decides on it. It knows no operation and no workload.
//
// Only this package uses time to steer a run: it must guess when a client waits for another one. A wrong guess leads
// to another interleaving than the schedule has meant, but never to one that real clients could not have.
package gate

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/clients/wire/source"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// entriesMax limits a transcript, since a client may poll without a pause.
const entriesMax = 5000

// A Gate serves the clients of one set of stores, for one run after the other.
type Gate struct {
	// OnDecision, if set, is called at each switch and each step. origin is the Note that the passage of the request had
	// when the gate got it. The gate's lock is held, and the request still waits.
	OnDecision func(origin any, action interleave.Action)

	// stores has the name of the store at each address.
	stores map[string]string
	// changed wakes the goroutine that waits for the clients.
	changed chan struct{}

	mu         sync.Mutex
	began      time.Time
	transcript []*Entry
	calling    map[int]bool
	gated      map[int]*client // the clients whose requests are held
	// gaveUp has the clients whose caller has given up since Begin. They may clean up after their operation.
	gaveUp map[int]bool
	// background is set once a client has had traffic between its operations. lastTraffic is that of any client.
	background  bool
	lastTraffic time.Time
	// readsClock is set once a request has depended on the clock of Redis.
	readsClock bool
	// outside has one request of each shape that a client has sent between its operations.
	outside []Entry
}

// An Entry of a transcript is a request with its reply, the end of an operation, or a remark.
type Entry struct {
	Time time.Duration
	// Client is NoClient for what faultline does to the stores.
	Client                int
	Store, Request, Reply string
	Access                wire.Access
	// Whole and Origin are explained at gateway.Passage.
	Whole  string
	Origin source.Origin
	// Tested is set for the requests that a schedule has decided on.
	Tested bool
	// Late is set if the request had been held while the other client ran.
	Late          bool
	Outcome, Note string

	batch *batch
}

// PlainWrite reports whether the entry is a request whose purpose is certainly to change data.
func (e Entry) PlainWrite() bool { return wire.PlainWrite(e.Request, e.Access) }

// NoClient is the client of remarks about the stores.
const NoClient = -1

// A batch is the requests that a client has sent at once. It is one step of a schedule.
type batch struct {
	owner    *client
	at       interleave.Position
	requests []*Entry
	catch    *gateway.Catch
	origin   any
	// lateReply holds its first reply while the caller gives up. It is nil for other actions than CancelReply.
	lateReply *gateway.Catch
	// action is "" while it is held.
	action  interleave.Action
	decided time.Time
	replies int
	// overtaken is set if the other client has run while it was held.
	overtaken bool
	// executed is set if only its commit was held.
	executed bool
	// concurrent is set if it and another batch of its client have lacked their replies at the same time.
	concurrent bool
}

// readOnly reports whether none of its requests can make a lasting change.
func (b *batch) readOnly() bool {
	return !slices.ContainsFunc(b.requests, func(e *Entry) bool { return !e.Access.ReadOnly })
}

// inFlight reports whether its store has not answered it yet.
func (b *batch) inFlight() bool {
	switch b.action {
	case interleave.Deliver, interleave.CancelRequest, interleave.CancelReply:
		return b.replies < len(b.requests)
	case interleave.LoseReply:
		return b.replies == 0
	default:
		return false
	}
}

// New returns a gate. stores has the name of the store at each address.
func New(stores map[string]string) *Gate {
	return &Gate{
		stores: stores, changed: make(chan struct{}, 1), calling: map[int]bool{}, gated: map[int]*client{}, gaveUp: map[int]bool{},
	}
}

// Begin starts a new transcript.
func (g *Gate) Begin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.began, g.transcript, g.gaveUp = time.Now(), nil, map[int]bool{}
}

// Transcript returns the entries since Begin.
func (g *Gate) Transcript() (all []Entry) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, e := range g.transcript {
		own := *e
		own.batch = nil // it would keep the whole run in memory
		all = append(all, own)
	}
	return all
}

// Note adds the end of an operation or a remark to the transcript.
func (g *Gate) Note(e Entry) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.record(&e)
}

func (g *Gate) record(e *Entry) {
	e.Time = time.Since(g.began)
	if len(g.transcript) < entriesMax {
		g.transcript = append(g.transcript, e)
	}
}

// Calling says whether a client is starting or performs an operation. Its other traffic is in the background.
func (g *Gate) Calling(client int, on bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.calling[client] = on
}

// Background reports whether a client has ever sent requests between its operations, or has got a push.
func (g *Gate) Background() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.background
}

// ExpectBackground lets Background return true, because the same program has had such traffic at another gate.
func (g *Gate) ExpectBackground() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.background = true
}

// ReadsClock reports whether a request has ever depended on the clock of Redis.
func (g *Gate) ReadsClock() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.readsClock
}

// ExpectClockReads lets ReadsClock return true, because the same program has sent such a request to another gate.
func (g *Gate) ExpectClockReads() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.readsClock = true
}

// Outside returns one request of each shape that a client has sent between its operations.
func (g *Gate) Outside() []Entry {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.outside)
}

// outsideMax limits Gate.outside, since a script can have another shape each time.
const outsideMax = 200

func (g *Gate) noteOutside(e Entry) {
	g.background = true
	alike := func(other Entry) bool {
		return other.Access.Shape == e.Access.Shape && other.Access.ReadOnly == e.Access.ReadOnly
	}
	if len(g.outside) < outsideMax && !slices.ContainsFunc(g.outside, alike) {
		g.outside = append(g.outside, e)
	}
}

const (
	// quietFor is the silence after which background work counts as done. A client that polls is never silent, so
	// the wait ends after quietMax.
	quietFor = 10 * time.Millisecond
	quietMax = 50 * time.Millisecond
)

// AwaitQuiet gives background work the time to end, if the clients have ever had any.
func (g *Gate) AwaitQuiet(ctx context.Context) {
	for began := time.Now(); g.Background() && time.Since(began) < quietMax; {
		g.mu.Lock()
		silent := min(time.Since(g.lastTraffic), time.Since(began))
		g.mu.Unlock()
		if silent >= quietFor || wait.Sleep(ctx, quietFor-silent) != nil {
			return
		}
	}
}

// Tap returns the tap for the gateway of a client.
func (g *Gate) Tap(client int) gateway.Tap {
	return func(p *gateway.Passage) *gateway.Catch {
		if p.Kind == wire.Plumbing || p.Heartbeat {
			return nil
		}
		defer g.wake()
		g.mu.Lock()
		defer g.mu.Unlock()
		switch p.Kind {
		case wire.Request:
			return g.seeRequest(client, p)
		case wire.Reply:
			return g.seeReply(p)
		default:
			g.background, g.lastTraffic = true, time.Now()
			if c := g.gated[client]; c != nil {
				c.active = time.Now()
				c.notified = c.notified || !strings.Contains(p.Text, "subscribe")
			}
			return nil
		}
	}
}

func (g *Gate) wake() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

func (g *Gate) seeRequest(number int, p *gateway.Passage) *gateway.Catch {
	e := &Entry{Client: number, Store: g.stores[p.To], Request: p.Text, Whole: p.Whole, Origin: p.Origin, Access: p.Access}
	origin := p.Note
	p.Note, g.lastTraffic, g.readsClock = e, time.Now(), g.readsClock || p.Access.ReadsClock
	if leader, follows := p.Leader.(*Entry); follows {
		e.batch, e.Tested = leader.batch, true
		e.batch.requests = append(e.batch.requests, e)
		if e.batch.action != "" { // the decision has come before the relay had read the whole batch
			g.record(e)
		}
		return nil
	}
	c := g.gated[number]
	if c == nil {
		if !g.calling[number] && !g.gaveUp[number] {
			g.noteOutside(*e)
		}
		g.record(e)
		return nil
	}
	shape := p.Access.Shape
	c.counts[shape]++
	at := interleave.Position{Client: number, Shape: shape, Count: c.counts[shape]}
	e.batch, e.Tested = &batch{owner: c, at: at, requests: []*Entry{e}, catch: gateway.NewBatchCatch()}, true
	e.batch.origin = origin
	c.markConcurrent(e.batch)
	c.held = append(c.held, e.batch)
	return e.batch.catch
}

// markConcurrent notes whether the client has sent a new batch without waiting for the replies to earlier ones.
func (c *client) markConcurrent(next *batch) {
	open := slices.Clone(c.held)
	if last := c.last(); last != nil && last.inFlight() {
		open = append(open, last)
	}
	for _, earlier := range open {
		earlier.concurrent, next.concurrent = true, true
	}
}

func (g *Gate) seeReply(p *gateway.Passage) *gateway.Catch {
	e, known := p.Note.(*Entry)
	if !known {
		return nil
	}
	e.Reply, g.lastTraffic = p.Text, time.Now()
	b := e.batch
	if b == nil {
		return nil
	}
	b.replies++
	b.owner.active = time.Now()
	if b.lateReply != nil && b.replies == 1 {
		return b.lateReply
	}
	if b.action != interleave.LoseReply {
		return nil
	}
	lost := gateway.NewCatch()
	lost.Reset()
	return lost
}

// decide passes a held batch on, or drops it.
func (g *Gate) decide(b *batch, action interleave.Action) {
	c := b.owner
	b.action, b.decided = action, time.Now()
	c.held = slices.DeleteFunc(c.held, func(other *batch) bool { return other == b })
	c.sent, c.active = append(c.sent, b), time.Now()
	first := b.requests[0]
	first.Late = b.overtaken
	first.Note = action.Remark(b.at.Client)
	if b.executed && action == interleave.Deliver {
		first.Note = "commits now"
	}
	g.announce(b, action)
	for _, e := range b.requests {
		g.record(e)
	}
	switch action {
	case interleave.LoseRequest:
		b.catch.Reset()
	case interleave.Kill: // the request ends with its client
	case interleave.CancelRequest: // giveUp delivers it
	case interleave.CancelReply:
		b.lateReply = gateway.NewCatch()
		b.catch.Deliver()
	default:
		b.catch.Deliver()
	}
}

func (g *Gate) announce(b *batch, action interleave.Action) {
	if g.OnDecision != nil {
		g.OnDecision(b.origin, action)
	}
}
