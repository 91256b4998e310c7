// Package local runs a cluster as processes on this machine, without root and without containers.
// Every node is a process that listens on the loopback interface. All connections and datagrams between
// nodes, and between clients and nodes, go through relays that can inject network faults.
package local

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

// NodesMax is the maximum number of nodes.
const NodesMax = 9

// Config is the configuration of a cluster.
type Config struct {
	// Names are the names of the nodes, in order; see the function Names.
	Names []string
	// Ports are the ports that each node listens on.
	Ports []cluster.Port
	// Framed is true if nodes exchange one-way frames over their peer ports. Each frame begins with
	// its length in 4 bytes (big-endian). The first frame on a connection identifies the sender.
	Framed bool
	// Command returns the command that starts a node.
	Command func(cluster.Launch) (cluster.Command, error)
	// Dir is the folder in which each node gets a folder for its logs and data. It is created if
	// necessary.
	Dir string
	// If KeepData is true, Down does not remove the nodes' data. It never removes logs.
	KeepData bool

	Options map[string]string
	Version string
	Bug     string
	// Seed determines all random choices, for example which frames a degraded link loses.
	Seed uint64
	// Secrets get stand-ins in logs and errors. It may be nil.
	Secrets *secrets.Set
}

// Names returns the usual names of n nodes: n1, n2, ...
func Names(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("n%d", i+1)
	}
	return names
}

// logName is the name of the file with a node's output. A restarted node appends to the same file.
const logName = "node.log"

const (
	// settleMax is the timeout for a started process to listen on its ports.
	settleMax = 5 * time.Second
	// downMax is the timeout for Down.
	downMax = 20 * time.Second
)

func (c Config) check() error {
	switch {
	case len(c.Names) == 0 || len(c.Names) > NodesMax:
		return fmt.Errorf("local: the cluster has %d nodes; expected 1 to %d", len(c.Names), NodesMax)
	case c.Command == nil:
		return errors.New("local: this system does not run as local processes; use --on docker")
	case len(c.Ports) == 0:
		return errors.New("local: Config.Ports is empty")
	case c.Dir == "":
		return errors.New("local: Config.Dir is empty; it must be a folder for the nodes' logs and data")
	}
	for i, n := range c.Names {
		if n == "" || n == cluster.Clients || slices.Contains(c.Names[:i], n) {
			return fmt.Errorf("local: the node name %q is empty, repeated or reserved", n)
		}
	}
	return nil
}

// capabilities lists the interfaces that the type local implements.
type capabilities interface {
	cluster.Cluster
	cluster.Killer
	cluster.Stopper
	cluster.Pauser
	cluster.Observer
	cluster.Network
	cluster.Shaper
	cluster.Meter
	cluster.Logs
	cluster.Locator
	cluster.Rebuilder
}
