package random

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/rounds"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// InRounds is the shape of the runs with rounds.
const InRounds = "rounds"

const (
	// burstWrites in each workload are enough for a snapshot if the system's limits are low.
	burstWrites = 100
	// With roundsKeys, the next writes rarely replace a lost one before it is read.
	roundsKeys = 20
	// roundsPart is the part of a hunt that some run with rounds must decide.
	roundsPart = "partitions in rounds"
)

// A mix says which choices the rounds of a run have. Each choice hides what the others would show: a restart
// clears a node's memory, and a snapshot repairs its log. So runs have few of them, and the mixes take turns.
type mix struct {
	nodes               int
	interrupts, crashes bool
	// local prefers reads that a node answers by itself, which cause no traffic between the nodes.
	local bool
	// broad has several workloads, random settings with low limits, many writes, maintenance and silent partitions.
	broad bool
	// disks has power cuts, and faults at the file operations of a catch-up.
	disks bool
}

func mixes() []mix {
	return []mix{
		{nodes: 5, local: true},
		{nodes: 3, interrupts: true, local: true},
		{nodes: 3, local: true},
		{nodes: 3, broad: true, crashes: true},
		{nodes: 5},
		{nodes: 3, interrupts: true, local: true},
		{nodes: 3, interrupts: true, crashes: true},
		{nodes: 5, interrupts: true, crashes: true, local: true},
		{nodes: 3, broad: true, interrupts: true},
		{nodes: 3, interrupts: true, crashes: true, disks: true},
	}
}

// roundSpace offers runs with rounds. It implements search.Source, and records them like the other runs.
type roundSpace struct {
	*Search
	generator rounds.Generator
	begun     int
}

// Begin implements search.Source.
func (s *roundSpace) Begin(t *search.Turn) (func(context.Context) error, error) {
	lasts := s.lasts()
	m := mixes()[s.begun%len(mixes())]
	s.begun++
	rng, number := s.nextSeed()
	j, err := s.draw(rng, m, lasts)
	for try := 1; err != nil && try < drawsMax; try++ { // the user's settings may rule some choices out
		j, err = s.draw(rng, mix{nodes: m.nodes, interrupts: m.interrupts}, lasts)
	}
	if err != nil {
		return nil, fmt.Errorf("found no test with rounds that can run: %w", err)
	}
	s.Known.aim(j.Given(), InRounds, 1)
	return s.work(t, &attempt{drawn: drawn{job: j, shape: InRounds, number: number}}, s), nil
}

func (s *roundSpace) draw(rng *rand.Rand, m mix, lasts time.Duration) (job.Job, error) {
	j, err := job.Resolve(s.Tests.parts, s.Tests.testForRounds(rng, m, s.Known))
	if err != nil {
		return j, err
	}
	t := j.Given()
	t.Time = lasts
	t, err = search.WithPlan(t, job.DrawRounds(&s.generator, s.Tests.choices(j, m), t.Seed, lasts))
	if err != nil {
		return j, err
	}
	return job.Resolve(s.Tests.parts, t)
}

// Try implements search.Space.
func (s *roundSpace) Try(ctx context.Context, worker int, a *attempt) (search.Result, error) {
	r, err := s.Search.Try(ctx, worker, a)
	if r.Case.Outcome.Decided() {
		r.Case.Covers = append(r.Case.Covers, roundsPart)
	} else {
		r.Case.Gaps = append(r.Case.Gaps, verdict.Gap{Part: roundsPart, Why: r.Case.Why})
	}
	return r, err
}

// Learn implements search.Space.
func (s *roundSpace) Learn(a *attempt, r search.Result, found []search.Finding) error {
	plan, _ := a.job.Plan()
	s.generator.Learn(plan.Rounds, r.Run.Rounds)
	return s.Search.Learn(a, r, found)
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
		independent := s.system.Leaderless != nil && s.system.Leaderless(t.Options)
		return nodes >= job.RoundsNeed && u.workload.Nemesis == "" && !independent
	})
}

// testForRounds returns a test without faults. Unless the mix is broad, it has one workload and the system's
// default limits, with which nodes catch up from their logs.
func (s *Tests) testForRounds(rng *rand.Rand, m mix, k *Knowledge) spec.Test {
	g := s.usesForRounds().preferring(func(u use, _ mode) bool { return k.dropped(u.workload.Name) == "" })
	if shared := g.where(func(u use, _ mode) bool { return !u.alone && u.fitsRounds() }); m.broad && shared != nil {
		g = shared.fewInTurn(k.turns)
	} else {
		g = g.preferring(func(u use, _ mode) bool { return u.readsBack && u.workload.Replayable })
		g = group{oneOf(rng, g...)}
	}
	if m.local {
		g = g.preferring(func(_ use, m mode) bool { return m.values[levelOption] == promised })
	}
	t, g := s.testOf(rng, g, false, k.turns)
	if m.broad {
		open := slices.DeleteFunc(s.openOfSystem(g), func(o options.Option) bool { return o.Rounds != "" })
		s.tighten(rng, open, t.Options)
	}
	s.workAround(g, k, t.Options)
	t.Seed = 1 + rng.Uint64N(spec.SeedLimit-1)
	t.Nodes = cmp.Or(t.Nodes, spec.FitNodes(s.system, t.Options, m.nodes))
	t.Concurrency = cmp.Or(t.Concurrency, "2n") // one client of each node may only read
	if !m.broad {
		t.Keys = cmp.Or(t.Keys, roundsKeys)
	}
	return t
}

// fewInTurn returns two workloads by which nodes can be compared, and two others. With more, the new sessions
// after each election would swamp the nodes.
func (g group) fewInTurn(had turns) (few group) {
	const ofEachKind = 2
	byTurns := func(a, b use) int { return had[workloadKey(a.workload.Name)] - had[workloadKey(b.workload.Name)] }
	taken := map[bool]int{}
	for _, u := range slices.SortedStableFunc(slices.Values(g), byTurns) {
		if taken[u.readsBack] < ofEachKind {
			taken[u.readsBack]++
			few = append(few, u)
		}
	}
	return few
}

// fitsRounds reports whether nodes can be compared by a workload, or its clients keep a state at a node.
// Transactions and queues would only lengthen each round.
func (u use) fitsRounds() bool { return u.readsBack || u.leases || u.workload.Name == "watch" }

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
	c.Burst = burstWrites
	if admin, err := nemesis.Find(faults, "admin"); err == nil && admin.Background {
		for _, task := range admin.Deck(c.Nodes, true) {
			c.Tasks = append(c.Tasks, "admin:"+task)
		}
	}
	if s.system.Members != nil && m.interrupts {
		c.Rejoin = "member:replace"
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
