package docker

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// Item is a container, network or volume that belongs to a run.
type Item struct {
	Kind string `json:"kind"` // container, network or volume
	ID   string `json:"id"`
	Name string `json:"name"`
	Run  string `json:"run"`
	Role string `json:"role,omitempty"`
	Owner
	Fate Fate `json:"fate"`
}

// String describes the item in one line.
func (i Item) String() string {
	return fmt.Sprintf("%s %s of run %s (process %d, %s)", i.Kind, i.Name, i.Run, i.PID, i.Fate)
}

// List returns the containers, networks and volumes of all runs.
func List(ctx context.Context, c *client.Client) ([]Item, error) { return list(ctx, c, LabelRun) }

// list returns all containers, networks and volumes with a label, in this order. The label has the
// form "name" or "name=value".
func list(ctx context.Context, c *client.Client, label string) ([]Item, error) {
	filter := make(client.Filters).Add("label", label)
	var items []Item
	add := func(kind, id, name string, labels map[string]string) {
		o := ownerOf(labels)
		items = append(items, Item{
			Kind: kind, ID: id, Name: name, Run: labels[LabelRun], Role: labels[LabelRole], Owner: o, Fate: o.Fate(),
		})
	}
	cs, err := c.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filter})
	if err != nil {
		return nil, fmt.Errorf("docker: cannot list containers: %w", err)
	}
	for _, x := range cs.Items {
		add("container", x.ID, strings.TrimPrefix(cmp.Or(cmp.Or(x.Names...), x.ID), "/"), x.Labels)
	}
	ns, err := c.NetworkList(ctx, client.NetworkListOptions{Filters: filter})
	if err != nil {
		return nil, fmt.Errorf("docker: cannot list networks: %w", err)
	}
	for _, x := range ns.Items {
		add("network", x.ID, x.Name, x.Labels)
	}
	vs, err := c.VolumeList(ctx, client.VolumeListOptions{Filters: filter})
	if err != nil {
		return nil, fmt.Errorf("docker: cannot list volumes: %w", err)
	}
	for _, x := range vs.Items {
		add("volume", x.Name, x.Name, x.Labels)
	}
	return items, nil
}

// remove removes the given containers, networks and volumes. It begins with the containers, since
// the engine does not remove networks and volumes that are in use. It ignores items that no longer
// exist.
func remove(ctx context.Context, c *client.Client, items []Item) error {
	of := func(kind string) []Item {
		return slices.DeleteFunc(slices.Clone(items), func(i Item) bool { return i.Kind != kind })
	}
	each := func(items []Item, rm func(id string) error) error {
		return pods.Parallel(len(items), func(i int) error {
			err := rm(items[i].ID)
			if err == nil || errdefs.IsNotFound(err) || strings.Contains(err.Error(), "already in progress") {
				return nil
			}
			return fmt.Errorf("docker: cannot remove %s %s: %w", items[i].Kind, items[i].Name, err)
		})
	}
	// Podman refuses to remove a container while another one uses its namespaces. The longest such chain
	// is a clock's container, the system's and the agent's.
	const chain = 3
	var err error
	for range chain {
		err = each(of("container"), func(id string) error {
			_, err := c.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
			return err
		})
		if err == nil {
			break
		}
	}
	return errors.Join(
		err,
		each(of("network"), func(id string) error {
			_, err := c.NetworkRemove(ctx, id, client.NetworkRemoveOptions{})
			return err
		}),
		each(of("volume"), func(id string) error {
			_, err := c.VolumeRemove(ctx, id, client.VolumeRemoveOptions{Force: true})
			return err
		}),
	)
}

// Sweep removes and returns the containers, networks and volumes of runs that have certainly ended.
// It skips runs that were started on another machine or before the last reboot.
func Sweep(ctx context.Context, c *client.Client) ([]Item, error) {
	items, err := List(ctx, c)
	if err != nil {
		return nil, err
	}
	items = slices.DeleteFunc(items, func(i Item) bool { return i.Fate != Gone })
	if len(items) == 0 {
		return nil, nil
	}
	return items, remove(ctx, c, items)
}

const (
	// passes is the number of consecutive empty listings after which sweepRun ends. One empty
	// listing is not enough, since the engine may still be creating items.
	passes         = 3
	between        = 300 * time.Millisecond // pause between two listings
	janitorTimeout = 90 * time.Second
)

// sweepRun removes all containers, networks and volumes of a run, except those with the role
// keepRole. If mayCreate is true, the engine may still be creating some. Then sweepRun continues
// until several consecutive listings are empty.
func sweepRun(ctx context.Context, c *client.Client, run, keepRole string, mayCreate bool) error {
	for quiet, failed := 0, 0; ; {
		items, err := list(ctx, c, LabelRun+"="+run)
		items = slices.DeleteFunc(items, func(i Item) bool { return keepRole != "" && i.Role == keepRole })
		quiet++
		if err == nil && len(items) > 0 {
			err = remove(ctx, c, items)
			if mayCreate {
				quiet = 0
			}
		}
		switch {
		case err != nil:
			if quiet, failed = 0, failed+1; failed == passes {
				return err
			}
		case !mayCreate || quiet == passes:
			return nil
		}
		if wait.Sleep(ctx, between) != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}

const (
	// hello is the line that the harness sends to the janitor after connecting to it.
	hello = "hello"
	// patience is how long the cleanup container waits for the harness to connect. The harness may
	// have died right after creating it.
	patience = 60 * time.Second
)

// Janitor waits until its input ends, which happens when the harness dies. Then it removes
// everything that belongs to the run, except its own container.
func Janitor(ctx context.Context, run string, in io.Reader) error {
	c, err := client.New(client.FromEnv)
	if err != nil {
		return fmt.Errorf("janitor: %w", err)
	}
	defer func() { _ = c.Close() }()
	waitForEnd(ctx, in)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), janitorTimeout)
	defer cancel()
	// The engine may still be processing the harness' last requests.
	for err = sweepRun(ctx, c, run, roleJanitor, true); err != nil && ctx.Err() == nil; {
		err = sweepRun(ctx, c, run, roleJanitor, true)
	}
	return err
}

// waitForEnd returns when the input ends, or if the harness does not send the line "hello" in time.
func waitForEnd(ctx context.Context, in io.Reader) {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for s := bufio.NewScanner(in); s.Scan(); {
			lines <- s.Text()
		}
	}()
	greeted := time.After(patience)
	for {
		select {
		case <-ctx.Done():
			return
		case <-greeted:
			return
		case l, ok := <-lines:
			if !ok {
				return
			}
			if l == hello {
				greeted = nil
			}
		}
	}
}

// FindRun returns an error unless the engine has something that belongs to the run.
func FindRun(ctx context.Context, run string) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	engine, err := Open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = engine.Close() }()
	all, err := List(ctx, engine)
	if err == nil && !slices.ContainsFunc(all, func(i Item) bool { return i.Run == run }) {
		err = fmt.Errorf("the socket leads to another engine, which does not have the run %s", run)
	}
	return err
}
