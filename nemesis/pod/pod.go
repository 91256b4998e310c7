// Package pod contains the faults that make Kubernetes replace the pods of nodes. A new pod has a
// new address and perhaps another machine. It keeps only the data in persistent volumes.
package pod

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// Faults returns the faults "pod" and "drain".
func Faults() []nemesis.Fault {
	var targets []string
	for _, a := range nemesis.TargetArgs() {
		targets = append(targets, a.Name)
	}
	return []nemesis.Fault{
		{
			Name: "pod", Doc: "nodes' pods are deleted, and Kubernetes replaces them; needs --target",
			Args: []nemesis.Arg{{Name: "delete", Doc: "as kubectl delete pod does"}},
			Deck: func(int, bool) []string { return []string{"delete"} },
			Options: append(nemesis.QuorumOptions(),
				options.Option{Name: "on", Doc: "which nodes", Kind: options.String, Default: "one", Values: targets},
				// Without a grace period, the old and the new pod could run at the same time.
				options.Option{Name: "grace", Doc: "time between SIGTERM and SIGKILL, at least 1s; 0 uses the pod's grace period", Kind: options.Duration, Default: "0s", Min: "0s"},
			),
			Refuse: func(_ string, nodes int, o options.Values) error { return nemesis.CheckTarget(o["on"], nodes) },
			Color:  "#326ce5", Pods: true, Effect: history.Restarts, Away: nemesis.NeverAway, Needs: needs, Start: remove,
		},
		{
			Name: "drain", Doc: "the system's pods are evicted from one machine and kept off it; needs --target",
			Args:  []nemesis.Arg{{Name: "one", Doc: "the machine of a random node"}, {Name: "leader", Doc: "the machine of the leader"}},
			Deck:  func(_ int, leader bool) []string { return nemesis.TargetDeck(1, leader) },
			Color: "#17becf", Pods: true, Effect: history.Restarts, Away: nemesis.NeverAway, Needs: needs, Start: drain,
		},
	}
}

func needs(c cluster.Cluster, _ string, _ options.Values) error {
	if _, ok := c.(cluster.Orchestrator); !ok {
		return errors.New("only the pods of a StatefulSet can be replaced; name one with --target")
	}
	return nil
}

// replacement is the state of an active fault.
type replacement struct {
	env    *nemesis.Env
	pods   cluster.Orchestrator
	step   nemesis.Step
	choice nemesis.Choice
	before map[string]cluster.Placement // each node's pod before the fault
	facts  map[string]any               // further evidence
}

// begin chooses the nodes of a step.
func begin(ctx context.Context, env *nemesis.Env, step nemesis.Step) (*replacement, error) {
	pods, ok := env.Cluster.(cluster.Orchestrator)
	if !ok {
		return nil, cluster.Missing(env.Cluster, "replace pods")
	}
	choice, err := env.Choose(ctx, step)
	if err != nil {
		return nil, err
	}
	r := &replacement{env: env, pods: pods, step: step, choice: choice, before: map[string]cluster.Placement{}, facts: map[string]any{}}
	for _, n := range env.Nodes() {
		if r.before[n] = pods.Placement(n); r.before[n].Machine == "" && slices.Contains(choice.Nodes, n) {
			return nil, nemesis.Skip(step, n+" has no pod on any machine")
		}
	}
	return r, nil
}

func remove(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	step.Arg = step.Opts["on"]
	r, err := begin(ctx, env, step)
	if err != nil {
		return nil, err
	}
	return r, env.Each(r.choice.Nodes, func(n string) error {
		r.hold(n)
		return r.pods.DeletePod(ctx, n, options.Values(step.Opts).Duration("grace"))
	})
}

func drain(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	r, err := begin(ctx, env, step)
	if err != nil {
		return nil, err
	}
	chosen := r.choice.Nodes[0]
	machine := r.before[chosen].Machine
	env.Hold(step.ID, step.Fault, chosen, func(ctx context.Context) error { return r.pods.Uncordon(ctx, step.ID) })
	if err := r.pods.Cordon(ctx, step.ID, machine); err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(env.Nodes(), func(n string) bool { return n == chosen || r.before[n].Machine != machine })
	r.choice.Nodes, r.facts["machine"] = nil, machine
	var protected []string
	for _, n := range append([]string{chosen}, others...) { // a disruption budget may allow only the first eviction
		switch evicted, err := r.pods.Evict(ctx, n); {
		case err != nil:
			r.hold(n) // the eviction may have begun
			return nil, err
		case evicted:
			r.hold(n)
			r.choice.Nodes = append(r.choice.Nodes, n)
		case n == chosen:
			return nil, nemesis.Skip(step, "a disruption budget forbids the eviction of "+n)
		default:
			protected = append(protected, n)
			r.facts["protected_by_budget"] = protected
		}
	}
	return r, nil
}

// hold marks the node as affected by this fault. Reverting the fault then waits for the node's pod
// to run.
func (r *replacement) hold(node string) {
	r.env.Hold(r.step.ID, r.step.Fault, node, func(ctx context.Context) error {
		ctx, cancel := r.env.Runtime.WithTimeout(ctx, r.env.Timeout)
		defer cancel()
		if !r.await(ctx, node, r.runs) {
			return fmt.Errorf("the pod %s has not restarted; `kubectl describe pod` shows why", node)
		}
		return nil
	})
}

func (r *replacement) runs(node string) bool { return r.pods.Placement(node).Running }

func (r *replacement) deleted(node string) bool {
	return r.pods.Placement(node).ID != r.before[node].ID
}

// await reports whether a condition becomes true for a node before ctx is done.
func (r *replacement) await(ctx context.Context, node string, condition func(string) bool) bool {
	for !condition(node) {
		if r.env.Runtime.Sleep(ctx, 50*time.Millisecond) != nil {
			return false
		}
	}
	return true
}

// Targets returns the nodes whose pods are replaced.
func (r *replacement) Targets() []string { return r.choice.Nodes }

// Probe reports whether the old pods no longer exist. It waits for that, because their grace period
// can be longer than the fault.
func (r *replacement) Probe(ctx context.Context) (bool, any, error) {
	deleted := map[string]cluster.Placement{}
	for _, n := range r.choice.Nodes {
		if r.await(ctx, n, r.deleted) {
			deleted[n] = r.before[n]
		}
	}
	evidence := map[string]any{"deleted": deleted}
	maps.Copy(evidence, r.facts)
	return len(deleted) == len(r.choice.Nodes), r.choice.Evidence(evidence), nil
}

// Heal uncordons the machine after a drain, and waits until the new pods are running.
func (r *replacement) Heal(ctx context.Context) error { return r.env.Release(ctx, r.step.ID) }

// Gone reports whether the pods run.
func (r *replacement) Gone(context.Context) (bool, any, error) {
	waits := slices.ContainsFunc(r.choice.Nodes, func(n string) bool { return !r.runs(n) })
	return !waits, r.env.WithPlacements(map[string]any{}, r.choice.Nodes, true), nil
}
