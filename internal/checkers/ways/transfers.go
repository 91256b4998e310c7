package ways

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/rollback"
	"github.com/faultline-dev/faultline/internal/facts/traits"
	"github.com/faultline-dev/faultline/internal/facts/way"
)

// transfersMax limits the transfers of one way, since each is compared with all reads. A suite's case has about ten.
const transfersMax = 60

// A transfer has brought a node the state that was written between `from` and `to`.
type transfer struct {
	node     string // "" for every node
	from, to time.Duration
	// The node has this copy from `arrived` on, until a snapshot has `replaced` it.
	arrived, replaced time.Duration
	// moves is set if only the state counts that another node had acknowledged.
	moves bool
}

func (t transfer) shownBy(r read) bool {
	atNode := t.node == "" || t.node == r.node
	carried := r.oldest < t.to && r.newest >= t.from
	if t.moves && (r.writer == "" || r.writer == r.node) {
		return false
	}
	return atNode && carried && t.arrived < r.invoked && r.done < t.replaced
}

func (r Run) transfers(name string) (all []transfer) {
	switch name {
	case way.Log:
		all = r.catchUps()
	case way.Truncation:
		all = append(r.logged(name), r.overwritten()...)
	case way.Restart:
		all = r.across(traits.Down)
	case way.PowerCut:
		all = r.across(traits.PowerCut)
	case way.Reconnect:
		all = r.across(traits.Down | traits.CutsClient)
	case way.Migration:
		all = r.migrations()
	default:
		all = r.logged(name)
	}
	return all[:min(len(all), transfersMax)]
}

// logged returns a transfer of all earlier state for each line that shows a way.
func (r Run) logged(name string) (all []transfer) {
	lines := r.Logged[name]
	for _, l := range lines[:min(len(lines), transfersMax)] {
		all = append(all, transfer{node: l.Node, to: l.At, arrived: l.At, replaced: r.nextSnapshot(l.Node, l.At)})
	}
	return all
}

// across returns the transfers of the state from before each fault with one of some traits.
func (r Run) across(some traits.Set) (all []transfer) {
	for _, s := range r.Faults {
		if !s.Traits().Any(some) || s.Traits().Has(traits.Erases) {
			continue
		}
		nodes, arrived := s.Targets, s.Reverting() // only the new process can answer a later request
		if !s.Traits().Has(traits.Down) {
			nodes, arrived = []string{""}, s.End
		}
		for _, node := range nodes {
			all = append(all, transfer{node: node, to: s.Start, arrived: arrived, replaced: r.nextSnapshot(node, s.Start)})
		}
	}
	return all
}

// migrations returns the moves of keys between shards. After an election, the node of a key can differ without one.
func (r Run) migrations() (all []transfer) {
	for _, s := range r.Faults {
		if !s.Traits().Has(traits.MovesKeys) {
			continue
		}
		t := transfer{to: s.End, arrived: s.Start, replaced: history.Forever, moves: true}
		for _, election := range r.Logged[way.Election] {
			t.replaced = min(t.replaced, election.At)
		}
		all = append(all, t)
	}
	return all
}

// catchUps returns the transfers of what nodes have missed during a fault. If a system logs only its snapshots,
// a node that returns without one has caught up from the log.
func (r Run) catchUps() (all []transfer) {
	lines, logsCatchUps := r.Logged[way.Log]
	if _, logsSnapshots := r.Logged[way.Snapshot]; !logsSnapshots {
		return nil
	}
	for _, s := range r.Faults {
		if !s.Traits().Any(traits.Down | traits.Pauses | traits.Cuts) {
			continue
		}
		for _, node := range s.Targets {
			t := transfer{node: node, from: s.Start, to: s.End, arrived: s.End, replaced: r.nextSnapshot(node, s.Start)}
			if logsCatchUps {
				t.arrived = next(lines, node, s.Start)
			}
			if t.arrived < r.nextAbsence(node, s.End) {
				all = append(all, t)
			}
		}
	}
	return all
}

// overwritten returns the snapshots that have replaced the writes of a deposed leader, which had acknowledged them
// while it was cut off.
func (r Run) overwritten() (all []transfer) {
	h := r.History
	acknowledged := func(op int) bool { return h.Type(op) == history.OK && rollback.ChangesData(h.F(op)) }
	for _, s := range r.partitions() {
		for _, node := range s.Targets {
			at := r.nextSnapshot(node, s.Start)
			if at < r.nextAbsence(node, s.End) && r.servedDuring(s, node, acknowledged) {
				all = append(all, transfer{node: node, to: at, arrived: at, replaced: r.nextSnapshot(node, at)})
			}
		}
	}
	return all
}

// askedWhileCutOff reports whether a node that was cut off has got a request. To refuse it is a correct answer.
func (r Run) askedWhileCutOff() bool {
	return !r.Unprovoked && slices.ContainsFunc(r.partitions(), func(s faults.Span) bool {
		return slices.ContainsFunc(s.Targets, func(node string) bool {
			return r.servedDuring(s, node, func(int) bool { return true })
		})
	})
}

func (r Run) partitions() (all []faults.Span) {
	for _, s := range r.Faults {
		if s.Traits().Has(traits.Cuts) && len(all) < transfersMax {
			all = append(all, s)
		}
	}
	return all
}

// servedDuring reports whether a matching operation at a node has begun and returned during a fault.
func (r Run) servedDuring(s faults.Span, node string, matches func(op int) bool) bool {
	h := r.History
	for op := range h.Len() {
		if h.Invoke(op) > s.Start && h.Done(op) < s.End && rollback.Source(h, op) == node && matches(op) {
			return true
		}
	}
	return false
}

func (r Run) nextSnapshot(node string, after time.Duration) time.Duration {
	return next(r.Logged[way.Snapshot], node, after)
}

// nextAbsence returns when the next fault takes a node away, or history.Forever.
func (r Run) nextAbsence(node string, after time.Duration) time.Duration {
	for _, s := range r.Faults {
		if s.Start > after && s.Traits().Any(traits.Down|traits.Cuts) && slices.Contains(s.Targets, node) {
			return s.Start
		}
	}
	return history.Forever
}

// next returns the time of a node's next line, or history.Forever.
func next(lines []Line, node string, after time.Duration) time.Duration {
	first := history.Forever
	for _, l := range lines {
		if l.Node == node && l.At > after {
			first = min(first, l.At)
		}
	}
	return first
}
