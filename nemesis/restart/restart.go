// Package restart contains the faults that kill nodes and start them again at once: a single
// restart, a crash loop, and a rolling restart of all nodes.
package restart

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/kill"
	"github.com/faultline-dev/faultline/options"
)

// Faults returns the faults "restart" and "rolling".
func Faults() []nemesis.Fault {
	down := options.Option{Name: "down", Doc: "how long a node stays dead", Kind: options.Duration, Default: "0s", Min: "0s", Vary: []string{"1ms", "1s"}}
	every := options.Option{Name: "every", Doc: "crash loop: restart the same nodes repeatedly at this interval; 0 for a single restart", Kind: options.Duration, Default: "0s", Min: "0s", Vary: []string{"50ms", "2s"}}
	return []nemesis.Fault{
		{
			Name: "restart", Doc: "nodes' processes are killed (SIGKILL) and started again immediately, once or in a loop",
			Args: nemesis.TargetArgs(), Names: true, Deck: nemesis.TargetDeck,
			Options: append(nemesis.QuorumOptions(), down, every),
			Color:   "#b279a2", Check: nemesis.CheckTarget, Needs: kill.Fault().Needs, Start: start, Effect: history.Restarts,
			Away: nemesis.NeverAway,
		},
		{
			Name: "rolling", Doc: "all nodes are restarted, one after the other",
			Options: []options.Option{down},
			Color:   "#9d755d", Needs: kill.Fault().Needs, Start: roll, Effect: history.Restarts,
			Away: nemesis.NeverAway,
		},
	}
}

// restarts is the state of an active fault.
type restarts struct {
	env    *nemesis.Env
	id     string
	choice nemesis.Choice
	down   time.Duration
	every  time.Duration
	// rounds lists the nodes that must still restart. The nodes of a round restart together.
	rounds [][]string
	// killed contains the nodes that this fault has killed, until they run again.
	killed map[string]bool
	// dead contains the number of completed restarts of each node.
	dead map[string]int
}

func start(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	choice, err := env.Choose(ctx, step)
	if err != nil {
		return nil, err
	}
	r := begin(env, step, choice)
	return r, r.round(ctx, choice.Nodes)
}

func roll(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	nodes := step.Targets
	if len(nodes) == 0 {
		nodes = nemesis.Shuffled(env.Nodes(), step.Rand())
	}
	r := begin(env, step, nemesis.Choice{Nodes: nodes})
	for _, n := range nodes[1:] {
		r.rounds = append(r.rounds, []string{n})
	}
	return r, r.round(ctx, nodes[:1])
}

func begin(env *nemesis.Env, step nemesis.Step, c nemesis.Choice) *restarts {
	o := options.Values(step.Opts)
	return &restarts{
		env: env, id: step.ID, choice: c, down: o.Duration("down"), every: o.Duration("every"),
		killed: map[string]bool{}, dead: map[string]int{},
	}
}

// round kills the nodes together, and starts them again after the time r.down. Nodes that another
// fault had already killed are not added to r.killed.
func (r *restarts) round(ctx context.Context, nodes []string) error {
	alive := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return r.env.Wanted(n) == cluster.Dead })
	errs := []error{r.env.Each(nodes, func(n string) error { return r.env.Kill(ctx, r.id, n) })}
	for _, n := range alive {
		if s, err := r.env.State(ctx, n); err == nil && s == cluster.Dead {
			r.killed[n] = true
		}
	}
	errs = append(errs, r.env.Runtime.Sleep(ctx, r.down))
	errs = append(errs, r.env.Each(nodes, func(n string) error { return r.env.Revive(context.WithoutCancel(ctx), r.id, n) }))
	r.countRestarts(ctx)
	return errors.Join(errs...)
}

// countRestarts counts the killed nodes that have started again.
func (r *restarts) countRestarts(ctx context.Context) {
	for _, n := range r.choice.Nodes {
		if !r.killed[n] {
			continue
		}
		if s, err := r.env.State(ctx, n); err == nil && s != cluster.Dead {
			r.killed[n] = false
			r.dead[n]++
		}
	}
}

// Drive performs the remaining restarts. A rolling restart spreads them over the time that is left.
// A crash loop restarts its nodes repeatedly, at the interval r.every.
func (r *restarts) Drive(ctx context.Context, until time.Duration) error {
	rt := r.env.Runtime
	step := r.every
	if n := len(r.rounds); n > 0 {
		step = (until - rt.Now()) / time.Duration(n+1)
	}
	for at := rt.Now() + step; step > 0 && at+r.down <= until; at = max(at+step, rt.Now()) {
		if err := rt.Sleep(ctx, at-rt.Now()); err != nil {
			return err
		}
		nodes := r.choice.Nodes
		if r.every == 0 {
			if len(r.rounds) == 0 {
				break
			}
			nodes, r.rounds = r.rounds[0], r.rounds[1:]
		}
		if err := r.round(ctx, nodes); err != nil {
			return err
		}
	}
	return rt.Sleep(ctx, until-rt.Now())
}

// Targets returns all nodes that the fault restarts.
func (r *restarts) Targets() []string { return r.choice.Nodes }

// Probe reports whether all nodes have restarted, except those that still wait for their turn. If a
// restart was not observed, Probe restarts the node again.
func (r *restarts) Probe(ctx context.Context) (bool, any, error) {
	r.countRestarts(ctx)
	again := slices.DeleteFunc(r.missed(), func(n string) bool { return r.killed[n] || r.env.Wanted(n) == cluster.Dead })
	var err error
	if len(again) > 0 {
		err = r.round(ctx, again)
	}
	return len(r.missed()) == 0, r.evidence(), err
}

// missed returns the nodes that should have restarted already, but have not.
func (r *restarts) missed() []string {
	return slices.DeleteFunc(slices.Clone(r.choice.Nodes), func(n string) bool {
		waiting := slices.ContainsFunc(r.rounds, func(g []string) bool { return slices.Contains(g, n) })
		return waiting || r.dead[n] > 0
	})
}

func (r *restarts) evidence() map[string]any {
	return r.env.WithPlacements(r.choice.Evidence(map[string]any{"seen_dead": r.dead}), r.choice.Nodes, true)
}

// Heal starts the nodes that are still dead because a round was interrupted.
func (r *restarts) Heal(ctx context.Context) error {
	return r.env.Each(r.choice.Nodes, func(n string) error { return r.env.Revive(ctx, r.id, n) })
}

// Gone reports whether all nodes run, except those that other faults have killed or paused.
func (r *restarts) Gone(ctx context.Context) (bool, any, error) {
	return r.env.States(ctx, r.choice.Nodes, r.env.Fits, r.evidence())
}
