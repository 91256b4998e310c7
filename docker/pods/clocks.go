package pods

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/clock"
)

// ClockArgs returns the faultline arguments that start a container's clock helper, which skews the
// clocks of the other processes there.
func ClockArgs(container string) []string {
	return []string{"agent", "clock", agent.SideName("clock", container)}
}

// ClockFaults returns an error if clocks cannot be changed on an architecture.
func ClockFaults(arch string) error {
	if arch == "" {
		arch = runtime.GOARCH
	}
	if arch == "amd64" || arch == "x86_64" {
		return nil
	}
	return fmt.Errorf("%w, not on %s", cluster.ErrArchitecture, arch)
}

// Skew changes the clocks of all processes of the node, including processes that start later. The
// rate also applies to monotonic clocks, except in a JVM.
func (g *Group) Skew(ctx context.Context, node string, s cluster.Skew) error {
	if s.Rate == 0 {
		s.Rate = 1
	}
	return g.setClocks(ctx, node, clock.Skew{Offset: int64(s.Offset), Rate: s.Rate})
}

// Moves implements cluster.Clocks.
func (g *Group) Moves(s cluster.Skew) []cluster.Clock {
	if s.Rate != 0 && s.Rate != 1 {
		return []cluster.Clock{cluster.RealTime, cluster.Monotonic}
	}
	return []cluster.Clock{cluster.RealTime}
}

// KeepsDrift implements cluster.DriftKeeper: monotonic clocks keep their offset after Reset, since
// they must not jump.
func (g *Group) KeepsDrift() {}

// Reset makes the clocks of a node's processes correct again, except for the offset of monotonic
// clocks (see KeepsDrift).
func (g *Group) Reset(ctx context.Context, node string) error {
	return g.setClocks(ctx, node, clock.Skew{Rate: 1})
}

// Offsets returns the clock offset of each running node. If a node's processes disagree, it returns
// the offset farthest from the requested one.
func (g *Group) Offsets(ctx context.Context, nodes []string) (map[string]time.Duration, error) {
	var mu sync.Mutex
	out := map[string]time.Duration{}
	err := Parallel(len(nodes), func(i int) error {
		return g.locked(nodes[i], func(n *Node) error {
			if s, err := g.State(ctx, n.Name); err != nil || s != cluster.Running {
				return err
			}
			d, ok, err := n.offset(ctx)
			if err == nil && ok {
				mu.Lock()
				defer mu.Unlock()
				out[nodes[i]] = d
			}
			return err
		})
	})
	return out, err
}

func (n *Node) offset(ctx context.Context) (worst time.Duration, ok bool, err error) {
	readings, err := n.askClocks(ctx, clock.Request{})
	var want time.Duration
	if s := n.skew; s != nil {
		want = time.Duration(s.Offset) + time.Duration(float64(time.Now().UnixNano()-s.Since)*(s.Rate-1))
	}
	for _, r := range readings {
		if at := time.Duration(r.Ahead); !ok || (at-want).Abs() > (worst-want).Abs() {
			worst, ok = at, true
		}
	}
	return worst, ok, err
}

func (g *Group) setClocks(ctx context.Context, node string, s clock.Skew) error {
	return g.locked(node, func(n *Node) error {
		if n.skew == nil && s.IsNeutral() {
			return nil
		}
		s.Since = time.Now().UnixNano()
		n.skew = &s
		return n.applyClocks(ctx)
	})
}

// applyClocks applies the node's skew in all running or paused containers.
func (n *Node) applyClocks(ctx context.Context) error {
	_, err := n.askClocks(ctx, clock.Request{Skew: n.skew})
	return err
}

// askClocks sends q to the clock helper of each running or paused container, and returns all
// readings.
func (n *Node) askClocks(ctx context.Context, q clock.Request) (all []clock.Reading, err error) {
	for _, c := range n.containers {
		a, err := n.askClock(ctx, c, q)
		if err != nil {
			if s, _ := c.State(ctx); s != cluster.Dead { // the container may have ended during the request
				return nil, fmt.Errorf("pods: cannot change or read the clock of %s: %w", n.Name, err)
			}
		}
		all = append(all, a.Readings...)
	}
	return all, nil
}

// askClock sends a request to the process that changes the clocks of a container, and starts this
// process if necessary.
func (n *Node) askClock(ctx context.Context, c container, q clock.Request) (a clock.Answer, err error) {
	err = poll(ctx, func(ctx context.Context) (bool, error) {
		if s, err := c.State(ctx); err != nil || s == cluster.Dead {
			return true, err
		}
		err := n.Forward(ctx, agent.SideName("clock", c.spec.Name), q, &a)
		if !absent(err) {
			return true, err
		}
		failed := c.StartClock(ctx)
		return failed != nil, cmp.Or(failed, err)
	})
	return a, err
}
