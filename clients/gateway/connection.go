package gateway

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/base/relay"
)

const (
	readSize = 16 << 10
	// pauseWait is how long a client may take between the writes of one request. After that it may have begun a
	// pipeline.
	pauseWait = 10 * time.Millisecond
	// restWait is how long the start of a message waits for its rest. After that the parser may be wrong,
	// and the sender may be waiting for an answer.
	restWait = time.Second
	// replyWait is how long a request that was held gets for its reply, before the sender's next bytes
	// follow. These may cancel it, or close the connection.
	replyWait = 200 * time.Millisecond
	// maxPending limits the remembered requests of a connection, since some never get a reply.
	maxPending = 4096
	// shortestTimeout is below the timeouts of drivers. After a shorter hold, no client has given up.
	shortestTimeout = 20 * time.Millisecond
)

// A connection joins a client with a node.
type connection struct {
	// overtaken relays the messages that were set aside.
	overtaken sync.WaitGroup

	gateway      *Gateway
	to           string
	routes       wire.Routes
	client, node net.Conn
	fromClient   *bufio.Reader
	end          context.CancelFunc
	muted        atomic.Bool
	sent         atomic.Bool // everything that the client will ever send has reached the node
	deaf         atomic.Bool // the client can no longer receive
	diversion    atomic.Pointer[diversion]

	mu      sync.Mutex
	talk    wire.Conversation
	pending map[int64]pending
}

// pending is a request without a reply.
type pending struct {
	note     any
	answered chan struct{}
}

// forward carries one connection until both sides have ended it, or the node has.
func (g *Gateway) forward(client net.Conn, to string) {
	ctx, cancel := context.WithCancel(g.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = client.Close() })
	g.pass()
	node, err := new(net.Dialer).DialContext(ctx, "tcp", cmp.Or(g.Direct[to], to))
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { _ = node.Close() })
	c := &connection{gateway: g, to: to, client: client, node: node, end: cancel, pending: map[int64]pending{}}
	c.fromClient = bufio.NewReader(client)
	g.mu.Lock()
	c.routes = g.routes
	g.open[c] = true
	g.mu.Unlock()
	defer g.forget(c)
	var sending sync.WaitGroup
	sending.Go(func() {
		c.copy(ctx, wire.Client, client, c.fromClient)
		relay.End(node, io.EOF) // the node may still answer
		c.sent.Store(true)
		if c.deaf.Load() {
			cancel()
		}
	})
	c.copy(ctx, wire.Server, node, node)
	cancel()
	sending.Wait()
	c.overtaken.Wait()
}

// copy passes on what one side sends, until the end of its stream. A cut holds back both data and that
// end, as TCP does when its packets are lost.
func (c *connection) copy(ctx context.Context, side wire.Side, from net.Conn, stream io.Reader) {
	chunk := make([]byte, readSize)
	var rest []byte // the start of a message
	paused := false // the sender has stopped within that message
	for {
		var deadline time.Time
		switch {
		case len(rest) == 0 || c.routes != nil: // with routes the protocol is known, and must be followed
		case side == wire.Client && !paused:
			deadline = time.Now().Add(pauseWait)
		default:
			deadline = time.Now().Add(restWait)
		}
		_ = from.SetReadDeadline(deadline) // if it is closed, Read fails
		n, err := stream.Read(chunk)
		if side == wire.Server && err == nil && c.divert(chunk[:n]) {
			continue
		}
		time.Sleep(time.Duration(c.gateway.latency.Load()))
		c.stall(ctx)
		paused = side == wire.Client && !paused && errors.Is(err, os.ErrDeadlineExceeded)
		c.mu.Lock()
		if paused {
			c.talk.Pause()
		} else if err != nil && len(rest) > 0 {
			c.talk.GiveUp()
		}
		c.mu.Unlock()
		rest = append(rest, chunk[:n]...)
		used, ok := c.relay(ctx, side, rest)
		if !ok || err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		rest = append(rest[:0], rest[used:]...)
	}
}

// stall waits while no packet gets through.
func (c *connection) stall(ctx context.Context) {
	c.gateway.pass()
	if c.muted.Load() {
		<-ctx.Done()
	}
}

// relay passes on the whole messages in b, and returns their size. Those that came together stay together.
func (c *connection) relay(ctx context.Context, side wire.Side, b []byte) (used int, ok bool) {
	if c.gateway.Tap == nil && c.routes == nil {
		return len(b), c.write(ctx, side, b)
	}
	var unsent []byte
	for {
		m := c.inspect(side, b[used:], nil)
		if m.size == 0 {
			return used, c.write(ctx, side, unsent)
		}
		used += m.size
		if m.catch == nil {
			unsent = append(unsent, m.out...)
			continue
		}
		if m.catch.batch {
			more, ok := c.relayBatch(ctx, unsent, m, b[used:])
			return used + more, ok
		}
		switch {
		case !c.write(ctx, side, unsent):
			close(m.catch.done)
			return used, false
		case m.independent && m.catch.isSetAside(ctx):
			m.out = slices.Clone(m.out)
			c.overtaken.Go(func() { c.relayCaught(ctx, side, m) })
		case !c.relayCaught(ctx, side, m):
			return used, false
		}
		unsent = nil
	}
}

// isSetAside waits for the first call of SetAside, Mute, Deliver or Reset.
func (c *Catch) isSetAside(ctx context.Context) bool {
	select {
	case <-c.aside:
		return true
	case <-c.muted:
	case <-c.decided:
	case <-ctx.Done():
	}
	return false
}

// relayCaught waits for the decision on a message, and reports whether it has passed it on.
func (c *connection) relayCaught(ctx context.Context, side wire.Side, m inspected) bool {
	defer close(m.catch.done)
	ok := c.hold(ctx, m.catch) && c.write(ctx, side, m.out)
	if ok && m.answered != nil {
		awaitReply(ctx, m.answered)
	}
	return ok
}

// relayBatch holds a request together with the whole messages in rest, and returns the size of these. before precedes
// the request, and is not held.
func (c *connection) relayBatch(ctx context.Context, before []byte, first inspected, rest []byte) (used int, ok bool) {
	defer close(first.catch.done)
	batch := slices.Clone(first.out)
	for {
		m := c.inspect(wire.Client, rest[used:], first.note)
		if m.size == 0 {
			break
		}
		batch, used = append(batch, m.out...), used+m.size
	}
	if !c.write(ctx, wire.Client, before) {
		return used, false
	}
	select {
	case <-first.catch.MustExecute():
		return used, c.holdCommit(ctx, first.out, first.catch) && c.write(ctx, wire.Client, batch[len(first.out):])
	case <-first.catch.decided:
	case <-ctx.Done():
	}
	return used, c.holdBatch(ctx, first.catch) && c.write(ctx, wire.Client, batch)
}

// holdBatch is like hold, and also notes whether the client has given up meanwhile.
func (c *connection) holdBatch(ctx context.Context, catch *Catch) bool {
	if !c.hold(ctx, catch) {
		return false
	}
	if time.Since(catch.caught) > shortestTimeout {
		_ = c.client.SetReadDeadline(time.Now().Add(time.Millisecond)) // if it is closed, Peek fails
		_, err := c.fromClient.Peek(1)
		catch.abandoned.Store(err != nil && !errors.Is(err, os.ErrDeadlineExceeded))
	}
	return true
}

func awaitReply(ctx context.Context, answered <-chan struct{}) {
	select {
	case <-answered:
	case <-ctx.Done():
	case <-time.After(replyWait):
	}
}

// inspected is a message that is ready to be passed on.
type inspected struct {
	size        int    // as it was received; 0 if it is incomplete
	out         []byte // what the other side gets
	catch       *Catch
	note        any
	independent bool
	answered    chan struct{} // of a request: closed when its reply arrives
}

// inspect reads the next message, and shows it to the tap.
func (c *connection) inspect(side wire.Side, b []byte, leader any) (m inspected) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := &Passage{Message: c.talk.Next(side, b), To: c.to, Leader: leader}
	if p.Size == 0 {
		return m
	}
	m.size, m.out = p.Size, c.talk.Readdress(b[:p.Size], c.routes)
	if c.gateway.Tap == nil {
		return m
	}
	if request, known := c.pending[p.ID]; known && p.Kind == wire.Reply {
		p.Note = request.note
		delete(c.pending, p.ID)
		defer close(request.answered)
	}
	m.catch = c.gateway.Tap(p)
	m.note, m.independent = p.Note, p.Independent
	if p.Kind == wire.Request {
		if len(c.pending) >= maxPending {
			clear(c.pending)
		}
		m.answered = make(chan struct{})
		c.pending[p.ID] = pending{p.Note, m.answered}
	}
	return m
}

// hold waits for the decision on a caught message, and reports whether it is to be delivered.
func (c *connection) hold(ctx context.Context, catch *Catch) bool {
	for muted := catch.muted; ; muted = nil {
		select {
		case <-muted:
			c.muted.Store(true)
		case <-ctx.Done():
			return false
		case <-catch.decided:
			if catch.reset {
				c.reset()
			}
			c.stall(ctx)
			return !catch.reset
		}
	}
}

// write sends b to the other side. It returns false if no more bytes should follow.
func (c *connection) write(ctx context.Context, from wire.Side, b []byte) bool {
	if len(b) == 0 || ctx.Err() != nil {
		return ctx.Err() == nil
	}
	if from == wire.Client {
		_, err := c.node.Write(b)
		return err == nil
	}
	if _, err := c.client.Write(b); err != nil {
		c.deaf.Store(true)
		return !c.sent.Load() // a held request must still arrive
	}
	return true
}

// reset ends the connection, and sends the client a TCP reset.
func (c *connection) reset() {
	relay.Reset(c.client)
	c.end()
}

func (g *Gateway) forget(c *connection) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.open, c)
}

// Reset resets all open connections, and returns their number.
func (g *Gateway) Reset() int {
	g.mu.Lock()
	open := maps.Clone(g.open)
	g.mu.Unlock()
	for c := range open {
		c.reset()
	}
	return len(open)
}
