package adopted

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/containers"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/docker/pods/links"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// mainContainer is the name of a node's only container.
const mainContainer = "db"

// node is an adopted container. It implements pods.Container.
type node struct {
	containers.Processes
	c         *Cluster
	pod       *pods.Node
	found     container.InspectResponse // at its adoption
	hostNames []string
	hasDisk   bool

	ip     atomic.Pointer[netip.Addr]
	killed atomic.Bool

	joining sync.Mutex
	joined  string // the start time of the container whose network namespace has the agent
}

func (c *Cluster) newNode(name string, in container.InspectResponse) *node {
	n := &node{c: c, pod: pods.NewNode(name), found: in}
	n.Engine, n.ID = c.engine, func() string { return in.ID }
	end := in.NetworkSettings.Networks[c.network]
	n.ip.Store(&end.IPAddress)
	n.pod.Addr = end.IPAddress.String()
	n.hostNames = append([]string{in.Config.Hostname, strings.TrimPrefix(in.Name, "/")}, end.Aliases...)
	spec := cluster.Container{Name: mainContainer}
	for _, variable := range in.Config.Env {
		if key, ok := strings.CutPrefix(variable, agent.KeyEnv+"="); ok { // see WithDisk
			n.hasDisk = true
			n.pod.Key = agent.Key(key)
			n.Supervised(n.pod, mainContainer)
			spec.Data = disk.Folder
		}
	}
	n.pod.Add(n, spec, n.hasDisk)
	return n
}

func (n *node) address() netip.Addr { return *n.ip.Load() }

// Replace implements pods.Container. The container belongs to the user.
func (*node) Replace(context.Context, cluster.Container) error { return errors.ErrUnsupported }

// StartClock implements pods.Container. Cluster offers no clock faults.
func (*node) StartClock(context.Context) error { return errors.ErrUnsupported }

// Kill implements cluster.Killer.
func (c *Cluster) Kill(ctx context.Context, name string) error {
	n, err := c.node(name)
	if err != nil {
		return err
	}
	if err := n.restartable(); err != nil {
		return err
	}
	n.killed.Store(true)
	return c.group.Kill(ctx, name)
}

// Restartable returns an error unless all containers can start again after a kill, with the files that they had.
func (c *Cluster) Restartable() error {
	for _, n := range c.nodes {
		if err := n.restartable(); err != nil {
			return err
		}
		isTmpfs := func(m container.MountPoint) bool { return m.Type == mount.TypeTmpfs }
		if len(n.found.HostConfig.Tmpfs) > 0 || slices.ContainsFunc(n.found.Mounts, isTmpfs) {
			return fmt.Errorf("a restart would empty the tmpfs of %s; start it without one", n.pod.Name)
		}
	}
	return nil
}

func (n *node) restartable() error {
	if n.found.HostConfig.AutoRemove {
		return fmt.Errorf("the engine would remove %s after a kill; start it without AutoRemove", n.pod.Name)
	}
	return nil
}

// Start implements cluster.Killer.
func (c *Cluster) Start(ctx context.Context, name string) error {
	n, err := c.node(name)
	if err != nil {
		return err
	}
	if err := c.group.Start(ctx, name); err != nil {
		return err
	}
	if err := n.join(ctx); err != nil { // if an earlier attempt has started only the container
		return err
	}
	n.killed.Store(false)
	return nil
}

// Start implements pods.Container.
func (n *node) Start(ctx context.Context) error {
	if err := n.startAtItsAddress(ctx); err != nil {
		return err
	}
	return n.join(ctx)
}

// startAtItsAddress starts the container. Docker gives it the lowest free address, so dead nodes could swap
// theirs, which no crash does. Idle containers therefore hold the lower ones for the moment.
func (n *node) startAtItsAddress(ctx context.Context) error {
	c := n.c
	c.starting.Lock()
	defer c.starting.Unlock()
	for _, other := range c.nodes {
		state, _ := other.State(ctx) // the user may have removed it
		if state != cluster.Dead || !other.address().Less(n.address()) {
			continue
		}
		holder, err := c.startSidecar(ctx, container.NetworkMode(c.network), "agent", "tunnel")
		if err != nil {
			return fmt.Errorf("cannot reserve the address of %s: %w", other.pod.Name, err)
		}
		defer func() { _ = holder.Close() }()
	}
	return n.Processes.Start(ctx)
}

// Refresh gives an agent to each running container that has none, since it was restarted.
func (c *Cluster) Refresh(ctx context.Context) error {
	return wait.All(len(c.nodes), func(i int) error { return c.nodes[i].join(ctx) })
}

// join starts an agent if the container has a new network namespace. A dead container keeps its old agent,
// which still answers.
func (n *node) join(ctx context.Context) error {
	n.joining.Lock()
	defer n.joining.Unlock()
	in, err := n.Engine.ContainerInspect(ctx, n.ID(), client.ContainerInspectOptions{})
	if err != nil || in.Container.State.StartedAt == n.joined {
		return err
	}
	err = n.startAgent(ctx, in.Container)
	if err == nil {
		n.joined = in.Container.State.StartedAt
		return nil
	}
	state, _ := n.State(ctx)
	if state == cluster.Dead && n.joined != "" {
		return nil // it has exited again
	}
	return fmt.Errorf("cannot start the agent of %s: %w; only one test at a time can adopt a container", n.pod.Name, err)
}

func (n *node) startAgent(ctx context.Context, in container.InspectResponse) error {
	c := n.c
	endpoint := in.NetworkSettings.Networks[c.network]
	if endpoint == nil || !endpoint.IPAddress.IsValid() {
		return fmt.Errorf("it has no address in the network %s", c.network)
	}
	if old := n.address(); old != endpoint.IPAddress {
		c.log("the engine has changed the address of %s from %s to %s", n.pod.Name, old, endpoint.IPAddress)
		n.ip.Store(&endpoint.IPAddress)
	}
	conn, err := c.startSidecar(ctx, container.NetworkMode("container:"+in.ID), "agent")
	if err != nil {
		return err
	}
	end := links.End{Addr: endpoint.IPAddress.String(), Wire: links.NewWire(n.pod.Name, conn)}
	end.UDP, err = c.tunnel.UDP(net.JoinHostPort(end.Addr, strconv.Itoa(agent.Port)))
	if err == nil {
		err = c.greet(ctx, end)
	}
	if err != nil {
		end.Close()
		return err
	}
	// If a deadline interrupted this step, the new agent would stay and block all later attempts. Each request has its own limit.
	old, err := c.rewire(context.WithoutCancel(ctx), n, end)
	old.Close()
	return err
}
