package choice

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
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

func situationOf(s faults.Span) situation {
	switch spec := s.Spec(); {
	case spec == "partition:leader":
		return leaderCutOff
	case spec == "request:cut-client", spec == "client:cut":
		return holderCutOff
	case spec == "request:pause-client", spec == "pause:clients":
		return holderPaused
	case spec == "request:kill-client", spec == "client:kill":
		return holderKilled
	case s.Traits().Has(traits.Crash):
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
	spans := slices.DeleteFunc(faults.Spans(h), func(s faults.Span) bool { return !s.TookEffect || s.Background })
	run.blame(spans, r.Checks[checked])
	spans = spans[:min(len(spans), maxFaults)]
	for _, s := range spans {
		run.try(l, s)
	}
	for _, x := range l.holds {
		from, to := h.Invoke(x.acquire), h.Done(x.acquire)
		if !slices.ContainsFunc(spans, func(s faults.Span) bool { return s.Start < to && from < s.End }) {
			run.acquiring = append(run.acquiring, to-from)
		}
	}
	return run
}

// blame assigns each overlap and each lost update that the checker has found to the latest fault before it.
func (run *lockRun) blame(spans []faults.Span, check rundir.Check) {
	var detail locks.Detail
	_ = json.Unmarshal(check.Detail, &detail) // without it, the figures count against every fault
	outcomeAt := func(at time.Duration) *outcome {
		latest := noFault
		for _, s := range spans {
			if s.Start <= at {
				latest = situationOf(s)
			}
		}
		return &run.outcomes[latest]
	}
	for _, o := range detail.Overlaps {
		outcomeAt(o.Start).twoHolders = true
	}
	for _, loss := range detail.Losses {
		outcomeAt(loss.At).lostUpdate = true
	}
	// The checker lists only the first ones. The others can have occurred under any fault, so none may look safe.
	figures := check.Figures
	for _, s := range spans {
		o := &run.outcomes[situationOf(s)]
		o.twoHolders = o.twoHolders || int(figures["overlaps"]) > len(detail.Overlaps)
		o.lostUpdate = o.lostUpdate || int(figures["lost_updates"]) > len(detail.Losses)
	}
}

// try notes whether a fault has put the lock to the test.
func (run *lockRun) try(l *lockHistory, s faults.Span) {
	kind := situationOf(s)
	var occurred bool
	switch kind {
	case leaderCutOff:
		occurred = l.wantedOnBothSides(s)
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

// wantedOnBothSides reports whether a client asked the isolated leader for a lock, and the other side granted one.
func (l *lockHistory) wantedOnBothSides(s faults.Span) bool {
	isolated := evidence.Minority(s.Evidence)
	var asked, granted bool
	for op := range l.Len() {
		if l.F(op) != locks.Acquire || l.Done(op) < s.Start || l.Invoke(op) > s.Reverting() {
			continue
		}
		if isolated[l.Server(op)] {
			asked = true
			continue
		}
		granted = granted || l.Type(op) == history.OK && l.Invoke(op) > s.Start && l.Done(op) < s.Reverting()
	}
	return asked && granted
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
