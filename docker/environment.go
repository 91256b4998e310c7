package docker

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// Environment returns the environment that runs nodes in containers. The parameter owner is the ID
// of the process that owns the clusters; 0 means this process. If the owner dies, another run
// removes its leftovers.
func Environment(owner int) clients.Environment {
	return clients.Environment{
		Name: "docker", Images: true, Runs: runs, Compose: withRoles, Owned: Environment,
		// New connects to the engine and builds missing images.
		New: func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
			project, err := projectOf(ctx, s)
			if err != nil {
				return nil, err
			}
			c, err := New(Config{
				Owner: owner, Nodes: s.Nodes, Ports: s.System.Ports, Pod: s.System.Pod, Images: s.System.Images, Options: s.Options,
				Version: s.Version, Bug: s.Bug, Seed: s.Seed, Image: s.Image, Disks: s.Disks, Progress: s.Log,
				Record: s.Record, project: project,
				foreign: s.System.File != "" || s.Image != "",
			})
			if err != nil {
				return nil, err
			}
			if err := c.Prepare(ctx); err != nil {
				return nil, errors.Join(err, c.Down(ctx))
			}
			return c, nil
		},
	}
}
