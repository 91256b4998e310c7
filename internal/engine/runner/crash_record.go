package runner

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/rundir"
)

// A recording consists of rounds. Each has a few operations, and then one of the system's maintenance tasks.
const (
	// rounds is enough for each task to meet several kinds of writes. roundsTime ends them early if tasks are slow.
	rounds     = 24
	roundsTime = 8 * time.Second
	// burstMax keeps the data small, so that a task has few steps.
	burstMax = 8
	// burstRate lets the operations of a burst last about as long as a quick task.
	burstRate = 300
	// lull is the time for the background work of a task after it has returned, while no client writes.
	lull = 200 * time.Millisecond
	// omittedOneIn says how rarely a task is left out. One task can hide the bugs of others, for example by
	// keeping a log short.
	omittedOneIn = 3
	// taskLimit is the time limit of a task.
	taskLimit = 10 * time.Second
	// tailOps is the number of operations after the last round. They supply the writes that follow its crashes.
	tailOps = 30
	// clockSamples is how often the nodes' clock is compared with that of the history, before and after the rounds.
	clockSamples = 8
)

// Record lets the clients work in short bursts, between and during maintenance. In a cluster, one follower is
// cut off for a while. Record must be called once, before the first crash state is tried.
func (c *CrashHost) Record(ctx context.Context) (*Recording, error) {
	r, err := c.newRun(c.job, nil)
	if err != nil {
		return nil, err
	}
	rec := &Recording{Folders: c.disks.DataFolders()}
	r.instead = func(ctx context.Context, clock func() time.Duration) error {
		before, err := compareClocks(ctx, c.disks, clock)
		if err != nil {
			return err
		}
		r.playRounds(ctx, clock)
		after, err := compareClocks(ctx, c.disks, clock)
		rec.ahead = span{min(before.least, after.least), max(before.most, after.most)}
		return err
	}
	if err := errors.Join(r.record(ctx), ctx.Err()); err != nil {
		return nil, err
	}
	if rec.Files, err = recorded(ctx, c.disks); err != nil {
		return nil, err
	}
	h := r.kept.History(true)
	rec.index(slices.Collect(h.Events()), r.Workload.Pure)
	return rec, r.reviewRecording(ctx, rec, h)
}

// reviewRecording returns an error if the states of a recording cannot tell anything about crashes.
func (r *run) reviewRecording(ctx context.Context, rec *Recording, h *history.History) error {
	if rundir.CountOps(h).OK == 0 || len(rec.writes) <= nextWrites {
		return errors.New("too few writes succeeded in the recording")
	}
	for _, c := range r.Workload.Checkers(promiseOf(r.Record), budgetOf(r.Record)) {
		if found := check(ctx, c, h, r.Record.Check.Timeout); found.Verdict == checker.Invalid && found.Anomalies != nil {
			return fmt.Errorf("the recording shows %s without any crash", found.Anomalies[0].Name)
		}
	}
	return nil
}

// recorded returns the recordings of all data folders.
func recorded(ctx context.Context, disks crashfs.Disks) ([]*crashfs.Recording, error) {
	folders := disks.DataFolders()
	all := make([]*crashfs.Recording, len(folders))
	err := eachFolder(folders, func(i int, d crashfs.Disk) (err error) {
		all[i], err = disks.Recorded(ctx, d)
		return err
	})
	return all, err
}

// compareClocks returns how far the clock of the file operations is ahead. All containers share that clock.
func compareClocks(ctx context.Context, disks crashfs.Disks, clock func() time.Duration) (span, error) {
	ahead := span{-history.Forever, history.Forever}
	for range clockSamples {
		sent := clock()
		there, err := disks.Clock(ctx, disks.DataFolders()[0])
		if err != nil {
			return ahead, err
		}
		ahead.least = max(ahead.least, there-clock())
		ahead.most = min(ahead.most, there-sent)
	}
	return span{min(ahead.least, ahead.most), max(ahead.least, ahead.most)}, nil // a remote clock can drift
}

func (r *run) playRounds(ctx context.Context, clock func() time.Duration) {
	ops := &burst{g: generator.Rate(burstRate, r.Workload.Main), away: -1}
	r.source.restart(ops)
	play := func(n int) {
		ops.left = n
		r.work(ctx, clock)
	}
	tasks, previous := r.recordedTasks(), map[string]map[string]any{}
	mend := func() {}
	for round := 0; round < rounds && clock() < roundsTime && ctx.Err() == nil; round++ {
		switch round {
		case rounds / 4:
			ops.away, mend = r.cutOffFollower(ctx)
		case rounds * 2 / 3:
			mend()
			ops.away, mend = -1, func() {}
		}
		play(1 + r.rng.IntN(burstMax))
		maintain := func() {}
		if len(tasks) > 0 {
			maintain = r.startTask(ctx, tasks[r.rng.IntN(len(tasks))], ops.away, previous)
		}
		busy := r.rng.IntN(2) == 0
		if busy {
			play(burstMax)
		}
		if maintain(); !busy {
			_ = r.Runtime.Sleep(ctx, lull)
		}
	}
	mend()
	play(tailOps)
}

// burst lets a number of operations pass, but none of the workers at the node with the index `away`.
// It changes in place.
type burst struct {
	g          generator.Generator
	left, away int
}

// Next implements generator.Generator.
func (b *burst) Next(c generator.Context) (step generator.Step, _ generator.Generator) {
	if b.left == 0 || c.Node == b.away {
		return step, b
	}
	if step, b.g = b.g.Next(c); step.Kind == generator.Do {
		b.left--
	}
	return step, b
}

// Update implements generator.Generator.
func (b *burst) Update(c generator.Context, e history.Event) generator.Generator {
	b.g = b.g.Update(c, e)
	return b
}

// recordedTasks returns a random part of the system's maintenance, without that for which it documents a loss.
func (r *run) recordedTasks() (tasks []cluster.Task) {
	for _, t := range r.System.Maintenance {
		loses := func(risk rundir.Risk) bool {
			return !risk.Bug && risk.Fault == adminFault && slices.Contains(risk.Variants, t.Name)
		}
		possible := t.Check == nil || t.Check(r.Options, len(r.Cluster.Nodes())) == nil
		if !possible || t.Scope == cluster.ThroughLeader || slices.ContainsFunc(r.Record.About.Risks, loses) {
			continue
		}
		if r.rng.IntN(omittedOneIn) > 0 {
			tasks = append(tasks, t)
		}
	}
	return tasks
}

const adminFault = "admin"

// startTask begins one attempt of a task at a random node other than `away`. previous has the
// measurements of the tasks' latest successes.
func (r *run) startTask(ctx context.Context, t cluster.Task, away int, previous map[string]map[string]any) (wait func()) {
	nodes := cluster.Serving(r.Cluster)
	at := r.rng.IntN(len(nodes))
	if at == away {
		at = (at + 1) % len(nodes)
	}
	measured := map[string]any{}
	attempt := cluster.Attempt{
		Node: nodes[at], Cluster: r.Cluster, Options: r.Options, Previous: previous[t.Name],
		Rand:     rand.New(rand.NewPCG(r.rng.Uint64(), 0)),
		Announce: func(arguments map[string]any) { maps.Copy(measured, arguments) },
	}
	felt, end := r.beginFault(adminFault+":"+t.Name, []string{nodes[at].Name}, nil)
	return r.Runtime.Go(func() {
		ctx, cancel := r.Runtime.WithTimeout(ctx, taskLimit)
		defer cancel()
		if _, err := t.Run(ctx, attempt); err == nil {
			previous[t.Name] = measured
			felt()
		}
		end(true)
	})
}

// cutOffFollower separates a node from the others, so that it must catch up later. It returns the node's
// index among those that serve clients, or -1 if the cluster cannot do without any.
func (r *run) cutOffFollower(ctx context.Context) (away int, mend func()) {
	const id, majorityLeft = "recording", 3
	nodes := cluster.Serving(r.Cluster)
	network, cuts := r.Cluster.(cluster.Network)
	if !cuts || len(nodes) < majorityLeft {
		return -1, func() {}
	}
	away = len(nodes) - 1
	if leader, _ := r.leader(ctx); leader == nodes[away].Name { // without a leader, any node will do
		away--
	}
	name := nodes[away].Name
	var links []cluster.Link
	for _, n := range r.Cluster.Nodes() {
		if n.Name != name {
			links = append(links, cluster.Link{From: name, To: n.Name}, cluster.Link{From: n.Name, To: name})
		}
	}
	felt, end := r.beginFault("partition:one", []string{name}, nil)
	err := network.Cut(ctx, id, links)
	open, unmeasured := network.Reach(ctx, links)
	if err == nil && unmeasured == nil && !slices.ContainsFunc(links, func(l cluster.Link) bool { return open[l] }) {
		felt()
	}
	return away, func() {
		if err = errors.Join(err, network.Mend(ctx, id)); err != nil {
			r.problems.add("a fault could not be injected or reverted: " + strings.TrimSpace(err.Error()))
		}
		end(err == nil && r.closed(ctx, name) == nil)
	}
}
