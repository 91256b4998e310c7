package pods

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// each calls f concurrently for the node's containers that are in one of the given states.
func (n *Node) each(ctx context.Context, what string, f func(container, context.Context) error, states ...cluster.State) error {
	return Parallel(len(n.containers), func(i int) error {
		c := n.containers[i]
		s, err := c.State(ctx)
		if err == nil && slices.Contains(states, s) {
			err = f(c, ctx)
		}
		if err != nil {
			return fmt.Errorf("pods: cannot %s %s of %s: %w", what, c.spec.Name, n.Name, err)
		}
		return nil
	})
}

// requestGrace is how long a kill or a pause goes on after its context has ended. A busy engine needs a second or two
// for either, and one that hangs must not delay Ctrl-C for long.
const requestGrace = 5 * time.Second

// withGrace returns a context that ends requestGrace later than ctx. The engine carries out a request even if its
// sender gives up. If the fault were reverted before that, the node would seem to run, and then stay dead or paused.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(requestGrace, cancel) })
	return longer, func() {
		stop()
		cancel()
	}
}

// Kill ends the node's processes with SIGKILL, even if they are paused. If a disk fault that loses
// unsynced data is active, Kill simulates a power failure.
func (g *Group) Kill(ctx context.Context, node string) error {
	ctx, cancel := withGrace(ctx)
	defer cancel()
	return g.locked(node, func(n *Node) error {
		n.want = cluster.Dead
		if err := n.kill(ctx, n.powerRequest()); err != nil {
			return err
		}
		return g.hideNames(ctx, n)
	})
}

// kill kills the node's processes and waits for them to exit. If disk faults are enabled, it sends
// q to the disk helper instead of killing the container. Otherwise the file system could die first,
// and the processes would see I/O errors.
func (n *Node) kill(ctx context.Context, q disk.Request) error {
	return Parallel(len(n.containers), func(i int) error {
		c := n.containers[i]
		s, err := c.State(ctx)
		if err == nil && s != cluster.Dead {
			err = n.killContainer(ctx, c, s, q)
		}
		if err != nil {
			return fmt.Errorf("pods: cannot kill %s of %s: %w", c.spec.Name, n.Name, err)
		}
		return nil
	})
}

func (n *Node) killContainer(ctx context.Context, c container, s cluster.State, q disk.Request) (err error) {
	switch {
	case !c.disk:
		err = c.Kill(ctx)
	case s == cluster.Paused:
		err = c.Resume(ctx)
	}
	if err == nil && c.disk {
		_, err = n.askDisk(ctx, c, q)
	}
	if err != nil {
		return err
	}
	return poll(ctx, func(ctx context.Context) (bool, error) {
		s, err := c.State(ctx)
		return err != nil || s == cluster.Dead, err
	})
}

// Start restarts the node's processes with their data. Active disk and clock faults continue.
func (g *Group) Start(ctx context.Context, node string) error {
	return g.locked(node, func(n *Node) error {
		n.want = cluster.Running
		if err := g.revealNames(ctx, n); err != nil {
			return err
		}
		if err := n.each(ctx, "start", container.Start, cluster.Dead); err != nil {
			return err
		}
		return n.restore(ctx)
	})
}

// restore applies the active disk and clock faults to new processes.
func (n *Node) restore(ctx context.Context) (err error) {
	if len(n.faults) > 0 {
		err = n.applyDisks(ctx)
	}
	if err == nil {
		err = n.applyTraps(ctx, "")
	}
	if err == nil && n.skew != nil && !n.skew.IsNeutral() {
		err = n.applyClocks(ctx)
	}
	return err
}

// Pause pauses the node's processes until Resume is called. It ignores containers that are not
// running.
func (g *Group) Pause(ctx context.Context, node string) error {
	ctx, cancel := withGrace(ctx)
	defer cancel()
	return g.locked(node, func(n *Node) error {
		if n.want != cluster.Dead {
			n.want = cluster.Paused
		}
		return n.each(ctx, "pause", container.Pause, cluster.Running)
	})
}

// Resume continues the node's paused processes.
func (g *Group) Resume(ctx context.Context, node string) error {
	return g.locked(node, func(n *Node) error {
		if n.want == cluster.Paused {
			n.want = cluster.Running
		}
		if err := n.each(ctx, "resume", container.Resume, cluster.Paused); err != nil {
			return err
		}
		return errors.Join(n.applyDisks(ctx), n.applyTraps(ctx, "")) // both may have changed during the pause
	})
}

// State returns the worst state of the node's containers: if one of them has ended, the node is
// Dead.
func (g *Group) State(ctx context.Context, node string) (cluster.State, error) {
	n, err := g.Node(node)
	if err != nil {
		return "", err
	}
	worst := cluster.Running
	for _, c := range n.containers {
		switch s, err := c.State(ctx); {
		case err != nil:
			return "", fmt.Errorf("pods: cannot inspect %s: %w", node, err)
		case s == cluster.Dead:
			return s, nil
		case s == cluster.Paused:
			worst = s
		}
	}
	return worst, nil
}

// Wanted implements cluster.Rebuilder.
func (g *Group) Wanted(node string) cluster.State {
	want := cluster.Dead // if there is no such node
	_ = g.locked(node, func(n *Node) error {
		want = n.want
		return nil
	})
	return want
}

// rebuildTimeout is the time limit for Rebuild, which continues even if its context is canceled.
const rebuildTimeout = 60 * time.Second

// Rebuild implements cluster.Rebuilder.
func (g *Group) Rebuild(ctx context.Context, node string, change func(*cluster.Pod)) error {
	return g.renew(ctx, node, func(ctx context.Context, n *Node) error { return n.replace(ctx, change) })
}

// Swap kills a node's processes, and calls start to replace each of its containers by the one in p,
// with the same data. The node's active faults continue.
func Swap(ctx context.Context, g *Group, node string, p cluster.Pod, start func(context.Context, Container, cluster.Container) error) error {
	return g.renew(ctx, node, func(ctx context.Context, n *Node) error {
		if len(p.Containers) != len(n.containers) {
			return fmt.Errorf("pods: %s must keep its %d containers", n.Name, len(n.containers))
		}
		if err := n.kill(ctx, disk.Request{Op: disk.OpKill}); err != nil {
			return err
		}
		for i, c := range n.containers {
			if err := start(ctx, c.Container, p.Containers[i]); err != nil {
				return fmt.Errorf("pods: cannot replace %s of %s: %w", c.spec.Name, n.Name, err)
			}
		}
		return nil
	})
}

// renew calls a function that gives the node new containers, and applies the active faults to them.
func (g *Group) renew(ctx context.Context, node string, replace func(context.Context, *Node) error) error {
	return g.locked(node, func(n *Node) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rebuildTimeout)
		defer cancel()
		err := g.revealNames(ctx, n)
		if err == nil {
			err = replace(ctx, n)
		}
		switch {
		case err != nil:
		case n.want == cluster.Dead:
			err = errors.Join(n.kill(ctx, disk.Request{Op: disk.OpKill}), g.hideNames(ctx, n))
		case n.want == cluster.Paused:
			err = n.each(ctx, "pause", container.Pause, cluster.Running)
		}
		if err != nil {
			return err
		}
		return n.restore(ctx)
	})
}

// replace kills the node's processes and starts new ones without data.
func (n *Node) replace(ctx context.Context, change func(*cluster.Pod)) error {
	var pod cluster.Pod
	for _, c := range n.containers {
		c.spec.Args, c.spec.Env = slices.Clone(c.spec.Args), maps.Clone(c.spec.Env)
		pod.Containers = append(pod.Containers, c.spec)
	}
	if change(&pod); len(pod.Containers) != len(n.containers) {
		return fmt.Errorf("pods: %s must keep its %d containers", n.Name, len(n.containers))
	}
	if err := n.kill(ctx, disk.Request{Op: disk.OpKill}); err != nil {
		return err
	}
	for i, c := range n.containers {
		damage, err := n.askDisk(ctx, c, disk.Request{Op: disk.OpDamage})
		if err == nil {
			err = c.Replace(ctx, pod.Containers[i])
		}
		if err != nil {
			return fmt.Errorf("pods: cannot replace %s of %s: %w", c.spec.Name, n.Name, err)
		}
		n.past = n.past.Plus(damage)
	}
	return nil
}
