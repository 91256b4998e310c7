package runner

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/rundir"
)

// A recording consists of rounds. Each has a few operations, and then one of the system's maintenance tasks.
const (
	// rounds is enough for each task to follow each kind of write several times. roundsTime ends them early if
	// tasks are slow.
	rounds     = 36
	roundsTime = 8 * time.Second
	// In a cluster, a follower is cut off during this part of the rounds. It catches up in the rest.
	cutFrom, cutUntil = 0.25, 0.7
	// burstMax keeps the data small, so that a task has few steps.
	burstMax = 6
	// burstRate lets the operations of a burst last about as long as a quick task.
	burstRate = 300
	// quickTask is the longest task that runs twice in a round.
	quickTask = time.Second
	// awaitedMax is the most operations that a round adds until one is the write that it wants.
	awaitedMax = 30
	// headOps is the number of operations before the first round. A task can hide bugs, for example by
	// keeping a log short.
	headOps = 40
	// tailOps is the number of operations after the last round. They supply the writes that follow its crashes.
	tailOps = 30
)

// A round is a task, and the kind of write that comes last before it. Without one, clients work during the task.
type round struct {
	task  int
	after string
}

// nextRound returns one of the rounds that were played least often.
func nextRound(rng *rand.Rand, tasks int, writes []string, played map[round]int) round {
	var all []round
	for task := range tasks {
		all = append(all, round{task, ""})
		for _, f := range writes {
			all = append(all, round{task, f})
		}
	}
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	next := slices.MinFunc(all, func(a, b round) int { return played[a] - played[b] })
	played[next]++
	return next
}

func (r *run) playRounds(ctx context.Context, clock func() time.Duration, quiet *silence) {
	ops := &burst{g: generator.Rate(burstRate, r.Workload.Main), pure: r.Workload.Pure, away: -1}
	r.source.restart(ops)
	play := func(n int) {
		ops.left = n
		r.work(ctx, clock)
	}
	tasks := r.recordedTasks()
	previous, played := map[string]map[string]any{}, map[round]int{}
	mend, cut := func() {}, false
	play(headOps)
	for i := 0; i < rounds && clock() < roundsTime && ctx.Err() == nil; i++ {
		switch progress := max(float64(i)/rounds, float64(clock())/float64(roundsTime)); {
		case !cut && progress >= cutFrom:
			cut = true
			ops.away, mend = r.cutOffFollower(ctx)
		case progress >= cutUntil:
			mend()
			ops.away, mend = -1, func() {}
		}
		play(1 + r.rng.IntN(burstMax))
		if len(tasks) == 0 {
			quiet.await(ctx)
			continue
		}
		next := nextRound(r.rng, len(tasks), ops.writes, played)
		ops.last = "" // the writes of a burst overlap, so their order is not known
		for n := 0; n < awaitedMax && ops.last != next.after; n++ {
			play(1)
		}
		began := clock()
		await := r.startTask(ctx, tasks[next.task], ops.away, previous)
		if next.after == "" {
			play(burstMax)
			await()
			continue
		}
		if await(); clock()-began < quickTask { // a second run finds little or nothing to do, which is an edge case
			r.startTask(ctx, tasks[next.task], ops.away, previous)()
		}
		quiet.await(ctx)
	}
	mend()
	play(tailOps)
}

// burst lets a number of operations pass, but none of the workers at the node with the index `away`.
// It changes in place.
type burst struct {
	g          generator.Generator
	pure       func(history.Event) bool // may be nil
	left, away int
	// writes has the kinds of writes that have succeeded, and last is the latest.
	writes []string
	last   string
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
	if e.Type == history.OK && (b.pure == nil || !b.pure(e)) {
		if b.last = e.F; !slices.Contains(b.writes, e.F) {
			b.writes = append(b.writes, e.F)
		}
	}
	return b
}

// recordedTasks returns the system's maintenance, without that for which it documents a loss.
func (r *run) recordedTasks() (tasks []cluster.Task) {
	for _, t := range r.System.Maintenance {
		loses := func(risk rundir.Risk) bool {
			return !risk.Bug && risk.Fault == adminFault && slices.Contains(risk.Variants, t.Name)
		}
		possible := t.Check == nil || t.Check(r.Options, len(r.Cluster.Nodes())) == nil
		if possible && t.Scope != cluster.ThroughLeader && !slices.ContainsFunc(r.Record.About.Risks, loses) {
			tasks = append(tasks, t)
		}
	}
	return tasks
}

const adminFault = "admin"

// taskLimit is the time limit of a task.
const taskLimit = 10 * time.Second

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
