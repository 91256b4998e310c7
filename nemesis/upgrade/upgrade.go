// Package upgrade implements the fault that moves nodes to another version of the system, one
// after the other. In between, the cluster runs mixed versions.
package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// The variants.
const (
	leaderLast  = "leader-last"
	leaderFirst = "leader-first"
	anyOrder    = "random"
)

const (
	// askTimeout limits one request to a node.
	askTimeout = 2 * time.Second
	// startTimeout is how long a probe waits for the first answer of a running node, even if the
	// schedule has no time left.
	startTimeout = 25 * time.Second
	// joinTimeout is how long a step waits for its node to respond, before the next node's turn.
	joinTimeout = 15 * time.Second
	joinPause   = 200 * time.Millisecond
)

// changing is the version of a node whose upgrade has begun, and may have failed halfway.
const changing = "?"

// Fault returns the fault "upgrade". It can start only after Fault.For has fitted it to a system.
func Fault() nemesis.Fault { return forSystem(nemesis.Subject{System: "the system"}) }

func forSystem(s nemesis.Subject) nemesis.Fault {
	return nemesis.Fault{
		Name: "upgrade", Doc: "nodes move to another version, one after the other, and keep their data",
		Method: "A node is killed (SIGKILL), and the other version starts with its data and address. The node stays at this version.",
		Args: []nemesis.Arg{
			{Name: leaderLast, Doc: "followers first, as most systems recommend"},
			{Name: leaderFirst, Doc: "whichever node is the leader, if it still has the old version"},
			{Name: anyOrder, Doc: "the nodes in random order"},
		},
		Deck: func(int, bool) []string { return []string{leaderLast} },
		Options: []options.Option{
			{Name: "to", Doc: "the new version (default: the system's default version); --version is the old one", Kind: options.String, Default: s.DefaultVersion},
		},
		Color: "#499894", Effect: history.Restarts, Away: nemesis.NeverAway, PerNode: true, For: forSystem,
		Needs: func(c cluster.Cluster, _ string, _ options.Values) error {
			_, err := upgrader(c)
			return err
		},
		Start: func(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
			return start(ctx, env, step, s)
		},
	}
}

func upgrader(c cluster.Cluster) (cluster.Upgrader, error) {
	u, ok := c.(cluster.Upgrader)
	if !ok {
		return nil, cluster.Missing(c, "change the version of a node")
	}
	return u, nil
}

// upgrade is the state of an active fault.
type upgrade struct {
	env      *nemesis.Env
	system   nemesis.Subject
	id, to   string
	choice   nemesis.Choice
	before   map[string]string // what the nodes reported before, if they answered
	reported map[string]string
}

func start(ctx context.Context, env *nemesis.Env, step nemesis.Step, s nemesis.Subject) (nemesis.Active, error) {
	nodes, err := upgrader(env.Cluster)
	if err != nil {
		return nil, err
	}
	if s.Version == nil {
		return nil, fmt.Errorf("%s cannot report the version of a node", s.System)
	}
	u := &upgrade{env: env, system: s, id: step.ID, to: cmp.Or(step.Opts["to"], s.DefaultVersion), before: map[string]string{}, reported: map[string]string{}}
	if u.choice, err = u.choose(ctx, step); err != nil {
		return nil, err
	}
	for _, n := range u.choice.Nodes {
		env.Hold(step.ID, step.Fault, n, func(context.Context) error { return nil }) // other faults count the node as unhealthy
	}
	for _, n := range u.choice.Nodes {
		if v, err := u.version(ctx, n); err == nil && env.Version(n) != changing {
			u.before[n] = v
		}
	}
	return u, env.Each(u.choice.Nodes, func(n string) error {
		env.SetVersion(n, changing)
		err := nodes.Upgrade(ctx, n, u.to)
		if err == nil {
			env.SetVersion(n, u.to)
		}
		return err
	})
}

// choose returns the step's targets, or else the next node that has another version.
func (u *upgrade) choose(ctx context.Context, step nemesis.Step) (c nemesis.Choice, _ error) {
	if len(step.Targets) > 0 {
		return nemesis.Choice{Nodes: step.Targets}, nil
	}
	if u.env.Leader != nil && step.Arg != anyOrder {
		asking, cancel := u.env.Runtime.WithTimeout(ctx, askTimeout)
		c.Leader, _ = u.env.Leader(asking) // without a leader, any order is right
		cancel()
	}
	left := slices.DeleteFunc(nemesis.Shuffled(u.env.Nodes(), step.Rand()), func(n string) bool {
		return u.env.Version(n) == u.to || u.env.HeldBy(step.Fault, n) != ""
	})
	if len(left) == 0 {
		return c, nemesis.Skip(step, "all nodes have the version "+u.to)
	}
	rank := func(n string) (r int) {
		if (n == c.Leader) != (step.Arg == leaderFirst) {
			r += 2
		}
		if u.env.Wanted(n) != cluster.Running {
			r++
		}
		return r
	}
	c.Nodes = []string{slices.MinFunc(left, func(a, b string) int { return rank(a) - rank(b) })}
	return c, nil
}

func (u *upgrade) node(name string) cluster.Node {
	return u.env.Cluster.Nodes()[slices.Index(u.env.Nodes(), name)]
}

func (u *upgrade) version(ctx context.Context, node string) (string, error) {
	if state := u.env.Wanted(node); state != cluster.Running {
		return "", fmt.Errorf("%s is %s", node, state)
	}
	ctx, cancel := u.env.Runtime.WithTimeout(ctx, askTimeout)
	defer cancel()
	return u.system.Version(ctx, u.env.Cluster, u.node(node))
}

// awaitVersion is like version, but tries again as long as the node's processes run.
func (u *upgrade) awaitVersion(ctx context.Context, node string) (string, error) {
	rt := u.env.Runtime
	for end := rt.Now() + startTimeout; ; {
		v, err := u.version(ctx, node)
		if err == nil || rt.Now() > end {
			return v, err
		}
		if state, unknown := u.env.State(ctx, node); unknown == nil && state != cluster.Running {
			return "", fmt.Errorf("%s is %s after the upgrade", node, state)
		}
		if rt.Sleep(ctx, joinPause) != nil {
			return "", err
		}
	}
}

// is reports whether a reported version is the wanted one, or a release of it: 15.8 is 15, but 3.5.16
// is not 3.5.1.
func is(reported, wanted string) bool {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(reported, "v"), strings.TrimPrefix(wanted, "v"))
	return ok && (rest == "" || strings.ContainsAny(rest[:1], ". -+"))
}

// Targets returns the nodes that get the new version.
func (u *upgrade) Targets() []string { return u.choice.Nodes }

// Probe reports whether all targets say that they have the new version.
func (u *upgrade) Probe(ctx context.Context) (bool, any, error) {
	var errs []error
	for _, n := range u.choice.Nodes {
		v, err := u.awaitVersion(ctx, n)
		switch {
		case err != nil:
		case !is(v, u.to):
			err = fmt.Errorf("%s reports the version %.80q instead of %s", n, v, u.to)
		case v == u.before[n]:
			err = fmt.Errorf("%s had the version %s before", n, v)
		}
		if errs = append(errs, err); v != "" {
			u.reported[n] = v
		}
	}
	err := cmp.Or(errs...)
	return err == nil, u.choice.Evidence(map[string]any{"before": u.before, "after": u.reported}), err
}

// Drive waits until the targets have joined the cluster again. If one never does, the run's check
// for recovery reports it.
func (u *upgrade) Drive(ctx context.Context, until time.Duration) error {
	rt := u.env.Runtime
	joining, cancel := rt.WithTimeout(ctx, joinTimeout)
	defer cancel()
	ready := func(node string) bool {
		ctx, cancel := rt.WithTimeout(joining, askTimeout)
		defer cancel()
		return u.system.Ready == nil || u.system.Ready(ctx, u.env.Cluster, u.node(node)) == nil
	}
	for _, n := range u.choice.Nodes {
		for !ready(n) {
			if rt.Sleep(joining, joinPause) != nil {
				break
			}
		}
	}
	return rt.Sleep(ctx, until-rt.Now())
}

// Heal ends the step. The nodes keep their version, since most systems cannot go back.
func (u *upgrade) Heal(ctx context.Context) error { return u.env.Release(ctx, u.id) }

// Gone reports whether the targets run, unless other faults have killed or paused them.
func (u *upgrade) Gone(ctx context.Context) (bool, any, error) {
	return u.env.States(ctx, u.choice.Nodes, u.env.Fits, nil)
}
