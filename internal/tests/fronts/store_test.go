// Package fronts_test checks that faultline is right about stores that it knows only from a system
// file. Each store is the bundled Raft store behind a front, whose habits a seed draws. So the tests
// know the truth: a store is correct unless a bug was planted in it.
//
// No correct store may be invalid or end with an error, and at most 5 % may be unknown. No store with a bug may be
// valid if the same run of the built-in system shows that bug. If a real store has a new habit, add it to package
// habits.
package fronts_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
)

// store is a front, together with the run that tests it.
type store struct {
	habits.Habits

	name     string
	seed     uint64
	nodes    int
	workload string
	// faults is the flag --nemesis. Without it, faultline chooses the faults.
	faults string
	// rounds is true for partitions in rounds.
	rounds bool
	// plan is a schedule that replaces faults.
	plan string
	// keys is the flag --keys, if the default would hide a bug.
	keys int
	// busy is true if a bug needs many requests at the same moment.
	busy bool
}

const (
	// runTime has room for two faults of each kind, also if nodes start slowly after a kill.
	runTime = 8 * time.Second
	// rate gives each kind of operation enough successes, even if four of five nodes refuse. Several
	// such runs still fit on two processors.
	rate = 150
	// With busyClients and busyRate, a leader gets several writes in the 0.3 s after it was cut off,
	// although each of its clients hangs at its first read.
	busyClients = "30"
	busyRate    = 500
)

// test returns the store's run, for the named system.
func (s store) test(system string) faultline.Test {
	test := faultline.Test{
		System: system, On: "local", Nodes: s.nodes, Seed: s.seed,
		Workload: s.workload, Keys: s.keys, Rate: rate,
		Nemesis: s.faults, Plan: s.plan,
		Options: map[string]string{},
	}
	if s.plan == "" {
		test.Time = runTime
	}
	if s.busy {
		test.Concurrency = busyClients
		test.Rate = busyRate
	}
	if s.RejoinsErased { // a minority without data and a node that lags could form an old majority
		test.Options["member.on"] = "one"
	}
	if s.rounds {
		test.Options["plan"] = "rounds"
	}
	if s.isEventual() || s.Redelivers && s.workload == "queue" {
		test.Options["level"] = "promised"
	}
	return test
}

// names reports whether the run asks for a fault by its name.
func (s store) names(fault string) bool {
	return slices.Contains(strings.Split(s.faults, ","), fault)
}

// plain reports whether the run has the default faults, which are partitions and kills.
func (s store) plain() bool {
	return s.faults == "" && s.plan == "" && !s.rounds
}

func (s store) hasPartitions() bool {
	return s.nodes > 1 && (s.plain() || s.rounds || s.names("partition"))
}

func (s store) hasKills() bool {
	return !s.NoDisk && (s.plain() || s.names("kill"))
}

// untestable reports whether the right verdict is unknown, because the partitions cut no data, or a node stays evicted.
func (s store) untestable() bool {
	return s.Advertises && s.hasPartitions() || s.EvictedFor == habits.UntilRestart
}

// isEventual reports whether the store promises only eventual consistency.
func (s store) isEventual() bool { return s.ReplaysFor > 0 || s.ShowsAfter > 0 }

// hidesCopies reports whether nothing shows the followers' own copies of the data.
func (s store) hidesCopies() bool {
	return s.Followers == habits.Forward && !s.LocalRead && !s.Digest
}

// String describes the store for the report of a failure.
func (s store) String() string {
	command := s.test(systemFileName).Command("faultline")
	return fmt.Sprintf("habits: %v\nrun: %s\n%s:\n%s", s.Habits, command, systemFileName, s.systemFile())
}
