// Package existing tests clusters that are already running. It starts and removes no nodes.
package existing

import (
	"context"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/addressed"
	"github.com/faultline-dev/faultline/options"
)

// Environment returns the environment for clusters that are already running. The user passes the
// addresses of the nodes.
func Environment() clients.Environment {
	e := addressed.Environment()
	e.Options = append(e.Options, sshOptions()...)
	e.OpenFile = systemfile.Open
	e.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		c, err := addressed.New(s)
		if err != nil || s.Access["ssh"] == "" {
			return c, err
		}
		return connect(ctx, c, s)
	}
	return e
}

func sshOptions() []options.Option {
	return []options.Option{
		{Name: "ssh", Kind: options.String, Doc: "SSH user on the nodes' machines, such as root; needed for network faults"},
		{Name: "ssh-key", Kind: options.String, Doc: "file with the private key for SSH; default: the SSH agent and ~/.ssh"},
		{Name: "ssh-port", Kind: options.Int, Default: "22", Min: "1", Max: "65535", Doc: "port of the SSH servers"},
	}
}
