// Package rounds draws lists of rounds, and makes them smaller. It is pure: it has no clock or cluster,
// and knows no system. Package roundrun plays the rounds.
package rounds

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/facts/lineup"
	"github.com/faultline-dev/faultline/nemesis"
)

// Choices say what the rounds of one run may do.
type Choices struct {
	// Nodes is the size of the cluster, and Away the most nodes that it can do without.
	Nodes, Away int
	// FixedLeader is set if no node can replace the leader, so that only followers may stay away.
	FixedLeader bool
	// Crashes lists the faults by which a node can leave instead of a partition, such as "kill".
	Crashes []string
	// Tasks lists the faults that can follow the writes, such as "admin:compact".
	Tasks []string
	// Rejoin is a fault that removes a member and adds it again while all nodes are connected, or "".
	Rejoin string
	// Interrupts lets faults hit nodes while they catch up. Port is the port over which they do, or 0.
	Interrupts bool
	Port       int
	// AtFiles lists the faults that can hit a file operation of a catch-up.
	AtFiles []string
	// Burst is a number of writes after which a node that is away needs a snapshot, or 0.
	Burst int
	// Silence allows partitions that only drop packets.
	Silence bool
}

const (
	// A sequence leads from a fully connected cluster to the next. With the round that connects all, it has
	// at most six rounds, so a finding is short before it is shrunk.
	shortestSequence, longestSequence = 3, 5
	// candidates is the number of random changes among which a round takes the least tried one.
	candidates = 3
	// messages is how many messages of a new connection can be interrupted. Handshakes have fewer.
	messages = 7
	// fileCalls is the same for each kind of file operation.
	fileCalls = 3
	// fewWrites is the most writes of a usual round.
	fewWrites = 4
)

// The chances of the choices. Those that cost seconds, such as a restart, are rare.
const (
	followRareChance = 0.4 // a sequence begins like one that had a rare catch-up
	restartAllChance = 0.06
	fullyAwayChance  = 0.7 // as many nodes as possible are away, so that each connected node counts
	leaderChance     = 0.7
	laggardChance    = 0.7 // one node misses a whole sequence, if others can still come and go
	quietChance      = 0.4 // a sequence has rounds without writes
	lastWritesChance = 0.5
	crashChance      = 0.15
	silenceChance    = 0.15
	interruptChance  = 0.5 // if a node must catch up
	otherSideChance  = 0.2 // the interruption hits a node that has stayed
	halfChance       = 0.25
	taskChance       = 0.25
	burstChance      = 0.1
	readyChance      = 0.5 // in a quiet sequence
	atOnceChance     = 0.04
)

// A Generator draws rounds. It prefers what it has drawn least, and what has led to rare catch-ups.
// The zero value is ready for use.
type Generator struct {
	drawn map[string]int
	kinds []*catchUpKind
}

// Draw returns at least n rounds. After the last one, all nodes are connected.
func (g *Generator) Draw(rng *rand.Rand, c Choices, n int) []nemesis.Round {
	if g.drawn == nil {
		g.drawn = map[string]int{}
	}
	var all []nemesis.Round
	for len(all) < n {
		s := newSequence(g, rng, c)
		s.draw()
		all = append(all, s.rounds...)
	}
	return all
}

// A sequence is being drawn. Its lineup assumes that the first connected node wins each election.
type sequence struct {
	Choices
	generator *Generator
	rng       *rand.Rand
	lineup    lineup.Lineup
	rounds    []nemesis.Round
	// Choices that are made for each round alone would rarely stay the same for long.
	hasLaggard, quiet bool
}

func newSequence(g *Generator, rng *rand.Rand, c Choices) *sequence {
	var nodes []string
	for i := range c.Nodes {
		nodes = append(nodes, strconv.Itoa(i))
	}
	return &sequence{Choices: c, generator: g, rng: rng, lineup: lineup.New(nodes)}
}

func (s *sequence) draw() {
	s.hasLaggard, s.quiet = s.Away > 1 && s.chance(laggardChance), s.chance(quietChance)
	length := shortestSequence + s.rng.IntN(longestSequence-shortestSequence+1)
	switch {
	case len(s.Crashes) > 0 && s.chance(restartAllChance): // it shows what the nodes have on their disks
		s.add(nemesis.Round{Away: s.lineup.Roles(s.lineup.Connected), Fault: s.oneOf(s.Crashes...)})
		length = 1
	case s.chance(followRareChance):
		for _, r := range s.generator.rareStart(s.rng, s.Choices) {
			s.add(r)
		}
		length = min(longestSequence, max(length, len(s.rounds)+2))
	}
	for len(s.rounds) < length {
		s.add(s.next())
	}
	last := nemesis.Round{Writes: 1 + s.rng.IntN(fewWrites)}
	if s.chance(taskChance) {
		last.Then = s.Rejoin
	}
	s.add(last)
}

func (s *sequence) add(r nemesis.Round) {
	s.rounds = append(s.rounds, r)
	s.lineup = s.lineup.Without(s.lineup.Nodes(r.Away))
}

func (s *sequence) next() nemesis.Round {
	r := leastDrawn(s.generator, s.change, s.pattern)
	away := s.lineup.Nodes(r.Away)
	if len(lineup.Except(away, s.lineup.Absent)) > 0 {
		r.Fault = s.crash()
		r.Silent = r.Fault == "" && s.Silence && s.chance(silenceChance)
	}
	behind, staying := lineup.Except(s.lineup.Absent, away), lineup.Except(s.lineup.Connected, away)
	if len(behind) == 0 && r.LastWrites != "" {
		behind = staying[1:]
	}
	if s.Interrupts && len(behind) > 0 && s.chance(interruptChance) {
		r.Interrupt = s.interruption(behind, staying)
	}
	switch {
	case s.quiet && s.chance(readyChance):
		r.End = nemesis.WhenReady
	case s.chance(atOnceChance):
		r.End = nemesis.AtOnce
	case s.Burst > 0 && s.chance(burstChance):
		r.Writes = s.Burst
	default:
		r.Writes = 1 + s.rng.IntN(fewWrites)
	}
	if r.End == "" && len(s.Tasks) > 0 && s.chance(taskChance) {
		r.Then = s.oneOf(s.Tasks...)
	}
	return r
}

// change returns a round in which some node leaves or returns, or the leader loses its followers for a moment.
func (s *sequence) change() (r nemesis.Round) {
	if s.hasLeader() && s.chance(lastWritesChance) {
		r.LastWrites = nemesis.Nobody
		if nemesis.Minority(s.Nodes) > 1 {
			r.LastWrites = s.oneOf(nemesis.Nobody, nemesis.Nobody, nemesis.AMinority)
		}
	}
	away := s.away()
	for r.LastWrites == "" && slices.Equal(s.lineup.Without(away).Absent, s.lineup.Absent) {
		away = s.away()
	}
	r.Away = s.lineup.Roles(away)
	slices.Sort(r.Away)
	return r
}

// hasLeader reports whether the last round has waited for a leader.
func (s *sequence) hasLeader() bool {
	if len(s.rounds) == 0 {
		return true
	}
	last := s.rounds[len(s.rounds)-1]
	return last.Interrupt == nil && last.End != nemesis.AtOnce
}

// away returns a minority. An absent node stays away as often as any follower leaves, since a node must
// miss several leaders to need the rarer kinds of catch-up.
func (s *sequence) away() (nodes []string) {
	size := s.Away
	if s.hasLaggard && len(s.lineup.Absent) > 0 {
		nodes = append(nodes, s.lineup.Absent[0])
	}
	if !s.hasLaggard && !s.chance(fullyAwayChance) {
		size = 1 + s.rng.IntN(s.Away)
	}
	if !s.FixedLeader && s.chance(leaderChance) {
		nodes = append(nodes, s.lineup.Connected[0])
	}
	for len(nodes) < size {
		from := lineup.Except(s.lineup.Absent, nodes)
		if len(from) == 0 || s.rng.IntN(2) == 0 {
			from = lineup.Except(s.lineup.Connected[1:], nodes)
		}
		nodes = append(nodes, s.oneOf(from...))
	}
	return nodes
}

// pattern identifies a change together with the two before it.
func (s *sequence) pattern(next nemesis.Round) string {
	parts := []any{s.Nodes, next.Away, next.LastWrites}
	for _, r := range s.rounds[max(0, len(s.rounds)-2):] {
		parts = append(parts, r.Away, r.LastWrites, r.End, r.Interrupt != nil)
	}
	return fmt.Sprint(parts...)
}

// crash returns one of Crashes, or mostly "" for a partition.
func (s *sequence) crash() string {
	if len(s.Crashes) == 0 || !s.chance(crashChance) {
		return ""
	}
	return s.oneOf(s.Crashes...)
}

func (s *sequence) interruption(behind, staying []string) *nemesis.Interruption {
	draw := s.atMessage
	if len(s.AtFiles) > 0 {
		draw = s.atFile
	}
	i := leastDrawn(s.generator, draw, func(i nemesis.Interruption) string { return i.When.String() })
	i.When.Half = i.When.Message > 0 && s.chance(halfChance)
	i.When.Node = s.lineup.Role(s.oneOf(behind...))
	if len(staying) > 0 && s.chance(otherSideChance) {
		i.When.Node = s.lineup.Role(staying[0])
	}
	return &i
}

func (s *sequence) atMessage() nemesis.Interruption {
	return nemesis.Interruption{Fault: s.crash(), When: nemesis.Trigger{Message: 1 + s.rng.IntN(messages), Port: s.Port}}
}

func (s *sequence) atFile() nemesis.Interruption {
	call := s.oneOf(cluster.CallCreate, cluster.CallWrite, cluster.CallSync, cluster.CallRename)
	when := nemesis.Trigger{After: call, Count: 1 + s.rng.IntN(fileCalls)}
	return nemesis.Interruption{Fault: s.oneOf(s.AtFiles...), When: when}
}

func (s *sequence) chance(p float64) bool { return s.rng.Float64() < p }

func (s *sequence) oneOf(all ...string) string { return all[s.rng.IntN(len(all))] }

// leastDrawn draws some candidates, and returns the one whose name was chosen least often.
func leastDrawn[T any](g *Generator, draw func() T, name func(T) string) T {
	best := draw()
	for range candidates - 1 {
		if other := draw(); g.drawn[name(other)] < g.drawn[name(best)] {
			best = other
		}
	}
	g.drawn[name(best)]++
	return best
}
