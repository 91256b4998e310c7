// Package faultlinetc injects faults into containers that a Go test has started with testcontainers-go:
//
//	c := faultlinetc.Adopt(t, n1, n2, n3)
//	heal := c.Partition(n1)
//	// use the nodes at c.Addr(n1, 2379), …
//	heal()
//
// Each fault returns a function that reverts it; otherwise the end of the test does. Faults can overlap.
// One that cannot be injected or reverted ends the test with Fatal, so call them in the test's goroutine.
//
// [Cluster.Check] runs a workload under random faults. [faultlinetest.Linearizable] checks the operations
// of your own goroutines. [Hunt] searches your lock, your cache or your own operations for bugs, and [Run] tests a
// lock or a cache under chosen faults. See docs/go-tests.md.
package faultlinetc

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/faultlinetc/internal/adopted"
	"github.com/faultline-dev/faultline/nemesis"
	faults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Cluster is a set of adopted containers. Reports call them n1, n2, … in the order in which Adopt got them.
type Cluster struct {
	tb      testing.TB
	ids     []string
	adopted *adopted.Cluster
	env     *nemesis.Env // knows which faults overlap
	// failover is the duration of a fail-over that an earlier Check has measured, or "".
	failover string

	injected, active atomic.Int64 // numbers of faults
}

// Adopt prepares running containers of one network for faults. It starts small containers beside them, and
// removes these at the end of the test. It never removes the given ones: register their cleanup first.
func Adopt(tb testing.TB, nodes ...tc.Container) *Cluster {
	tb.Helper()
	c := &Cluster{tb: tb}
	if len(nodes) == 0 {
		tb.Fatal("faultlinetc: Adopt needs at least one container")
	}
	for i, n := range nodes {
		id := idOf(n)
		if id == "" || slices.Contains(c.ids, id) {
			tb.Fatalf("faultlinetc: container %d is nil, or is given twice", i+1)
		}
		c.ids = append(c.ids, id)
	}
	var err error
	c.adopted, _, err = adopt(tb, c.ids)
	must(tb, err)
	env := nemesis.Env{Cluster: c.adopted, Timeout: adopted.Timeout}
	c.env = env.Prepare(cluster.Real())
	return c
}

// adopt prepares containers for faults, until release is called or the test ends.
func adopt(tb testing.TB, ids []string) (c *adopted.Cluster, release func(), _ error) {
	tb.Helper()
	engine, err := tc.NewDockerClientWithOpts(tb.Context())
	if err != nil {
		return nil, nil, err
	}
	tb.Cleanup(func() { _ = engine.Close() })
	c, err = adopted.Adopt(tb.Context(), engine.Client, ids, tb.Logf)
	if err != nil {
		return nil, nil, err
	}
	release = sync.OnceFunc(c.Release)
	tb.Cleanup(release)
	return c, release, nil
}

// WithDisk is an option for starting a container whose disk can fail. folder is the absolute path of its
// data, and starts empty. The container gets /dev/fuse and the capability SYS_ADMIN, so its image must be
// one that you trust. [Adopt] and [Cluster.Check] first make all files durable, so that a power failure does not
// lose those that the image's entry point has written.
func WithDisk(folder string) tc.ContainerCustomizer {
	return tc.CustomizeRequestOption(func(req *tc.GenericContainerRequest) error {
		return adopted.WithDisk(req, folder)
	})
}

// Addr returns the host:port at which the test reaches a TCP port of a container. Unlike a mapped port, it
// stays the same after a restart. The port need not be exposed.
func (c *Cluster) Addr(node tc.Container, port int) string {
	c.tb.Helper()
	address, err := c.adopted.Address(c.names(node)[0], port)
	must(c.tb, err)
	return address
}

// Check runs a workload under random faults, and reports like [faultlinetest.Check]. s is a built-in system,
// such as etcd.System(), or your own with the fields Name, Ports, Methods, Open and Ready.
//
// All fields of test are optional. The default faults are partition, kill and pause. Besides the options
// of the command, test.Options may have a "password".
//
// So that faults outlast a fail-over, the first Check cuts the leader off and measures how long one takes. The
// option "failover-time" replaces that measurement. A lock gets the second run that [Run] explains.
func (c *Cluster) Check(tb testing.TB, s clients.System, w workloads.Workload, test faultline.Test) faultline.Run {
	tb.Helper()
	defer c.active.Add(-1)
	if c.active.Add(1) > 1 {
		tb.Fatal("faultlinetc: a fault or another Check is still active; end it before Check")
	}
	addresses, err := c.adopted.Addresses(s)
	must(tb, err)
	test.System, test.Workload, test.Addresses = s.Name, w.Name, addresses
	test = withPasswordFile(tb, s, test)
	if test.Nemesis == "" && test.Plan == "" {
		test.Nemesis = defaultFaults(len(c.ids) > 1)
	}
	if c.failover != "" && test.Options[rundir.FailoverOption] == "" {
		test = test.Clone()
		test.Options[rundir.FailoverOption] = c.failover
	}
	run := checkWithRestart(tb, faultline.Lab{
		Systems: []clients.System{s}, Workloads: []workloads.Workload{w}, Faults: faults.All(),
		Environments: []clients.Environment{c.adopted.Environment()},
	}, test, len(c.ids))
	if test.Options[rundir.FailoverOption] == "" {
		c.failover = run.Test.Options[rundir.FailoverOption]
	}
	return run
}

// defaultFaults returns those of a test that names none. linked says whether the servers talk to each other.
func defaultFaults(linked bool) string {
	if linked {
		return "partition,kill,pause"
	}
	return "partition:clients,kill,pause"
}

// withPasswordFile moves the option "password" into a file, since a run stores its options and reports print them.
func withPasswordFile(tb testing.TB, s clients.System, test faultline.Test) faultline.Test {
	tb.Helper()
	const name = "password"
	password, given := test.Options[name]
	if !given || slices.ContainsFunc(s.Options, func(o options.Option) bool { return o.Name == name }) {
		return test
	}
	file := filepath.Join(tb.TempDir(), name)
	must(tb, os.WriteFile(file, []byte(password), 0o600))
	test = test.Clone()
	delete(test.Options, name)
	test.Options["password-file"] = file
	return test
}

// names returns the names of at least one adopted container.
func (c *Cluster) names(nodes ...tc.Container) (names []string) {
	c.tb.Helper()
	if len(nodes) == 0 {
		c.tb.Fatal("faultlinetc: a fault needs at least one container")
	}
	for _, n := range nodes {
		i := slices.Index(c.ids, idOf(n))
		if i < 0 {
			c.tb.Fatalf("faultlinetc: the container %.12q was not passed to Adopt", idOf(n))
		}
		names = append(names, c.env.Nodes()[i])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// idOf returns a container's ID, or "" for the nil pointer that a failed start returns.
func idOf(node tc.Container) string {
	if node == nil || reflect.ValueOf(node).IsZero() {
		return ""
	}
	return node.GetContainerID()
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatalf("faultlinetc: %v", err)
	}
}
