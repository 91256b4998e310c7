package random

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/hunt/random/roundrun"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/rounds"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// InRounds is the shape of the runs with rounds.
const InRounds = "rounds"

const (
	// burstWrites in each workload are enough for a snapshot if the system's limits are low.
	burstWrites = 100
	// A slow store gets only as many as it can perform in burstSeconds.
	burstSeconds = 5
	// With roundsKeys, the next writes rarely replace a lost one before it is read.
	roundsKeys = 20
	// roundsWorkloads is the most workloads of a run. With more, the new sessions after each election would swamp the nodes.
	roundsWorkloads = 4
	// roundsPart is the part of a hunt that some run with rounds must decide.
	roundsPart = "partitions in rounds"
)

// A mix says which choices the rounds of a run have. Each choice hides what the others would show: a restart
// clears a node's memory, a snapshot repairs its log, and traffic reveals a broken link.
type mix struct {
	nodes               int
	interrupts, crashes bool
	// quiet has one workload, and prefers reads that a node answers by itself. Other runs have several workloads,
	// and the system's strongest reads.
	quiet bool
	// broad has random settings with low limits, many writes, maintenance and silent partitions.
	broad bool
	// disks has power cuts, and faults at the file operations of a catch-up.
	disks bool
	// cuts has partial partitions, and no other fault.
	cuts bool
}

// cutsEvery is how many runs with rounds have one with partial partitions among them.
const cutsEvery = 3

// mixWithCuts is like mixOf, but every third run has partial partitions. Five nodes have most of these.
func mixWithCuts(n int) mix {
	earlier := (n + 1) / cutsEvery
	if (n+1)%cutsEvery != 0 {
		return mixOf(n - earlier)
	}
	sizes := []int{5, 5, 3, 5, 5}
	return mix{nodes: sizes[(earlier-1)%len(sizes)], quiet: true, cuts: true}
}

// mixOf returns the mix of the n-th run. Five sets of faults and four kinds of cluster take turns, so the first five
// runs have each of them, and twenty runs have every pair.
func mixOf(n int) mix {
	faults := []mix{
		{crashes: true},
		{},
		{interrupts: true},
		{crashes: true, interrupts: true, broad: true},
		{crashes: true, interrupts: true, disks: true},
	}
	clusters := []mix{{nodes: 3}, {nodes: 5, quiet: true}, {nodes: 3, quiet: true}, {nodes: 5}}
	m, c := faults[n%len(faults)], clusters[n%len(clusters)]
	m.nodes, m.quiet = c.nodes, c.quiet
	return m
}

// roundSpace offers runs with rounds. It implements search.Source, and records them like the other runs.
type roundSpace struct {
	*Search
	generator rounds.Generator
	begun     int
	alone     bool  // the hunt has no other search
	had       turns // of each workload, in runs with rounds
}

// Begin implements search.Source.
func (s *roundSpace) Begin(t *search.Turn) (func(context.Context) error, error) {
	lasts := s.lasts()
	if s.had == nil {
		s.had = turns{}
	}
	m := mixOf(s.begun)
	if s.Tests.system.Promises.MajorityServes { // other systems may rightly stall in a partial partition
		m = mixWithCuts(s.begun)
	}
	s.begun++
	rng, number := s.nextSeed()
	j, err := s.draw(rng, s.fitting(job.RoundsNeed), m, lasts)
	for try := 1; err != nil && try < drawsMax; try++ { // the user's settings may rule some choices out
		j, err = s.draw(rng, s.Tests, mix{nodes: m.nodes, interrupts: m.interrupts, quiet: true}, lasts)
	}
	if err != nil {
		return nil, fmt.Errorf("found no test with rounds that can run: %w", err)
	}
	s.Known.aim(j.Given(), InRounds, 1)
	return s.work(t, &attempt{drawn: drawn{job: j, shape: InRounds, number: number}}, s), nil
}

func (s *roundSpace) draw(rng *rand.Rand, tests *Tests, m mix, lasts time.Duration) (job.Job, error) {
	j, err := job.Resolve(s.Tests.parts, tests.testForRounds(rng, m, s.Known, s.had))
	if err != nil {
		return j, err
	}
	t := j.Given()
	t.Time = lasts
	var plan nemesis.Plan
	if m.cuts {
		plan, err = j.DrawCuts(&s.generator, lasts)
	} else {
		plan = job.DrawRounds(&s.generator, s.Tests.choices(j, m), t.Seed, lasts)
	}
	if err != nil {
		return j, err
	}
	if t, err = spec.WithPlan(t, plan); err != nil {
		return j, err
	}
	return job.Resolve(s.Tests.parts, t)
}

// Try performs a run, and lets the generator learn from it.
func (s *roundSpace) Try(ctx context.Context, a *attempt) (search.Result, error) {
	r, err := s.Search.Try(ctx, a)
	if r.Case.Outcome.Decided() {
		r.Case.Covers = append(r.Case.Covers, roundsPart)
	} else {
		r.Case.Gaps = append(r.Case.Gaps, verdict.Gap{Part: roundsPart, Why: r.Case.Why})
	}
	if len(a.runs) == 0 {
		return r, err
	}
	if why := unexplained(a.runs); why != "" && r.Case.Outcome != verdict.Violated { // no other run covers this gap
		r.Case.Gaps = append(r.Case.Gaps, verdict.Gap{Part: fmt.Sprint("run ", a.number), Why: search.OneLine(why)})
	}
	plan, _ := a.job.Plan()
	first := a.runs[0] // all workloads have the same logs
	logged := search.PatternsByRound(ctx, first.Folder, first.Results)
	s.Core.Lock()
	defer s.Core.Unlock()
	if len(plan.Rounds[0].Cut) > 0 {
		s.generator.LearnCuts(len(a.job.RoundNodes()), first.Rounds)
	} else {
		s.generator.Learn(plan.Rounds, first.Rounds, logged)
	}
	return r, err
}

// unexplained returns why the rounds of a run have ended early, or "". An overloaded machine explains nodes that
// did not serve, but not nodes that differed.
func unexplained(runs []runner.Outcome) string {
	for _, run := range runs {
		differed := slices.ContainsFunc(run.Rounds, func(r rundir.Round) bool { return r.Differ })
		last := slices.IndexFunc(run.Rounds, func(r rundir.Round) bool { return r.Stopped != "" })
		if last >= 0 && (differed || !run.Overloaded()) {
			return roundrun.EndedIn(last+1, run.Rounds[last].Stopped)
		}
	}
	return ""
}

// WhyNoRounds returns why the tests have no rounds, or "".
func (s *Tests) WhyNoRounds() string {
	switch {
	case s.on.Remote != nil:
		return "a hunt plays them only on this machine"
	case !s.survives(partition):
		return "the store is not built to survive partitions"
	case !s.hasFault(partition):
		return "they need the fault partition"
	case s.parts.Examined != nil && s.parts.Examined.Bypassed != "":
		return "partitions do not cut the data"
	case s.parts.Examined != nil && s.parts.Examined.Untried != "":
		return s.parts.Examined.Untried
	case s.usesForRounds() == nil:
		return fmt.Sprintf("they need at least %d nodes that replicate, and a workload that tolerates partitions", job.RoundsNeed)
	}
	return ""
}

// usesForRounds returns the workloads and modes in which nodes can leave.
func (s *Tests) usesForRounds() group {
	return group(s.uses).where(func(u use, m mode) bool {
		t := s.test(u, m.values)
		nodes := cmp.Or(t.Nodes, spec.FitNodes(s.system, t.Options, job.RoundsNeed))
		// The masters of Redlock never talk to each other, so they would not feel a partition.
		independent := s.system.Leader.Absent != nil && s.system.Leader.Absent(t.Options)
		return nodes >= job.RoundsNeed && u.workload.Nemesis == "" && !independent
	})
}

// testForRounds returns a test without faults, and adds a turn to its workloads. Unless the mix is broad, it has
// the system's default limits, with which nodes catch up from their logs.
func (s *Tests) testForRounds(rng *rand.Rand, m mix, k *Knowledge, had turns) spec.Test {
	g := s.usesForRounds().preferring(func(u use, _ mode) bool { return k.dropped(u.workload.Name) == "" })
	most := s.speed.Workloads(roundsWorkloads)
	if m.quiet {
		most = 1
		g = g.preferring(func(u use, m mode) bool { return m.values[levelOption] == promised && u.comparesNodes() })
	}
	t, g := s.testOf(rng, g.fewInTurn(most, had), false, k.turns)
	for _, name := range g.names() {
		had[name]++
	}
	if m.broad {
		open := slices.DeleteFunc(s.openOfSystem(g), func(o options.Option) bool { return o.Rounds != "" })
		s.tighten(rng, open, t.Options)
	}
	s.workAround(g, k, t.Options)
	t.Seed = 1 + rng.Uint64N(seeds.Limit-1)
	t.Nodes = cmp.Or(t.Nodes, spec.FitNodes(s.system, t.Options, m.nodes))
	t.Concurrency = cmp.Or(t.Concurrency, "2n") // one client of each node may only read
	if !m.broad && len(g) == 1 && g[0].comparesNodes() {
		t.Keys = cmp.Or(t.Keys, roundsKeys)
	}
	return s.fitted(t)
}

// fewInTurn returns the workload that has had the fewest turns, and the next ones that can share its cluster.
func (g group) fewInTurn(most int, had turns) (few group) {
	byTurns := func(a, b use) int { return had[a.workload.Name] - had[b.workload.Name] }
	for _, u := range slices.SortedStableFunc(slices.Values(g), byTurns) {
		if few == nil || len(few) < most && !u.alone && !few[0].alone {
			few = append(few, u)
		}
	}
	return few
}

// comparesNodes reports whether each round can read the workload's writes back, and no expiry changes them.
func (u use) comparesNodes() bool { return u.readsBack && u.workload.Replayable }

// choices returns what the rounds of a job may do.
func (s *Tests) choices(j job.Job, m mix) rounds.Choices {
	c := j.RoundChoices()
	c.Interrupts, c.Silence = m.interrupts, m.broad
	_, faults := j.Plan()
	if m.crashes && s.survives(kill) {
		c.Crashes = []string{kill, kill, stop}
	}
	if m.disks && s.survives(powerCut) && s.on.Images && s.system.Services() == nil {
		c.Crashes = []string{kill, powerCut}
		c.AtFiles = []string{kill, kill, powerCut, "call:hold"} // after call:fail, a server may rightly exit
	}
	if !m.broad {
		return c
	}
	c.Burst = int(s.speed.Limit(burstWrites/burstSeconds) * burstSeconds)
	if admin, err := nemesis.Find(faults, "admin"); err == nil && admin.Background {
		for _, task := range admin.Deck(c.Nodes, true) {
			c.Tasks = append(c.Tasks, "admin:"+task)
		}
	}
	if s.system.Admin.Members != nil {
		c.Rejoin = "member:replace"
	}
	if s.system.Promises.Erasable > 0 && s.hasFault(erase) && (c.Rejoin == "" || j.Test().Seed%2 == 0) {
		c.Rejoin = erase
	}
	return c
}

// Rounds sums up the runs with rounds.
type Rounds struct {
	Runs          int `json:"runs"`
	Played        int `json:"played"`
	LeaderChanges int `json:"leader_changes"`
	// Spent is for how long some such run was in progress.
	Spent time.Duration `json:"spent_ns"`
}

// Rounds returns the sums of all runs with rounds.
func (k *Knowledge) Rounds() (sum Rounds) {
	var periods []period
	for _, t := range k.runs {
		if t.Shape == InRounds {
			sum.Runs++
			sum.Played += t.Rounds
			sum.LeaderChanges += t.LeaderChanges
			periods = append(periods, period{t.Ended - t.Took, t.Ended})
		}
	}
	sum.Spent = covered(periods)
	return sum
}
