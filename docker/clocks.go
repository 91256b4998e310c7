package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/pods/agent"
	"github.com/faultline-dev/faultline/pods/clock"
)

const (
	roleClock = "clock"
	// changerTimeout is the time limit for an answer of the process that changes clocks.
	changerTimeout = 30 * time.Second
	changerPause   = 10 * time.Millisecond
)

var (
	_ cluster.Clocks       = (*Cluster)(nil)
	_ cluster.ClockRefuser = (*Cluster)(nil)
)

// clocks controls the clocks of a node's containers. Each container has a clock changer: an
// additional container that changes the clocks of the processes. It is started when it is first
// needed.
type clocks struct {
	skew     *clock.Skew       // nil before the first change
	changers map[string]string // name of a container → ID of its clock changer
}

// ClockFaults returns an error if clocks cannot be changed on the engine's machine.
func (c *Cluster) ClockFaults() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if why := clockReason(c.arch); why != "" {
		return errors.New("docker: " + why)
	}
	return nil
}

// Skew changes the clocks of all processes of the node, including processes that start later. The
// rate also applies to monotonic clocks, except in a JVM.
func (c *Cluster) Skew(ctx context.Context, node string, s cluster.Skew) error {
	if s.Rate == 0 {
		s.Rate = 1
	}
	return c.setClocks(ctx, node, clock.Skew{Offset: int64(s.Offset), Rate: s.Rate})
}

// Moves implements cluster.Clocks.
func (c *Cluster) Moves(s cluster.Skew) []cluster.Clock {
	if s.Rate != 0 && s.Rate != 1 {
		return []cluster.Clock{cluster.RealTime, cluster.Monotonic}
	}
	return []cluster.Clock{cluster.RealTime}
}

// KeepsDrift implements cluster.DriftKeeper: monotonic clocks keep their offset after Reset, since
// they must not jump.
func (c *Cluster) KeepsDrift() {}

// Reset makes the clocks of a node's processes correct again, except for the offset of monotonic
// clocks (see KeepsDrift).
func (c *Cluster) Reset(ctx context.Context, node string) error {
	return c.setClocks(ctx, node, clock.Skew{Rate: 1})
}

func (c *Cluster) setClocks(ctx context.Context, node string, s clock.Skew) error {
	p, err := c.lockPod(node)
	if err != nil {
		return err
	}
	defer p.mu.Unlock()
	if p.clocks.skew == nil && neutral(s) {
		return nil
	}
	s.Since = time.Now().UnixNano()
	p.clocks.skew = &s
	return c.applyClocks(ctx, p)
}

// neutral reports whether s leaves clocks correct.
func neutral(s clock.Skew) bool { return s.Offset == 0 && s.Rate == 1 }

// restoreClocks applies the current skew to restarted processes.
func (c *Cluster) restoreClocks(ctx context.Context, p *pod) error {
	if p.clocks.skew == nil || neutral(*p.clocks.skew) {
		return nil
	}
	return c.applyClocks(ctx, p)
}

// applyClocks changes the clocks in the node's running containers. Start does the same for
// containers that are started later.
func (c *Cluster) applyClocks(ctx context.Context, p *pod) error {
	_, err := c.askChangers(ctx, p, clock.Request{Skew: p.clocks.skew})
	return err
}

// askChangers sends a request to the clock changers of all running containers. It returns the
// answers by container name.
func (c *Cluster) askChangers(ctx context.Context, p *pod, q clock.Request) (map[string]clock.Answer, error) {
	p.ids.Lock()
	system := maps.Clone(p.system)
	p.ids.Unlock()
	out := map[string]clock.Answer{}
	for name, id := range system {
		runs, err := c.runs(ctx, id)
		if err != nil {
			return nil, err
		}
		if !runs {
			continue
		}
		a, err := c.askChanger(ctx, p, name, id, q)
		if err == nil {
			out[name] = a
			continue
		}
		if runs, again := c.runs(ctx, id); again == nil && !runs {
			continue // the container ended in the meantime
		}
		return nil, fmt.Errorf("docker: cannot change or read the clock of %s: %w", p.node.Name, err)
	}
	return out, nil
}

func (c *Cluster) runs(ctx context.Context, id string) (bool, error) {
	in, err := c.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return false, fmt.Errorf("docker: cannot inspect the container: %w", err)
	}
	return in.Container.State.Running, nil
}

// askChanger sends a request to the clock changer of a container, and starts it if necessary.
func (c *Cluster) askChanger(ctx context.Context, p *pod, name, id string, q clock.Request) (a clock.Answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, changerTimeout)
	defer cancel()
	for first := true; ; first = false {
		if changer := p.clocks.changers[name]; changer != "" {
			if err = c.askSide(ctx, p, roleClock, name, q, &a); err == nil || !absent(err) {
				return a, err
			}
		}
		started := c.startChanger(ctx, p, name, id)
		if started != nil {
			// If the node's container was being restarted, the clock changer could not start.
			// Another attempt can succeed as soon as the container runs again.
			if runs, e := c.runs(ctx, id); e != nil || !runs || !strings.Contains(started.Error(), "is not running") {
				return a, started
			}
			err = started
		}
		if !first || started != nil {
			select {
			case <-ctx.Done():
				return a, fmt.Errorf("%w; the log of the container that changes the clock ends with:\n%s", err, logTail(ctx, c.engine, p.clocks.changers[name]))
			case <-time.After(changerPause):
			}
		}
	}
}

// startChanger starts the clock changer of a container unless it is running.
func (c *Cluster) startChanger(ctx context.Context, p *pod, name, id string) error {
	if changer := p.clocks.changers[name]; changer != "" {
		in, err := c.engine.ContainerInspect(ctx, changer, client.ContainerInspectOptions{})
		if err != nil || in.Container.State.Running {
			return err
		}
		if why := logTail(ctx, c.engine, changer); in.Container.State.ExitCode == changerRefused {
			return errors.New("the clock cannot be changed:\n" + why)
		}
		_, err = c.engine.ContainerStart(ctx, changer, client.ContainerStartOptions{})
		return err
	}
	own := c.name(p.node.Name, name, roleClock)
	if err := c.removeLeftover(ctx, own); err != nil {
		return err
	}
	ctr, err := tc.Run(ctx, c.self,
		tc.WithName(own),
		tc.WithLabels(c.owner.labels(c.cfg.RunID, roleClock, p.node.Name)),
		tc.WithCmd("agent", "clock", agent.SideName(roleClock, name)),
		tc.WithEnv(map[string]string{agent.KeyEnv: string(c.key)}),
		tc.WithHostConfigModifier(func(h *container.HostConfig) {
			h.CapDrop, h.CapAdd = []string{"ALL"}, []string{"SYS_PTRACE"}
			h.PidMode = container.PidMode("container:" + id)
			h.NetworkMode = container.NetworkMode("container:" + p.agent)
			h.LogConfig = jsonLogs()
			limitOwn(h)
		}))
	if err != nil {
		return withLog(ctx, c.engine, ctr, err)
	}
	if p.clocks.changers == nil {
		p.clocks.changers = map[string]string{}
	}
	p.clocks.changers[name] = ctr.GetContainerID()
	return nil
}

// removeLeftover removes the container with this name, if there is one. A slow engine may have
// created it after a timeout.
func (c *Cluster) removeLeftover(ctx context.Context, name string) error {
	_, err := c.engine.ContainerRemove(ctx, name, client.ContainerRemoveOptions{Force: true})
	if err != nil && !errdefs.IsNotFound(err) {
		return fmt.Errorf("docker: cannot remove %s, which an earlier attempt left: %w", name, err)
	}
	return nil
}

// changerRefused is the exit code of a clock changer that cannot change clocks on this machine.
const changerRefused = 255

// Offsets reads the clocks that the nodes' processes see. If a node's processes have different
// clocks, Offsets returns the offset of the clock that is most wrong.
func (c *Cluster) Offsets(ctx context.Context, nodes []string) (map[string]time.Duration, error) {
	var mu sync.Mutex
	out := map[string]time.Duration{}
	err := parallel(len(nodes), func(i int) error {
		d, ok, err := c.offset(ctx, nodes[i])
		if err == nil && ok {
			mu.Lock()
			defer mu.Unlock()
			out[nodes[i]] = d
		}
		return err
	})
	return out, err
}

func (c *Cluster) offset(ctx context.Context, node string) (worst time.Duration, ok bool, err error) {
	p, err := c.lockPod(node)
	if err != nil {
		return 0, false, err
	}
	defer p.mu.Unlock()
	if s, err := c.state(ctx, p); err != nil || s != cluster.Running {
		return 0, false, err
	}
	answers, err := c.askChangers(ctx, p, clock.Request{})
	if err != nil {
		return 0, false, err
	}
	var want time.Duration
	if s := p.clocks.skew; s != nil {
		want = time.Duration(s.Offset) + time.Duration(float64(time.Now().UnixNano()-s.Since)*(s.Rate-1))
	}
	for _, a := range answers {
		for _, r := range a.Readings {
			if at := time.Duration(r.Ahead); !ok || (at-want).Abs() > (worst-want).Abs() {
				worst, ok = at, true
			}
		}
	}
	return worst, ok, nil
}

// askSide sends a request, through the node's agent, to one of the node's helper processes.
func (c *Cluster) askSide(ctx context.Context, p *pod, kind, name string, q, answer any) error {
	body, err := json.Marshal(q)
	if err != nil {
		return err
	}
	r, err := p.Ask(ctx, agent.Request{Op: agent.OpForward, ID: agent.SideName(kind, name), Body: body, Key: c.key})
	if err != nil {
		return err
	}
	return json.Unmarshal(r.Body, answer)
}

// clockReason returns why clocks cannot be changed on the engine's machine, or "".
func clockReason(arch string) string {
	if arch == "" {
		arch = runtime.GOARCH
	}
	if arch == "amd64" || arch == "x86_64" {
		return ""
	}
	return "clocks can be changed on amd64 only, not on " + arch
}

// absent reports whether err means that the helper process is not running or ended during the
// request.
func absent(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "connection refused") || strings.Contains(err.Error(), "gave no answer") ||
		strings.Contains(err.Error(), "connection reset"))
}
