package clients

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Environment is a place where the nodes of systems run, such as local processes or containers.
type Environment struct {
	Name string
	// Runs returns nil if a system can run in this environment. Otherwise, the error says why it
	// cannot.
	Runs func(System) error
	// New creates the cluster of one run without starting it. If the cluster also implements
	// cluster.Runtime, the run uses the cluster's clock.
	New func(context.Context, Setup) (cluster.Cluster, error)
	// Simulated is true if the run takes place in virtual time and is determined by its seed.
	Simulated bool
	// Data is true if the nodes keep their data in Setup.Dir.
	Data bool
	// Shared is true if the nodes may contain data of other tests, so that each run must use its
	// own keys.
	Shared bool
	// Images is true if users can choose the container images of nodes.
	Images bool
	// OpenFile is set if the environment runs the systems of system files. It is systemfile.Open, which a program with
	// other environments need not compile.
	OpenFile func(path string, known ...System) (System, error)
	// Build is set if the nodes can run from Setup.Binary. It returns the files of which that build consists, or
	// why it cannot be a server of the system. It starts nothing.
	Build func(s System, binary string) (files []string, err error)
	// Addressed is true if the nodes are already running, and users specify their addresses or a target.
	Addressed bool
	// Adopted is true if the running nodes are containers that a Go test has started only for itself. Faultline
	// may then cut their leader off before a run, to measure how long a fail-over takes.
	Adopted bool
	// Patient is true if each fault waits until the nodes and the clients have recovered from the one before. A Go test
	// needs that, since it shares its machine with other tests.
	Patient bool
	// Targets, if set, is the environment to use instead of this one when the user passes --target.
	Targets *Environment
	// Find resolves a --target, such as statefulset/redis, to node names. It is set only in the
	// environment that the Targets field points to.
	Find func(target string) ([]string, error)
	// Options are the options of the environment itself, such as user and database.
	Options []options.Option
	// Params are the tunable parameters of the simulator and its stores. Any that the user has not
	// set are derived from the run's seed.
	Params []options.Option
	// Creates names what a run creates outside this machine, such as "pods in your Kubernetes cluster".
	// If it is set, users must confirm the environment before they repeat a recorded run.
	Creates string
	// Remote is set if this process cannot reach the nodes. It runs a faultline command where they can be
	// reached, copies the run's folder back, and returns its path.
	Remote func(context.Context, RemoteCommand) (folder string, err error)
	// Compose is set if the environment starts the services of Compose files. It reads them with the
	// system's options, and returns the system with their roles.
	Compose func(System, options.Values) (System, error)
	// ImageIDs, if set, returns the ID of each named image, and of those of the system's Compose files. The ID is ""
	// for an image that was not pulled yet. A resumed hunt compares the IDs.
	ImageIDs func(ctx context.Context, s System, o options.Values, names []string) (map[string]string, error)
	// Owned, if set, returns this environment with clusters that belong to another process: they count
	// as leftovers only when that process has ended.
	Owned func(pid int) Environment
}

// RemoteCommand is a faultline command for Environment.Remote.
type RemoteCommand struct {
	// Args are the arguments, without the flags for the output.
	Args []string
	// Test is the faultline.Test as JSON. It names the files that the command reads.
	Test []byte
	// Recorded is the folder of the run that the command repeats, or "". Runs is the folder for the new run.
	Recorded, Runs string
}

// Setup describes the cluster of one run.
type Setup struct {
	System              System
	Options             map[string]string
	Version, Image, Bug string
	Nodes               []string // names of the nodes
	// Binary is the file with the user's build of the server, or "".
	Binary string
	// Addresses lists the addresses of nodes that are already running, in the format of
	// ParseAddresses.
	Addresses string
	// Target names nodes that are already running in Kubernetes, such as statefulset/redis.
	Target string
	// Faults are the run's faults, such as kill:leader.
	Faults []string
	// Access holds the values of Environment.Options, such as user and database.
	Access options.Values
	// Params holds the non-default values of Environment.Params.
	Params map[string]string
	Seed   uint64
	// Dir is a folder for the nodes' data. It is "" if the cluster will not be started.
	Dir string
	// Disks is true if the run has disk faults.
	Disks bool
	// Record is true if the nodes must record their file operations, for the search of crash states.
	// Only Docker supports it.
	Record bool
	// Drift is the maximum deviation of a clock's rate in the simulator, for example 0.05 for 5 %;
	// 0 means no limit.
	Drift float64
	// Keep is true if the cluster must record full details for the report.
	Keep bool
	// Log receives progress messages about slow steps.
	Log func(text string)
}

// Running returns the environment of nodes that are already running. addrs are the addresses to
// which clients connect. Faultline does not start or stop these nodes, and injects no faults.
func Running(addrs ...string) Environment {
	return Environment{
		Name: "running", Shared: true,
		Runs: func(System) error { return nil },
		New: func(_ context.Context, s Setup) (cluster.Cluster, error) {
			if len(s.Nodes) != len(addrs) {
				return nil, fmt.Errorf("the test is for %d nodes, but %d are running", len(s.Nodes), len(addrs))
			}
			port := "client"
			if len(s.System.Ports) > 0 {
				port = s.System.Ports[0].Name
			}
			var r running
			for i, name := range s.Nodes {
				r = append(r, cluster.Node{Name: name, Ports: map[string]string{port: addrs[i]}})
			}
			return r, nil
		},
	}
}

type running []cluster.Node

// Nodes implements cluster.Cluster.
func (r running) Nodes() []cluster.Node { return r }

// Up implements cluster.Cluster; the nodes are already running.
func (running) Up(context.Context) error { return nil }

// Down implements cluster.Cluster; the nodes keep running.
func (running) Down(context.Context) error { return nil }
