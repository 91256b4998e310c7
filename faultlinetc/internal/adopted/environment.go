package adopted

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/containers"
	"github.com/faultline-dev/faultline/internal/env/addressed"
)

// Addresses returns the value of Test.Addresses for a system that runs in the containers.
func (c *Cluster) Addresses(s clients.System) (string, error) {
	var all []string
	for _, n := range c.nodes {
		var ports []string
		for _, p := range s.Ports {
			if p.Peer {
				continue
			}
			address, err := c.Address(n.pod.Name, p.Number)
			if err != nil {
				return "", fmt.Errorf("the port %q of %s: %w", p.Name, s.Name, err)
			}
			_, port, _ := net.SplitHostPort(address)
			ports = append(ports, port)
		}
		if len(ports) == 0 {
			return "", fmt.Errorf("%s has no port for clients; add its name and number to System.Ports", s.Name)
		}
		all = append(all, n.pod.Name+"=127.0.0.1:"+strings.Join(ports, "/"))
	}
	return strings.Join(all, ","), nil
}

// Environment returns the environment of nodes that are already running, with the faults of this cluster.
func (c *Cluster) Environment() clients.Environment {
	e := addressed.Environment()
	e.Adopted, e.Patient = true, true
	e.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) { return c.newRun(ctx, s) }
	return e
}

// EnvironmentOf is like Environment, but knows the addresses and the credentials of a system. Hunts need that, since
// they refuse tests with addresses. If nodes is nil, each container has all ports of the system.
func (c *Cluster) EnvironmentOf(system clients.System, credentials clients.Access, nodes []cluster.Node) (clients.Environment, error) {
	addresses, err := c.Addresses(system)
	e := c.Environment()
	e.Name, e.Addressed, e.Options = "testcontainers", false, nil
	e.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		s.Addresses = addresses
		r, err := c.newRun(ctx, s)
		r.access.User, r.access.Password, r.access.Database = credentials.User, credentials.Password, credentials.Database
		if nodes != nil {
			r.reached = nodes
		}
		return r, err
	}
	return e, err
}

// run is the cluster during one run.
type run struct {
	*Cluster
	reached []cluster.Node
	access  clients.Access
	began   string // by the engine's clock
}

func (c *Cluster) newRun(ctx context.Context, s clients.Setup) (run, error) {
	reached, err := addressed.New(s)
	if err != nil {
		return run{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	engine, err := c.engine.Info(ctx, client.InfoOptions{})
	return run{c, reached.Nodes(), reached.Access(), engine.Info.SystemTime}, err
}

// Nodes implements cluster.Cluster.
func (r run) Nodes() []cluster.Node { return r.reached }

// Access implements clients.Existing.
func (r run) Access() clients.Access { return r.access }

// Logs implements cluster.Logs, without the lines from before the run.
func (r run) Logs(ctx context.Context, name string) (map[string]io.ReadCloser, error) {
	n, err := r.node(name)
	if err != nil {
		return nil, err
	}
	var log io.ReadCloser
	log, err = r.engine.ContainerLogs(ctx, n.ID(), client.ContainerLogsOptions{
		ShowStdout: true, ShowStderr: true, Timestamps: true, Since: r.began,
	})
	if err != nil {
		return nil, err
	}
	if !n.found.Config.Tty {
		log = containers.Demultiplex(log)
	}
	return map[string]io.ReadCloser{mainContainer + ".log": log}, nil
}
