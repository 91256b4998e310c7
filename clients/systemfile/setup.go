package systemfile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// listenPause is the pause between two attempts to connect to a node that is starting.
const listenPause = 50 * time.Millisecond

// commandOrExec reads a field with a command that runs on this machine, or in a node's container.
func (r *reader) commandOrExec(n *yaml.Node, what string, t *task) error {
	return r.Fields(n, what, []string{"command", "exec"}, func(key string, v *yaml.Node) error {
		return r.taskCommand(key, v, t)
	})
}

// taskCommand reads the value of the field command or exec, of which a task has only one.
func (r *reader) taskCommand(key string, v *yaml.Node, t *task) (err error) {
	if t.command != nil {
		return r.Errorf(v, "set either command or exec, not both")
	}
	t.Executes = key == "exec"
	if t.Executes {
		t.command, err = r.command(v, true)
	} else {
		t.command, err = r.outsideCommand(v)
	}
	return err
}

// setUp is used as clients.System.Startup.Init. It runs the setup command once, for the first node, when all
// nodes accept connections. It cannot wait for "ready", since nodes may need the setup to get there.
// Nodes that were already running are left as they are.
func (d *declaration) setUp(ctx context.Context, c cluster.Cluster, o options.Values) error {
	if _, running := c.(clients.Existing); running {
		return nil
	}
	nodes := cluster.Serving(c)
	for _, n := range nodes {
		if err := d.awaitListening(ctx, c, n); err != nil {
			return fmt.Errorf("%s: setup was not run: %w", d.path, err)
		}
	}
	_, err := d.perform(ctx, d.setup, cluster.Attempt{Cluster: c, Node: nodes[0], Options: o})
	switch {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%s: setup did not end within the limit of --opt startup: %w", d.path, err)
	}
	return fmt.Errorf("%s: setup failed: %w", d.path, err)
}

// awaitListening waits until a node accepts connections at its first port, or has exited.
func (d *declaration) awaitListening(ctx context.Context, c cluster.Cluster, n cluster.Node) error {
	port := d.ports[0].Name
	for {
		err := clients.Accepts(ctx, n.Ports[port])
		if err == nil {
			return nil
		}
		if observer, ok := c.(cluster.Observer); ok {
			if s, e := observer.State(ctx, n.Name); e == nil && s == cluster.Dead {
				return fmt.Errorf("%s exited before it accepted a connection; see its log", n.Name)
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s does not listen on {{.Listen.%s}}: %w", n.Name, port, err)
		case <-time.After(listenPause):
		}
	}
}
