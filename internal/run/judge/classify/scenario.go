package classify

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// exclusionCheck is the name of the check that finds the bugs of a lock beyond its promise.
const exclusionCheck = "exclusion"

// scenarioRun is the scenario of a client program. Faults affect only the client A, or the servers.
type scenarioRun struct {
	rundir.ScenarioOutcome

	h         *history.History
	faults    []faults.Span
	exchanges []rundir.Exchange
	clients   int
	// lossy is set if the system documents that a fail-over loses writes.
	lossy bool
	// lossyRestart and lossyPowerCut say the same about these faults.
	lossyRestart, lossyPowerCut bool
}

// A blame says which guarantee an anomaly breaks. Without a limitation, it is a bug of the program.
type blame struct{ guarantee, limitation string }

// scenario decides for each anomaly whether better code could have avoided it.
func (r Run) scenario(ctx context.Context, res *rundir.Results) (err error) {
	s := scenarioRun{
		ScenarioOutcome: *r.Test.ScenarioOutcome, h: r.History, faults: faults.Spans(r.History),
		exchanges: res.Exchanges, clients: max(1, r.Test.Concurrency), lossy: LossyFailover(r.Test.About),
		lossyRestart: LossyRestart(r.Test.About), lossyPowerCut: LossyPowerCut(r.Test.About),
	}
	if traits.OfWorkload(r.Test.Workload).Locks {
		err = s.addLostWakeUp(res)
		s.blameLock(res.Anomalies)
		err = errors.Join(err, r.beyondLockPromise(ctx, s, res), r.worksWithoutFaults(ctx, s, res))
		err = errors.Join(err, s.addWrongGrant(res, max(1, r.Test.Promise.Permits)))
	} else {
		s.blameData(r.Test.Workload, res)
	}
	recount(res)
	return err
}

// beyondLockPromise checks a lock for full exclusion. A bug counts whatever the lock promises. A design
// limitation is only listed, and not even that if fencing tokens make it harmless.
func (r Run) beyondLockPromise(ctx context.Context, s scenarioRun, res *rundir.Results) (err error) {
	strict := r.Test.Promise
	if strict.Lock == string(locks.Exclusion) {
		return nil
	}
	strict.Lock = string(locks.Exclusion)
	found := rundir.Results{Nodes: res.Nodes}
	for _, result := range r.Check(ctx, strict) {
		err = errors.Join(err, found.Add(result))
	}
	r.about().Explain(&found, r.History, r.Failovers)
	s.blameLock(found.Anomalies)

	var bugs []rundir.Anomaly
	for _, a := range found.Anomalies {
		same := func(b rundir.Anomaly) bool { return a.Name == b.Name && a.Time == b.Time }
		switch {
		case a.Follows, slices.ContainsFunc(res.Anomalies, same):
		case !a.Documented:
			a.Checker = exclusionCheck
			bugs = append(bugs, a)
		case r.Test.Promise.Lock != string(locks.FencedData):
			res.Limitations = append(res.Limitations, a)
		}
	}
	if bugs == nil {
		return err
	}
	err = errors.Join(err, res.Add(checker.Result{Checker: exclusionCheck, Verdict: checker.Invalid, Ops: r.History.Len()}))
	res.Anomalies = append(res.Anomalies, bugs...)
	for _, a := range bugs {
		total := res.Totals[a.Name]
		res.Totals[a.Name] = checker.Total{Count: total.Count + 1, Keys: 1}
	}
	return err
}

// assign gives an anomaly the class that follows from its blame.
func assign(a *rundir.Anomaly, b blame) {
	a.Guarantee, a.Cause, a.Reference = b.guarantee, b.limitation, ""
	a.Class, a.Documented = anomaly.Bug, false
	if b.limitation != "" {
		a.Class, a.Documented = anomaly.Documented, true
	}
}

// recount makes the counts and explanations agree with the anomalies of a scenario. It has so few of them that
// those without a description take the class of the worst.
func recount(res *rundir.Results) {
	sortByClass(res)
	ofServers := res.Explanations
	res.Classes, res.Explanations, res.Causes = nil, nil, nil
	rest := res.AnomalyCounts()
	for _, a := range res.Anomalies {
		rest[a.Name]--
	}
	for _, a := range res.Anomalies {
		alike := func(c rundir.ClassCount) bool {
			return c.Anomaly == a.Name && c.Class == a.Class && c.Reference == a.Reference
		}
		if !slices.ContainsFunc(res.Classes, alike) {
			count := rundir.ClassCount{Anomaly: a.Name, Class: a.Class, Reference: a.Reference, Count: max(0, rest[a.Name])}
			res.Classes = append(res.Classes, count)
			rest[a.Name] = 0
		}
		res.Classes[slices.IndexFunc(res.Classes, alike)].Count++
		if a.Guarantee != "" && a.Documented {
			explain(res, a.Name, rundir.Explanation{Text: guarantee.LimitationNamed(a.Cause).Why})
		}
	}
	for _, e := range ofServers {
		if slices.ContainsFunc(res.Anomalies, func(a rundir.Anomaly) bool { return a.Name == e.Anomaly && a.Guarantee == "" }) {
			res.Explanations = append(res.Explanations, e)
		}
	}
}

// before returns the scenario with only those faults that can explain an anomaly.
func (s scenarioRun) before(a rundir.Anomaly) scenarioRun {
	s.faults = slices.DeleteFunc(slices.Clone(s.faults), func(f faults.Span) bool {
		return !excuses.CanExplain(f, 0, cmp.Or(a.Time, history.Forever))
	})
	return s
}

// serverFault returns the guarantee that the scenario's faults of servers test, with the limitation that they
// can show. It returns the zero value if only a client had faults.
func (s scenarioRun) serverFault() (b blame) {
	for _, f := range s.faults {
		switch {
		case f.Traits().Has(traits.AtRequest):
		case f.Arg == "leader", f.Traits().Has(traits.Cuts):
			return blame{guarantee.InFailover, guarantee.Failover}
		default:
			b = blame{guarantee.InRestart, guarantee.Crash}
		}
	}
	return b
}

// serversLost reports whether the servers may have lost a write in the way that they document.
func (s scenarioRun) serversLost(a rundir.Anomaly) bool {
	documented := a.Cause == guarantee.Failover || a.Cause == guarantee.Crash
	return documented || s.lossy && s.serverFault().limitation == guarantee.Failover || s.lostData()
}

// lostData reports whether the servers have restarted in a way that is documented to lose writes.
func (s scenarioRun) lostData() bool {
	return slices.ContainsFunc(s.faults, func(f faults.Span) bool {
		return s.lossyRestart && f.Crashes() || s.lossyPowerCut && f.Traits().Has(traits.PowerCut)
	})
}

// LossyRestart reports whether a system documents that a kill of its servers can lose writes of any age. That is so
// for Redis without an append-only file.
func LossyRestart(about rundir.About) bool {
	return slices.ContainsFunc(about.Risks, func(r rundir.Risk) bool {
		needsOnlyCrash := r.Fault == "" && slices.Equal(r.Needs, []cause.Event{cause.Crash})
		return !r.Bug && needsOnlyCrash && r.Bound.RollsBack && r.Bound.Within == 0
	})
}

// LossyPowerCut reports whether a system documents that a power cut can lose acknowledged writes.
func LossyPowerCut(about rundir.About) bool {
	return LossyRestart(about) || slices.ContainsFunc(about.Risks, func(r rundir.Risk) bool {
		return !r.Bug && r.Fault == "disk" && len(r.Needs) == 0 && r.Bound.RollsBack
	})
}

// LossyFailover reports whether a system documents that its fail-overs can lose acknowledged writes.
func LossyFailover(about rundir.About) bool {
	return slices.ContainsFunc(about.Risks, func(r rundir.Risk) bool {
		needsOnlyFailover := len(r.Needs) == 1 && (r.Needs[0] == cause.Failover || r.Needs[0] == cause.UnplannedFailover)
		return !r.Bug && r.Fault == "" && needsOnlyFailover
	})
}

// ofServers reports whether an anomaly concerns the servers, such as a failed recovery. The program is not to blame.
func ofServers(a rundir.Anomaly) bool { return a.Key == "" && len(a.Ops) == 0 }
