package docker

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/pods/disk"
)

var _ cluster.Rebuilder = (*Cluster)(nil)

// past is a container that was replaced. It is stopped, but kept for its log.
type past struct{ id, name string }

// rebuildTimeout is the time limit for Rebuild, which continues even if its context is canceled.
const rebuildTimeout = 60 * time.Second

// Wanted implements cluster.Rebuilder.
func (c *Cluster) Wanted(node string) cluster.State {
	p, err := c.lockPod(node)
	if err != nil {
		return cluster.Dead
	}
	defer p.mu.Unlock()
	if p.want == "" {
		return cluster.Running
	}
	return p.want
}

// Rebuild implements cluster.Rebuilder.
func (c *Cluster) Rebuild(ctx context.Context, node string, change func(*cluster.Pod)) error {
	p, err := c.lockPod(node)
	if err != nil {
		return err
	}
	defer p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rebuildTimeout)
	defer cancel()
	if err := c.replace(ctx, p, change); err != nil {
		return err
	}
	if err := c.restoreDisks(ctx, p); err != nil {
		return err
	}
	return c.restoreClocks(ctx, p)
}

// replace replaces a node's containers.
func (c *Cluster) replace(ctx context.Context, p *pod, change func(*cluster.Pod)) error {
	spec := cluster.Pod{Containers: slices.Clone(c.specs[slices.Index(c.cfg.Nodes, p.node.Name)].Containers)}
	for i := range spec.Containers {
		spec.Containers[i].Args = slices.Clone(spec.Containers[i].Args)
		spec.Containers[i].Env = maps.Clone(spec.Containers[i].Env)
	}
	change(&spec)
	number := 1 + len(p.past)/len(spec.Containers)
	for _, s := range spec.Containers {
		if err := c.retire(ctx, p, s.Name, number); err != nil {
			return err
		}
		if err := c.removeLeftover(ctx, c.name(p.node.Name, s.Name)); err != nil {
			return err
		}
		if err := c.startContainer(ctx, p, s, c.name(p.node.Name, s.Name, strconv.Itoa(number))); err != nil {
			return err
		}
		if err := c.applyState(ctx, p, s.Name); err != nil {
			return err
		}
	}
	return nil
}

// applyState pauses a new container if its node should be paused, and kills it if the node should
// be dead.
func (c *Cluster) applyState(ctx context.Context, p *pod, name string) (err error) {
	switch p.want {
	case cluster.Dead:
		err = c.end(ctx, p, name)
	case cluster.Paused:
		_, err = c.engine.ContainerPause(ctx, p.id(name), client.ContainerPauseOptions{})
	case cluster.Running:
	}
	return err
}

// end kills the processes of a container and waits until they have ended.
func (c *Cluster) end(ctx context.Context, p *pod, name string) error {
	if slices.Contains(p.disks.names, name) {
		return c.killDisk(ctx, p, name, disk.Request{Op: disk.OpKill})
	}
	id := p.id(name)
	runs, err := c.runs(ctx, id)
	if err != nil || !runs {
		return err
	}
	if _, err = c.engine.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "KILL"}); err != nil {
		if runs, again := c.runs(ctx, id); again == nil && !runs {
			return nil // the container has already ended
		}
		return err
	}
	return c.waitDead(ctx, id)
}

// retire stops and renames a container, so that its replacement can have the same name. It also
// removes the helper container that changes its clock.
func (c *Cluster) retire(ctx context.Context, p *pod, name string, number int) error {
	if changer := p.clocks.changers[name]; changer != "" {
		delete(p.clocks.changers, name)
		if _, err := c.engine.ContainerRemove(ctx, changer, client.ContainerRemoveOptions{Force: true}); err != nil {
			return fmt.Errorf("docker: cannot remove the container that changes the clock of %s: %w", p.node.Name, err)
		}
	}
	id := p.id(name)
	if slices.ContainsFunc(p.past, func(x past) bool { return x.id == id }) {
		return nil // an earlier attempt failed after this
	}
	err := c.end(ctx, p, name)
	if err == nil && slices.Contains(p.disks.names, name) {
		var d cluster.Damage
		d, err = c.damageFile(ctx, id)
		p.disks.past = p.disks.past.Plus(d)
	}
	if err == nil {
		_, err = c.engine.ContainerRename(ctx, id, client.ContainerRenameOptions{NewName: c.name(p.node.Name, name, "old", strconv.Itoa(number))})
	}
	if err != nil {
		return fmt.Errorf("docker: cannot replace the container %s of %s: %w", name, p.node.Name, err)
	}
	p.past = append(p.past, past{id, fmt.Sprint(name, ".", number)})
	return nil
}
