// Package member implements the fault that removes nodes from the cluster while it runs, and adds
// them again. It uses the system's own commands for that.
package member

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// Arguments of the fault.
const (
	remove  = "remove"
	replace = "replace"
)

// Fault returns the fault "member".
func Fault() nemesis.Fault {
	return nemesis.Fault{
		Name: "member",
		Doc:  "nodes leave the cluster and join it again later, through the system's own commands",
		Args: []nemesis.Arg{
			{Name: remove, Doc: "nodes are removed, and added again when the fault is reverted"},
			{Name: replace, Doc: "nodes are removed and immediately added again, repeatedly (option: every)"},
		},
		Deck: func(nodes int, _ bool) []string {
			if nodes < 2 {
				return nil
			}
			return []string{remove, replace}
		},
		Options: []options.Option{
			{Name: "on", Doc: "which nodes leave; a majority of the remaining members always stays healthy", Kind: options.String, Default: "minority", Values: on(), Vary: on()},
			{Name: "every", Doc: "replace: time between two replacements", Kind: options.Duration, Default: "500ms", Min: "10ms", Vary: []string{"50ms", "1s"}},
		},
		Color: "#54a24b", Members: true,
		Check: func(_ string, nodes int) error {
			if nodes < 2 {
				return errors.New("a single node cannot leave; use at least 2 with --nodes")
			}
			return nil
		},
		Start: start,
	}
}

// on returns the values of the option "on".
func on() []string { return []string{"one", "minority", "majority", "leader", "followers", "random"} }

// change is the state of an active fault.
type change struct {
	env    *nemesis.Env
	id     string
	again  bool // nodes are added again at once
	every  time.Duration
	choice nemesis.Choice
	before []string
	during []string // the membership after the removal
	rounds int      // number of completed removals
	after  []string
}

func start(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	if env.Members == nil {
		return nil, cluster.Missing(env.Cluster, "change the members of this system")
	}
	o := options.Values(step.Opts)
	c := &change{env: env, id: step.ID, again: step.Arg == replace, every: o.Duration("every")}
	if err := c.begin(ctx, step); err != nil {
		// Skip this step: the cluster has no healthy majority, or would lose it without these
		// nodes.
		return nil, nemesis.Skip(step, err.Error())
	}
	_ = c.leave(ctx) // the probe measures the result
	return c, nil
}

// begin reads the members, and chooses the nodes to remove.
func (c *change) begin(ctx context.Context, step nemesis.Step) error {
	var err error
	if c.before, err = c.env.Voters(ctx); err != nil {
		return err
	}
	if step.Arg = step.Opts["on"]; step.Arg == "" {
		step.Arg = "minority"
	}
	if c.choice, err = c.env.Choose(ctx, step); err != nil {
		return err
	}
	if c.choice.Nodes = c.env.Removable(c.id, c.choice.Nodes, c.before); len(c.choice.Nodes) == 0 {
		return errors.New("if any node left the cluster, no healthy majority would remain")
	}
	return nil
}

// leave tries once to remove the nodes, and checks the result.
func (c *change) leave(ctx context.Context) error {
	_ = c.env.Remove(ctx, c.id, c.choice.Nodes) // the result is checked below
	return c.verify(ctx)
}

// verify checks whether the system has removed the nodes. For member:replace, it then adds them
// back. It returns an error if the members could not be read, or the nodes could not be added yet.
func (c *change) verify(ctx context.Context) error {
	out, err := c.allRemoved(ctx)
	if err != nil || !out {
		return err
	}
	c.rounds++
	if c.again {
		return c.Heal(ctx)
	}
	return nil
}

// allRemoved reports whether the system has removed all chosen nodes.
func (c *change) allRemoved(ctx context.Context) (bool, error) {
	now, err := c.env.Voters(ctx)
	if err != nil {
		return false, err
	}
	out := !slices.ContainsFunc(c.choice.Nodes, func(n string) bool { return slices.Contains(now, n) })
	if out {
		c.during = now
	}
	return out, nil
}

// Drive waits until the fault ends. For member:replace, it repeatedly removes and adds the nodes.
func (c *change) Drive(ctx context.Context, until time.Duration) error {
	rt := c.env.Runtime
	for c.again && c.every > 0 && rt.Now()+c.every < until {
		if err := rt.Sleep(ctx, c.every); err != nil {
			return err
		}
		if members, err := c.env.Voters(ctx); err != nil || len(c.env.Removable(c.id, c.choice.Nodes, members)) < len(c.choice.Nodes) {
			continue // no majority would remain now
		}
		_ = c.leave(ctx) // the next round tries again
	}
	return rt.Sleep(ctx, until-rt.Now())
}

// Targets returns the nodes to remove.
func (c *change) Targets() []string { return c.choice.Nodes }

// Probe reports whether the system has removed the nodes at least once. If it has not, Probe
// retries, because other faults may have prevented it.
func (c *change) Probe(ctx context.Context) (bool, any, error) {
	var err error
	if c.rounds == 0 {
		err = c.verify(ctx)
	}
	if c.rounds == 0 && err == nil {
		err = c.leave(ctx)
	}
	if c.rounds > 0 {
		err = nil // the fault has taken effect, even if the nodes could not be added again yet
	}
	return c.rounds > 0, c.evidence(), err
}

func (c *change) evidence() map[string]any {
	e := map[string]any{"members_before": c.before, "members_during": c.during}
	if c.again {
		e["rounds"] = c.rounds
	}
	if c.after != nil {
		e["members_after"] = c.after
	}
	return c.choice.Evidence(e)
}

// Heal adds the nodes again, except those that other faults have removed.
func (c *change) Heal(ctx context.Context) error {
	members, err := c.env.Rejoin(ctx, c.id, c.choice.Nodes)
	if err == nil {
		c.after = members
	}
	return err
}

// Gone reports whether the nodes are members again. If the membership cannot be read, for example
// without a quorum, Gone uses the list that Heal last saw.
func (c *change) Gone(ctx context.Context) (bool, any, error) {
	if now, err := c.env.Voters(ctx); err == nil {
		c.after = now
	}
	back := !slices.ContainsFunc(c.choice.Nodes, func(n string) bool {
		return !slices.Contains(c.after, n) && !c.env.Away(n)
	})
	if !back { // an earlier removal, whose outcome was unknown, has taken effect now
		return false, c.evidence(), c.Heal(ctx)
	}
	return true, c.evidence(), nil
}
