//go:build unix

package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
)

// New returns a cluster that is not running yet. The cluster also implements Killer, Pauser,
// Observer, Network, Shaper, Meter, Logs and Rebuilder.
func New(cfg Config) (cluster.Cluster, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("local: the folder %s: %w", cfg.Dir, err)
	}
	cfg.Dir = dir
	return &local{
		cfg: cfg, procs: map[string]*process{}, wires: map[cluster.Link]*wire{}, lines: map[cluster.Link][]*line{},
		owners: map[string]string{},
	}, nil
}

var _ capabilities = (*local)(nil)

// local implements the cluster. Up fills its maps, and nothing changes them afterwards.
type local struct {
	cfg Config

	turn sync.Mutex // allows only one call of Up or Down at a time
	up   bool
	over bool

	nodes []cluster.Node
	procs map[string]*process
	wires map[cluster.Link]*wire
	lines map[cluster.Link][]*line
	// owners has the node behind each address on which a node listens, or at which another node reaches it.
	owners map[string]string
	udp    *udpRelays
	ports  []*port
	spawn  *subprocess.Spawner
	serve  []func(context.Context) // functions that run the relays; empty once they are running
	stop   context.CancelFunc      // ends the relays
	relay  sync.WaitGroup

	reading atomic.Int64 // size of incomplete frames on all links
}

// Nodes returns the nodes. Call Up first.
func (c *local) Nodes() []cluster.Node { return c.nodes }

// Locate implements cluster.Locator. All nodes have the same host, so it needs an address with a port.
func (c *local) Locate(address string) string { return c.owners[address] }

// Up creates directories, ports and relays and starts the processes. It returns when all processes
// listen on their ports, or after settleMax. If a process exits, the error includes the end of its
// log.
func (c *local) Up(ctx context.Context) error { return c.upSome(ctx, c.cfg.Names) }

// UpFirst is like Up, but starts only the first node. Join must then start each other node.
func (c *local) UpFirst(ctx context.Context) error { return c.upSome(ctx, c.cfg.Names[:1]) }

// Join starts a node that UpFirst has left out.
func (c *local) Join(ctx context.Context, node string) error { return c.Start(ctx, node) }

func (c *local) upSome(ctx context.Context, nodes []string) (err error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	if c.up || c.over {
		return errors.New("local: a cluster can be started only once; create a new one")
	}
	c.up = true
	defer func() {
		if err != nil {
			err = errors.Join(err, c.down(context.WithoutCancel(ctx)))
		}
	}()
	c.spawn = subprocess.NewSpawner()
	if err = c.prepare(); err != nil {
		return err
	}
	c.run(ctx)
	return c.startAll(ctx, nodes)
}

// run starts the relays. They run until Down, even if ctx ends.
func (c *local) run(ctx context.Context) {
	ctx, c.stop = context.WithCancel(context.WithoutCancel(ctx))
	for _, serve := range c.serve {
		c.relay.Go(func() { serve(ctx) })
	}
	c.serve = nil
}

// prepare creates everything that the processes need. The ports come first, since the relays need
// their addresses.
func (c *local) prepare() error {
	c.udp = newUDPRelays()
	c.serve = append(c.serve, c.udp.run)
	listen := map[string]map[string]*port{}
	for _, name := range c.cfg.Names {
		listen[name] = map[string]*port{}
		for _, spec := range c.cfg.Ports {
			p, err := keep()
			if err != nil {
				return err
			}
			c.ports = append(c.ports, p)
			listen[name][spec.Name] = p
		}
		for _, l := range append(c.peers(name), cluster.Link{From: cluster.Clients, To: name}, cluster.Link{From: name, To: cluster.Clients}) {
			c.wires[l] = newWire(l, c.cfg.Seed)
		}
	}
	for _, name := range c.cfg.Names {
		if err := c.publish(name, listen[name]); err != nil {
			return err
		}
	}
	for _, name := range c.cfg.Names {
		if err := c.place(name, listen); err != nil {
			return err
		}
	}
	return nil
}

// peers returns the links from a node to all others.
func (c *local) peers(name string) []cluster.Link {
	var links []cluster.Link
	for _, other := range c.cfg.Names {
		if other != name {
			links = append(links, cluster.Link{From: name, To: other})
		}
	}
	return links
}

// publish creates the relays through which clients reach a node.
func (c *local) publish(name string, ports map[string]*port) error {
	n := cluster.Node{Name: name, Host: "127.0.0.1", Ports: map[string]string{}}
	for _, spec := range c.cfg.Ports {
		if spec.Peer {
			continue
		}
		address, err := c.relayPort(cluster.Link{From: cluster.Clients, To: name}, ports[spec.Name])
		if err != nil {
			return err
		}
		n.Ports[spec.Name] = address
	}
	c.nodes = append(c.nodes, n)
	return nil
}

// listen opens a port for a relay.
func (c *local) listen() (net.Listener, error) {
	ln, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // returns immediately
	if err != nil {
		return nil, fmt.Errorf("local: cannot listen on a port for a relay: %w", err)
	}
	// Close the port when the relays stop.
	c.serve = append(c.serve, func(ctx context.Context) { <-ctx.Done(); _ = ln.Close() })
	return ln, nil
}

// place sets up one node: it creates its folders and outgoing relays, and builds its command line.
func (c *local) place(name string, ports map[string]map[string]*port) error {
	dir := filepath.Join(c.cfg.Dir, name)
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(data, 0o755); err != nil {
		return fmt.Errorf("local: cannot create the folder of %s: %w", name, err)
	}
	l := cluster.Launch{
		Node: name, Nodes: c.cfg.Names, Dir: data,
		Listen: map[string]string{}, Dial: map[string]map[string]string{},
		Options: c.cfg.Options, Version: c.cfg.Version, Bug: c.cfg.Bug, Seed: c.cfg.Seed,
	}
	p := &process{name: name, dir: dir, spawn: c.spawn, secrets: c.cfg.Secrets}
	for _, spec := range c.cfg.Ports {
		l.Listen[spec.Name] = ports[name][spec.Name].address()
		c.owners[l.Listen[spec.Name]] = name
		p.ports = append(p.ports, ports[name][spec.Name].number)
	}
	for _, link := range c.peers(name) {
		dial, err := c.connect(link, ports[link.To])
		if err != nil {
			return err
		}
		l.Dial[link.To] = dial
		for _, address := range dial {
			c.owners[address] = link.To
		}
	}
	cmd, err := c.cfg.Command(l)
	if err != nil {
		return fmt.Errorf("local: cannot determine the command of %s: %w", name, err)
	}
	if err := writeConfigs(cmd.Configs); err != nil {
		return fmt.Errorf("local: cannot write the configuration of %s: %w", name, err)
	}
	p.command, p.launch = cmd, l
	c.procs[name] = p
	return nil
}

// connect creates the relays through which one node reaches another.
func (c *local) connect(link cluster.Link, ports map[string]*port) (map[string]string, error) {
	dial := map[string]string{}
	for _, spec := range c.cfg.Ports {
		if !spec.Peer && !spec.Shared {
			continue
		}
		if !c.cfg.Framed {
			address, err := c.relayPort(link, ports[spec.Name])
			if err != nil {
				return nil, err
			}
			dial[spec.Name] = address
			continue
		}
		ln, err := c.listen()
		if err != nil {
			return nil, err
		}
		dial[spec.Name] = ln.Addr().String()
		line := newLine(c.wires[link], ln, ports[spec.Name].address(), &c.reading)
		c.lines[link] = append(c.lines[link], line)
		c.serve = append(c.serve, line.run)
	}
	return dial, nil
}

// startAll starts all processes concurrently.
func (c *local) startAll(ctx context.Context, nodes []string) error {
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, name := range nodes {
		wg.Go(func() { errs[i] = c.procs[name].start(ctx) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// Down stops all processes and relays, even if ctx is done. It also removes the data, unless
// Config.KeepData is true.
func (c *local) Down(ctx context.Context) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.down(ctx)
}

func (c *local) down(ctx context.Context) error {
	if c.over || !c.up {
		return nil
	}
	c.over = true
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downMax)
	defer cancel()
	var errs []error
	for _, p := range c.procs {
		errs = append(errs, p.end(ctx))
	}
	if c.stop == nil {
		c.run(ctx) // Up failed early; start and stop the relays to close their listeners
	}
	c.stop()
	c.relay.Wait()
	if errors.Join(errs...) == nil {
		c.spawn.Close()
	}
	for _, p := range c.ports {
		p.release()
	}
	for name := range c.procs {
		if !c.cfg.KeepData {
			errs = append(errs, os.RemoveAll(filepath.Join(c.cfg.Dir, name, "data")))
		}
	}
	return errors.Join(errs...)
}

// node returns the process of the node with that name.
func (c *local) node(name string) (*process, error) {
	p, ok := c.procs[name]
	if !ok {
		return nil, fmt.Errorf("local: unknown node %q; the nodes are: %v", name, c.cfg.Names)
	}
	return p, nil
}

// Kill sends SIGKILL to a node's process group.
func (c *local) Kill(ctx context.Context, name string) error {
	p, err := c.node(name)
	if err != nil {
		return err
	}
	p.killed.Store(true)
	p.paused.Store(false)
	return p.kill(ctx)
}

// Start restarts a node with its data. It returns when the node listens on its ports, or after
// settleMax. If the process exits immediately, the error includes the end of its log.
func (c *local) Start(ctx context.Context, name string) error {
	p, err := c.node(name)
	if err != nil {
		return err
	}
	p.killed.Store(false)
	return p.start(ctx)
}

// Pause stops a node with SIGSTOP. If the node is dead, Pause does nothing.
func (c *local) Pause(ctx context.Context, name string) error {
	p, err := c.node(name)
	if err != nil {
		return err
	}
	p.paused.Store(true)
	return p.stop(ctx, syscall.SIGSTOP, cluster.Paused)
}

// Resume continues a paused node.
func (c *local) Resume(ctx context.Context, name string) error {
	p, err := c.node(name)
	if err != nil {
		return err
	}
	p.paused.Store(false)
	return p.stop(ctx, syscall.SIGCONT, cluster.Running)
}

// State returns the state of a node's process as the operating system reports it.
func (c *local) State(_ context.Context, name string) (cluster.State, error) {
	p, err := c.node(name)
	if err != nil {
		return "", err
	}
	return p.state(), nil
}

// Logs opens a node's output, including the output from before its restarts.
func (c *local) Logs(_ context.Context, name string) (map[string]io.ReadCloser, error) {
	if _, err := c.node(name); err != nil {
		return nil, err
	}
	f, err := os.Open(filepath.Join(c.cfg.Dir, name, logName))
	if errors.Is(err, os.ErrNotExist) {
		return map[string]io.ReadCloser{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("local: cannot open the log of %s: %w", name, err)
	}
	return map[string]io.ReadCloser{logName: c.cfg.Secrets.Log(f)}, nil
}
