package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/service"
	"github.com/faultline-dev/faultline/internal/facts/lineup"
	"github.com/faultline-dev/faultline/rundir"
)

// This file cuts every link between the nodes. A write must then not get from one node to another, and a node that
// still answers a read has its own copy of the data.

const (
	// An operation counts as blocked by the partition after leastBlocked, or blockedFactor times a healthy read.
	leastBlocked  = 400 * time.Millisecond
	blockedFactor = 20
	// A read that takes longer than leastPrompt, and than promptFactor times a healthy read, may have waited for
	// another node before it fell back to the node's own copy. A busy machine gets promptTries.
	leastPrompt  = 25 * time.Millisecond
	promptFactor = 5
	promptTries  = 3
	// A write gets lagFactor times the healthy lag to cross the partition, and at least leastCrossing. Thorough
	// experiments also outlast a gossip interval of a second.
	lagFactor                       = 3
	leastCrossing, thoroughCrossing = 250 * time.Millisecond, 2 * time.Second
	// resumeTime is enough for the election that may follow a short pause.
	resumeTime = 6 * time.Second
	lookPause  = 50 * time.Millisecond
)

const (
	bypassRemedy = "Use --on docker, which cuts every address. Or let each node reach the others only at the addresses " +
		"from {{.Peers.PORT}} or {{.Nodes.PORT}}, and not at those that they advertise"
	sharingRemedy  = "Check whether the nodes share a folder, or a server outside the test"
	untriedRemedy  = "Until this experiment succeeds, no fault of the links between nodes counts"
	unprobedRemedy = "A fault of the links between nodes counts if the nodes have used these links"
	copiesRemedy   = "Add \"local-read\" or \"digest\" to the system file, to compare their own copies"
)

func (x *experiments) tryPartition(ctx context.Context) {
	if err := x.run.ProbeFailure(); err != nil {
		x.noteUntried(err)
		return
	}
	if !x.prober.SeesMarks() {
		x.gap(rundir.ExperimentPartitions, "does not apply, since "+errUnprobed.Error(), unprobedRemedy)
		return
	}
	earlier, hasEarlier := x.markAllNodes(ctx)
	var everyNode []string
	for _, n := range x.run.Cluster.Nodes() {
		everyNode = append(everyNode, n.Name)
	}
	partition, err := x.inject(ctx, "partition:"+strings.Join(everyNode, "|"))
	if err != nil {
		x.noteUntried(err)
		return
	}
	defer partition.Revert(ctx)

	writers, readers := x.tryAlone(ctx, earlier, hasEarlier)
	x.writesAlone = len(writers) > 0
	crossing, err := x.findCrossing(ctx, writers)
	switch err = cmp.Or(err, ctx.Err()); { // after an interruption, every write looks blocked
	case crossing != "":
		x.noteBypass(crossing)
		return
	case err != nil:
		x.noteUntried(err)
		return
	case len(writers) == 0:
		x.note(rundir.ExperimentPartitions, "writes stopped when all nodes were cut off from each other")
	default:
		x.note(rundir.ExperimentPartitions, "%s accepted a write while cut off, and no other node showed it", phrase.List(writers))
	}
	if x.prober.MarksStay() && !x.hasCompared() {
		x.findOwnCopies(ctx, readers, earlier)
	}
}

// noteUntried records that the experiment has failed, so that nothing shows whether the store feels a partition.
func (x *experiments) noteUntried(err error) {
	why := runner.OneLine(err)
	x.found.Untried = "the experiment that shows whether partitions cut the data has failed: " + why
	x.gap(rundir.ExperimentPartitions, "not tried: "+why, untriedRemedy)
}

func (x *experiments) noteBypass(how string) {
	remedy := bypassRemedy
	x.found.Bypassed = "the nodes talk past faultline's proxies: " + how + "; use --on docker"
	if x.run.Record.On != "local" {
		remedy = sharingRemedy
		x.found.Bypassed = "the nodes exchange data outside their network: " + how
	}
	x.gap(rundir.ExperimentPartitions, "partitions do not cut the data: "+how, remedy)
}

// markAllNodes writes a mark, and waits until each node that answers reads has shown it.
func (x *experiments) markAllNodes(ctx context.Context) (m service.Mark, ok bool) {
	if !x.prober.MarksStay() {
		return m, false
	}
	m, err := x.prober.Write(ctx, x.likelyLeader())
	if err != nil {
		return m, false
	}
	readers := x.prober.Usual().Readers
	_ = wait.All(len(readers), func(i int) error {
		x.awaitMark(ctx, readers[i], m, max(x.catchUp, x.crossingTime()))
		return nil
	})
	return m, true
}

func (x *experiments) blockedTime() time.Duration {
	return max(leastBlocked, blockedFactor*x.prober.Usual().Latency)
}

func (x *experiments) crossingTime() time.Duration {
	if x.plan.Thorough {
		return max(thoroughCrossing, lagFactor*x.prober.Usual().Lag)
	}
	return max(leastCrossing, lagFactor*x.prober.Usual().Lag)
}

// write reports whether a node itself performs a write before it counts as blocked.
func (x *experiments) write(ctx context.Context, node string) (service.Mark, bool) {
	ctx, cancel := context.WithTimeout(ctx, x.blockedTime())
	defer cancel()
	m, err := x.prober.Write(ctx, node)
	if err == nil && m.Server != node {
		x.prober.Undo(ctx, m)
	}
	return m, err == nil && m.Server == node
}

// read returns the answer of a node itself, unless it counts as blocked.
func (x *experiments) read(ctx context.Context, node string, m service.Mark) (service.Answer, bool) {
	ctx, cancel := context.WithTimeout(ctx, x.blockedTime())
	defer cancel()
	answer, err := x.prober.Read(ctx, node, m)
	return answer, err == nil && answer.Server == node
}

// awaitMark reports whether a node shows a mark within some time. It does not wait for a node that fails to answer.
func (x *experiments) awaitMark(ctx context.Context, node string, m service.Mark, limit time.Duration) bool {
	for began := time.Now(); ; {
		answer, ok := x.read(ctx, node, m)
		if !ok || answer.Shown {
			return ok
		}
		if time.Since(began) >= limit || wait.Sleep(ctx, lookPause) != nil {
			return false
		}
	}
}

// tryAlone returns the nodes that accept a write without any other node, and those that still show an earlier one.
func (x *experiments) tryAlone(ctx context.Context, earlier service.Mark, hasEarlier bool) (writers, readers []string) {
	nodes := x.prober.Nodes()
	writes, reads := make([]bool, len(nodes)), make([]bool, len(nodes))
	_ = wait.All(len(nodes), func(i int) error {
		if hasEarlier {
			began := time.Now()
			answer, ok := x.read(ctx, nodes[i], earlier)
			if reads[i] = ok && answer.Shown; !ok && time.Since(began) >= x.blockedTime() {
				return nil // a write would be blocked as well
			}
		}
		m, ok := x.write(ctx, nodes[i])
		if writes[i] = ok; ok {
			x.prober.Undo(ctx, m)
		}
		return nil
	})
	for i, node := range nodes {
		if writes[i] {
			writers = append(writers, node)
		}
		if reads[i] {
			readers = append(readers, node)
		}
	}
	return writers, readers
}

// findCrossing describes how data has got from one node to another, or returns "".
func (x *experiments) findCrossing(ctx context.Context, writers []string) (string, error) {
	for _, from := range writers {
		var m service.Mark
		var written bool
		if err := x.without(ctx, x.others(from), func() { m, written = x.write(ctx, from) }); err != nil {
			return "", err
		}
		if !written {
			continue
		}
		to, err := x.findMark(ctx, from, m)
		x.prober.Undo(ctx, m)
		switch {
		case to != "":
			return fmt.Sprintf("a write at %s was read at %s while all links were cut", from, to), nil
		case err != nil:
			return "", err
		case len(x.prober.Usual().Linked) == 0 && x.needsOthers(ctx, from):
			return from + " accepts writes while all its links are cut, but not while the other nodes are paused", nil
		}
		return "", nil
	}
	return "", nil
}

// findMark returns another node than `from` that shows a mark, or "".
func (x *experiments) findMark(ctx context.Context, from string, m service.Mark) (to string, err error) {
	others := slices.DeleteFunc(x.others(from), func(node string) bool { return slices.Contains(x.found.Refusing, node) })
	shown := make([]bool, len(others))
	err = x.without(ctx, []string{from}, func() {
		_ = wait.All(len(others), func(i int) error {
			shown[i] = x.awaitMark(ctx, others[i], m, x.crossingTime())
			return nil
		})
	})
	if i := slices.Index(shown, true); i >= 0 {
		return others[i], nil
	}
	return "", err
}

// needsOthers reports whether a leader that writes in spite of the partition stops when the other nodes are paused.
// It must then reach them in another way. If followers refuse all reads, nothing else can show that.
func (x *experiments) needsOthers(ctx context.Context, leader string) bool {
	pauser, ok := x.run.Cluster.(cluster.Pauser)
	if !ok {
		return false
	}
	writes := func() bool {
		m, ok := x.write(ctx, leader)
		if ok {
			x.prober.Undo(ctx, m)
		}
		return ok
	}
	each := func(change func(context.Context, string) error) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout)
		defer cancel()
		others := x.others(leader)
		return wait.All(len(others), func(i int) error { return change(ctx, others[i]) })
	}
	blocked := each(pauser.Pause) == nil && !writes()
	if each(pauser.Resume) != nil || !blocked {
		return false
	}
	// A leader with a lease stops by itself after some time. One that reaches the others serves again.
	limited, cancel := context.WithTimeout(ctx, resumeTime)
	defer cancel()
	for wait.Sleep(limited, lookPause) == nil {
		if slices.ContainsFunc(x.prober.Nodes(), func(node string) bool { return x.prober.Accepts(limited, node) }) {
			return true
		}
	}
	return false
}

// findOwnCopies notes which of the nodes that have shown a mark during the partition do so without any help.
func (x *experiments) findOwnCopies(ctx context.Context, readers []string, m service.Mark) {
	prompt := max(leastPrompt, promptFactor*x.prober.Usual().Latency)
	for _, node := range readers {
		_ = x.without(ctx, x.others(node), func() { // without the cut, the node does not count
			for range promptTries {
				answer, ok := x.read(ctx, node, m)
				if ok && answer.Shown && answer.Took <= prompt {
					x.found.OwnCopies = append(x.found.OwnCopies, node)
				}
				if !ok || answer.Took <= prompt {
					return
				}
			}
		})
	}
	switch unseen := lineup.Except(x.prober.Nodes(), x.found.OwnCopies); {
	case x.run.System.Digest != nil:
		x.tryDigest(ctx)
	case x.prober.ReadsLocally():
		x.note(rundir.ExperimentReplicas, "runs of the workload register compare the nodes' own copies with local-read")
	case len(unseen) == 0:
		x.note(rundir.ExperimentReplicas, "each node answers reads from its own copy")
	default:
		x.gap(rundir.ExperimentReplicas, "not compared: a read at "+phrase.List(unseen)+" needs another node", copiesRemedy)
	}
}

func (x *experiments) tryDigest(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if _, err := x.run.System.Digest(ctx, x.run.ServingNode()); err != nil {
		x.gap(rundir.ExperimentReplicas, "the digest fails: "+runner.OneLine(err), "It must not need another node")
		return
	}
	x.note(rundir.ExperimentReplicas, "runs compare the digests of the nodes' own copies")
}
