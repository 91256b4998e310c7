package transfers

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
)

// transfersMax limits the transfers of one way, since each is compared with all reads.
const transfersMax = 60

// A transfer has brought a node the state that was written between `from` and `to`.
type transfer struct {
	// fits reports whether a read has seen the copy that has got the state.
	fits     func(read) bool
	from, to time.Duration
	// The node has this copy from `arrived` on, until a snapshot has `replaced` it.
	arrived, replaced time.Duration
	// moves is set if the state has changed its shard, so that elections say nothing about it.
	moves bool
}

func at(node string) func(read) bool { return func(r read) bool { return r.node == node } }

func (t transfer) shownBy(r read) bool {
	carried := r.oldest < t.to && r.newest >= t.from
	isInTime := t.arrived < r.invoked && r.done < t.replaced
	return carried && isInTime && t.fits(r)
}

func (r Run) transfers(name string) (all []transfer) {
	switch name {
	case way.Log:
		all = r.catchUps()
	case way.Truncation:
		all = append(r.logged(name), r.overwritten()...)
	case way.Restart:
		all = r.restarts(false)
	case way.PowerCut:
		all = r.restarts(true)
	case way.Reconnect:
		all = r.reconnects()
	case way.Interrupt:
		all = r.interrupts()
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
		all = append(all, transfer{fits: at(l.Node), to: l.At, arrived: l.At, replaced: r.nextSnapshot(l.Node, l.At)})
	}
	return all
}

// interrupts returns a transfer of all earlier state for each node that was hit. A snapshot may complete its recovery.
func (r Run) interrupts() (all []transfer) {
	for _, hit := range r.Interrupts {
		all = append(all, transfer{fits: at(hit.Node), to: hit.At, arrived: hit.At, replaced: history.Forever})
	}
	return all
}

// restarts returns the transfers from the nodes' files. If it is unknown which node has answered a read, a node that
// was still running may have, so only a restart of all nodes counts.
func (r Run) restarts(onlyPowerCuts bool) (all []transfer) {
	for _, restart := range r.Nodes.Restarts() {
		if onlyPowerCuts && !restart.PowerCut {
			continue
		}
		fits := func(found read) bool { return found.node == restart.Node || found.node == "" && restart.Together }
		replaced := r.nextSnapshot(restart.Node, restart.Ended)
		all = append(all, transfer{fits: fits, to: restart.Left, arrived: restart.Back, replaced: replaced})
	}
	return all
}

// reconnects returns the transfers to the clients that a fault has taken their connections from.
func (r Run) reconnects() (all []transfer) {
	for _, s := range r.Nodes.Faults {
		does := s.Traits()
		if !s.TookEffect || !does.Any(traits.Down|traits.CutsClient) || does.Has(traits.Erases) {
			continue
		}
		namesNoNode := !slices.ContainsFunc(s.Targets, func(name string) bool { return r.Nodes.Position(name) >= 0 })
		fits := func(found read) bool {
			return namesNoNode || slices.Contains(s.Targets, found.asked) || slices.Contains(s.Targets, found.home)
		}
		all = append(all, transfer{fits: fits, to: s.Start, arrived: s.Reverting(), replaced: history.Forever})
	}
	return all
}

// migrations returns the moves of keys between shards. After an election, the node of a key can differ without one.
func (r Run) migrations() (all []transfer) {
	hasMoved := func(found read) bool { return found.writer != "" && found.node != "" && found.writer != found.node }
	for _, s := range r.Nodes.Faults {
		if !s.TookEffect || !s.Traits().Has(traits.MovesKeys) {
			continue
		}
		t := transfer{fits: hasMoved, to: s.End, arrived: s.Start, replaced: history.Forever, moves: true}
		for _, election := range r.Logged[way.Election] {
			t.replaced = min(t.replaced, election.At)
		}
		all = append(all, t)
	}
	return all
}

// catchUps returns the transfers of what nodes have missed. If a system logs only its snapshots, a node that returns
// without one has caught up from the log.
func (r Run) catchUps() (all []transfer) {
	lines, logsCatchUps := r.Logged[way.Log]
	if _, logsSnapshots := r.Logged[way.Snapshot]; !logsSnapshots {
		return nil
	}
	r.eachAbsence(func(node string, away nodestates.Period, leavesAgain time.Duration) {
		fits := func(found read) bool { return found.node == node && found.writer != node }
		t := transfer{fits: fits, from: away.From, to: away.To, arrived: away.To, replaced: r.nextSnapshot(node, away.From)}
		if logsCatchUps {
			t.arrived = next(lines, node, away.From)
		}
		if t.arrived < leavesAgain {
			all = append(all, t)
		}
	})
	return all
}

// overwritten returns the snapshots that have replaced the writes of a deposed leader, which had acknowledged them
// while it was cut off.
func (r Run) overwritten() (all []transfer) {
	r.eachAbsence(func(node string, away nodestates.Period, leavesAgain time.Duration) {
		replaced := r.nextSnapshot(node, away.From)
		if replaced < leavesAgain && r.hasAcknowledged(node, away) {
			all = append(all, transfer{fits: at(node), to: replaced, arrived: replaced, replaced: r.nextSnapshot(node, replaced)})
		}
	})
	return all
}

// eachAbsence visits the first periods in which a node has missed writes. leavesAgain is when its next one begins.
func (r Run) eachAbsence(visit func(node string, away nodestates.Period, leavesAgain time.Duration)) {
	for _, node := range r.Nodes.Nodes {
		absences := r.Nodes.Absences(node)
		for i, away := range absences[:min(len(absences), transfersMax)] {
			leavesAgain := history.Forever
			if i+1 < len(absences) {
				leavesAgain = absences[i+1].From
			}
			visit(node, away, leavesAgain)
		}
	}
}

// hasAcknowledged reports whether a write at a node has begun and succeeded in a period.
func (r Run) hasAcknowledged(node string, during nodestates.Period) bool {
	h := r.History
	for op := range h.Len() {
		isWithin := h.Invoke(op) > during.From && h.Done(op) < during.To
		isAcknowledged := h.Type(op) == history.OK && rollback.ChangesData(h.F(op))
		if isWithin && isAcknowledged && rollback.Source(h, op) == node {
			return true
		}
	}
	return false
}

// inTransit is how long a request may take to reach its node, if no answer shows that it has.
const inTransit = 100 * time.Millisecond

// askedWhileCutOff counts the periods in which a node was cut off, and has got a request. To refuse it is a correct answer.
func (r Run) askedWhileCutOff() (times int) {
	for node := range r.Nodes.Nodes {
		periods := r.Nodes.Periods(nodestates.Always(), func(s *nodestates.State) bool { return s.IsCutOff(node) })
		for _, cutOff := range periods[:min(len(periods), transfersMax)] {
			if r.wasAsked(node, cutOff) {
				times++
			}
		}
	}
	return min(times, transfersMax)
}

// wasAsked reports whether a request has reached a node in a period in which that was cut off.
func (r Run) wasAsked(node int, cutOff nodestates.Period) bool {
	h := r.History
	for op := range h.Len() {
		if h.Invoke(op) < cutOff.From || h.Invoke(op) > cutOff.To || rollback.Source(h, op) != r.Nodes.Nodes[node] {
			continue
		}
		succeeded := h.Type(op) == history.OK
		arriving := nodestates.Period{From: h.Invoke(op), To: min(h.Done(op), h.Invoke(op)+inTransit)}
		if r.Nodes.Throughout(arriving, func(s *nodestates.State) bool { return s.IsCutOff(node) && (succeeded || s.ClientsWork()) }) {
			return true
		}
	}
	return false
}

func (r Run) nextSnapshot(node string, after time.Duration) time.Duration {
	return next(r.Logged[way.Snapshot], node, after)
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
