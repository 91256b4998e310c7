// Package gateway carries the connections of one client to the nodes. It can cut them, and stop single
// requests and replies.
// On Linux it can also give the program a network of its own, in which the nodes have the names and
// addresses that they advertise.
package gateway

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/base/relay"
)

// Gateway forwards TCP connections.
type Gateway struct {
	// Tap, if set before the first connection, sees all messages.
	Tap Tap
	// Direct, if set before the first connection, has faster addresses for those of some nodes.
	Direct map[string]string

	ctx   context.Context //nolint:containedctx // the lifetime of all connections
	stop  context.CancelFunc
	tasks sync.WaitGroup

	latency atomic.Int64 // see SetLatency

	mu     sync.Mutex
	open   map[*connection]bool // with a sync.Map, each package that can reach a Gateway would compile that type again
	cut    chan struct{}        // closed when the cut ends; nil without one
	held   int                  // connections that wait for the end of a cut
	routes wire.Routes
}

// New returns a gateway without routes. The caller must close it.
func New() *Gateway {
	ctx, stop := context.WithCancel(context.Background())
	return &Gateway{ctx: ctx, stop: stop, open: map[*connection]bool{}}
}

// Close closes all listeners and connections.
func (g *Gateway) Close() {
	g.stop()
	g.tasks.Wait()
}

// Listen returns a new address on loopback that leads to the given one.
func (g *Gateway) Listen(to string) (string, error) {
	l, err := new(net.ListenConfig).Listen(g.ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	g.serve(l, to)
	return l.Addr().String(), nil
}

// Readdress replaces the addresses that Redis advertises on all later connections.
func (g *Gateway) Readdress(routes wire.Routes) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.routes = routes
}

// SetLatency delays the bytes of all connections, in each direction. 0 ends that.
func (g *Gateway) SetLatency(oneWay time.Duration) { g.latency.Store(int64(oneWay)) }

func (g *Gateway) serve(l net.Listener, to string) {
	context.AfterFunc(g.ctx, func() { _ = l.Close() })
	g.tasks.Go(func() {
		relay.Accept(l, func(c net.Conn) {
			g.tasks.Go(func() { g.forward(c, to) })
		})
	})
}

// pass waits until there is no cut.
func (g *Gateway) pass() { g.AwaitLink(g.ctx) }

// AwaitLink waits until there is no cut, or ctx is done. Meanwhile the caller counts as traffic that is held back.
func (g *Gateway) AwaitLink(ctx context.Context) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.cut != nil && g.ctx.Err() == nil && ctx.Err() == nil {
		cut := g.cut
		g.held++
		g.mu.Unlock()
		select {
		case <-cut:
		case <-ctx.Done():
		case <-g.ctx.Done():
		}
		g.mu.Lock()
		g.held--
	}
}

// Cut starts or ends a cut of all connections, also of new ones.
func (g *Gateway) Cut(on bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case on && g.cut == nil:
		g.cut = make(chan struct{})
	case !on && g.cut != nil:
		close(g.cut)
		g.cut = nil
	}
}

// Blocked reports whether a cut holds back any traffic now.
func (g *Gateway) Blocked() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.held > 0
}

// Host is a node as a program in a private network sees it.
type Host struct {
	// Name may have several names, separated by spaces.
	Name, IP string
	Ports    []Port
}

// Port is a port of a Host, and the address to which it leads in this process's network.
type Port struct {
	Number int
	To     string
}
