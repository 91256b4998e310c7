package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"
)

const (
	// changeTimeout is the timeout for one attempt to change or read the membership.
	changeTimeout = 3 * time.Second
	// changePause is the delay between attempts.
	changePause = 200 * time.Millisecond
)

// Voters returns the current members of the cluster, sorted.
func (e *Env) Voters(ctx context.Context) ([]string, error) {
	ctx, cancel := e.Runtime.WithTimeout(ctx, min(changeTimeout, e.Timeout))
	defer cancel()
	return e.Members.Members(ctx)
}

// Removable returns the longest prefix of nodes that can leave the cluster while a healthy majority
// remains. If no node can leave, it returns the nodes that other faults have already removed. Other
// faults count the returned nodes as unhealthy until fault id is reverted.
func (e *Env) Removable(id string, nodes, members []string) []string {
	e.held.choosing.Lock()
	defer e.held.choosing.Unlock()
	some := e.removable(nodes, members)
	e.claim(id, some)
	return some
}

func (e *Env) removable(nodes, members []string) []string {
	for n := len(nodes); n > 0; n-- {
		without := func(voters []string) []string {
			return slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return slices.Contains(nodes[:n], v) })
		}
		if e.stands(without(members), nil, nil) && e.stands(without(e.Nodes()), nil, nil) {
			return slices.Clone(nodes[:n])
		}
	}
	return slices.DeleteFunc(e.Nodes(), func(n string) bool { return !e.HeldOut(n) })
}

// Remove removes nodes from the cluster until Rejoin is called with the same id. It tries only
// once. If it returns an error, the nodes may have been removed, or may be removed later.
func (e *Env) Remove(ctx context.Context, id string, nodes []string) error {
	for _, n := range nodes {
		e.held.set(e.held.removed, n, id, true)
	}
	ctx, cancel := e.Runtime.WithTimeout(ctx, min(changeTimeout, e.Timeout))
	defer cancel()
	return e.Members.Remove(ctx, nodes)
}

// Rejoin reverts a Remove. It adds the nodes again, except those that other faults have removed,
// and returns all members. While the system has no majority, Rejoin retries for up to e.Timeout. If
// it returns an error, it can be called again.
func (e *Env) Rejoin(ctx context.Context, id string, nodes []string) (members []string, err error) {
	for _, n := range nodes {
		e.held.set(e.held.returning, n, id, true)
		defer e.held.set(e.held.returning, n, id, false)
		e.held.set(e.held.removed, n, id, false)
	}
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	for {
		// Do not add nodes that another fault has removed in the meantime.
		back := slices.DeleteFunc(slices.Clone(nodes), e.HeldOut)
		if members, err = e.add(ctx, back); err == nil {
			return members, nil
		}
		if e.Runtime.Sleep(ctx, changePause) != nil {
			for _, n := range nodes {
				e.held.set(e.held.removed, n, id, true)
			}
			return nil, fmt.Errorf("cannot add %v to the members again: %w", back, err)
		}
	}
}

// add adds nodes to the cluster, unless they are members already. It returns all members.
func (e *Env) add(ctx context.Context, nodes []string) ([]string, error) {
	if len(nodes) > 0 {
		c, cancel := e.Runtime.WithTimeout(ctx, changeTimeout)
		defer cancel()
		if err := e.Members.Add(c, nodes); err != nil {
			return nil, err
		}
	}
	members, err := e.Voters(ctx)
	for _, n := range nodes {
		if err == nil && !slices.Contains(members, n) && !e.HeldOut(n) {
			err = fmt.Errorf("%s is not among the members %v", n, members)
		}
	}
	return members, err
}

// Away reports whether a fault has removed the node from the cluster and the node has not finished
// rejoining.
func (e *Env) Away(node string) bool {
	return e.HeldOut(node) || e.held.held(e.held.returning, node)
}

// HeldOut reports whether a fault has removed the node from the cluster.
func (e *Env) HeldOut(node string) bool { return e.held.held(e.held.removed, node) }
