package job

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/run/rounds"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// RoundsNeed is the fewest nodes of which one can leave while a majority stays.
	RoundsNeed = 3
	// roundsPerSecond is more than a cluster can play, so that drawn rounds fill the time of their run.
	roundsPerSecond = 5
	// roundsTime is the default duration of a run with drawn rounds.
	roundsTime = 30 * time.Second
)

// RoundNodes returns the nodes that leave and return in rounds. Services behind them, such as the
// sentinels of a Compose file, take part only if clients connect to too few nodes.
func (s setting) RoundNodes() []string {
	if serving := s.serving(); len(serving) >= RoundsNeed {
		return serving
	}
	return s.nodes
}

// RoundChoices returns the choices with partitions alone.
func (s setting) RoundChoices() rounds.Choices {
	c := rounds.Choices{Nodes: len(s.RoundNodes())}
	c.Away = nemesis.Minority(c.Nodes)
	if s.system.Promises.Tolerates != nil {
		c.Away = s.system.Promises.Tolerates(s.sysOpts, c.Nodes)
	}
	leaderless := s.system.Leader.Absent != nil && s.system.Leader.Absent(s.sysOpts)
	c.FixedLeader = !leaderless && s.system.Leader.Failover != nil && s.system.Leader.Failover(s.sysOpts) == 0
	for _, port := range s.system.Ports {
		if port.Name == s.system.Startup.CatchUpPort {
			c.Port = port.Number
		}
	}
	return c
}

// DrawRounds returns a schedule with enough rounds for a run that lasts some time.
func DrawRounds(g *rounds.Generator, c rounds.Choices, seed uint64, lasts time.Duration) nemesis.Plan {
	count := min(1+int(lasts.Seconds()*roundsPerSecond), nemesis.StepsMax/2)
	drawn := g.Draw(rand.New(rand.NewPCG(seed, 0)), c, count)
	return nemesis.Plan{Format: 1, Seed: seed, Time: lasts, Rounds: drawn}
}

// drawRounds returns the schedule for the option plan=rounds.
func (s setting) drawRounds(given spec.Test) (schedule, error) {
	c := s.RoundChoices()
	if c.Nodes < RoundsNeed || c.Away < 1 {
		return schedule{}, fmt.Errorf("--opt plan=rounds needs a cluster of at least %d nodes; "+
			"change --nodes or the system's options", RoundsNeed)
	}
	c.Interrupts = !s.on.Simulated && !s.on.Addressed
	for _, name := range spec.Names(given.Nemesis) {
		step := (nemesis.Round{}).Step(name)
		switch f, _ := nemesis.Find(s.faults, step.Fault); {
		case name == "partition":
		case f.TakesAway(step.Arg) && (step.Arg == "" || !f.Names):
			c.Crashes = append(c.Crashes, name)
		case traits.Of(name).Has(traits.Membership), f.Erases:
			c.Rejoin = name
		case traits.Of(name).Has(traits.Maintenance):
			c.Tasks = append(c.Tasks, name)
		default:
			return schedule{}, fmt.Errorf("--nemesis %s: rounds choose the nodes themselves, and can use admin, "+
				"member, erase, and faults that keep a node away, such as partition, kill, pause or disk:lose-unsynced", name)
		}
	}
	lasts := s.test.Time
	if given.Time == 0 {
		lasts = roundsTime
	}
	plan := DrawRounds(&rounds.Generator{}, c, s.test.Seed, lasts)
	return following(plan, lasts), plan.Check(s.faults, s.RoundNodes())
}

// withShortWaits returns t with the values that the system's options have in a run with rounds or a dense schedule,
// and reports whether t lacked some. The values fit only each other, so it adds none if they conflict with the user's.
func (j Job) withShortWaits(t spec.Test) (_ spec.Test, changed bool) {
	if len(j.plan.Rounds) == 0 && j.plan.Pace == nil || j.on.Addressed || j.on.Adopted || t.Target != "" {
		return t, false
	}
	t = t.Clone()
	for _, o := range j.system.Options {
		if j.shortWait(o) != "" && t.Options[o.Name] == "" && j.has(j.test, o) == nil {
			t.Options[o.Name], changed = j.shortWait(o), true
		}
	}
	fit := j.system.Config.Check == nil || j.system.Config.Check(spec.Subset(j.system.Options, t.Options)) == nil
	return t, changed && fit
}
