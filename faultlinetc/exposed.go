package faultlinetc

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/cluster"
)

// exposed is a cluster of containers that faultline reaches only at their mapped ports, so they get no faults.
type exposed struct {
	nodes []cluster.Node
	why   string
}

func (e exposed) Nodes() []cluster.Node    { return e.nodes }
func (exposed) Up(context.Context) error   { return nil }
func (exposed) Down(context.Context) error { return nil }

// Restriction implements cluster.Restricted.
func (e exposed) Restriction() string { return e.why }

// usersCluster tells a store that faultline has not set it up.
type usersCluster struct {
	exposed

	access clients.Access
}

// Access implements clients.Existing.
func (c usersCluster) Access() clients.Access { return c.access }

// expose makes the stores a system without faults. why explains that to the user.
func (s *setup) expose(ctx context.Context, why string) error {
	e := exposed{why: why}
	for i := range s.nodes {
		e.nodes = append(e.nodes, cluster.Node{Name: fmt.Sprint("n", i+1), Ports: map[string]string{}})
	}
	var names []string
	for i, store := range s.stores {
		kind := store.kind()
		ofStore := func(p cluster.Port) bool { return p.Name == kind.Port }
		port := store.System.Ports[slices.IndexFunc(store.System.Ports, ofStore)]
		address, err := store.Container.PortEndpoint(ctx, fmt.Sprint(port.Number, "/tcp"), "")
		if err != nil {
			return fmt.Errorf("the container of %s must expose the port %d: %w", kind.Name, port.Number, err)
		}
		e.nodes[i%s.nodes].Ports[port.Name] = address
		if !slices.Contains(names, kind.Name) {
			names = append(names, kind.Name)
			s.system.Ports = append(s.system.Ports, port)
			s.system.Drivers.Stores = append(s.system.Drivers.Stores, e.withCredentials(store))
		}
	}
	if s.nodes > 1 {
		s.system.Drivers.Connection = s.stores[0].System.Drivers.Connection
	}
	s.system.Name = strings.Join(names, "+")
	s.system.Ready = func(ctx context.Context, _ clients.Target) error { return e.listens(ctx) }
	s.environment = e.environment(!s.hasOperations())
	if err := e.listens(ctx); err != nil {
		return fmt.Errorf("a container cannot be reached at the address that testcontainers names: %w; "+
			"if the host is wrong, set TESTCONTAINERS_HOST_OVERRIDE", err)
	}
	return nil
}

// withCredentials returns the kind of a store, whose data faultline resets with the credentials of this container.
func (e exposed) withCredentials(s Store) clients.Store {
	own := s.kind()
	own.Control = func(ctx context.Context, t clients.Target) (appdata.Store, error) {
		t.Cluster = usersCluster{e, s.access()}
		return s.kind().Control(ctx, t)
	}
	return own
}

// environment returns the environment with these nodes. With ownKeys, no run meets the keys of an earlier one.
func (e exposed) environment(ownKeys bool) clients.Environment {
	return clients.Environment{
		Name: "testcontainers", Runs: func(clients.System) error { return nil },
		New: func(context.Context, clients.Setup) (cluster.Cluster, error) {
			if ownKeys {
				return usersCluster{e, clients.Access{Space: "faultline_" + strings.ToLower(rand.Text()[:10])}}, nil
			}
			return e, nil
		},
	}
}

func (e exposed) listens(ctx context.Context) error {
	dialer := net.Dialer{Timeout: 10 * time.Second}
	for _, n := range e.nodes {
		for _, address := range n.Ports {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			conn.Close()
		}
	}
	return nil
}
