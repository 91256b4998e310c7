package tradeoff

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// partialWrites describes the writes in partial partitions, in which two nodes reach each other only through a third one.
type partialWrites struct {
	sent, ok int
	// stall is the longest time in which clients tried to write, and no write succeeded. Unlike an outage, it needs no
	// majority that has all its links, which a ring lacks.
	stall time.Duration
	// wentOn is set if writes kept succeeding in a partition, and paused if the clients stopped writing in one.
	wentOn, paused bool
}

func (w partialWrites) plus(other partialWrites) partialWrites {
	return partialWrites{
		sent: w.sent + other.sent, ok: w.ok + other.ok, stall: max(w.stall, other.stall),
		wentOn: w.wentOn || other.wentOn, paused: w.paused || other.paused,
	}
}

// shortestProof is how long a partition must last to show that writes go on. A shorter one has no room for a stall.
const shortestProof = 2 * outages.Shortest

func measurePartial(h *history.History, r rundir.Results, length time.Duration) (sum partialWrites) {
	nodes := nodestates.OfHistory(h, r.Nodes, nil)
	periods := nodes.Periods(nodestates.Period{To: length}, func(s *nodestates.State) bool { return needsDetour(s, len(nodes.Nodes)) })
	if len(periods) == 0 {
		return sum
	}
	isWrite := outages.Run{History: h}.Writing()
	for _, p := range periods[:min(len(periods), maxPartitions)] {
		sum = sum.plus(writesIn(h, window{p.From, min(p.To, length)}, isWrite))
	}
	return sum
}

// needsDetour reports whether the messages of some node reach another one only through a third one. Unlike
// State.IsPartial, it includes a ring of three nodes, in which each link works in only one direction.
func needsDetour(s *nodestates.State, nodes int) bool {
	for from := range nodes {
		for to := range nodes {
			for via := range nodes {
				if !s.Hears(to, from) && s.Hears(via, from) && s.Hears(to, via) {
					return true
				}
			}
		}
	}
	return false
}

// writesIn measures the writes of one partition.
func writesIn(h *history.History, w window, isWrite func(op int) bool) (n partialWrites) {
	served := []time.Duration{w.from, w.to}
	var attempts []window
	for op := range h.Len() {
		began, ended := h.Invoke(op), h.Done(op)
		wasRefused := h.Observed(op) != history.None // a node may refuse a compare-and-set from its own copy
		if !isWrite(op) || wasRefused || began > w.to || ended < w.from {
			continue
		}
		succeeded := outages.Served(h, op) && ended <= w.to
		if succeeded {
			served = append(served, ended)
		}
		if !succeeded || ended-began >= outages.Shortest {
			attempts = append(attempts, window{began, ended})
		}
		if began >= w.from {
			n.sent++
		}
		if began >= w.from && succeeded {
			n.ok++
		}
	}
	slices.Sort(served)
	for i := 1; i < len(served); i++ {
		gap := window{served[i-1], served[i]}
		switch {
		case gap.to-gap.from < outages.Shortest:
		case slices.ContainsFunc(attempts, gap.overlaps):
			n.stall = max(n.stall, gap.to-gap.from)
		default:
			n.paused = true
		}
	}
	n.wentOn = n.ok > 0 && w.to-w.from >= shortestProof
	return n
}

func (r Run) hasPartial() bool { return r.Timeline != nil && r.Timeline.partial.sent > 0 }

// partialFinding says whether writes went on in all partial partitions of a configuration.
func (c *profile) partialFinding() render.Cell {
	var sum partialWrites
	var shown Run
	for _, r := range c.calm {
		if !r.hasPartial() {
			continue
		}
		if sum.sent == 0 || r.Timeline.partial.stall > sum.stall {
			shown = r
		}
		sum = sum.plus(r.Timeline.partial)
	}
	f := render.Cell{Text: "writes go on", Link: shown.Section("availability")}
	switch {
	case sum.stall > 0:
		f.Text, f.Tone = "no write for "+Duration(sum.stall), "stale"
	case sum.paused || !sum.wentOn:
		return render.Cell{Text: notTested}
	}
	f.Notes = render.Cells(fmt.Sprintf("%d %% succeed", 100*sum.ok/sum.sent))
	return f
}
