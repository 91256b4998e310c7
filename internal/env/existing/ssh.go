package existing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/links"
	"github.com/faultline-dev/faultline/internal/env/addressed"
)

// reached is an existing cluster with a network agent on each machine, started over SSH.
type reached struct {
	*addressed.Cluster
	*links.Network

	ends     map[string]links.End
	machines map[string]*machine
	down     sync.Once
}

// The capabilities of a cluster with agents.
var (
	_ cluster.Network = (*reached)(nil)
	_ cluster.Shaper  = (*reached)(nil)
	_ cluster.Meter   = (*reached)(nil)
)

// connect starts an agent on the machine of each node.
func connect(ctx context.Context, c *addressed.Cluster, s clients.Setup) (cluster.Cluster, error) {
	addrs, err := addresses(ctx, c)
	if err != nil {
		return nil, err
	}
	l, end, err := newLogin(ctx, s.Access)
	defer end()
	if err != nil {
		return nil, err
	}
	r := &reached{Cluster: c, ends: map[string]links.End{}, machines: map[string]*machine{}}
	r.Network = links.New(links.Config{End: r.end, Running: r.names, Apart: true})
	var mu sync.Mutex
	err = r.each(func(i int, n cluster.Node) error {
		m, err := start(ctx, l, n.Host, s.Log)
		if err != nil {
			return err
		}
		e := links.End{Addr: addrs[i], Wire: links.NewWire(n.Name, m)}
		m.keep(ctx, e.Wire)
		e.UDP, err = net.DialUDP("udp4", nil, &net.UDPAddr{IP: net.ParseIP(addrs[i]), Port: agent.Port})
		mu.Lock()
		defer mu.Unlock()
		r.ends[n.Name], r.machines[n.Name] = e, m
		return err
	})
	if err == nil {
		err = r.meet(ctx, addrs)
	}
	if err != nil {
		return nil, errors.Join(err, r.Down(ctx))
	}
	return r, nil
}

// each calls f for all nodes concurrently. Its errors begin with the node's name.
func (r *reached) each(f func(i int, n cluster.Node) error) error {
	errs := make([]error, len(r.Nodes()))
	clients.AtOnce(cluster.Real(), r, func(i int, n cluster.Node) {
		if err := f(i, n); err != nil {
			errs[i] = fmt.Errorf("--opt ssh: %s: %w", n.Name, err)
		}
	})
	return errors.Join(errs...)
}

// addresses returns the IPv4 addresses of the nodes' machines.
func addresses(ctx context.Context, c *addressed.Cluster) ([]string, error) {
	var all []string
	nodes := map[string]string{}
	for _, n := range c.Nodes() {
		ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip4", n.Host)
		if err != nil || len(ips) == 0 {
			return nil, fmt.Errorf("--opt ssh: %s: %s has no IPv4 address, which network faults need: %w", n.Name, n.Host, err)
		}
		ip := ips[0].Unmap().String()
		if other := nodes[ip]; other != "" || ips[0].IsLoopback() {
			return nil, fmt.Errorf("--opt ssh: %s has the address %s: each node must run on its own machine, and not on this one", cmp.Or(other+" and "+n.Name, n.Name), ip)
		}
		nodes[ip], all = n.Name, append(all, ip)
	}
	return all, nil
}

// meetTimeout limits how long an agent waits for a datagram from this process.
const meetTimeout = 3 * time.Second

// meet tells each agent the addresses of all nodes, and checks that datagrams arrive over all
// links.
func (r *reached) meet(ctx context.Context, addrs []string) error {
	open := fmt.Sprintf("open the UDP port %d between all nodes, and from this machine to the nodes", agent.Port)
	err := r.each(func(_ int, n cluster.Node) error {
		e, m := r.ends[n.Name], r.machines[n.Name]
		answer, err := e.Ask(ctx, agent.Request{Op: agent.OpFeatures})
		if err != nil {
			return m.failed(err)
		}
		if why := answer.Features[agent.FeatureCut]; why != "" {
			return fmt.Errorf("cannot cut links: %s", why)
		}
		if err := e.Meet(ctx, meetTimeout, addrs); err != nil {
			return fmt.Errorf("%w; %s", err, open)
		}
		return nil
	})
	if err != nil {
		return err
	}
	closed, err := r.Blocked(ctx)
	if err != nil || closed == nil {
		return err
	}
	return fmt.Errorf("--opt ssh: no datagrams arrive over %s: %s. The addresses in --nodes must be those at which the nodes reach each other", strings.Join(closed, ", "), open)
}

func (r *reached) end(node string) (links.End, error) {
	e, ok := r.ends[node]
	if !ok {
		return e, fmt.Errorf("unknown node %q; the nodes are: %s", node, strings.Join(r.names(), ", "))
	}
	return e, nil
}

func (r *reached) names() []string {
	var all []string
	for _, n := range r.Nodes() {
		all = append(all, n.Name)
	}
	return all
}

// Down ends the agents, which revert all faults and remove their files. The nodes keep running.
func (r *reached) Down(context.Context) (err error) {
	r.down.Do(func() {
		err = r.each(func(_ int, n cluster.Node) error {
			r.ends[n.Name].Close()
			if m := r.machines[n.Name]; m != nil {
				return m.err
			}
			return nil
		})
	})
	return err
}
