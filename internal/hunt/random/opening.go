package random

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
)

// A hunt is valid only if each main kind of fault has taken effect. So it opens with one plain run that has all
// of them and all workloads that can share a cluster, and even a short hunt gets a verdict.
const (
	// opening is the name of that run's shape.
	opening = "opening"
	// openingsMax limits these runs. If they have no verdict, other runs have a better chance.
	openingsMax = 3
	// openingRate gives enough operations for a verdict in a few seconds, and leaves the nodes most of the machine.
	openingRate = 400
	// openingPercent is the part of a hunt's time that its first run may take in order to let each fault cause a
	// fail-over. A shorter hunt gets shorter faults, and leaves fail-overs to later runs.
	openingPercent = 65
	// timePerFault is enough for a fault to take effect, and for a killed node to return.
	timePerFault = 3 * time.Second
	// quietTime is the time without faults at the start and the end of a default schedule.
	quietTime = 3 * time.Second
)

// MainFaults returns the faults that must take effect for a valid verdict: those that the user has named, or
// else a partition, a kill and a pause. One node has no partition.
func MainFaults(named string, nodes int) []string {
	switch {
	case named == "none":
		return nil
	case named != "":
		return slices.DeleteFunc(strings.Split(named, ","), func(name string) bool { return name == "" })
	case nodes == 1:
		return []string{kill, "pause"}
	}
	return []string{partition, kill, "pause"}
}

// RequireMainFaults records which faults must take effect. The first runs then have these.
func (s *Search) RequireMainFaults() error {
	nodes := s.Tests.openingTest(rand.New(rand.NewPCG(0, 0)), s.Tests.openingGroups(s.Known)[0], s.Known).Nodes
	required := MainFaults(strings.Join(s.Tests.faults, ","), nodes)
	if s.Tests.faults == nil {
		required = slices.DeleteFunc(required, func(name string) bool { return !s.Tests.hasFault(name) || !s.Tests.survives(name) })
	}
	s.opens = true
	return s.Core.Add(search.Entry{Requires: required})
}

// hasFault reports whether the Lab has a fault with this name.
func (s *Tests) hasFault(name string) bool {
	_, err := nemesis.Find(s.parts.Faults, name)
	return err == nil
}

// survives reports whether the system is built to survive a fault.
func (s *Tests) survives(fault string) bool {
	return survival.Covers(s.system.Promises.Survives, fault)
}

// nextOpening returns the main faults that are still missing and the workloads to try them with, or nil.
func (s *Search) nextOpening() (missing []string, _ group) {
	if !s.opens || s.opening || s.openings >= openingsMax {
		return nil, nil
	}
	missing, groups := s.Core.Record.Missing(), s.Tests.openingGroups(s.Known)
	g := groups[max(0, s.openings)%len(groups)]
	if len(missing) == 0 {
		missing, g = s.Core.Record.Required(), s.lacking(groups[0])
	}
	if len(missing) == 0 {
		return nil, nil
	}
	if s.singly {
		missing = missing[:1]
	}
	return missing, g
}

// drawOpening returns the run for nextOpening. It has no shape if it was refused.
func (s *Search) drawOpening(rng *rand.Rand) (drawn, error) {
	missing, g := s.nextOpening()
	t := s.Tests.openingTest(rng, g, s.Known)
	j, err := s.Tests.withFaults(t, missing, s.Core.For*openingPercent/100)
	s.openings++
	switch {
	case err == nil:
		s.opening = true
		return drawn{job: j, shape: opening, faults: missing}, nil
	case s.Tests.base.Time != 0: // the user's settings rule this run out, but not others
		return drawn{}, nil
	}
	return drawn{}, s.refuseOpening(missing, err)
}

// refuseOpening handles faults that the system or its environment does not allow. A fault that is refused by
// itself is no longer required, unless the user has named it.
func (s *Search) refuseOpening(faults []string, refusal error) error {
	switch {
	case s.Tests.faults != nil:
		return nil
	case len(faults) > 1:
		s.singly, s.openings = true, s.openings-len(faults)
		return nil
	}
	s.Core.Say("leaving out the fault %s: %v", faults[0], refusal)
	return s.Core.Add(search.Entry{Waives: faults})
}

// lacking returns the workloads that have had no verdict under some main fault, although others have. With fewer beside
// them, they have a better chance in one more run.
func (s *Search) lacking(shared group) group {
	if len(shared) == 1 || s.openings != 1 || s.singly {
		return nil
	}
	coverage := s.Known.Coverage(s.Core.Record.Required())
	return shared.where(func(u use, _ mode) bool {
		return slices.ContainsFunc(coverage, func(c Coverage) bool { return c.Workload == u.workload.Name && c.lacks() })
	})
}

// openingGroups returns the workloads for the first run, and then single ones in case that has no verdict. Those that
// most surely get one come first.
func (s *Tests) openingGroups(k *Knowledge) []group {
	rank := func(g group) int {
		switch w := g[0].workload; {
		case len(g) > 1:
			return 0
		case traits.OfWorkload(w.Name).Registers:
			return 1
		case w.Data != "" && w.Nemesis == "":
			return 2
		}
		return 3
	}
	all := s.groups(k)
	if shared := all[0]; len(shared) > 1 {
		for _, u := range shared {
			all = append(all, group{u})
		}
	}
	slices.SortStableFunc(all, func(a, b group) int { return rank(a) - rank(b) })
	return all
}

// sized returns a group with the modes that work with exactly this many nodes, if it has any. Larger clusters start
// more slowly.
func (s *Tests) sized(g group, nodes int) group {
	g = g.preferring(func(_ use, m mode) bool { return m.most >= nodes })
	return g.preferring(func(u use, m mode) bool {
		return spec.FitNodes(s.system, s.test(u, m.values).Options, nodes) == nodes
	})
}

// openingTest returns a test on a cluster, with the strongest promise and otherwise the default settings. Its mode is
// one that the most workloads allow, and in which the nodes replace their leader.
func (s *Tests) openingTest(rng *rand.Rand, g group, k *Knowledge) spec.Test {
	g = s.sized(g, replicated).preferring(func(u use, m mode) bool {
		values := spec.Subset(s.system.Options, s.test(u, m.values).Options)
		return s.system.Leader.Failover == nil || s.system.Leader.Failover(values) > 0
	})
	g = g[:s.speed.Workloads(len(g))]
	t, allowed := s.testOf(rng, g, false, k.turns)
	for range candidates {
		if other, more := s.testOf(rng, g, false, k.turns); len(more) > len(allowed) {
			t, allowed = other, more
		}
	}
	s.workAround(allowed, k, t.Options)
	t.Seed = 1 + rng.Uint64N(seeds.Limit-1)
	if t.Nodes == 0 {
		t.Nodes = spec.FitNodes(s.system, t.Options, replicated)
	}
	if t.Rate == 0 && t.Client == "" {
		t.Rate = max(openingRate, float64(len(allowed)*rateEach))
	}
	if t.Concurrency == "" && len(allowed) > 1 {
		t.Concurrency = s.clientsFor(t.Nodes)
	}
	if t.Rate > 0 && t.Client == "" {
		setDefault(t.Options, spec.TogetherOption, together)
	}
	return s.fitted(t)
}

// withFaults returns the job of a test with the default schedule of some faults. That has two rounds, each long
// enough for a fail-over. If they take long, one must do. If that takes longer than `most`, its faults are brief.
func (s *Tests) withFaults(t spec.Test, faults []string, most time.Duration) (job.Job, error) {
	t.Nemesis = strings.Join(s.atLeader(faults), ",")
	t = t.Clone()
	setDefault(t.Options, "plan", spec.TurnsPlan) // a hunt adapts the times itself
	j, err := job.Resolve(s.parts, t)
	if err != nil && s.base.Nodes == 0 { // the workload's own defaults may limit the nodes
		t.Nodes = 0
		j, err = job.Resolve(s.parts, t)
	}
	if err != nil {
		return j, err
	}
	if twoRounds := j.Test().Time; t.Time == 0 && (twoRounds > usualRun || s.speed.Expensive()) {
		j = s.shortened(j, t, (twoRounds-quietTime)/2, time.Duration(len(faults))*timePerFault, most)
	}
	j = s.stretched(j, t, len(faults))
	plan, _ := j.Plan()
	t = j.Test()
	if down := s.speed.Downtime(); down > 0 && s.base.Time == 0 {
		plan = withDowntimes(plan, down)
		t.Time = plan.Time
	}
	t.Interval = 0 // the schedule has all times
	delete(t.Options, "plan")
	if t, err = spec.WithPlan(t, plan); err != nil {
		return j, err
	}
	return job.Resolve(s.parts, t)
}

// atLeader aims the main faults at the leader of a Compose file's services. By default they would begin with the
// services in turn, and the fault of a follower causes no fail-over.
func (s *Tests) atLeader(faults []string) []string {
	if s.faults != nil || !s.system.NamesLeader() || s.system.Services() == nil {
		return faults
	}
	aimed := make([]string, len(faults))
	for i, name := range faults {
		aimed[i] = name + ":leader"
	}
	return aimed
}

// shortened returns the job of a test with one round of its faults: a whole one, or else a brief one. The faults
// of a workload with leases must outlast these, so they are never brief if it runs alone.
// j is returned if the test is refused.
func (s *Tests) shortened(j job.Job, t spec.Test, whole, brief, most time.Duration) job.Job {
	round := max(whole, brief)
	if whole < brief && s.speed.Expensive() { // a second round would bring another slow restart
		t.Interval = brief
	}
	demands, _ := j.Demands() // Resolve has checked them
	if (demands.Lease == 0 || j.Several()) && round+quietTime > most {
		round, t.Interval = brief, brief
	}
	t.Time = (round + quietTime + time.Second/2).Round(time.Second)
	if shorter, err := job.Resolve(s.parts, t); err == nil {
		return shorter
	}
	return j
}
