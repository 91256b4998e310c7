// Package kubernetes runs the nodes of a test as pods of a Kubernetes cluster. The harness runs in
// its own pod in the same namespace, and that pod owns the others.
//
// Each pod contains the agent (see package pods) and the system's containers. In these, a supervisor
// starts, kills and pauses the system, so Kubernetes never restarts anything.
package kubernetes

import (
	"context"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/api"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/remote"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/target"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// Environment returns the environment that runs nodes as pods. Outside a harness pod, it sends each test
// to such a pod, whose program must know the test's system, workload and faults.
func Environment() clients.Environment {
	targets := target.Environment()
	if !api.Inside() {
		targets.Remote = remote.Delegate
	}
	return clients.Environment{
		OpenFile: targets.OpenFile,
		Name:     targets.Name, Targets: targets, Remote: targets.Remote, Images: true, Runs: pods.Runs, Creates: "pods in your current Kubernetes cluster",
		Options: []options.Option{{
			Name: "entrypoint", Kind: options.String,
			Doc: "entry point of your own image, if the system does not define one",
		}, {
			Name: "privileged", Kind: options.Bool, Default: "false",
			Doc: "allow disk faults with your own image, which then has full access to the cluster's machines",
		}},
		New: func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
			client, err := api.Connect("")
			if err != nil {
				return nil, err
			}
			harness, err := client.Self(ctx)
			if err != nil {
				return nil, err
			}
			return New(client, harness, s)
		},
	}
}

// specs returns the containers of all nodes, each with an entry point and the full name of its
// image. own is the image of the harness.
func specs(s clients.Setup, own string) ([]cluster.Pod, error) {
	all, err := pods.Specs(s.System.Pod, s.System.Ports, cluster.Launch{
		Nodes: s.Nodes, Options: s.Options, Version: s.Version, Bug: s.Bug, Seed: s.Seed,
	})
	for _, p := range all {
		for i := range p.Containers {
			if err := complete(&p.Containers[i], s, own); err != nil {
				return nil, err
			}
		}
	}
	return all, err
}

// complete sets the image and the entry point of a container. The supervisor needs the original
// entry point to start the system, but the Kubernetes API cannot read it from the image.
func complete(c *cluster.Container, s clients.Setup, own string) (err error) {
	entrypoint := strings.Fields(s.Access["entrypoint"])
	switch {
	case c.Image == "":
		c.Image, entrypoint = own, []string{pods.Binary}
	case !images.Ours(c.Image) || storeimage.Instead(c.Image, s.Image) != "":
		if images.Ours(c.Image) {
			c.Image = storeimage.Instead(c.Image, s.Image)
		}
		if s.Disks && !s.Access.Bool("privileged") {
			return exit.Usagef("disk faults would run the image %s in a privileged container, with full access to the cluster's machines; if you trust it, add --opt privileged=true", c.Image)
		}
	default:
		if c.Image, entrypoint, err = images.Describe(s.System.Startup.Images, c.Image); err != nil {
			return err
		}
		c.Image = path.Join(os.Getenv("FAULTLINE_REGISTRY"), c.Image)
	}
	if len(c.Entrypoint) == 0 {
		c.Entrypoint = entrypoint
	}
	if len(c.Entrypoint) == 0 {
		return exit.Usagef("the entry point of the image %s is unknown; name it with --opt entrypoint=COMMAND", c.Image)
	}
	return nil
}

// withAdvice adds advice to errors whose cause is a missing image or the namespace's security level.
func withAdvice(err error, namespace string) error {
	switch text := fmt.Sprint(err); {
	case strings.Contains(text, "ErrImage") || strings.Contains(text, "ImagePull"):
		return exit.Usagef("%w; `faultline images build` builds the images of the systems, and docs/kubernetes.md shows how to load them into the cluster", err)
	case strings.Contains(text, "PodSecurity"):
		return fmt.Errorf("%w; allow such pods with `kubectl label --overwrite namespace %s pod-security.kubernetes.io/enforce=privileged`", err, namespace)
	}
	return err
}
