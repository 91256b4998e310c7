package docker

import (
	"context"
	"errors"
	"slices"

	"github.com/containerd/errdefs"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/clients/userbuild"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/compose"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/options"
)

// Environment returns the environment that runs nodes in containers. The parameter owner is the ID
// of the process that owns the clusters; 0 means this process. If the owner dies, another run
// removes its leftovers.
func Environment(owner int) clients.Environment { return newEnvironment(owner, false) }

// TrialEnvironment returns an Environment whose runs do not remove the leftovers of other runs. It suits a diagnosis,
// which must report them.
func TrialEnvironment() clients.Environment { return newEnvironment(0, true) }

func newEnvironment(owner int, keepsLeftovers bool) clients.Environment {
	return clients.Environment{
		Name: "docker", OpenFile: systemfile.Open, Images: true, Runs: runs, Compose: withRoles, Owned: Environment, ImageIDs: imageIDs,
		Build: userbuild.Files,
		// New connects to the engine and builds missing images.
		New: func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
			project, err := projectOf(ctx, s)
			if err != nil {
				return nil, err
			}
			if s.Binary != "" {
				if s.Image, err = imageOfBinary(ctx, s); err != nil {
					return nil, err
				}
			}
			var login clients.Access
			if s.System.Startup.Login != nil {
				login = s.System.Startup.Login(s.Options)
			}
			c, err := New(Config{
				Owner: owner, Nodes: s.Nodes, Ports: s.System.Ports, Pod: s.System.Pod, Images: s.System.Startup.Images, Options: s.Options,
				Version: s.Version, Bug: s.Bug, Seed: s.Seed, Image: s.Image, Disks: s.Disks, Progress: s.Log,
				Record: s.Record, project: project, composed: s.System, login: login, keepsLeftovers: keepsLeftovers,
				foreign: s.System.File.Path != "" || s.Image != "", secrets: s.System.File.Secrets,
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

// imageOfBinary returns the image with the user's build of the server.
func imageOfBinary(ctx context.Context, s clients.Setup) (string, error) {
	engine, err := Open(ctx)
	if err != nil {
		return "", err
	}
	defer func() { _ = engine.Close() }()
	return images.Builder{Engine: engine, Progress: s.Log}.EnsureBinary(ctx, s.System, s.Binary)
}

// imageIDs implements clients.Environment.ImageIDs. The images that Compose files build follow from their folders.
func imageIDs(ctx context.Context, s clients.System, o options.Values, names []string) (map[string]string, error) {
	if s.Startup.Compose != nil {
		project, err := compose.Load(ctx, *s.Startup.Compose, o, s.Ports[0].Number)
		if err != nil {
			return nil, err
		}
		for _, service := range project.Services {
			if service.Build == nil && !images.Ours(service.Image) {
				names = append(slices.Clip(names), service.Image)
			}
		}
	}
	engine, err := Open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = engine.Close() }()
	ids := map[string]string{}
	for _, name := range names {
		image, err := engine.ImageInspect(ctx, name)
		if err != nil && !errdefs.IsNotFound(err) {
			return nil, err
		}
		ids[name] = image.ID
	}
	return ids, nil
}
