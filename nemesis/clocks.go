package nemesis

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// Skew changes the clock of a node until Unskew is called with the same id. If several faults
// change the same clock, their offsets are added and their speeds multiplied.
func (e *Env) Skew(ctx context.Context, id, node string, s cluster.Skew) error {
	e.held.mu.Lock()
	if e.held.skews[node] == nil {
		e.held.skews[node] = map[string]cluster.Skew{}
	}
	e.held.skews[node][id] = s
	e.held.mu.Unlock()
	return e.settleClock(ctx, node)
}

// Unskew reverts a Skew. If Unskew returns an error, it can be called again.
func (e *Env) Unskew(ctx context.Context, id, node string) error {
	e.held.mu.Lock()
	s, held := e.held.skews[node][id]
	delete(e.held.skews[node], id)
	e.held.mu.Unlock()
	err := e.settleClock(ctx, node)
	if err != nil && held {
		e.held.mu.Lock()
		e.held.skews[node][id] = s
		e.held.mu.Unlock()
	}
	return err
}

// combinedSkew returns the combined skew of all faults on a node's clock, and the number of these
// faults.
func (e *Env) combinedSkew(node string) (sum cluster.Skew, n int) {
	e.held.mu.Lock()
	defer e.held.mu.Unlock()
	sum.Rate = 1
	// Sort the IDs to get a deterministic result: floating-point multiplication is not associative.
	for _, id := range slices.Sorted(maps.Keys(e.held.skews[node])) {
		s := e.held.skews[node][id]
		sum.Offset += s.Offset
		if s.Rate > 0 {
			sum.Rate *= s.Rate
		}
		n++
	}
	return sum, n
}

// ClockHeldByOthers reports whether faults with other IDs change the clock of the node.
func (e *Env) ClockHeldByOthers(id, node string) bool {
	e.held.mu.Lock()
	defer e.held.mu.Unlock()
	for other := range e.held.skews[node] {
		if other != id {
			return true
		}
	}
	return false
}

func (e *Env) settleClock(ctx context.Context, node string) error {
	c, ok := e.Cluster.(cluster.Clocks)
	if !ok {
		return cluster.Missing(e.Cluster, "set clocks")
	}
	for range settleMax {
		want, n := e.combinedSkew(node)
		if err := e.setClock(ctx, c, node, want, n); err != nil {
			return err
		}
		if now, m := e.combinedSkew(node); now == want && m == n {
			return nil
		}
	}
	return fmt.Errorf("faults change the clock of %s faster than the changes can be applied", node)
}

func (e *Env) setClock(ctx context.Context, c cluster.Clocks, node string, s cluster.Skew, n int) error {
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	if n == 0 {
		return c.Reset(ctx, node)
	}
	return c.Skew(ctx, node, s)
}

// Offsets measures the clock offset of each node.
func (e *Env) Offsets(ctx context.Context, nodes []string) (map[string]time.Duration, error) {
	c, ok := e.Cluster.(cluster.Clocks)
	if !ok {
		return nil, cluster.Missing(e.Cluster, "read nodes' clocks")
	}
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	return c.Offsets(ctx, nodes)
}

// BreakDisk makes the disk of a node fail until RepairDisk is called with the same id.
func (e *Env) BreakDisk(ctx context.Context, id, node string, d cluster.Disk) error {
	disks, ok := e.Cluster.(cluster.Disks)
	if !ok {
		return cluster.Missing(e.Cluster, "make disks fail")
	}
	e.held.set(e.held.broken, node, id, true)
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	return disks.Break(ctx, id, node, d)
}

// RepairDisk reverts a BreakDisk. If it returns an error, it can be called again.
func (e *Env) RepairDisk(ctx context.Context, id, node string) error {
	disks, ok := e.Cluster.(cluster.Disks)
	if !ok {
		return cluster.Missing(e.Cluster, "repair disks")
	}
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	err := disks.Repair(ctx, id, node)
	if err == nil {
		e.held.set(e.held.broken, node, id, false)
	}
	return err
}

// Damage returns the total damage that faults have done to the disks of these nodes so far.
func (e *Env) Damage(ctx context.Context, nodes []string) (cluster.Damage, error) {
	var sum cluster.Damage
	disks, ok := e.Cluster.(cluster.Disks)
	if !ok {
		return sum, cluster.Missing(e.Cluster, "measure the damage on disks")
	}
	ctx, cancel := e.deadline(ctx)
	defer cancel()
	for _, n := range nodes {
		d, err := disks.Damage(ctx, n)
		if err != nil {
			return sum, err
		}
		sum = sum.Plus(d)
	}
	return sum, nil
}
