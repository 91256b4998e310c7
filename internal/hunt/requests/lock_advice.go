package requests

import (
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/intercept/culprit"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
)

// explainLock names the request that did the damage in the scenario of an occurrence, or none. The request that
// met the fault is often correct code.
func (s *programSearch) explainLock(o *findings.Occurrence, a *attempt, folder *rundir.Folder, t rundir.Test) error {
	var found culprit.Culprit
	switch {
	case o.Guarantee == "" || o.Limitation != "" || t.ScenarioOutcome == nil:
	case o.Anomaly == locks.StuckLock && a.Overslept == nil:
		found = culprit.OfStuckLock(t.ScenarioOutcome.Leftovers)
	case o.Anomaly == locks.StuckLock, needsRepetition(o.Example):
		found.Sentence = o.Example.Explain
	default:
		h, err := folder.History()
		if err != nil {
			return err
		}
		run := culprit.Run{
			History: h, Requests: a.Executed, Key: scenario.Key, Clients: max(1, t.Concurrency),
			Lease: s.workload.Lease, Sharing: t.Promise.Shared || t.Promise.Permits > 1,
		}
		found = run.Of(o.Example.Anomaly)
		unexplained := found.Effect == "" || found.Effect == culprit.Admitted
		if unexplained && a.faultless() && a.Renews && !a.DeadWaiter && run.HasLapsed(o.Example.Anomaly) {
			found = culprit.Culprit{Effect: culprit.Lapsed}
		}
	}
	o.Scenario.Request, o.Scenario.Damage = found.Request, found.Sentence
	o.Scenario.Exchanges = sequence.MarkDamage(o.Scenario.Exchanges, found.Request)
	o.Retakes = found.Effect == culprit.Retaken
	if o.Anomaly == locks.DoubleHold && o.Retakes {
		o.Operation = inRenewal
	}
	// Unless a holder's lock was touched, a renewal was only the latest request before the wrong grant.
	if (found.Effect == culprit.Admitted || o.Example.Checker == classify.WaitersCheck) && o.Operation == inRenewal {
		o.Operation = locks.Acquire
	}
	if o.Anomaly == locks.StuckLock && a.StillWaits && o.Operation == inRenewal { // a waiter has heartbeats too
		o.Operation = locks.Acquire
	}
	if fix := fixOfLock(*o, found, a); fix != "" {
		o.Scenario.Fix = fix
	}
	if o.Anomaly == locks.StuckLock {
		o.Scenario.Fix = fixOfStuckLock(a)
	}
	return nil
}

// fixOfLock returns the advice that follows from the damage, or "" if the broken guarantee must decide.
func fixOfLock(o findings.Occurrence, found culprit.Culprit, a *attempt) string {
	switch {
	case o.Anomaly == locks.DoubleHold && o.Limitation == "" && a.scenario.Nests:
		return "Count the holds of an owner. Remove the lock, and stop its renewals, only in the last release. " +
			"Do not let a repeated request count twice."
	case found.Effect == culprit.Abandoned:
		return "If you give up a lock in the background, as after a failed renewal, tell the holder (lost) before you remove it."
	case found.Effect == culprit.Removed:
		return "Compare the owner and delete in one atomic step, such as a script or a transaction. " +
			"Use a new owner for each acquire."
	case found.Effect == culprit.Overwritten:
		return "Check that the lock is free and take it in one atomic step, " +
			"such as SET with NX, a script or a transaction."
	case found.Effect == culprit.Ignored:
		return "Report success only if the request that takes the lock has succeeded. " +
			"At the end of a wait, return false."
	case found.Effect == culprit.Retaken:
		return "Let a renewal succeed only if the lock still exists and has this owner. " +
			"Otherwise tell the holder (lost)."
	case found.Effect == culprit.Lapsed:
		return "The renewals have not kept the lease alive. Let each renewal extend the lease to its full length from " +
			"the present time, and send it well before the lease ends. If nothing renews the lease, declare renews: false."
	case o.Anomaly == locks.DoubleHold && o.Limitation == "" && a.scenario.Restarts:
		return "The first lease had not ended, and the settings of the servers promise to keep their data. Check that " +
			"the servers start again with their files, and that a client does not remove its lock when it reconnects."
	case o.Anomaly == locks.DoubleHold && o.Limitation == "" && a.scenario.Behind && !a.faultless():
		return "If a look at the queue fails, repeat it or give up. An error does not mean that nobody is ahead."
	case o.Anomaly == locks.DoubleHold && o.Limitation == "" && a.DeadWaiter:
		return "When the waiter ahead is gone, look at the whole queue again. It may have died without holding the lock."
	case o.Anomaly == locks.DoubleHold && o.Operation == locks.Acquire && a.Renews && a.servers == "":
		return "Grant the lock only after a reply has shown that the client's own entry exists, and that no other " +
			"one comes before it. After an error, ask again or give up."
	}
	return ""
}

// fixOfStuckLock returns "" if the run does not show the cause.
func fixOfStuckLock(a *attempt) string {
	onlyOvertaken := len(a.injections) == 1 && a.injections[0].until == untilDone
	switch {
	case a.Overslept != nil, a.StillWaits && onlyOvertaken:
		return "Subscribe or set the watch first, then try the lock again, and only then sleep. Limit each sleep."
	case a.scenario.Kills && a.scenario.Lengthy:
		return "Let each renewal set the lease to its full length, and not add to what is left of it. " +
			"If it does so already, check that the lease is the ttl which the program is given."
	case a.faultless() && a.Renews:
		return ""
	case a.StillWaits:
		return "A is still waiting. Let a waiter look at the lock again after each reconnection, since its watch may " +
			"be gone. It must recognize its own entries, and wait only for those ahead of it."
	case a.Renews:
		return "After an error, stop the renewals, and remove what the request may have created. " +
			"Repeat that removal until it succeeds or the session has ended."
	}
	return "Take the lock and its lease in one request, so that the lock ends even if its client dies."
}
