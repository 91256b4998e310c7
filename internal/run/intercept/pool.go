package intercept

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
)

// A Pool has the clients of a run whose requests are intercepted. Each client reaches the nodes through its own
// gateway. Several runs can use a pool one after another, so that its programs need to start only once.
// It implements Clients.
type Pool struct {
	programs *clientprogram.Pool         // nil for built-in clients
	requests atomic.Pointer[Interceptor] // of the current run, once its faults have begun
	unique   atomic.Int64
	running  atomic.Bool  // see IsRunning
	answers  atomic.Int64 // see HandshakeAnswers

	mu       sync.Mutex
	gateways map[int]*gateway.Gateway
	views    map[int]cluster.Cluster // the cluster as each built-in client reaches it
}

// NewPool returns a pool that the caller must close. driver is nil for built-in clients.
func NewPool(driver *clientprogram.Driver) *Pool {
	p := &Pool{gateways: map[int]*gateway.Gateway{}, views: map[int]cluster.Cluster{}}
	if driver != nil {
		p.programs = driver.NewPool(true)
		p.programs.OnStart(p.tap)
	}
	return p
}

// tap registers a worker's new gateway, and shows its messages to the interceptor of the current run.
func (p *Pool) tap(worker int, g *gateway.Gateway) {
	g.Tap = func(message *gateway.Passage) *gateway.Catch {
		if position := int64(message.Handshake); position > p.answers.Load() {
			p.answers.Store(position)
		}
		if x := p.requests.Load(); x != nil {
			return x.See(worker, message)
		}
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gateways[worker] = g
}

// HandshakeAnswers returns how many answers the longest handshake of the clients has had so far.
func (p *Pool) HandshakeAnswers() int { return int(p.answers.Load()) }

// Programs returns nil for built-in clients. p may be nil.
func (p *Pool) Programs() *clientprogram.Pool {
	if p == nil {
		return nil
	}
	return p.programs
}

// Start starts the program of worker i for targets[i], unless it runs. Built-in clients need no start.
func (p *Pool) Start(ctx context.Context, targets []clients.Target) error {
	defer p.running.Store(true)
	if p.programs == nil {
		return nil
	}
	return p.programs.Start(ctx, targets)
}

// IsRunning reports whether Start has returned, and no program has been killed since.
func (p *Pool) IsRunning() bool { return p.running.Load() }

// Intercept begins to intercept the requests to a cluster for the faults of a plan. Config explains now and sharers.
func (p *Pool) Intercept(c cluster.Cluster, plan nemesis.Plan, now func() time.Duration, sharers func(int) []int) *Interceptor {
	nodes := map[string]string{}
	for _, n := range c.Nodes() {
		for _, address := range n.Ports {
			nodes[address] = n.Name
		}
	}
	x := New(Config{Plan: plan, Clients: p, Now: now, Nodes: nodes, Sharers: sharers})
	p.requests.Store(x)
	return x
}

// StopIntercepting lets all further requests pass unseen.
func (p *Pool) StopIntercepting() { p.requests.Store(nil) }

// Interceptor returns nil if nothing is intercepted now. p may be nil.
func (p *Pool) Interceptor() *Interceptor {
	if p == nil {
		return nil
	}
	return p.requests.Load()
}

// Trace says whether the interceptor learns which line of a program has sent each request.
func (p *Pool) Trace(on bool) {
	if p.programs != nil {
		p.programs.Trace(on)
	}
}

// Unique returns a number that no earlier run has used with these clients.
func (p *Pool) Unique() int64 { return p.unique.Add(1) }

// Gateway implements Clients.
func (p *Pool) Gateway(worker int) *gateway.Gateway {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.gateways[worker]
}

// Detain holds back all traffic of a worker's client until resume is called.
func (p *Pool) Detain(worker int) (resume func()) {
	g := p.Gateway(worker)
	g.Cut(true)
	return func() { g.Cut(false) }
}

// AwaitLink waits until no fault cuts off a worker's client. p may be nil.
func (p *Pool) AwaitLink(ctx context.Context, worker int) {
	if p == nil {
		return
	}
	if g := p.Gateway(worker); g != nil {
		g.AwaitLink(ctx)
	}
}

// Pause implements Clients. To the nodes, a built-in client that is cut off looks paused.
func (p *Pool) Pause(ctx context.Context, worker int) (resume func() error, err error) {
	if p.programs != nil {
		return p.programs.Pause(ctx, worker)
	}
	release := p.Detain(worker)
	return func() error { release(); return nil }, nil
}

// Cancel implements Clients.
func (p *Pool) Cancel(ctx context.Context, worker int) error {
	if p.programs == nil {
		return errors.New("a built-in client cannot give up an operation; use request:hold with until: {returned: true}")
	}
	return p.programs.Cancel(ctx, worker)
}

// Kill implements Clients. A built-in client loses its connections for good.
func (p *Pool) Kill(worker int) error {
	if p.programs != nil {
		p.running.Store(false)
		return p.programs.Kill(worker)
	}
	p.mu.Lock()
	g := p.gateways[worker]
	delete(p.views, worker)
	p.mu.Unlock()
	if g != nil {
		g.Close()
	}
	return nil
}

// Disconnected reports whether a built-in client has no gateway, because it is new or Kill has closed it.
// p may be nil.
func (p *Pool) Disconnected(worker int) bool {
	if p == nil || p.programs != nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_, routed := p.views[worker]
	return !routed
}

// Close ends all clients.
func (p *Pool) Close() error {
	if p.programs != nil {
		return p.programs.Close()
	}
	for _, g := range p.gateways {
		g.Close()
	}
	return nil
}

// Route returns a target whose addresses lead through the gateway of a built-in client. p may be nil.
func (p *Pool) Route(worker int, to clients.Target) (clients.Target, error) {
	if p == nil {
		return to, nil
	}
	if p.Disconnected(worker) {
		if err := p.listen(worker, to.Cluster); err != nil {
			return to, fmt.Errorf("cannot relay the client's connections: %w", err)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	to.Cluster = p.views[worker]
	for _, n := range to.Cluster.Nodes() {
		if n.Name == to.Node.Name {
			to.Node = n
		}
	}
	return to, nil
}

// listen gives a built-in client a new gateway, with an address for each port of each node.
func (p *Pool) listen(worker int, c cluster.Cluster) error {
	g := gateway.New()
	p.tap(worker, g)
	var nodes []cluster.Node
	for _, n := range c.Nodes() {
		ports := map[string]string{}
		for name, address := range n.Ports {
			relayed, err := g.Listen(address)
			if err != nil {
				g.Close()
				return err
			}
			ports[name] = relayed
		}
		n.Ports = ports
		nodes = append(nodes, n)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.views[worker] = viewOf(c, nodes)
	return nil
}

// viewOf is like cluster.View, but keeps the credentials of nodes that somebody else has started.
func viewOf(c cluster.Cluster, nodes []cluster.Node) cluster.Cluster {
	view := cluster.View(c, nodes)
	existing, isExisting := c.(clients.Existing)
	if !isExisting {
		return view
	}
	return struct {
		cluster.Cluster
		cluster.Locator
		clients.Existing
	}{view, view.(cluster.Locator), existing}
}
