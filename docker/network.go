package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/containers"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/tunnel"
)

const roleTunnel = "tunnel"

// errTunnel means that clients can no longer reach any node, through no fault of the system.
var errTunnel = errors.New("docker: the tunnel to the nodes has ended, since its container or the connection to the engine was lost")

func (c *Cluster) networkName() string {
	return c.name("network" + strings.Repeat("-again", c.spurned))
}

// createNetwork creates a network that contains none of the addresses in the user's files, and returns its ID. One that
// does stays until the cluster ends, so that the engine chooses another subnet. Each holds at least one such address.
func (c *Cluster) createNetwork(ctx context.Context) (string, error) {
	for c.spurned = 0; ; c.spurned++ {
		id, err := containers.NewNetwork(ctx, c.engine, c.networkName(), c.owner.labels(c.cfg.RunID, "network", ""))
		if err != nil {
			return "", err
		}
		if overlaps, err := c.overlapsHomes(ctx); !overlaps {
			return id, err
		}
	}
}

// newNetwork creates the cluster's network, and decides how this process reaches the nodes.
//
// Ports are published only if 127.0.0.1 is the same for the engine and for this process. That is the
// case if the network's bridge appears here. Everywhere else all traffic takes a tunnel through the
// engine's API, so that no node is open to the network of the engine's machine.
func (c *Cluster) newNetwork(ctx context.Context) error {
	id, err := c.createNetwork(ctx)
	if err != nil {
		if strings.Contains(err.Error(), "address pool") {
			err = fmt.Errorf("%w; Docker has no addresses left for another network: remove unused networks with `docker network prune`", err)
		}
		return fmt.Errorf("docker: cannot create a network: %w", err)
	}
	if _, err := net.InterfaceByName(fmt.Sprintf("br-%.12s", id)); err == nil {
		return nil
	}
	if err := c.startTunnel(ctx); err != nil {
		return fmt.Errorf("docker: cannot start the tunnel to the nodes: %w", err)
	}
	return nil
}

func (c *Cluster) startTunnel(ctx context.Context) error {
	o := c.own(c.name(roleTunnel), roleTunnel, "", "agent", "tunnel")
	containers.OpenStdin(o.Config)
	c.inNetwork(&o)
	o.HostConfig.LogConfig = container.LogConfig{Type: "none"} // its output is the clients' traffic
	id, err := containers.Run(ctx, c.engine, o, nil)
	if err != nil {
		return err
	}
	conn, err := containers.Attach(ctx, c.engine, id, true)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	t, err := tunnel.Open(conn)
	if err != nil {
		return err
	}
	c.tunnel.Store(t)
	in, err := c.engine.Info(ctx, client.InfoOptions{})
	if now, unknown := time.Parse(time.RFC3339Nano, in.Info.SystemTime); unknown == nil {
		c.ahead = time.Until(now)
	}
	return err
}

// publish publishes the ports of a node's agent on 127.0.0.1, unless there is a tunnel.
func (c *Cluster) publish(o *client.ContainerCreateOptions, home *cluster.Home) {
	if c.tunnel.Load() != nil {
		return
	}
	ports := []network.Port{port(agent.Port, "udp")}
	for _, q := range c.cfg.Ports {
		if door := c.door(home, q); !q.Peer && door != 0 {
			ports = append(ports, port(door, "tcp"))
		}
	}
	o.Config.ExposedPorts, o.HostConfig.PortBindings = network.PortSet{}, network.PortMap{}
	for _, p := range ports {
		o.Config.ExposedPorts[p] = struct{}{}
		o.HostConfig.PortBindings[p] = []network.PortBinding{{HostIP: netip.MustParseAddr("127.0.0.1"), HostPort: "0"}}
	}
}

func port(number int, protocol string) network.Port {
	return network.MustParsePort(strconv.Itoa(number) + "/" + protocol)
}

// address stores the addresses at which the other nodes and this process reach the pod.
func (c *Cluster) address(ctx context.Context, p *pod) error {
	in, err := c.engine.ContainerInspect(ctx, p.agent, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("docker: cannot inspect the agent of %s: %w", p.Name, err)
	}
	settings := in.Container.NetworkSettings
	end := settings.Networks[c.networkName()]
	if end == nil || !end.IPAddress.IsValid() {
		return fmt.Errorf("docker: the agent of %s has no network address; its log ends with:\n%s",
			p.Name, containers.LogTail(ctx, c.engine, p.agent))
	}
	p.Addr = end.IPAddress.String()
	var way route = published(settings.Ports)
	if t := c.tunnel.Load(); t != nil {
		way = tunneled{t, p.Addr}
	}
	for _, q := range c.cfg.Ports {
		door := c.door(p.Home, q)
		if q.Peer || door == 0 {
			continue
		}
		if p.Ports[q.Name], err = way.tcp(door); err != nil {
			return fmt.Errorf("docker: cannot reach %s: %w", p.Name, err)
		}
	}
	if p.UDP, err = way.udp(agent.Port); err == nil {
		_, err = p.UDP.Write(agent.Datagram{}.Encode(0)) // lets the agent learn our address
	}
	return err
}

// DirectAddresses implements clients.Bridged. That way avoids Docker's proxy, but a connection then hangs if its
// container is gone. The map is empty if the bridge is not on this machine. The caller must not change it.
func (c *Cluster) DirectAddresses() map[string]string {
	if direct := c.direct.Load(); direct != nil {
		return *direct
	}
	return nil
}

// noteDirectAddresses finds the result of DirectAddresses. The agents keep their addresses until the cluster ends.
func (c *Cluster) noteDirectAddresses() {
	direct := map[string]string{}
	for _, p := range c.pods {
		for _, q := range c.cfg.Ports {
			if p.Ports[q.Name] != "" && c.tunnel.Load() == nil {
				direct[p.Ports[q.Name]] = net.JoinHostPort(p.Addr, strconv.Itoa(c.door(p.Home, q)))
			}
		}
	}
	c.direct.Store(&direct)
}

// route is the way from this process to the ports of one node.
type route interface {
	// tcp returns the local address of a port.
	tcp(number int) (string, error)
	// udp returns a socket that is connected to a port.
	udp(number int) (*net.UDPConn, error)
}

// published are the ports that the engine has published on 127.0.0.1.
type published network.PortMap

func (m published) address(p network.Port) (string, error) {
	if len(m[p]) == 0 {
		return "", fmt.Errorf("port %s was not published", p)
	}
	return net.JoinHostPort("127.0.0.1", m[p][0].HostPort), nil
}

func (m published) tcp(number int) (string, error) { return m.address(port(number, "tcp")) }

func (m published) udp(number int) (*net.UDPConn, error) {
	addr, err := m.address(port(number, "udp"))
	if err != nil {
		return nil, err
	}
	to, err := net.ResolveUDPAddr("udp4", addr)
	if err != nil {
		return nil, err
	}
	return net.DialUDP("udp4", nil, to)
}

// tunneled is a node at the far end of the tunnel.
type tunneled struct {
	tunnel *tunnel.Tunnel
	addr   string
}

func (t tunneled) tcp(number int) (string, error) {
	return t.tunnel.TCP(net.JoinHostPort(t.addr, strconv.Itoa(number)))
}

func (t tunneled) udp(number int) (*net.UDPConn, error) {
	return t.tunnel.UDP(net.JoinHostPort(t.addr, strconv.Itoa(number)))
}
