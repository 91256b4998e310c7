package requests

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/explain/findings"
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
	// restartsPerLease makes a lease outlast a restart that is slower than the one that was measured.
	restartsPerLease = 2
	// lossTime is added to the time of the search, of which the second faults may have used the rest.
	lossTime = 2 * time.Minute
)

// tryLoss lets the servers lose what they have not synced while A holds a lock. That needs a cluster of its own, since
// only this case needs disks that can fail, and a lease that outlasts a restart.
func (s *programSearch) tryLoss(ctx context.Context, baselines []*attempt) error {
	c, ok := s.lossCase(baselines)
	if !ok || ctx.Err() != nil || !s.wantsLoss(c) {
		return nil //nolint:nilerr // an interrupted search ends without an error
	}
	j, err := s.lossJob(c)
	if err == nil {
		err = s.moveTo(ctx, j)
	}
	if err != nil {
		s.noteImpossible(c.servers, err)
		return nil
	}
	if !s.possible(c) {
		return nil
	}
	s.core.Progress("trying a %s", c.servers)
	s.Until = s.core.Elapsed() + lossTime
	loss := s.add(serverFaults, []faultCase{c})
	if err := s.require(loss); err != nil {
		return err
	}
	for range lossTries {
		loss[0].result = search.Result{}
		if err := s.tryTogether(ctx, loss); err != nil {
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
	return classify.LossyPowerCut(s.servers) && a.outcome() != verdict.Violated && !a.showsLoss()
}

// lossCase returns the case in which the servers lose data, if the program is a lock that works without faults.
func (s *programSearch) lossCase(baselines []*attempt) (_ faultCase, ok bool) {
	i := slices.IndexFunc(baselines, func(b *attempt) bool { return b.scenario.Holds })
	if i < 0 || !s.isLock() {
		return faultCase{}, false
	}
	c := faultCase{scenario: baselines[i].scenario, servers: powerCut}
	v := variant{fault: "disk:lose-unsynced", side: atHolder, words: "all servers lose power %s", lasts: moment}
	if s.restartKind() == lossyRestart {
		c.servers, v.fault, v.words = lossyRestart, "kill:all", "all servers restart %s"
	}
	c.injections = []injection{{v, intercept.Entry{}}}
	return c, true
}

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
// first. So if the servers may lose the lock, the lease outlasts their restart, unless the user has chosen it.
func (s *programSearch) lossJob(c faultCase) (job.Job, error) {
	t := s.job.Given()
	t.Plan, t.Nemesis, t.Time = c.plan(), "", 0
	// ZooKeeper never starts again if it loses the files of its first start, which is no fault of the lock.
	t.Options[spec.FirstStartOption] = cmp.Or(t.Options[spec.FirstStartOption], "false")
	if classify.LossyPowerCut(s.servers) && t.Options["ttl"] == "" {
		t.Options["ttl"] = (s.workload.Lease + restartsPerLease*s.restartTime()).Round(time.Second).String()
	}
	j, err := job.Resolve(s.core.Parts, t)
	if err != nil {
		return j, err
	}
	return j, j.Unsurvived()
}

// restartTime returns how long the slowest immediate restart of all servers has taken.
func (s *programSearch) restartTime() (longest time.Duration) {
	for _, a := range s.attempts {
		if a.servers != s.restartKind() || a.injections[0].lasts != moment {
			continue
		}
		for _, f := range a.Faults {
			longest = max(longest, f.End-f.Start)
		}
	}
	return longest
}

// moveTo replaces the cluster and the programs by those of another job. After an error of its start, the old ones stay.
func (s *programSearch) moveTo(ctx context.Context, j job.Job) error {
	next, err := scenariorun.StartCluster(ctx, s.core.Session, j)
	if err != nil {
		return err
	}
	old := s.cluster
	s.job, s.cluster, s.workload = j, next, next.Settings().Workload
	return errors.Join(s.replacePrograms(), old.Close(ctx))
}
