// Package doctor finds out which environments and faults work on this machine, and why others do
// not. For Kubernetes, see kubernetes.Report.
package doctor

import (
	"cmp"
	"context"
	"maps"
	"os"
	"strings"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/env/local"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/nemesis"
)

// The names of the environments.
const (
	onSim    = "sim"
	onLocal  = "local"
	onDocker = "docker"
)

// Diagnosis describes this machine. It is the output of `faultline doctor --json`.
type Diagnosis struct {
	docker.Report
	Faults []Ability `json:"faults"`
	// Missing maps the name of each unavailable environment to the reason.
	Missing map[string]string `json:"missing,omitempty"`
	Removed []docker.Item     `json:"removed,omitempty"`
	// RemovedImages are the images of other builds of faultline that were removed.
	RemovedImages []images.Image `json:"removed_images,omitempty"`
	// NoPrivateNetwork says why client programs cannot get a private network, and what helps.
	NoPrivateNetwork string `json:"no_private_network,omitempty"`
}

// Ability describes where a fault is possible. Environments maps each environment to "", or to the reason
// why the fault is not possible there.
type Ability struct {
	Fault        string            `json:"fault"`
	Environments map[string]string `json:"worlds"`
}

// Examine checks the simulator, local processes and Docker. It starts two containers for a moment.
// If clean is true, it first removes leftovers of ended runs and images of other builds.
func Examine(ctx context.Context, faults []nemesis.Fault, clean bool) (Diagnosis, error) {
	var d Diagnosis
	if clean {
		if e, err := docker.Open(ctx); err == nil {
			d.Removed, err = docker.Sweep(ctx, e)
			if err == nil {
				d.RemovedImages, err = docker.SweepImages(ctx, e)
			}
			if err = cmp.Or(err, e.Close()); err != nil {
				return d, err
			}
		}
	}
	if err := gateway.CanEnclose(ctx); err != nil {
		d.NoPrivateNetwork = err.Error()
	}
	bare, why := bareCluster(ctx)
	if bare != nil {
		defer func() { _ = bare.Down(ctx) }()
	}
	d.Report = docker.Examine(ctx, bare)
	clusters := map[string]cluster.Cluster{onSim: sim.New(sim.Draw(1))}
	reasons := map[string]string{}
	dir, err := os.MkdirTemp("", "faultline-doctor-*")
	if err != nil {
		return d, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	l, err := localCluster(dir)
	if err != nil {
		reasons[onLocal] = err.Error()
	} else {
		clusters[onLocal] = l
	}
	if bare == nil {
		reasons[onDocker] = why.Error()
	} else {
		clusters[onDocker] = bare
	}
	d.Faults, d.Missing = Abilities(faults, clusters, reasons), reasons
	return d, nil
}

// bareCluster starts two agents without a system, to find out which faults they can inject.
func bareCluster(ctx context.Context) (*docker.Cluster, error) {
	c, err := docker.New(docker.Config{Nodes: local.Names(2), Bare: true})
	if err != nil {
		return nil, err
	}
	if err := c.Up(ctx); err != nil {
		return nil, err
	}
	return c, nil
}

// Abilities returns which faults each environment supports. Both maps are keyed by environment
// name: clusters holds the available environments, and reasons says why the others are unavailable.
func Abilities(faults []nemesis.Fault, clusters map[string]cluster.Cluster, reasons map[string]string) []Ability {
	all := []Ability{}
	for _, f := range faults {
		a := Ability{Fault: f.Name, Environments: maps.Collect(maps.All(reasons))}
		for name, w := range clusters {
			a.Environments[name] = ""
			if f.Needs == nil {
				continue
			}
			if err := f.Needs(w, "", nil); err != nil {
				a.Environments[name] = err.Error()
			}
		}
		all = append(all, a)
	}
	return all
}

// Hint adds a suggestion to each reason, for example "; possible with --on docker". Call it after all trials of the fault.
func (a Ability) Hint() {
	var can []string
	for _, w := range []string{onSim, onLocal, onDocker} {
		if why, asked := a.Environments[w]; asked && why == "" {
			can = append(can, "--on "+w)
		}
	}
	for w, why := range a.Environments {
		if why != "" && len(can) > 0 {
			a.Environments[w] = why + "; possible with " + strings.Join(can, " or ")
		}
	}
}

// localCluster returns a local cluster that is only asked for its capabilities, and never started.
func localCluster(dir string) (cluster.Cluster, error) {
	return local.New(local.Config{
		Names: local.Names(2), Ports: []cluster.Port{{Name: "client"}, {Name: "peer", Peer: true}}, Dir: dir, Framed: true,
		Command: func(cluster.Launch) (cluster.Command, error) {
			exe, err := os.Executable()
			return cluster.Command{Path: exe}, err
		},
	})
}
