package choice

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/nodestates"
	"github.com/faultline-dev/faultline/internal/facts/traits"
	"github.com/faultline-dev/faultline/rundir"
)

// A situation is a kind of fault. The first four are the columns of the table.
type situation int

const (
	leaderCutOff situation = iota
	holderCutOff
	holderPaused
	crash
	holderKilled
	otherFault
	noFault
	situations

	lockColumns = crash + 1
)

// A trial is a period in which a lock was in one situation.
type trial struct {
	faults.Span

	kind situation
	// leader is the node that was cut off, for leaderCutOff.
	leader string
}

// trialsOf returns the trials of a run, in the order of their starts. The nodes' states say when a leader was cut off,
// whichever faults have done that.
func trialsOf(nodes *nodestates.Timeline) (all []trial) {
	for _, s := range nodes.Faults {
		if !s.TookEffect || s.Background {
			continue
		}
		t := trial{Span: s, kind: situationOf(s)}
		if s.Traits().Has(traits.Cuts) {
			during := nodestates.Period{From: s.Start, To: s.Reverting()}
			for _, p := range nodes.Periods(during, (*nodestates.State).IsLeaderCutOff) {
				t.kind, t.leader = leaderCutOff, cmp.Or(t.leader, nodes.LeaderAt(p.From))
			}
		}
		all = append(all, t)
	}
	return all
}

// situationOf returns the situation of a fault that does not cut off the leader.
func situationOf(s faults.Span) situation {
	switch does := s.Traits(); {
	case does.Has(traits.CutsClient) && !does.Has(traits.Silences): // otherwise the holder may go to another node
		return holderCutOff
	case does.Has(traits.PausesClient):
		return holderPaused
	case does.Has(traits.KillsClient):
		return holderKilled
	case does.Has(traits.Crash):
		return crash
	}
	return otherFault
}

// An outcome is what happened to a lock in one situation.
type outcome struct {
	twoHolders, lostUpdate bool
	// injected is set if a fault of this kind took effect. occurred is set if it has put the lock to the test, and
	// updatesRead if a lost update would then have shown.
	injected, occurred, updatesRead bool
	powerCut                        bool
}

func (o outcome) harmless() bool { return !o.twoHolders && !o.lostUpdate }

// lockRun is what one run shows about a lock.
type lockRun struct {
	outcomes [situations]outcome
	// freed has the times until another client got the lock of a holder that was cut off or killed.
	freed []time.Duration
	// acquiring has the latencies of successful acquires while no fault was active.
	acquiring []time.Duration
}

// maxFaults limits the work for a long run, since each fault needs a pass over the requests.
const maxFaults = 200

// observeLock returns nil if no checker has judged the lock.
func observeLock(h *history.History, r *rundir.Results) *lockRun {
	checked := slices.IndexFunc(r.Checks, func(c rundir.Check) bool { return c.Checker == lockWorkload })
	if checked < 0 {
		return nil
	}
	run, l := &lockRun{}, readLocks(h)
	l.nodes = nodestates.OfHistory(h, r.Nodes, r.Elections)
	trials := trialsOf(l.nodes)
	run.blame(trials, l.longestLease(), r.Checks[checked])
	trials = trials[:min(len(trials), maxFaults)]
	for _, t := range trials {
		run.try(l, t)
	}
	for _, x := range l.holds {
		from, to := h.Invoke(x.acquire), h.Done(x.acquire)
		if !slices.ContainsFunc(trials, func(t trial) bool { return t.Start < to && from < t.End }) {
			run.acquiring = append(run.acquiring, to-from)
		}
	}
	return run
}

// blame assigns each overlap and each lost update that the checker has found to the faults that can have caused it.
func (run *lockRun) blame(trials []trial, lease time.Duration, check rundir.Check) {
	var detail locks.Detail
	_ = json.Unmarshal(check.Detail, &detail) // without it, the figures count against every fault
	for _, o := range detail.Overlaps {
		for _, s := range suspects(trials, lease, o.Start) {
			run.outcomes[s].twoHolders = true
		}
	}
	for _, loss := range detail.Losses {
		for _, s := range suspects(trials, lease, loss.At) {
			run.outcomes[s].lostUpdate = true
		}
	}
	// The checker lists only the first ones. The others can have occurred under any fault, so none may look safe.
	figures := check.Figures
	for _, t := range trials {
		o := &run.outcomes[t.kind]
		o.twoHolders = o.twoHolders || int(figures["overlaps"]) > len(detail.Overlaps)
		o.lostUpdate = o.lostUpdate || int(figures["lost_updates"]) > len(detail.Losses)
	}
}

// suspects returns the situations that can have done some harm: that of each fault which was in effect until a lease
// before, and that of the latest fault which can do more than slow a lock down.
func suspects(trials []trial, lease, at time.Duration) (all []situation) {
	latest := noFault
	for _, t := range trials {
		isMild := t.Traits().Has(traits.Slows)
		if t.Start <= at && (!isMild || latest == noFault) {
			latest = t.kind
		}
		if t.Start <= at && at <= t.End+lease && t.kind != otherFault {
			all = append(all, t.kind)
		}
	}
	if all != nil && latest == otherFault {
		return all
	}
	return append(all, latest)
}

// try notes whether a fault has put the lock to the test.
func (run *lockRun) try(l *lockHistory, t trial) {
	s, kind := t.Span, t.kind
	var occurred bool
	switch kind {
	case leaderCutOff:
		occurred = l.wantedOnBothSides(t)
	case crash:
		occurred = l.heldAcross(s)
	case holderPaused:
		_, occurred = l.takeovers(s)
	case holderCutOff, holderKilled:
		var freed []time.Duration
		freed, occurred = l.takeovers(s)
		run.freed = append(run.freed, freed...)
	default:
	}
	o := &run.outcomes[kind]
	o.injected = true
	if occurred {
		o.occurred = true
		o.updatesRead = o.updatesRead || l.updatesRead(s, kind)
		o.powerCut = o.powerCut || s.Traits().Has(traits.PowerCut)
	}
}

// wantedOnBothSides reports whether a client asked the leader for a lock while it was cut off, and another node granted
// one in that time.
func (l *lockHistory) wantedOnBothSides(t trial) bool {
	leader := l.nodes.Position(t.leader)
	periods := l.nodes.Periods(nodestates.Period{From: t.Start, To: t.Reverting()}, func(s *nodestates.State) bool {
		return s.IsOutvoted(leader)
	})
	return slices.ContainsFunc(periods, func(p nodestates.Period) bool {
		var asked, granted bool
		for op := range l.Len() {
			switch {
			case l.F(op) != locks.Acquire || l.Done(op) < p.From || l.Invoke(op) > p.To:
			case l.nodes.At(max(p.From, l.Invoke(op))).IsOutvoted(l.nodes.Position(l.Server(op))):
				asked = true
			case l.Type(op) == history.OK && l.Invoke(op) > p.From && l.Done(op) < p.To:
				granted = true
			}
		}
		return asked && granted
	})
}

// heldAcross reports whether a client held a lock at a crash, and the servers then answered another client in time to
// grant that lock a second time. A holder that has noticed the crash is safe however late they answer.
func (l *lockHistory) heldAcross(s faults.Span) bool {
	back := s.Start
	if s.Outage {
		back = s.Reverting()
	}
	return slices.ContainsFunc(l.requests, func(r request) bool {
		x := r.previous
		if x == nil || l.Done(r.op) < back || l.Invoke(r.op) < s.Start || l.Invoke(x.acquire) > s.Start {
			return false
		}
		return l.Done(r.op) <= x.until || x.until >= s.Start && l.noticed(x)
	})
}

// takeovers reports whether another client got the lock of a holder that the fault had stopped, or was still refused
// after that holder's lease. It also returns how long each such lock stayed taken.
func (l *lockHistory) takeovers(s faults.Span) (freed []time.Duration, occurred bool) {
	end := s.End
	if situationOf(s) == holderKilled {
		end = history.Forever // the fault ends when another program has started, long before the lease does
	}
	for _, r := range l.requests {
		x, answered := r.previous, l.Done(r.op)
		if x == nil || answered < s.Start || answered > end || l.Invoke(x.acquire) > s.End {
			continue
		}
		since, unreachable := l.unreachableSince(x, answered)
		waited := answered - since
		switch {
		case !unreachable || waited < x.lease/2: // the lock changes hands as usual
		case l.granted(r):
			freed, occurred = append(freed, answered-max(since, s.Start)), true
		case waited > 2*x.lease:
			occurred = true
		}
	}
	return freed, occurred
}

// updatesRead reports whether an update has read the data late enough to show what a fault did to them. The write
// of a stopped holder shows by itself, unless its outcome is unknown: then it can land until the fault ends.
func (l *lockHistory) updatesRead(s faults.Span, kind situation) bool {
	unknown := func(op int) bool { return l.Type(op) == history.Info && l.Done(op) >= s.Start && l.Invoke(op) <= s.End }
	earliest := s.Start
	if kind == leaderCutOff || kind == crash || slices.ContainsFunc(l.updates, unknown) {
		earliest = s.Reverting()
	}
	return slices.ContainsFunc(l.updates, func(op int) bool { return l.Type(op) == history.OK && l.Invoke(op) >= earliest })
}
