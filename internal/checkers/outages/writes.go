package outages

import (
	"iter"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
)

// writingKinds are the operations of the built-in workloads that need the system to take a write.
const writingKinds = "write cas set delete add remove insert append enqueue send transfer txn generate " +
	"acquire update release open-session create-entry close-session campaign proclaim resign child"

// A write is an operation that needs the system to take a write.
type write struct {
	invoked, done time.Duration
	// node has got the write, from a client of the node home. Both are positions in Run.Nodes, or -1.
	node, home int
	// served is set if the write succeeded. A primary that is cut off from a majority does not serve, even if it
	// acknowledges writes.
	served bool
}

// writesSince yields the writes that were invoked at or after a time, in that order. A history can have millions, so
// they are not stored.
type writesSince func(time.Duration) iter.Seq[write]

func (r Run) writes(health timeline) writesSince {
	h, end := r.History, faults.Last(r.History)
	positions := make([]int, len(h.Nodes()))
	for id, name := range h.Nodes() {
		positions[id] = slices.Index(r.Nodes, name)
	}
	isWrite, leastSide := r.Writing(), min(r.Needed, len(r.Nodes)/2+1)
	writeOf := func(op int) write {
		w := write{invoked: h.Invoke(op), done: min(h.Done(op), end), served: Served(h, op)}
		w.node, w.home = positions[h.ServerID(op)], positions[h.NodeID(op)]
		if w.served && w.node >= 0 {
			w.served = health.at(w.done).sideOf(w.node, health.all).size() >= leastSide
		}
		return w
	}
	return func(since time.Duration) iter.Seq[write] {
		return func(yield func(write) bool) {
			first := sort.Search(h.Len(), func(op int) bool { return h.Invoke(op) >= since })
			for op := first; op < h.Len(); op++ {
				if isWrite(op) && !saysNothing(h, op) && !yield(writeOf(op)) {
					return
				}
			}
		}
	}
}

// Writing returns a function that reports whether an operation needs the system to take a write.
func (r Run) Writing() func(op int) bool {
	h := r.History
	writing := make([]bool, len(h.Fs()))
	for id, f := range h.Fs() {
		writing[id] = slices.Contains(strings.Fields(writingKinds), f)
		if r.Declared != nil {
			writing[id] = !slices.Contains(r.Declared.Reads, f)
		}
	}
	txn := slices.Index(h.Fs(), uses.Txn)
	if r.Declared != nil || txn < 0 {
		return func(op int) bool { return writing[h.FID(op)] }
	}
	changes := make([]bool, h.Len())
	for use := range uses.Of(h, func(string) bool { return false }).All() {
		changes[use.Op] = changes[use.Op] || use.Write
	}
	return func(op int) bool { return writing[h.FID(op)] && changes[op] }
}

// Served reports whether the system has done its part for an operation. That includes the answer that a lock is taken.
func Served(h *history.History, op int) bool {
	return h.Type(op) == history.OK || h.F(op) == "acquire" && evidence.LockIsTaken(h.Error(op))
}

// saysNothing reports whether a write can have failed in the same way at a healthy system, and at one that takes no
// writes. A node may refuse a compare-and-set from its own copy, and a client may wait for a lock until it times out.
func saysNothing(h *history.History, op int) bool {
	if h.Type(op) == history.OK {
		return false
	}
	waits := h.F(op) == "acquire" || h.F(op) == "campaign"
	return h.Observed(op) != history.None || waits && h.Error(op) == "timed out"
}

// A gap is a period in which no write was served.
type gap struct {
	period
	nextWrite time.Duration // 0 if the gap lasts until the last write of the run has ended
	// pending has the writes that were in progress at some time of the gap, in the order of their invocations.
	pending []write
	// idle is the longest pause between two of these that does not interrupt an outage.
	idle time.Duration
}

// gapsBetween returns the gaps that are long enough for an outage, in order.
func gapsBetween(writes iter.Seq[write]) (gaps []gap) {
	var served []time.Duration
	var end time.Duration
	count := 0
	for w := range writes {
		count++
		end = max(end, w.done)
		if w.served {
			served = append(served, w.done)
		}
	}
	slices.Sort(served)
	idle := longestIdle
	if end < busyGap*time.Duration(count) {
		idle = longestConnect
	}
	var last time.Duration
	for _, next := range served {
		if next-last >= Shortest {
			gaps = append(gaps, gap{period: period{last, next}, nextWrite: next, idle: idle})
		}
		last = next
	}
	if end-last >= Shortest {
		gaps = append(gaps, gap{period: period{last, end}, idle: idle})
	}
	for w := range writes {
		first := sort.Search(len(gaps), func(i int) bool { return gaps[i].to > w.invoked })
		for i := first; i < len(gaps) && gaps[i].from < w.done; i++ {
			gaps[i].pending = append(gaps[i].pending, w)
		}
	}
	return gaps
}

// longestPossible returns how long an outage of a majority can have lasted in the gap. That includes the time in
// which its clients wrote to other nodes: either the system has sent them there, or they have failed to move.
func (g gap) longestPossible(majority nodeSet, healthy period) time.Duration {
	toOrFrom := func(w write) bool { return majority.has(w.node) || majority.has(w.home) }
	tried, untilLast := g.longestTried(toOrFrom, healthy)
	if tried.length() >= Shortest { // it may have gone on after the clients had stopped
		untilLast.to = min(healthy.to, g.to)
	}
	return untilLast.length()
}

// longestTried returns the longest part of the gap in which the writes that count kept coming. It also
// returns the time from the first of them to the last one. A write that began before the nodes were healthy does
// not count, since it may hang on a connection that a fault has broken.
func (g gap) longestTried(counts func(write) bool, healthy period) (longest, untilLast period) {
	var current period
	begun := false
	for _, w := range g.pending {
		if !counts(w) || w.invoked < healthy.from || w.invoked >= healthy.to {
			continue
		}
		tried := period{max(w.invoked, g.from), min(w.done, g.to, healthy.to)}
		switch {
		case !begun:
			current, untilLast, begun = tried, tried, true
		case tried.from-current.to > g.idle:
			current = tried
		default:
			current.to = max(current.to, tried.to)
		}
		untilLast.to = current.to
		if current.length() > longest.length() {
			longest = current
		}
	}
	return longest, untilLast
}
