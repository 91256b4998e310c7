package requests

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/verdict"
)

const (
	// lossTries is how often servers that may lose a lock get the chance. They may sync it just before the power fails.
	lossTries = 3
	// lossTime is added to the time of the search, of which the second faults may have used the rest.
	lossTime = 2 * time.Minute
)

// tryLosses restarts the servers, and then cuts their power, while A holds a lock. These cases need a cluster of their
// own, since only they need a lease that outlasts a restart, and disks that can fail.
func (s *programSearch) tryLosses(ctx context.Context, baselines []*attempt) error {
	cases := slices.DeleteFunc(s.lossCases(baselines), func(c faultCase) bool { return !s.wantsLoss(c) })
	for len(cases) > 0 && ctx.Err() == nil {
		last := cases[len(cases)-1] // the cluster of a power cut also allows a restart
		err := s.moveFor(ctx, last)
		if err == nil {
			break
		}
		if last.servers != powerCut && ctx.Err() == nil {
			return err
		}
		s.noteImpossible(last.servers, err)
		cases = cases[:len(cases)-1]
	}
	for _, c := range cases {
		if err := s.tryLoss(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

// tryLoss plays one of the lossCases.
func (s *programSearch) tryLoss(ctx context.Context, c faultCase) error {
	if ctx.Err() != nil || !s.possible(c) {
		return nil //nolint:nilerr // an interrupted search ends without an error
	}
	s.core.Progress("trying a %s during a long hold", c.servers)
	s.Until = s.core.Elapsed() + lossTime
	loss := s.add(serverFaults, []faultCase{c})
	if err := s.require(loss); err != nil {
		return err
	}
	for range lossTries {
		loss[0].result = search.Result{}
		// Another client may still wait for the lock of an earlier try.
		if err := errors.Join(s.replacePrograms(), s.tryTogether(ctx, loss)); err != nil {
			return err
		}
		if !s.deservesAnotherTry(loss[0]) {
			break
		}
	}
	return s.confirm(ctx)
}

// deservesAnotherTry reports whether the servers may have kept the lock by chance, or the programs were too slow to
// reach the fault. After other runs without a verdict, the servers may be dead.
func (s *programSearch) deservesAnotherTry(a *attempt) bool {
	if !a.outcome().Decided() {
		return a.Broken != nil
	}
	return a.servers != restart && classify.LossyPowerCut(s.servers) && a.outcome() != verdict.Violated && !a.showsLoss()
}

// lossCases returns the cases in which the servers could lose a lock, if the program is a lock that works without faults.
func (s *programSearch) lossCases(baselines []*attempt) (all []faultCase) {
	if !s.isLock() || !slices.ContainsFunc(baselines, func(b *attempt) bool { return b.scenario.Holds }) {
		return nil
	}
	add := func(kind serverFault, fault, words string) {
		v := variant{fault: fault, side: atHolder, words: words, lasts: moment}
		all = append(all, faultCase{scenario: scenario.AcrossRestart(), servers: kind, injections: []injection{{v, intercept.Entry{}}}})
	}
	add(s.restartKind(), "kill:all", "all servers restart %s")
	if s.restartKind() == restart { // otherwise the restart loses as much
		add(powerCut, "disk:lose-unsynced", "all servers lose power %s")
	}
	return all
}

// outlastsRestart reports whether a lock was held across a restart. Without that verdict, its run is undecided.
func (a *attempt) outlastsRestart() bool { return a.scenario.Restarts && a.outcome().Decided() }

// wantsLoss reports whether the case is possible, and worth a new cluster.
func (s *programSearch) wantsLoss(c faultCase) bool {
	s.core.Lock()
	bugs := s.core.Record.Bugs()
	s.core.Unlock()
	untried := func(a *attempt) bool { return a.basic() && a.outcome() == verdict.Pending }
	switch {
	case c.servers == lossyRestart && slices.ContainsFunc(s.attempts, (*attempt).showsLoss):
		return false
	case slices.ContainsFunc(s.attempts, untried):
		s.impossible[c.servers.situation()] = "the search ended before it"
		return false
	case bugs > 0 && s.Brief, bugs > 0 && bugs == s.core.Findings:
		s.impossible[c.servers.situation()] = "the hunt has found a bug before it"
		return false
	}
	startsOwnDisks := s.job.Environment().Images
	return startsOwnDisks || s.possible(c)
}

// showsLoss reports whether the servers have lost a lock in the run of a case.
func (a *attempt) showsLoss() bool {
	return slices.ContainsFunc(a.result.Case.Shown, func(o findings.Occurrence) bool { return o.Limitation == guarantee.Crash })
}

// lossJob returns the job for a cluster that can play the case. A second holder shows only within the lease of the
// first. So the lease outlasts a restart, unless the user has chosen it.
func (s *programSearch) lossJob(c faultCase) (job.Job, error) {
	t := s.job.Given()
	t.Plan, t.Nemesis, t.Time = c.plan(), "", 0
	// ZooKeeper never starts again if it loses the files of its first start, which is no fault of the lock.
	t.Options[spec.FirstStartOption] = cmp.Or(t.Options[spec.FirstStartOption], "false")
	t.Options["ttl"] = cmp.Or(t.Options["ttl"], scenario.RestartLease.String())
	j, err := job.Resolve(s.core.Parts, t)
	if err != nil || c.servers != powerCut {
		return j, err
	}
	return j, j.Unsurvived()
}

// moveFor replaces the cluster and the programs by those that a case needs. After an error of its start, the old ones stay.
func (s *programSearch) moveFor(ctx context.Context, c faultCase) error {
	j, err := s.lossJob(c)
	if err != nil {
		return err
	}
	next, err := scenariorun.StartCluster(ctx, s.core.Session, j)
	if err != nil {
		return err
	}
	old := s.cluster
	s.job, s.cluster, s.workload = j, next, next.Settings().Workload
	return errors.Join(s.replacePrograms(), old.Close(ctx))
}
