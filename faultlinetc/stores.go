package faultlinetc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/faultlinetc/internal/adopted"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/nemesis"
	faults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// A Store is a running container that [Hunt] or [Run] may use for itself. Several stores with the same System are the
// servers of that system, and need the same credentials. The containers of Redis's sentinels are stores too.
type Store struct {
	// Container should expose the server's usual port.
	Container tc.Container
	// System says what runs in it: redis.System(), postgres.System(), etcd.System() or zookeeper.System().
	System clients.System
	// The credentials are optional. For Operations, PostgreSQL needs a superuser.
	User, Password, Database string
}

func (s Store) access() clients.Access {
	return clients.Access{User: s.User, Password: s.Password, Database: s.Database}
}

// kind describes the server in the container.
func (s Store) kind() clients.Store { return s.System.Drivers.Stores[0] }

// A setup is a program with its stores, as a lab sees them.
type setup struct {
	program

	stores []Store
	// nodes is 1 if the stores have different systems. Together they are then one node with several ports.
	nodes       int
	system      clients.System
	environment clients.Environment
	// layout has the options that say how the servers are connected.
	layout options.Values
	// withoutTLS is explained at needsTLS.
	withoutTLS bool
	// release removes what faultline has started beside the containers.
	release func()
}

// newSetup prepares the stores for the faults that they allow. The caller must call release.
func newSetup(tb testing.TB, p Program, stores []Store) *setup {
	tb.Helper()
	described, err := p.describe()
	must(tb, err)
	s := &setup{program: described, stores: stores, release: func() {}}
	s.nodes, err = countNodes(stores)
	must(tb, err)
	switch {
	case s.hasOperations() && s.nodes > 1:
		err = fmt.Errorf("Operations need one server of each system, but %d stores have %s", s.nodes, stores[0].kind().Name)
	case s.hasOperations():
		err = s.expose(tb.Context(), "the containers of Operations get no faults")
	case s.nodes < len(stores):
		err = s.expose(tb.Context(), "the servers get faults only if all stores have the same System")
	default:
		err = s.adoptOrExpose(tb)
	}
	must(tb, err)
	s.system.Drivers.Program = s.on(s.servers)
	s.system.Startup.Nodes = func(options.Values) (least, most int) { return s.nodes, s.nodes }
	return s
}

func (p program) hasOperations() bool { return traits.OfWorkload(p.workload).Scheduled }

// countNodes returns the number of stores if all have the same system, and 1 if all have different ones.
func countNodes(stores []Store) (int, error) {
	systems := map[string]bool{}
	for i, s := range stores {
		same := func(other Store) bool {
			return idOf(other.Container) == idOf(s.Container) && other.kind().Name == s.kind().Name
		}
		switch {
		case idOf(s.Container) == "":
			return 0, fmt.Errorf("store %d has no Container", i+1)
		case len(s.System.Drivers.Stores) != 1:
			return 0, fmt.Errorf("store %d needs the System of Redis, PostgreSQL, etcd or ZooKeeper, such as redis.System()", i+1)
		case slices.ContainsFunc(stores[:i], same):
			return 0, fmt.Errorf("the container of store %d is given twice", i+1)
		}
		systems[s.kind().Name] = true
	}
	otherCredentials := func(s Store) bool { return s.access() != stores[0].access() }
	switch {
	case len(stores) == 0:
		return 0, errors.New("pass a Store for each container, and at least one")
	case len(systems) == len(stores):
		return 1, nil
	case len(systems) > 1:
		return 0, errors.New("pass either several servers of one system, or one server of each system")
	case slices.ContainsFunc(stores, otherCredentials):
		return 0, errors.New("the servers of one system need the same User, Password and Database")
	}
	return len(stores), nil
}

// adoptOrExpose prepares the servers of one system. If their containers cannot get faults, the clients still can.
func (s *setup) adoptOrExpose(tb testing.TB) error {
	tb.Helper()
	var ids []string
	for _, store := range s.stores {
		ids = append(ids, idOf(store.Container))
	}
	c, release, unfit := adopt(tb, ids)
	if unfit == nil {
		if unfit = c.Restartable(); unfit != nil {
			release()
		}
	}
	if unfit != nil {
		if err := s.expose(tb.Context(), unfit.Error()); err != nil {
			return fmt.Errorf("%w; and without its own port, faultline must adopt it: %w", err, unfit)
		}
		return nil
	}
	s.release = release
	return s.use(tb.Context(), c)
}

// layoutTimeout leaves a busy machine time for one question to each server.
const layoutTimeout = 30 * time.Second

// use makes adopted containers the nodes, and asks them how they are connected.
func (s *setup) use(ctx context.Context, c *adopted.Cluster) (err error) {
	s.system = s.stores[0].System
	s.system.Versions.Known = nil                           // the servers say which version they have
	s.system.Admin.Tasks, s.system.Admin.Members = nil, nil // only servers that faultline starts get maintenance
	s.system.Options = slices.Clone(s.system.Options)
	for i := range s.system.Options { // no hunt can give these servers other settings
		s.system.Options[i].Vary = nil
	}
	s.environment, err = c.EnvironmentOf(s.system, s.stores[0].access(), nil)
	if err != nil || s.system.Config.Layout == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, layoutTimeout)
	defer cancel()
	running, err := s.environment.New(ctx, clients.Setup{System: s.system})
	if err != nil {
		return err
	}
	var targets []clients.Target
	for _, n := range running.Nodes() {
		targets = append(targets, clients.Target{Node: n, Cluster: running, Timeout: layoutTimeout})
	}
	var nodes []cluster.Node
	if s.layout, nodes, err = s.system.Config.Layout(ctx, targets); err != nil {
		return err
	}
	s.system.Startup.Roles = rolesOf(nodes)
	s.environment, err = c.EnvironmentOf(s.system, s.stores[0].access(), nodes)
	return err
}

// rolesOf tells the servers from the containers that have only a sentinel. It returns nil if all are servers.
func rolesOf(nodes []cluster.Node) []clients.Service {
	servers, sentinels := clients.Service{Name: "server", Data: true}, clients.Service{Name: "sentinel", Backend: true}
	for _, n := range nodes {
		if n.Backend {
			sentinels.Nodes = append(sentinels.Nodes, n.Name)
		} else {
			servers.Nodes = append(servers.Nodes, n.Name)
		}
	}
	if sentinels.Nodes == nil {
		return nil
	}
	return []clients.Service{servers, sentinels}
}

func (s *setup) lab() faultline.Lab {
	isStop := func(f nemesis.Fault) bool { return f.Signals } // adopted containers can only be killed
	return faultline.Lab{
		Systems: []clients.System{s.system}, Environments: []clients.Environment{s.environment},
		Workloads: []workloads.Workload{lock.Workload(), cache.Workload(), cacheaside.Workload()},
		Faults:    slices.DeleteFunc(faults.All(), isStop),
	}
}

// complete adds the program and its servers to a test. The test's own options win.
func (s *setup) complete(tb testing.TB, given faultline.Test) faultline.Test {
	tb.Helper()
	test := given.Clone()
	test.System, test.Workload, test.Client, test.Nodes = s.system.Name, s.workload, tb.Name(), s.nodes
	for _, values := range []map[string]string{s.layout, s.options, given.Options} {
		maps.Copy(test.Options, values)
	}
	return test
}

// servers returns the stores at the addresses that faultline has given to an instance.
func (s *setup) servers(c helper.Cluster) Servers {
	all := Servers{}
	first := s.stores[0]
	isAbsent := func(address string) bool { return address == "" }
	if sentinels := slices.DeleteFunc(slices.Clone(c.Sentinels), isAbsent); len(sentinels) > 0 {
		all["sentinel"] = Server{Address: strings.Join(sentinels, ",")}
	}
	switch {
	case s.nodes == 1:
		for _, store := range s.stores {
			all[store.kind().Name] = s.server(store, c.Stores[store.kind().Name].Address)
		}
	case first.System.Promises.MajorityServes: // the drivers of such systems take a list of members
		all[first.kind().Name] = Server{Address: strings.Join(c.Addresses, ","), URL: c.URL}
	default:
		addresses := slices.DeleteFunc(slices.Clone(c.Addresses), isAbsent)
		all[first.kind().Name] = s.server(first, addresses[0])
		for i, address := range addresses[1:] {
			all[fmt.Sprint(first.kind().Name, i+2)] = s.server(first, address)
		}
	}
	return all
}

// needsTLS is the error of lib/pq for a URL without sslmode. The URL cannot have that by default, since programs append
// their own parameters. Nor can faultline set the environment, which would affect the other tests of the process.
const needsTLS = "SSL is not enabled on the server"

func (s *setup) server(store Store, address string) Server {
	url := store.kind().URL(address, store.access())
	if s.withoutTLS && store.kind().Name == "postgres" {
		url += "?sslmode=disable"
	}
	return Server{Address: address, URL: url}
}
