// Package disk implements the fault that makes the disks of nodes fail. In a power failure, they
// lose data that was not synced, or keep only a part of it. They can also return errors, be full,
// be slow, or change random bits.
package disk

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// A simulated power failure crashes the nodes repeatedly, until one of them loses data. These
// constants limit the number of crashes and their total time.
const (
	crashes  = 12
	crashMax = 4 * time.Second
)

// tearSectors is the value of the option "tear" that sets cluster.Disk.Sectors.
const tearSectors = "sectors"

// namesPOSIX is the value of the option "names" that sets cluster.Disk.Names.
const namesPOSIX = "posix"

// Fault returns the fault "disk".
func Fault() nemesis.Fault {
	return nemesis.Fault{
		Name: "disk",
		Doc:  "nodes' disks fail until the fault is reverted; nodes that died are started again",
		Method: "The data folder is on a file system of faultline, which records each write and each sync. A power failure kills the node, " +
			"and then undoes the changes that were not synced. " +
			"In the evidence, cut counts the nodes that were writing, and lost counts the undone changes. " +
			"The field needs names the mildest file system that can lose them.",
		Args: []nemesis.Arg{
			{Name: string(cluster.LoseUnsynced), Doc: "a power failure: nodes die, and data that they had not synced is lost"},
			{Name: string(cluster.TornWrites), Doc: "a power failure that leaves only a part of the unsynced writes"},
			{Name: string(cluster.FailIO), Doc: "writes and syncs fail"},
			{Name: string(cluster.Full), Doc: "writes fail because the disk is full"},
			{Name: string(cluster.FlipBits), Doc: "random bits of written data are flipped"},
			{Name: string(cluster.SlowSync), Doc: "syncs take longer (option: by)"},
		},
		Deck: func(int, bool) []string { return []string{string(cluster.LoseUnsynced), string(cluster.SlowSync)} },
		Options: append(nemesis.QuorumOptions(),
			options.Option{Name: "on", Doc: "which nodes are affected (default: all for power failures, otherwise one)", Kind: options.String, Values: append(nemesis.TargetNames(), ""), Vary: nemesis.TargetNames()},
			options.Option{Name: "p", Doc: "probability that an operation fails", Kind: options.Float, Default: "1", Min: "0.0001", Max: "1", Vary: []string{"0.01", "0.9"}},
			options.Option{Name: "by", Doc: "slow: how much longer a sync takes", Kind: options.Duration, Default: "200ms", Min: "1ms", Vary: []string{"5ms", "1s"}},
			options.Option{
				Name: "once", Kind: options.String, Advanced: true, Values: []string{"", "true"},
				Doc: "power failures: with once=true, the power does not fail again if no data was lost",
			},
			options.Option{
				Name: "tear", Kind: options.String, Advanced: true, Values: []string{"", tearSectors},
				Doc: "torn: with tear=sectors, an append can end within a page, which neither ext4 nor XFS allows",
			},
			options.Option{
				Name: "names", Kind: options.String, Advanced: true, Values: []string{"", namesPOSIX},
				Doc: "lose-unsynced, in containers: with names=posix, only the sync of its folder saves a new or renamed file; ext4 and XFS are milder",
			},
		),
		Color: "#bab0ac", Disks: true,
		Away:  cutsPower,
		Needs: needs,
		Start: start,
	}
}

func needs(c cluster.Cluster, arg string, o options.Values) error {
	d, ok := c.(cluster.Disks)
	if !ok {
		return cluster.Missing(c, "make disks fail")
	}
	if _, ok := c.(cluster.Killer); !ok {
		return cluster.Missing(c, "kill nodes")
	}
	if _, hasFiles := c.(cluster.Traps); o["names"] != "" && !hasFiles {
		return cluster.Missing(c, "undo changes of folders")
	}
	if arg == "" {
		return nil
	}
	return d.DiskFaults(cluster.DiskFault(arg))
}

// diskFault is the state of an active fault.
type diskFault struct {
	env    *nemesis.Env
	id     string
	disk   cluster.Disk
	choice nemesis.Choice
	exact  bool // a trigger or a round has chosen the moment, so the power fails only once
	before cluster.Damage
	uptime time.Duration // how long the nodes ran before the last power failure in Probe
}

func start(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	o := options.Values(step.Opts)
	variant := traits.Variant("disk:" + step.Arg)
	f := &diskFault{env: env, id: step.ID, exact: step.When != nil || o["once"] != ""}
	f.disk = cluster.Disk{Fault: cluster.DiskFault(variant), P: o.Float("p"), Delay: o.Duration("by")}
	f.disk.Sectors = o["tear"] == tearSectors
	f.disk.Names = o["names"] == namesPOSIX
	ask := step
	if ask.Arg = o["on"]; ask.Arg == "" {
		ask.Arg = "one"
		if f.power() {
			ask.Arg = "all"
		}
	}
	var err error
	if f.choice, err = env.Choose(ctx, ask); err != nil {
		return nil, err
	}
	if f.before, err = env.Damage(ctx, f.choice.Nodes); err != nil {
		return nil, err
	}
	return f, f.inject(ctx, step.For)
}

// power reports whether the fault is a power failure.
func (f *diskFault) power() bool { return cutsPower(string(f.disk.Fault)) }

// cutsPower reports whether a variant is a power failure, as the default is.
func cutsPower(arg string) bool {
	return traits.Of("disk:" + arg).Has(traits.PowerCut)
}

// inject makes the disks fail. In a power failure, it also kills the nodes repeatedly, until one of
// them loses data. It stops trying after crashMax. Once a crash has hit a writing node, the step's
// duration (`lasts`) also limits the attempts.
func (f *diskFault) inject(ctx context.Context, lasts time.Duration) error {
	if err := f.each(func(n string) error { return f.env.BreakDisk(ctx, f.id, n, f.disk) }); err != nil || !f.power() {
		return err
	}
	rt := f.env.Runtime
	start := rt.Now()
	for try := range crashes {
		if err := f.kill(ctx); err != nil {
			return err
		}
		d, err := f.damage(ctx)
		limit := crashMax
		if d.Cut > 0 {
			limit = min(limit, lasts)
		}
		if err != nil || f.exact || d.Lost+d.Torn > 0 || try == crashes-1 || rt.Now()-start > limit {
			return err
		}
		if err := f.runFor(ctx, time.Duration(300+70*(try%5))*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func (f *diskFault) kill(ctx context.Context) error {
	return f.each(func(n string) error { return f.env.Kill(ctx, f.id, n) })
}

// runFor starts the nodes, and then waits.
func (f *diskFault) runFor(ctx context.Context, d time.Duration) error {
	if err := f.each(func(n string) error { return f.env.Revive(ctx, f.id, n) }); err != nil {
		return err
	}
	return f.env.Runtime.Sleep(ctx, d)
}

// each acts on all nodes at the same time. Killed one by one, the later nodes would have time to
// stop writing and to sync.
func (f *diskFault) each(do func(node string) error) error { return f.env.Each(f.choice.Nodes, do) }

// damage returns the damage that the disks have taken since the fault started.
func (f *diskFault) damage(ctx context.Context) (cluster.Damage, error) {
	d, err := f.env.Damage(ctx, f.choice.Nodes)
	return d.Minus(f.before), err
}

// Targets returns the nodes whose disks fail.
func (f *diskFault) Targets() []string { return f.choice.Nodes }

// Probe reports whether the fault has affected any disk. A power failure counts if a node was
// writing, even if no data was lost. Dead nodes never write, so if none was writing, Probe lets them
// run for longer and cuts the power again.
func (f *diskFault) Probe(ctx context.Context) (bool, any, error) {
	d, err := f.damage(ctx)
	if err == nil && f.power() && f.exact {
		dead := func(_ string, s cluster.State) bool { return s == cluster.Dead }
		return f.env.States(ctx, f.choice.Nodes, dead, f.evidence(d))
	}
	if err == nil && f.power() && d == (cluster.Damage{}) {
		f.uptime = min(f.uptime+time.Second, crashMax)
		if err = errors.Join(f.runFor(ctx, f.uptime), f.kill(ctx)); err == nil {
			d, err = f.damage(ctx)
		}
	}
	if err != nil {
		return false, nil, err
	}
	return d != (cluster.Damage{}), f.evidence(d), nil
}

func (f *diskFault) evidence(d cluster.Damage) map[string]any {
	facts := evidence.Facts{Disk: string(f.disk.Fault)}
	switch {
	case d.NeedPOSIX > 0:
		facts.Needs = evidence.NeedsPOSIX
	case d.NeedXFS > 0:
		facts.Needs = evidence.NeedsXFS
	case d.NeedExt4 > 0:
		facts.Needs = evidence.NeedsExt4
	}
	return f.choice.Evidence(facts.Into(map[string]any{"damage": d}))
}

// Heal repairs the disks and starts nodes that have exited because of a disk error.
func (f *diskFault) Heal(ctx context.Context) error {
	return f.each(func(n string) error {
		if err := f.env.RepairDisk(ctx, f.id, n); err != nil {
			return err
		}
		return f.env.Revive(ctx, f.id, n)
	})
}

// Gone reports whether all nodes run, except those that other faults have killed or paused.
func (f *diskFault) Gone(ctx context.Context) (bool, any, error) {
	d, err := f.damage(ctx)
	if err != nil {
		return false, nil, err
	}
	return f.env.States(ctx, f.choice.Nodes, f.env.Fits, f.evidence(d))
}
