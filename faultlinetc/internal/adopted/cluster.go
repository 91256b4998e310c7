// Package adopted injects faults into containers that somebody else has started. An agent joins the network
// namespace of each one, and clients reach them through a tunnel.
package adopted

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/docker/tunnel"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

const (
	// Timeout limits each step, such as the restart of all nodes on a busy machine.
	Timeout   = 2 * time.Minute
	pollPause = 20 * time.Millisecond
)

// Cluster is a set of adopted containers, named n1, n2, … It has the capabilities of package cluster that
// need no new container.
type Cluster struct {
	processes // the methods of group that are safe as they are
	group     *pods.Group

	engine  *client.Client
	log     func(format string, args ...any)
	image   string // of the sidecars
	network string
	tunnel  *tunnel.Tunnel
	nodes   []*node

	// starting lets one container at a time get an address.
	starting sync.Mutex
	// wiring is locked for writing while an agent is replaced, and for reading while agents are used.
	wiring sync.RWMutex

	mu     sync.Mutex
	faults map[string]func(context.Context) error // by ID: sends an active network fault to the agents
	ports  map[nodePort]string                    // the addresses for clients
}

type processes interface {
	cluster.Pauser
	cluster.Observer
	cluster.DiskSyncer
	Break(ctx context.Context, id, node string, d cluster.Disk) error
	Repair(ctx context.Context, id, node string) error
	Damage(ctx context.Context, node string) (cluster.Damage, error)
}

type nodePort struct {
	node string
	port int
}

// Adopt prepares running containers for faults. The caller must call Release.
func Adopt(ctx context.Context, engine *client.Client, ids []string, log func(string, ...any)) (*Cluster, error) {
	image, err := helperImage(ctx, engine)
	if err != nil {
		return nil, err
	}
	group := pods.NewGroup(pods.Config{})
	c := &Cluster{
		processes: group, group: group, engine: engine, image: image, log: log,
		faults: map[string]func(context.Context) error{}, ports: map[nodePort]string{},
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if err := c.find(ctx, ids); err != nil {
		return nil, err
	}
	far, err := c.startSidecar(ctx, container.NetworkMode(c.network), "agent", "tunnel")
	if err == nil {
		c.tunnel, err = tunnel.Open(far)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot start the tunnel to the containers: %w", err)
	}
	err = c.Refresh(ctx)
	if err == nil {
		err = c.SyncDisks(ctx) // the test has waited for its containers, so their setup has ended
	}
	if err != nil {
		c.Release()
		return nil, err
	}
	return c, nil
}

// find inspects the containers, and makes them the cluster's nodes.
func (c *Cluster) find(ctx context.Context, ids []string) (err error) {
	var found []container.InspectResponse
	for i, id := range ids {
		in, err := c.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
		if err != nil {
			return fmt.Errorf("container %d: %w", i+1, err)
		}
		if in.Container.State.Status != container.StateRunning {
			return fmt.Errorf("container %d is %s; start it first", i+1, in.Container.State.Status)
		}
		found = append(found, in.Container)
	}
	c.network, err = sharedNetwork(found)
	if err != nil {
		return err
	}
	var members []*pods.Node
	for i, in := range found {
		n := c.newNode(fmt.Sprint("n", i+1), in)
		c.nodes = append(c.nodes, n)
		members = append(members, n.pod)
	}
	c.group.Adopt(members)
	return nil
}

// sharedNetwork returns the network in which the containers talk to each other. It refuses containers
// whose traffic could bypass a partition.
func sharedNetwork(all []container.InspectResponse) (string, error) {
	members := map[string]int{}
	for _, in := range all {
		for name, end := range in.NetworkSettings.Networks {
			if end.GlobalIPv6Address.IsValid() {
				return "", fmt.Errorf("the network %s has IPv6, but faults affect only IPv4; use one without it", name)
			}
			if end.IPAddress.IsValid() {
				members[name]++
			}
		}
	}
	maps.DeleteFunc(members, func(_ string, n int) bool { return n < len(all) })
	if len(members) > 1 { // the default networks resolve no names, so the nodes use the other one
		delete(members, tc.Bridge)
		delete(members, tc.Podman)
	}
	shared := slices.Sorted(maps.Keys(members))
	switch {
	case len(shared) == 0:
		return "", errors.New("the containers share no bridge network; start them with network.WithNetwork")
	case len(shared) > 1 && len(all) > 1:
		return "", fmt.Errorf("the containers share the networks %s, but faults affect only one; leave out the others",
			strings.Join(shared, ", "))
	}
	return shared[0], nil
}

// Release removes the agents with their network faults, and the tunnel.
func (c *Cluster) Release() {
	var closing sync.WaitGroup
	for _, n := range c.nodes {
		closing.Go(n.pod.Close)
	}
	c.tunnel.Close()
	closing.Wait()
}

// Nodes implements cluster.Cluster. The nodes have no ports; see Address.
func (c *Cluster) Nodes() (all []cluster.Node) {
	for _, n := range c.nodes {
		all = append(all, n.pod.Node)
	}
	return all
}

// Up implements cluster.Cluster. The containers are already running.
func (c *Cluster) Up(ctx context.Context) error { return c.Refresh(ctx) }

// Down implements cluster.Cluster. The containers keep running.
func (*Cluster) Down(context.Context) error { return nil }

// Watch implements cluster.Watcher. Without the tunnel, all nodes would seem dead.
func (c *Cluster) Watch(ctx context.Context) error {
	for wait.Sleep(ctx, pollPause) == nil {
		if c.tunnel.Broken() {
			return errors.New("the tunnel to the containers has ended")
		}
	}
	return nil
}

func (c *Cluster) node(name string) (*node, error) {
	for _, n := range c.nodes {
		if n.pod.Name == name {
			return n, nil
		}
	}
	return nil, fmt.Errorf("unknown node %q", name)
}

// Address returns an address on loopback that leads to a node's TCP port, also after restarts.
func (c *Cluster) Address(name string, port int) (string, error) {
	n, err := c.node(name)
	if err != nil {
		return "", err
	}
	if port < 1 || port > math.MaxUint16 {
		return "", fmt.Errorf("%d is no port; give the number on which the server listens in its container", port)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	key := nodePort{name, port}
	if c.ports[key] == "" {
		c.ports[key], err = c.tunnel.Follow(func() (string, bool) {
			// Another container may get the address of a dead node.
			return net.JoinHostPort(n.address().String(), strconv.Itoa(port)), !n.killed.Load()
		})
	}
	return c.ports[key], err
}

// HostNames returns the address and the names by which other containers know a node.
func (c *Cluster) HostNames(name string) []string {
	n, err := c.node(name)
	if err != nil {
		return nil
	}
	return append([]string{n.address().String()}, n.hostNames...)
}

// Locate implements cluster.Locator.
func (c *Cluster) Locate(host string) string {
	for _, n := range c.nodes {
		if slices.Contains(c.HostNames(n.pod.Name), host) {
			return n.pod.Name
		}
	}
	return ""
}
