package pods

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// ErrNoDisks means that a cluster was started without support for disk faults.
var ErrNoDisks = errors.New("pods: disk faults must be requested before the cluster starts: use --nemesis disk")

// diskFault is an active disk fault.
type diskFault struct {
	id string
	cluster.Disk
}

// DiskArgs returns the faultline arguments that run program on a fault-injecting file system. The
// container's volume must be mounted at disk.Folder.
func DiskArgs(s cluster.Container, program []string) []string {
	return append([]string{"agent", "disk", diskSide(s), s.Data, "--"}, program...)
}

// Break injects a disk fault until Repair is called, even if the node's processes are restarted.
// Some faults lose data, but only when the processes are killed.
func (g *Group) Break(ctx context.Context, id, node string, d cluster.Disk) error {
	return g.locked(node, func(n *Node) error {
		if !slices.ContainsFunc(n.containers, func(c container) bool { return c.spec.Data != "" }) {
			return fmt.Errorf("pods: disk faults need a data volume, but no container of %s has one", node)
		}
		if !slices.ContainsFunc(n.containers, func(c container) bool { return c.disk }) {
			return ErrNoDisks
		}
		n.faults = append(slices.DeleteFunc(n.faults, func(f diskFault) bool { return f.id == id }), diskFault{id, d})
		return n.applyDisks(ctx)
	})
}

// Repair reverts a disk fault.
func (g *Group) Repair(ctx context.Context, id, node string) error {
	return g.locked(node, func(n *Node) error {
		n.faults = slices.DeleteFunc(n.faults, func(f diskFault) bool { return f.id == id })
		return n.applyDisks(ctx)
	})
}

// Damage returns what the faults did to the node's disks.
func (g *Group) Damage(ctx context.Context, node string) (sum cluster.Damage, err error) {
	err = g.locked(node, func(n *Node) error {
		d, err := n.askDisks(ctx, disk.Request{Op: disk.OpDamage})
		sum = d.Plus(n.past)
		return err
	})
	return sum, err
}

// SyncDisks implements cluster.DiskSyncer.
func (g *Group) SyncDisks(ctx context.Context) error {
	for _, n := range g.all() {
		err := g.locked(n.Name, func(n *Node) error {
			_, err := n.askDisks(ctx, disk.Request{Op: disk.OpSync})
			return err
		})
		if err != nil {
			return fmt.Errorf("cannot make the files of the first start durable: %w", err)
		}
	}
	return nil
}

// applyDisks sends the active faults to the running containers.
func (n *Node) applyDisks(ctx context.Context) error {
	q := disk.Request{Op: disk.OpFaults}
	for _, f := range n.faults {
		q.Faults = append(q.Faults, f.Disk)
	}
	_, err := n.askDisks(ctx, q)
	return err
}

// askDisks calls askDisk for all containers and returns the total damage.
func (n *Node) askDisks(ctx context.Context, q disk.Request) (sum cluster.Damage, err error) {
	for _, c := range n.containers {
		d, err := n.askDisk(ctx, c, q)
		if err != nil {
			return sum, fmt.Errorf("pods: cannot change or read the disk faults of %s: %w", n.Name, err)
		}
		sum = sum.Plus(d)
	}
	return sum, nil
}

// askDisk sends q to a container's disk helper and returns the damage counters. If the container is
// dead or paused, disk.OpDamage reads the saved counters instead, which is slow, and other requests do
// nothing. So do all if disk faults are disabled.
func (n *Node) askDisk(ctx context.Context, c container, q disk.Request) (d cluster.Damage, err error) {
	if !c.disk {
		return d, nil
	}
	err = poll(ctx, func(ctx context.Context) (bool, error) {
		s, err := c.State(ctx)
		if err != nil {
			return true, err
		}
		if s != cluster.Running {
			if q.Op == disk.OpDamage {
				d, err = c.Damage(ctx)
			}
			return true, err
		}
		err = n.Forward(ctx, diskSide(c.spec), q, &d)
		return !absent(err), err // the container may be starting or ending
	})
	return d, err
}

// powerRequest returns the request that kills the node's processes. If a fault such as
// cluster.LoseUnsynced is active, the request also simulates a power failure.
func (n *Node) powerRequest() disk.Request {
	q := disk.Request{Op: disk.OpKill}
	for _, d := range n.faults {
		switch d.Fault {
		case cluster.LoseUnsynced:
			return disk.Request{Op: disk.OpPower, Names: d.Names}
		case cluster.TornWrites:
			q = disk.Request{Op: disk.OpPower, Torn: true, Sectors: d.Sectors}
		case cluster.FailIO, cluster.Full, cluster.FlipBits, cluster.SlowSync:
		}
	}
	return q
}
