// Package transfers finds out across which ways a run has tested its workload. A way counts only if some state was alive
// when it travelled, and was read afterwards at the node that had received it.
package transfers

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/history"
)

// A Line of a node's log shows a way.
type Line struct {
	Node string
	At   time.Duration
}

// A Run is the evidence of a run.
type Run struct {
	History *history.History
	Nodes   *nodestates.Timeline
	// Logged has the lines for each way. It has no entry for a way that the logs cannot show.
	Logged map[string][]Line
	// Interrupts has the nodes that the interrupts of rounds have hit, with the ends of these rounds.
	Interrupts []Line
	Answers    Answers
}

// Answers says whose copy of the data a read has shown.
type Answers int

const (
	// ByServer means that it is the copy of the server in the history.
	ByServer Answers = iota
	// ByLeader means that each node passes a read on to the leader, or to a majority if the system has none.
	ByLeader
	// ByAnyNode means that nobody knows, as with a user's store or driver.
	ByAnyNode
)

// Tested returns the ways in the order of way.All. When ctx ends, it returns those that it has found.
func (r Run) Tested(ctx context.Context) (tested []way.Tested) {
	if !slices.ContainsFunc(r.Nodes.Faults, func(s faults.Span) bool { return s.TookEffect }) {
		return nil
	}
	reads := r.reads()
	for _, name := range way.All() {
		times, led := r.readAfter(ctx, r.transfers(name), reads)
		if name == way.Partition {
			times = r.askedWhileCutOff()
		}
		if times > 0 {
			tested = append(tested, way.Tested{Way: name, Led: led, Times: times})
		}
	}
	return tested
}

// Occurred returns the ways in which some state has travelled, whether or not a client has read it afterwards.
func (r Run) Occurred() (names []string) {
	hasCutOff := func(s *nodestates.State) bool {
		return slices.ContainsFunc(r.Nodes.Nodes, func(node string) bool { return s.IsCutOff(r.Nodes.Position(node)) })
	}
	for _, name := range way.All() {
		if r.transfers(name) != nil || name == way.Partition && r.Nodes.Periods(nodestates.Always(), hasCutOff) != nil {
			names = append(names, name)
		}
	}
	return names
}

// readAfter counts the transfers whose state a read has found, and reports whether the node of such a read led then.
func (r Run) readAfter(ctx context.Context, transfers []transfer, reads []read) (times int, led bool) {
	for _, t := range transfers {
		if ctx.Err() != nil {
			break
		}
		if !slices.ContainsFunc(reads, t.shownBy) {
			continue
		}
		times++
		leads := func(found read) bool {
			return t.shownBy(found) && r.Nodes.ElectedBetween(found.node, t.arrived, found.invoked)
		}
		led = led || !t.moves && slices.ContainsFunc(reads, leads)
	}
	return times, led
}
