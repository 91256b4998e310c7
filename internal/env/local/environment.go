package local

import (
	"context"
	"fmt"
	"os/exec"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/build"
)

// Environment returns the environment of processes on this machine. It needs neither Docker nor root.
func Environment() clients.Environment {
	return clients.Environment{
		Name: "local", Data: true, OpenFile: systemfile.Open,
		Runs: func(s clients.System) error {
			if s.Process == nil {
				return fmt.Errorf("%s does not run as local processes", s.Name)
			}
			if s.Startup.Program == "" {
				return nil
			}
			if _, err := exec.LookPath(s.Startup.Program); err != nil {
				return fmt.Errorf("the nodes of %s need the program %s, which is missing on this machine: install it", s.Name, s.Startup.Program)
			}
			return nil
		},
		New: func(_ context.Context, s clients.Setup) (cluster.Cluster, error) {
			return New(Config{
				Names: s.Nodes, Ports: s.System.Ports, Framed: s.System.Startup.Framed, Dir: s.Dir, Options: s.Options,
				Version: s.Version, Bug: s.Bug, Seed: s.Seed, Secrets: s.System.File.Secrets,
				Command: func(l cluster.Launch) (cluster.Command, error) {
					c, err := s.System.Process(l)
					if err == nil && c.Path == "" {
						c.Path, err = build.Program() // the bundled stores are part of faultline
					}
					return c, err
				},
			})
		},
	}
}
