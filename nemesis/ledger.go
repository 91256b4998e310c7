package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/faultline-dev/faultline/cluster"
)

// ledger tracks which faults currently affect each node, link, clock and disk, so that faults can
// overlap. For example, a node killed by two faults restarts only after both are reverted. mu is
// never held during a blocking call.
type ledger struct {
	mu     sync.Mutex
	killed map[string]map[string]bool // by node and id
	paused map[string]map[string]bool
	cuts   map[string][]cluster.Link // by id
	shapes map[string][]cluster.Link
	skews  map[string]map[string]cluster.Skew // by node and id
	broken map[string]map[string]bool         // disks, by node and id

	removed   map[string]map[string]bool // nodes that were removed from the cluster, by node and id
	returning map[string]map[string]bool // nodes that are being added to the cluster again, by node and id

	holds    map[string][]hold // by id; see Env.Hold
	versions map[string]string // by node; see Env.SetVersion

	// claimed holds the nodes that active steps have reserved as targets; see Env.claim. `choosing`
	// serializes the selection of targets.
	claimed  map[string]map[string]bool // by node and id
	choosing sync.Mutex
	erased   []string // the nodes that have lost their data; protected by choosing
}

func newLedger() *ledger {
	return &ledger{
		killed: map[string]map[string]bool{}, paused: map[string]map[string]bool{},
		cuts: map[string][]cluster.Link{}, shapes: map[string][]cluster.Link{},
		skews: map[string]map[string]cluster.Skew{}, broken: map[string]map[string]bool{},
		removed: map[string]map[string]bool{}, returning: map[string]map[string]bool{}, claimed: map[string]map[string]bool{}, holds: map[string][]hold{},
	}
}

func (h *ledger) set(m map[string]map[string]bool, node, id string, on bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !on {
		delete(m[node], id)
		return
	}
	if m[node] == nil {
		m[node] = map[string]bool{}
	}
	m[node][id] = true
}

func (h *ledger) held(m map[string]map[string]bool, node string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(m[node]) > 0
}

// nodesOf returns the nodes for which m contains the id, sorted.
func (h *ledger) nodesOf(m map[string]map[string]bool, id string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var nodes []string
	for node, ids := range m {
		if ids[id] {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// with calls f with a capability of the cluster, and with a context that ends after e.Timeout.
func with[C any](ctx context.Context, e *Env, capability string, f func(context.Context, C) error) error {
	c, ok := e.Cluster.(C)
	if !ok {
		return cluster.Missing(e.Cluster, capability)
	}
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	return f(ctx, c)
}

// settleMax limits the attempts of settle.
const settleMax = 16

// settle brings a node into the state that the ledger wants. It retries if a concurrent fault has
// changed the ledger in the meantime.
func settle[C any, S comparable](ctx context.Context, e *Env, capability, node string, wanted func() S, apply func(context.Context, C, S) error) error {
	for range settleMax {
		want := wanted()
		err := with(ctx, e, capability, func(ctx context.Context, c C) error { return apply(ctx, c, want) })
		if err != nil || want == wanted() {
			return err
		}
	}
	return fmt.Errorf("faults change %s faster than the changes can be applied", node)
}

// Kill kills the processes of a node. They stay dead until Revive is called with the same id.
func (e *Env) Kill(ctx context.Context, id, node string) error {
	e.held.set(e.held.killed, node, id, true)
	return e.settleKill(ctx, node)
}

// Revive reverts a Kill. The node restarts unless another fault has also killed it. If Revive
// returns an error, it can be called again.
func (e *Env) Revive(ctx context.Context, id, node string) error {
	e.held.set(e.held.killed, node, id, false)
	err := e.settleKill(ctx, node)
	if err != nil {
		e.held.set(e.held.killed, node, id, true)
	}
	return err
}

// settleKill kills or starts a node to match the ledger.
func (e *Env) settleKill(ctx context.Context, node string) error {
	killed := func() bool { return e.held.held(e.held.killed, node) }
	return settle(ctx, e, "kill", node, killed, func(ctx context.Context, k cluster.Killer, dead bool) error {
		if dead {
			return k.Kill(ctx, node)
		}
		if err := k.Start(ctx, node); err != nil {
			if e.held.held(e.held.broken, node) {
				return nil // its disk is failing; it restarts when the disk fault is reverted
			}
			return err
		}
		// If a pause fault is still active on this node, pause the restarted processes.
		if e.held.held(e.held.paused, node) {
			return e.settlePause(ctx, node)
		}
		return nil
	})
}

// Pause pauses a node until Resume is called with the same id.
func (e *Env) Pause(ctx context.Context, id, node string) error {
	e.held.set(e.held.paused, node, id, true)
	return e.settlePause(ctx, node)
}

// Resume reverts a Pause. The node resumes unless another fault has also paused it. If Resume
// returns an error, it can be called again.
func (e *Env) Resume(ctx context.Context, id, node string) error {
	e.held.set(e.held.paused, node, id, false)
	err := e.settlePause(ctx, node)
	if err != nil {
		e.held.set(e.held.paused, node, id, true)
	}
	return err
}

func (e *Env) settlePause(ctx context.Context, node string) error {
	paused := func() bool { return e.held.held(e.held.paused, node) }
	return settle(ctx, e, "pause", node, paused, func(ctx context.Context, p cluster.Pauser, want bool) error {
		if want {
			return p.Pause(ctx, node)
		}
		return p.Resume(ctx, node)
	})
}

// disrupts reports whether the fault with the given ID can block operations, for example by killing
// nodes, cutting links or pausing clients.
func (e *Env) disrupts(id string) bool {
	if e.Workers != nil {
		if now, _ := e.Workers.Stalled(id); now > 0 {
			return true
		}
	}
	h := e.held
	for _, m := range []map[string]map[string]bool{h.killed, h.paused, h.broken, h.removed} {
		if len(h.nodesOf(m, id)) > 0 {
			return true
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.cuts[id] != nil || h.holds[id] != nil
}

// Wanted returns the state that a node should be in, given the active faults.
func (e *Env) Wanted(node string) cluster.State {
	switch {
	case e.held.held(e.held.killed, node):
		return cluster.Dead
	case e.held.held(e.held.paused, node):
		return cluster.Paused
	default:
		return cluster.Running
	}
}

// Fits reports whether state s is expected for the node, given the active faults. Dead is also
// accepted if the node was removed from the cluster or has a failing disk.
func (e *Env) Fits(node string, s cluster.State) bool {
	return s == e.Wanted(node) || s == cluster.Dead && (e.Away(node) || e.held.held(e.held.broken, node))
}

// State returns the state of a node's processes.
func (e *Env) State(ctx context.Context, node string) (s cluster.State, err error) {
	err = with(ctx, e, "report whether processes run", func(ctx context.Context, o cluster.Observer) error {
		s, err = o.State(ctx, node)
		return err
	})
	return s, err
}

// Cut cuts links until Mend is called with the same id. A second call with the same id replaces the
// set of links.
func (e *Env) Cut(ctx context.Context, id string, links []cluster.Link) error {
	return with(ctx, e, "cut links", func(ctx context.Context, n cluster.Network) error {
		e.held.note(e.held.cuts, id, links)
		return n.Cut(ctx, id, links)
	})
}

// Shape degrades links until Mend is called with the same id.
func (e *Env) Shape(ctx context.Context, id string, links []cluster.Link, s cluster.Shape) error {
	return with(ctx, e, "degrade links", func(ctx context.Context, n cluster.Shaper) error {
		e.held.note(e.held.shapes, id, links)
		return n.Shape(ctx, id, links, s)
	})
}

// Mend restores the links that Cut and Shape have changed for the same id.
func (e *Env) Mend(ctx context.Context, id string) error {
	err := with(ctx, e, "restore links", func(ctx context.Context, n cluster.Network) error { return n.Mend(ctx, id) })
	if err == nil {
		e.held.forget(id)
	}
	return err
}

func (h *ledger) note(m map[string][]cluster.Link, id string, links []cluster.Link) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m[id] = links
}

func (h *ledger) forget(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.cuts, id)
	delete(h.shapes, id)
}

// CutByOthers returns the links that faults with other IDs cut at the moment.
func (e *Env) CutByOthers(id string) map[cluster.Link]bool {
	return e.held.others(e.held.cuts, id)
}

// ShapedByOthers returns the links that faults with other IDs degrade at the moment.
func (e *Env) ShapedByOthers(id string) map[cluster.Link]bool {
	return e.held.others(e.held.shapes, id)
}

func (h *ledger) others(m map[string][]cluster.Link, id string) map[cluster.Link]bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := map[cluster.Link]bool{}
	for other, links := range m {
		for _, l := range links {
			if other != id {
				out[l] = true
			}
		}
	}
	return out
}

// Reach measures which links work.
func (e *Env) Reach(ctx context.Context, links []cluster.Link) (works map[cluster.Link]bool, err error) {
	err = with(ctx, e, "measure links", func(ctx context.Context, n cluster.Network) error {
		works, err = n.Reach(ctx, links)
		return err
	})
	return works, err
}

// Release reverts all effects of the fault with the given ID, even if starting the fault failed
// halfway.
func (e *Env) Release(ctx context.Context, id string) error {
	dead, paused := e.held.nodesOf(e.held.killed, id), e.held.nodesOf(e.held.paused, id)
	broken, removed := e.held.nodesOf(e.held.broken, id), e.held.nodesOf(e.held.removed, id)
	e.held.mu.Lock()
	linked := e.held.cuts[id] != nil || e.held.shapes[id] != nil
	var skewed []string
	for node, ids := range e.held.skews {
		if _, ok := ids[id]; ok {
			skewed = append(skewed, node)
		}
	}
	e.held.mu.Unlock()
	slices.Sort(skewed) // the simulator needs the same order each time
	var errs []error
	for _, n := range skewed {
		errs = append(errs, e.Unskew(ctx, id, n))
	}
	for _, n := range broken {
		// The store may have exited because of the disk fault, so restart it if needed.
		errs = append(errs, e.RepairDisk(ctx, id, n), e.Revive(ctx, id, n))
	}
	if linked {
		errs = append(errs, e.Mend(ctx, id))
	}
	errs = append(errs, e.releaseHolds(ctx, id))
	for _, n := range paused {
		errs = append(errs, e.Resume(ctx, id, n))
	}
	for _, n := range dead {
		errs = append(errs, e.Revive(ctx, id, n))
	}
	if len(removed) > 0 { // last, because it needs a majority
		_, err := e.Rejoin(ctx, id, removed)
		errs = append(errs, err)
	}
	if e.Workers != nil {
		e.Workers.Release(id)
	}
	e.unclaim(id)
	return errors.Join(errs...)
}

// claim reserves nodes as targets of a step. Until unclaim is called, other steps count them as
// unhealthy.
func (e *Env) claim(id string, nodes []string) {
	for _, n := range nodes {
		e.held.set(e.held.claimed, n, id, true)
	}
}

func (e *Env) unclaim(id string) {
	for _, n := range e.held.nodesOf(e.held.claimed, id) {
		e.held.set(e.held.claimed, n, id, false)
	}
}

// restore reverts all remaining effects of faults. It is called at the end, in case a fault was not
// reverted completely.
func (e *Env) restore(ctx context.Context) error {
	var errs []error
	e.held.mu.Lock()
	ids := slices.Concat(slices.Collect(maps.Keys(e.held.cuts)), slices.Collect(maps.Keys(e.held.shapes)))
	for _, m := range []map[string]map[string]bool{e.held.killed, e.held.paused, e.held.broken, e.held.removed} {
		for _, by := range m {
			ids = append(ids, slices.Collect(maps.Keys(by))...)
		}
	}
	for _, by := range e.held.skews {
		ids = append(ids, slices.Collect(maps.Keys(by))...)
	}
	ids = slices.AppendSeq(ids, maps.Keys(e.held.holds))
	e.held.mu.Unlock()
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		errs = append(errs, e.Release(ctx, id))
	}
	if n, ok := e.Cluster.(cluster.Network); ok {
		c, cancel := e.deadline(ctx)
		errs = append(errs, n.Heal(c))
		cancel()
	}
	return errors.Join(errs...)
}
