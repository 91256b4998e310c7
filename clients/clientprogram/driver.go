// Package clientprogram drives a user's client program: it starts the program, speaks the client protocol with it,
// and offers its operations to the workloads.
package clientprogram

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/lock/ownstore"
)

const (
	// startTimeout is the default of Settings.Start.
	startTimeout = 10 * time.Second
	// containerTimeout is the time for creating a container or a private network.
	containerTimeout = time.Minute
	// Nowhere is a dummy node address on which nothing listens.
	Nowhere = "127.0.0.1:1"
)

// Values of Settings.Network, besides the automatic choice.
const (
	privateNetwork = "private"
	relayNetwork   = "relay"
	hostNetwork    = "host"
)

// Settings say how and for which test a Driver runs its programs. All fields are optional.
type Settings struct {
	Workload     string
	TTL, Timeout time.Duration // of the workload's leases, and of an operation
	Nodes        []string
	// Containers is true if faultline starts the nodes in containers, where their names resolve.
	Containers bool
	// Image is the container image for the programs; "" means that they run on this machine.
	Image string
	// Network is "private", "relay" or "host" for programs on this machine. Otherwise the driver chooses.
	Network string
	// Start limits how long one program may take to answer its first line.
	Start time.Duration
	// Seed determines the operations of a program that draws its own.
	Seed uint64
	// OfStore is true if the program only connects faultline to the store under test. It is then replaced if it keeps
	// failing, since it may never reconnect.
	OfStore bool
}

// Driver starts the client program of a system.
type Driver struct {
	system   clients.System
	settings Settings
	data     ownstore.Store // of sessions that belong to no Pool of the caller
	shares   bool           // see Sharing

	mu      sync.Mutex
	found   greeting         // the answer to Learn
	own     declared.Program // the workload that it has, if any
	network string           // of programs on this machine, as chosen by Learn
	image   string           // Settings.Image as the engine knows it
}

// NewDriver returns a driver for the program s.Client.
func NewDriver(s clients.System, settings Settings) *Driver {
	settings.Start, settings.Timeout = cmp.Or(settings.Start, startTimeout), cmp.Or(settings.Timeout, time.Second)
	if settings.Nodes == nil {
		settings.Nodes = []string{"n1"}
	}
	return &Driver{system: s, settings: settings}
}

// System returns the system with the program as its client.
func (d *Driver) System() clients.System {
	s := d.system
	s.Methods = d.methods
	s.Drivers.Learn = func(ctx context.Context, o options.Values) error { return d.Learn(ctx, o, nil) }
	s.Open = func(ctx context.Context, t clients.Target) (clients.Client, error) {
		p := d.NewPool(false)
		p.data, p.single = &d.data, true
		ctx, cancel := withoutDeadline(ctx)
		defer cancel()
		c, err := p.Open(ctx, 0, t)
		if err != nil {
			return nil, errors.Join(err, p.Close())
		}
		return c, nil
	}
	return s
}

// withoutDeadline returns a context that ends only if ctx is canceled, since a program may be slow to start.
func withoutDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
	})
	return longer, cancel
}

// methods is used as clients.System.Methods. Until Learn has run, the returned client claims to
// support all operations.
func (d *Driver) methods() any {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.found.Operations == nil && d.found.Custom == nil {
		return &Client{greeting: greeting{Operations: AllOperations()}, unlearned: true}
	}
	return &Client{greeting: d.found, own: d.own}
}

// InContainer reports whether the programs run in containers, so that Learn needs a cluster.
func (d *Driver) InContainer() bool { return d.settings.Image != "" }

// isInProcess reports whether the programs are functions of a Go test.
func (d *Driver) isInProcess() bool {
	program := d.system.Drivers.Program
	return program != nil && program.Serve != nil
}

// Learn finds out which operations the program supports, and how it can reach the nodes. For that, it
// starts the program while no node is running. c may be nil unless d.InContainer.
func (d *Driver) Learn(ctx context.Context, o options.Values, c cluster.Cluster) error {
	err := d.learn(ctx, o, c)
	if err != nil {
		err = fmt.Errorf("%s: %w%s", cmp.Or(d.system.File.Path, "--client"), err, d.uncopied())
	}
	return d.system.File.Secrets.Error(err)
}

func (d *Driver) learn(ctx context.Context, o options.Values, c cluster.Cluster) error {
	if host, ok := c.(cluster.ClientHost); ok && d.InContainer() {
		image, err := host.PrepareClient(ctx, d.settings.Image)
		if err != nil {
			return err
		}
		d.mu.Lock()
		d.image = image
		d.mu.Unlock()
	}
	p, g, nodes, err := d.startAlone(ctx, o, c)
	if err != nil {
		return err
	}
	var own declared.Program
	if g.Custom != nil && traits.OfWorkload(d.settings.Workload).ProgramJudges {
		own, err = d.learnCustom(ctx, p, g, o)
	}
	if err = errors.Join(err, p.Close()); err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, containerTimeout)
	defer cancel()
	network, err := d.chooseNetwork(starting, g, d.connection(nodes, d.settings.Nodes, o))
	d.mu.Lock()
	defer d.mu.Unlock()
	d.found, d.own, d.network = g, own, network
	return err
}

// chooseNetwork decides how programs on this machine reach the nodes. A system file's program that is not
// kept has no use for a private network, and may rely on this machine's.
func (d *Driver) chooseNetwork(ctx context.Context, g greeting, c clients.Connection) (string, error) {
	s := d.settings
	switch {
	case d.isInProcess() && c.Advertised && c.Rewritable:
		return relayNetwork, nil
	case !s.Containers || d.InContainer() || s.Network == hostNetwork:
		return hostNetwork, nil
	case s.Network == privateNetwork:
		return privateNetwork, gateway.CanEnclose(ctx)
	case s.Network == relayNetwork && !c.Rewritable:
		return "", fmt.Errorf("--opt client-network=relay works only with Redis; omit it for %s", d.system.Name)
	case s.Network == relayNetwork:
		return relayNetwork, nil
	case d.system.File.Path != "" && !g.Keep:
		return hostNetwork, nil
	}
	err := gateway.CanEnclose(ctx)
	switch {
	case err == nil:
		return privateNetwork, nil
	case !c.Advertised:
		return hostNetwork, nil
	case c.Rewritable:
		return relayNetwork, nil
	}
	return "", fmt.Errorf("the client must reach names such as n1, which the nodes of %s advertise, but %w. "+
		"docs/reference/client-protocol.md#networks has the other ways", d.system.Name, err)
}

// addresses are the nodes as one program reaches them: node → port → address.
type addresses map[string]map[string]string

// add adds the ports of a node that clients use.
func (a addresses) add(node string, ports []cluster.Port, at func(cluster.Port) string) {
	a[node] = map[string]string{}
	for _, p := range ports {
		if p.Peer {
			continue
		}
		if address := at(p); address != "" {
			a[node][p.Name] = address
		}
	}
}

// of returns the addresses of a port on the given nodes.
func (a addresses) of(nodes []string, port string) []string {
	all := make([]string, len(nodes))
	for i, n := range nodes {
		all[i] = a[n][port]
	}
	return all
}

func (d *Driver) firstPort() string {
	if len(d.system.Ports) == 0 {
		return "client"
	}
	return d.system.Ports[0].Name
}

func (d *Driver) connection(a addresses, nodes []string, o options.Values) (c clients.Connection) {
	if d.system.Drivers.Connection != nil {
		c = d.system.Drivers.Connection(func(port string) []string { return a.of(nodes, port) }, o)
	}
	c.URL = cmp.Or(c.URL, strings.Join(a.of(nodes, d.firstPort()), ","))
	return c
}

// hello returns the first line for a program at t.Node.
func (d *Driver) hello(a addresses, nodes []string, t clients.Target) hello {
	access, c := clients.AccessTo(t.Cluster), d.connection(a, nodes, t.Options)
	return hello{
		Node: t.Node.Name, Address: a[t.Node.Name][d.firstPort()], Ports: a[t.Node.Name], Options: t.Options, Timeout: t.Timeout.Seconds(),
		Nodes: a, Addresses: a.of(nodes, d.firstPort()), URL: c.URL, Sentinels: c.Sentinels, Master: c.Master,
		Workload: d.settings.Workload, TTL: d.settings.TTL.Seconds(), Stores: d.stores(a[nodes[0]], access),
		User: access.User, Password: access.Password, TLS: access.TLS != nil,
	}
}

// route is the way from one program to the nodes.
type route struct {
	addresses addresses
	names     []string
	servers   map[string]string // see session.servers
	gateway   *gateway.Gateway
	hosts     []gateway.Host // nil without a private network
}

// route decides at which addresses a program finds the nodes. With cuts, all of them lead through the
// route's gateway, which the caller must close.
func (d *Driver) route(t clients.Target, cuts bool) (r route, err error) {
	d.mu.Lock()
	private, relayed := d.network == privateNetwork, d.network == relayNetwork
	d.mu.Unlock()
	nodes := []cluster.Node{t.Node}
	if t.Cluster != nil && len(t.Cluster.Nodes()) > 0 {
		nodes = cluster.Serving(t.Cluster)
		if relayed && d.isInProcess() { // its sentinels may have containers of their own
			nodes = t.Cluster.Nodes()
		}
	}
	r = route{addresses: addresses{}, servers: map[string]string{}, gateway: gateway.New()}
	routes := wire.Routes{}
	for i, n := range nodes {
		host := gateway.Host{Name: n.Name, IP: fmt.Sprint("127.0.1.", i+1)}
		if c, ok := t.Cluster.(interface{ Addr(string) (string, error) }); ok {
			if ip, err := c.Addr(n.Name); err == nil {
				host.IP = ip // some systems advertise it
			}
		}
		if n.Home != nil && len(n.Home.Addresses) > 0 {
			if !private {
				return r, errors.New("the nodes have addresses from your files, which a client could follow to your real machines; " +
					"it needs --opt client-network=private, on Linux and without --opt client-image")
			}
			host.Name, host.IP = strings.Join(append([]string{n.Name}, n.Home.Names...), " "), n.Home.Addresses[0]
		}
		r.addresses.add(n.Name, d.system.Ports, func(p cluster.Port) string {
			p.Number = n.Home.Port(p)
			address, number := n.Ports[p.Name], strconv.Itoa(p.Number)
			switch {
			case address == "":
				return ""
			case private || d.InContainer():
				host.Ports = append(host.Ports, gateway.Port{Number: p.Number, To: address})
				address = net.JoinHostPort(n.Name, number)
			case cuts || relayed:
				var failed error
				address, failed = r.gateway.Listen(address)
				err = errors.Join(err, failed)
				for _, name := range append(otherNames(t.Cluster, n), n.Name, host.IP) {
					routes[net.JoinHostPort(name, number)] = address
				}
			}
			r.servers[address], r.servers[net.JoinHostPort(host.IP, number)] = n.Name, n.Name
			return address
		})
		r.names, r.servers[n.Name], r.servers[host.IP] = append(r.names, n.Name), n.Name, n.Name
		if private {
			r.hosts = append(r.hosts, host)
		}
	}
	if relayed {
		r.gateway.Readdress(routes)
		return r, err
	}
	if cuts && !private && !d.InContainer() && d.connection(r.addresses, r.names, t.Options).Advertised {
		return r, fmt.Errorf("client:cut would miss the addresses that the nodes of %s advertise; use --on docker without --opt client-network=host", d.system.Name)
	}
	return r, err
}

// otherNames returns the addresses and host names that a node has in the network of the user's containers.
func otherNames(c cluster.Cluster, n cluster.Node) []string {
	if named, ok := c.(interface{ HostNames(node string) []string }); ok {
		return named.HostNames(n.Name)
	}
	return nil
}

// optionsIn returns the values of {{.Options.NAME}}, which is the only placeholder in the command of a client.
func optionsIn(o options.Values) func(name, field string) (string, error) {
	return func(_, option string) (string, error) {
		value, isKnown := o[option]
		if !isKnown {
			return "", options.Unknown("option", option, slices.Sorted(maps.Keys(o)))
		}
		return value, nil
	}
}

// start starts the program. It closes g when the program ends, or cannot be started.
func (d *Driver) start(ctx context.Context, c cluster.Cluster, o options.Values, g *gateway.Gateway, hosts []gateway.Host, log io.Writer) (*program, error) {
	args, dir, stderr := d.system.Drivers.Program.Command, d.system.Drivers.Program.Dir, &subprocess.Tail{}
	if d.isInProcess() {
		return newProgram(serve(d.system.Drivers.Program, g), stderr, log, d.system.File.Secrets), nil
	}
	var err error
	if d.system.File.Path != "" {
		if args, err = placeholder.ExpandAll(args, optionsIn(o)); err != nil {
			g.Close()
			return nil, err
		}
	}
	if d.InContainer() {
		g.Close()
		host, ok := c.(cluster.ClientHost)
		if !ok {
			return nil, errors.New("a client in a container needs --on docker")
		}
		d.mu.Lock()
		image := d.image
		d.mu.Unlock()
		container := cluster.Container{Image: image, Entrypoint: args[:1], Args: args[1:], Files: dir, Env: d.storeEnv(c)}
		p, err := host.StartClient(ctx, container, io.MultiWriter(stderr, log))
		if err != nil {
			return nil, err
		}
		return newProgram(p, stderr, log, d.system.File.Secrets), nil
	}
	path := args[0]
	if strings.Contains(path, "/") && !filepath.IsAbs(path) {
		path = absolute(filepath.Join(dir, path)) // Join alone would turn ./client into a name to look up
	}
	cmd := exec.Command(path, args[1:]...) //nolint:noctx // ends with its session
	cmd.Dir = dir
	for name, value := range d.storeEnv(c) {
		cmd.Env = append([]string{name + "=" + value}, cmd.Environ()...) // the user's later value counts
	}
	p, err := spawn(ctx, cmd, io.MultiWriter(stderr, log), g, hosts)
	_, noFile := os.Stat(path) // a script that exists fails in the same way if its interpreter is missing
	switch {
	case err != nil && strings.Contains(args[0], "/") && errors.Is(noFile, os.ErrNotExist):
		return nil, fmt.Errorf("the client of %s needs the program %s, but there is no file %s: "+
			"run faultline in your program's folder, or correct the path", d.system.Name, args[0], absolute(path))
	case errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("the client of %s needs the program %s, which is missing on this machine: install it", d.system.Name, args[0])
	case err != nil:
		return nil, err
	}
	return newProgram(p, stderr, log, d.system.File.Secrets), nil
}

// storeEnv returns the environment variables with which drivers can connect to the stores.
func (d *Driver) storeEnv(c cluster.Cluster) map[string]string {
	if _, running := c.(clients.Existing); running {
		return nil
	}
	env := map[string]string{}
	for _, s := range d.system.Drivers.Stores {
		maps.Copy(env, s.Env)
	}
	return env
}

// absolute returns a path from the root, or the path itself if the current folder is unknown.
func absolute(path string) string {
	whole, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	return whole
}
