package systemfile

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
	"github.com/faultline-dev/faultline/options"
)

// isReady is used as clients.System.Ready.
func (d *declaration) isReady(ctx context.Context, t clients.Target) error {
	addr := t.Node.Ports[d.ports[0].Name]
	switch {
	case d.ready.command != nil:
		_, err := d.output(ctx, d.ready.command, outside(t.Cluster, t.Node, t.Options))
		return err
	case d.ready.http != "":
		return clients.AccessTo(t.Cluster).Secrets().Error(d.isHealthy(ctx, t, addr))
	}
	return clients.Accepts(ctx, addr)
}

// explained returns ready with errors that say if the node does not even listen.
func (d *declaration) explained(ready func(context.Context, clients.Target) error) func(context.Context, clients.Target) error {
	return func(ctx context.Context, t clients.Target) error {
		err, addr := ready(ctx, t), t.Node.Ports[d.ports[0].Name]
		if err == nil || clients.Listens(ctx, addr) == nil {
			return err
		}
		return fmt.Errorf("%w: %w", clients.ErrNotListening, err)
	}
}

// isHealthy returns nil if the server responds to a request with a status below 400.
func (d *declaration) isHealthy(ctx context.Context, t clients.Target, addr string) error {
	a, values := clients.AccessTo(t.Cluster), outside(t.Cluster, t.Node, t.Options).value
	path, err := placeholder.Expand(d.ready.http, values)
	if err != nil {
		return err
	}
	c, base := newHTTPClient(a, addr)
	url := base + path
	defer c.CloseIdleConnections()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	if a.User != "" {
		q.SetBasicAuth(a.User, a.Password)
	}
	if err := (request{headers: d.client.headers}).setHeaders(q, values); err != nil {
		return err
	}
	r, err := c.Do(q)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(r.Body, maxAnswer)) // only the status matters
	if r.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s: HTTP status %s", url, r.Status)
	}
	return nil
}

// outside returns the placeholders' values for a command that runs on faultline's own machine, not
// on a node.
func outside(c cluster.Cluster, n cluster.Node, o options.Values) place {
	p := place{node: n.Name, listen: n.Ports, dial: map[string]map[string]string{}, options: o}
	if c == nil {
		return p
	}
	for _, n := range c.Nodes() {
		p.nodes = append(p.nodes, n.Name)
		p.dial[n.Name] = n.Ports
	}
	return p
}

// output runs a command and returns the end of its output.
func (d *declaration) output(ctx context.Context, command []string, at place) (string, error) {
	args, err := placeholder.ExpandAll(command, at.value)
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, d.program(args[0]), args[1:]...)
	var out, errs subprocess.Tail
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = d.folder, &out, &errs, time.Second
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, &errs)
	}
	return out.String(), nil
}
