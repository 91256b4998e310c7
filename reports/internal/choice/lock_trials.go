package choice

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// An outcome is what happened to a lock in one situation.
type outcome struct {
	twoHolders, lostUpdate bool
	// injected is set if a fault of this kind took effect. occurred is set if it has put the lock to the test, and
	// updatesRead if a lost update would then have shown.
	injected, occurred, updatesRead bool
	powerCut                        bool
	// repeatsToken is set if a holder got no higher fencing token than an earlier one.
	repeatsToken bool
}

func (o outcome) harmless() bool { return !o.twoHolders && !o.lostUpdate }

// lockRun is what one run shows about a lock.
type lockRun struct {
	outcomes [situations]outcome
	promise  locks.Promise
	// overlap shows two holders. A fenced lock allows them, so they are not among the anomalies of its run.
	overlap checker.Anomaly
	losses  []loss
	// freed has the times until another client got the lock of a holder that was cut off or killed.
	freed []time.Duration
	// acquiring has the latencies of successful acquires while no fault was active.
	acquiring []time.Duration
}

// observeLock returns nil if no checker has judged the lock.
func observeLock(h *history.History, r *rundir.Results) *lockRun {
	checked := slices.IndexFunc(r.Checks, func(c rundir.Check) bool { return c.Checker == "lock" })
	if checked < 0 {
		return nil
	}
	run, l := &lockRun{}, readLocks(h)
	l.nodes = nodestates.OfHistory(h, r.Nodes, r.Elections)
	trials := trialsOf(l.nodes)
	run.blame(trials, l, r.Checks[checked])
	trials = trials[:min(len(trials), maxFaults)]
	for _, t := range trials {
		run.try(l, t)
	}
	run.losses = lossesOf(h, l.nodes, trials, locks.Acquire)
	for _, x := range l.holds {
		from, to := h.Invoke(x.acquire), h.Done(x.acquire)
		if !slices.ContainsFunc(trials, func(t trial) bool { return t.Start < to && from < t.End }) {
			run.acquiring = append(run.acquiring, to-from)
		}
	}
	return run
}

// blame assigns each overlap and each lost update that the checker has found to the faults that can have caused it.
func (run *lockRun) blame(trials []trial, l *lockHistory, check rundir.Check) {
	lease := l.longestLease()
	var detail locks.Detail
	_ = json.Unmarshal(check.Detail, &detail) // without it, the figures count against every fault
	run.promise = detail.Promise
	if len(detail.Overlaps) > 0 {
		run.overlap = l.witnessOf(detail.Overlaps[0])
	}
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
		o.repeatsToken = o.repeatsToken || figures["fence_regressions"] > 0 && t.kind.isOfServers()
	}
}

// suspects returns the situations that can have done some harm: those of each fault which was in effect until a lease
// before, and those of the latest fault which can do more than slow a lock down.
func suspects(trials []trial, lease, at time.Duration) (all []situation) {
	latest, latestID := []situation{noFault}, ""
	for _, t := range trials {
		if t.Start > at {
			break
		}
		isMild := t.Traits().Has(traits.Slows)
		switch {
		case latest[0] != noFault && t.ID == latestID:
			latest = append(latest, t.kind)
		case latest[0] == noFault || !isMild:
			latest, latestID = []situation{t.kind}, t.ID
		}
		if at <= t.End+lease && t.kind != otherFault {
			all = append(all, t.kind)
		}
	}
	if all != nil && latest[0] == otherFault {
		return all
	}
	return append(all, latest...)
}

// try notes whether a fault has put the lock to the test.
func (run *lockRun) try(l *lockHistory, t trial) {
	s, kind := t.Span, t.kind
	var occurred bool
	switch kind {
	case leaderCutOff:
		occurred = l.wantedOnBothSides(t)
	case serverLost, serverRestart, crash:
		occurred = l.heldAcross(s)
	case clockJump:
		occurred = jumpOf(s) >= l.longestLease() && l.heldAcross(s)
	case holderPaused:
		_, occurred = l.takeovers(t)
	case holderCutOff, holderKilled:
		var freed []time.Duration
		freed, occurred = l.takeovers(t)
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

// heldAcross reports whether a client held a lock at a fault of the servers, and the servers then answered another client in time to
// grant that lock a second time. A holder that has noticed the fault is safe however late they answer.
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
func (l *lockHistory) takeovers(s trial) (freed []time.Duration, occurred bool) {
	end := s.End
	if s.kind == holderKilled {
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
	if kind.isOfServers() || slices.ContainsFunc(l.updates, unknown) {
		earliest = s.Reverting()
	}
	return slices.ContainsFunc(l.updates, func(op int) bool { return l.Type(op) == history.OK && l.Invoke(op) >= earliest })
}
