// Package ways finds out across which ways a run has tested its workload. A way counts only if some state was alive
// when it travelled, and was read afterwards at the node that had received it.
package ways

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/way"
)

// A Line of a node's log shows a way.
type Line struct {
	Node string
	At   time.Duration
}

// A Run is the evidence of a run.
type Run struct {
	History *history.History
	Faults  []faults.Span
	// Logged has the lines for each way. It has no entry for a way that the logs cannot show.
	Logged map[string][]Line
	// Unprovoked is set if the system has a safeguard, but no partition has lasted until that had to stop a write.
	Unprovoked bool
}

// Tested returns the ways in the order of way.All. When ctx ends, it returns those that it has found.
func (r Run) Tested(ctx context.Context) (tested []way.Tested) {
	r.Faults = slices.DeleteFunc(slices.Clone(r.Faults), func(s faults.Span) bool { return !s.TookEffect })
	if len(r.Faults) == 0 {
		return nil
	}
	reads := readsOf(r.History)
	for _, name := range way.All() {
		seen, led := r.readAfter(ctx, r.transfers(name), reads)
		if seen || name == way.Partition && r.askedWhileCutOff() {
			tested = append(tested, way.Tested{Way: name, Led: led})
		}
	}
	return tested
}

// readAfter reports whether a read has found the state of some transfer, and whether its node led then.
func (r Run) readAfter(ctx context.Context, transfers []transfer, reads []read) (seen, led bool) {
	for _, t := range transfers {
		if ctx.Err() != nil {
			break
		}
		for _, read := range reads {
			if !t.shownBy(read) {
				continue
			}
			seen = true
			if !t.moves && r.electedBetween(read.node, t.arrived, read.invoked) {
				return true, true
			}
		}
	}
	return seen, false
}

// electedBetween reports whether a node has won the last election of a period.
func (r Run) electedBetween(node string, from, to time.Duration) bool {
	last := Line{At: from}
	for _, election := range r.Logged[way.Election] {
		if last.At <= election.At && election.At <= to {
			last = election
		}
	}
	return last.Node == node
}
