package random

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/nemesis"
)

// A hunt is valid only if each main kind of fault has taken effect. So it opens with one plain run that has all
// of them, and even a short hunt gets a verdict.
const (
	// opening is the name of that run's shape.
	opening = "opening"
	// openingsMax limits these runs. If they have no verdict, other runs have a better chance.
	openingsMax = 3
	// openingRate gives enough operations for a verdict in a few seconds, and leaves the nodes most of the machine.
	openingRate = 400
	// openingShare is the part of a hunt's time that its first run may take in order to let each fault cause a
	// fail-over. A shorter hunt gets shorter faults, and leaves fail-overs to later runs.
	openingShare = 5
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
	u := s.Tests.openingUses()[0]
	nodes := s.Tests.openingTest(rand.New(rand.NewPCG(0, 0)), u, turns{}).Nodes
	required := MainFaults(strings.Join(s.Tests.faults, ","), nodes)
	if s.Tests.faults == nil {
		required = slices.DeleteFunc(required, func(name string) bool { return !s.Tests.hasFault(name) })
	}
	return s.Core.Add(search.Entry{Requires: required})
}

// hasFault reports whether the Lab has a fault with this name.
func (s *Tests) hasFault(name string) bool {
	_, err := nemesis.Find(s.parts.Faults, name)
	return err == nil
}

// drawOpening returns a run with the main faults that are still missing, or false if there is none to try.
func (s *Search) drawOpening(rng *rand.Rand) (_ drawn, ok bool, _ error) {
	for !s.opening && s.openings < openingsMax {
		missing := s.Core.Record.Missing()
		if len(missing) == 0 {
			break
		}
		if s.singly {
			missing = missing[:1]
		}
		uses := s.Tests.openingUses()
		t := s.Tests.openingTest(rng, uses[s.openings%len(uses)], s.Known.turns)
		j, err := s.Tests.withFaults(t, missing, s.Core.For/openingShare)
		s.openings++
		if err == nil {
			s.opening = true
			return drawn{job: j, shape: opening, faults: missing}, true, nil
		}
		if s.Tests.faults != nil || s.Tests.base.Time != 0 { // the user's settings rule this run out, but not others
			break
		}
		if err := s.refuseOpening(missing, err); err != nil {
			return drawn{}, false, err
		}
	}
	return drawn{}, false, nil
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

// openingUses returns the workloads, those that most surely get a verdict first.
func (s *Tests) openingUses() []use {
	rank := func(u use) int {
		switch {
		case u.workload.Name == "register":
			return 0
		case u.workload.Data != "" && u.workload.Nemesis == "":
			return 1
		}
		return 2
	}
	uses := slices.Clone(s.uses)
	slices.SortStableFunc(uses, func(a, b use) int { return rank(a) - rank(b) })
	return uses
}

// openingTest returns a test on a cluster, with the strongest promise and otherwise the default settings.
func (s *Tests) openingTest(rng *rand.Rand, u use, n turns) spec.Test {
	needsMore := func(m mode) bool {
		return spec.FitNodes(s.system, s.test(u, m.values).Options, replicated) > replicated
	}
	if small := slices.DeleteFunc(u.modesFor(replicated), needsMore); len(small) > 0 { // they start sooner
		u.modes = small
	}
	t := s.test(u, s.mode(rng, choice{use: u}, replicated, n))
	t.Seed = 1 + rng.Uint64N(spec.SeedLimit-1)
	if t.Nodes == 0 {
		t.Nodes = spec.FitNodes(s.system, t.Options, replicated)
	}
	if t.Rate == 0 && t.Client == "" {
		t.Rate = openingRate
	}
	if t.Rate > 0 && t.Client == "" {
		setDefault(t.Options, spec.TogetherOption, together)
	}
	return t
}

// withFaults returns the job of a test with the default schedule of some faults. That has two rounds, each long
// enough for a fail-over. If they take long, one must do. If that takes longer than `most`, its faults are brief.
func (s *Tests) withFaults(t spec.Test, faults []string, most time.Duration) (job.Job, error) {
	t.Nemesis = strings.Join(faults, ",")
	j, err := job.Resolve(s.parts, t)
	if err != nil && s.base.Nodes == 0 { // the workload's own defaults may limit the nodes
		t.Nodes = 0
		j, err = job.Resolve(s.parts, t)
	}
	if err != nil {
		return j, err
	}
	if twoRounds := j.Test().Time; t.Time == 0 && twoRounds > usualRun {
		j = s.shortened(j, t, (twoRounds-quietTime)/2, time.Duration(len(faults))*timePerFault, most)
	}
	plan, _ := j.Plan()
	t = j.Test()
	t.Interval = 0 // the schedule has all times
	if t, err = search.WithPlan(t, plan); err != nil {
		return j, err
	}
	return job.Resolve(s.parts, t)
}

// shortened returns the job of a test with one round of its faults: a whole one, or else a brief one. The faults
// of a workload with leases must outlast these, so they are never brief. j is returned if the test is refused.
func (s *Tests) shortened(j job.Job, t spec.Test, whole, brief, most time.Duration) job.Job {
	round := max(whole, brief)
	if w, err := j.Workload(); err == nil && w.Lease == 0 && round+quietTime > most {
		round, t.Interval = brief, brief
	}
	t.Time = (round + quietTime + time.Second/2).Round(time.Second)
	if shorter, err := job.Resolve(s.parts, t); err == nil {
		return shorter
	}
	return j
}
