// Package rounds draws lists of rounds, and makes them smaller. It is pure: it has no clock or cluster,
// and knows no system. Package roundrun plays the rounds.
//
// The generator knows no bug, but it was designed with those of ZooKeeper in view.
package rounds

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/lineup"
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
	// Rejoin is a fault after which a node must join or catch up again. It needs all nodes connected, and may be "".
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

// leaderChance is how often the leader is among the nodes that leave. Every other choice is a fair coin, or uniform
// among its values. On ten planted bugs of Raft (TestRoundsShowPlantedBugs), 0.5 did as well and 0.25 worse. The
// higher value gives more changes of the leader.
const leaderChance = 0.75

// A Generator draws rounds. It prefers what it has drawn least, and what has led to rare lines in the nodes' logs.
// The zero value is ready for use.
type Generator struct {
	drawn  map[string]int
	events []*event
	byKey  map[eventKey]*event
	// cutsPlayed counts the topologies that were played, by the number of nodes.
	cutsPlayed map[int]int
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
	// A coin decides whether the sequence has each of these, and another whether a round uses it. If only
	// rounds decided, nearly every sequence would have all of them, and one can hide what another would show.
	laggard, quiet, crashes, silences, bursts, tasks, halves, minorities bool
}

func newSequence(g *Generator, rng *rand.Rand, c Choices) *sequence {
	var nodes []string
	for i := range c.Nodes {
		nodes = append(nodes, strconv.Itoa(i))
	}
	c.Away = min(c.Away, c.Nodes-1)
	s := &sequence{Choices: c, generator: g, rng: rng, lineup: lineup.New(nodes)}
	s.laggard = c.Away > 1 && s.coin() // one node misses the whole sequence, while others come and go
	s.quiet, s.tasks, s.halves, s.minorities = s.coin(), s.coin(), s.coin(), s.coin()
	s.crashes, s.silences, s.bursts = len(c.Crashes) > 0 && s.coin(), c.Silence && s.coin(), c.Burst > 0 && s.coin()
	return s
}

func (s *sequence) draw() {
	lengths := longestSequence - shortestSequence + 1
	length := shortestSequence + s.rng.IntN(lengths)
	switch {
	case s.crashes && s.rng.IntN(lengths+1) == 0: // as often as each length; it shows what the nodes have on their disks
		s.add(nemesis.Round{Away: s.lineup.Roles(s.lineup.Connected), Fault: s.oneOf(s.Crashes...)})
		length = 1
	case s.coin():
		for _, r := range s.generator.rareStart(s.rng, s.Choices) {
			s.add(r)
		}
		length = min(longestSequence, max(length, len(s.rounds)+2))
	}
	for len(s.rounds) < length {
		s.add(s.next())
	}
	last := nemesis.Round{Writes: 1 + s.rng.IntN(fewWrites)}
	if s.tasks && s.coin() {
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
		r.Silent = r.Fault == "" && s.silences && s.coin()
	}
	behind, staying := lineup.Except(s.lineup.Absent, away), lineup.Except(s.lineup.Connected, away)
	if len(behind) == 0 && r.LastWrites != "" {
		behind = staying[1:]
	}
	if s.Interrupts && len(behind) > 0 && s.coin() {
		r.Interrupt = s.interruption(behind, staying)
	}
	if s.quiet {
		r.End = s.oneOf("", nemesis.WhenReady, nemesis.AtOnce)
	}
	if r.End != "" {
		return r
	}
	r.Writes = 1 + s.rng.IntN(fewWrites)
	if s.bursts && s.coin() {
		r.Writes = s.Burst
	}
	if r.Interrupt == nil && len(s.Tasks) > 0 && s.tasks && s.coin() {
		r.Then = s.oneOf(s.Tasks...)
	}
	return r
}

// change returns a round in which some node leaves or returns, or the leader loses its followers for a moment.
// If the choices allow none of that, the same nodes stay away.
func (s *sequence) change() (r nemesis.Round) {
	r.LastWrites = nemesis.Nobody
	if nemesis.Minority(s.Nodes) > 1 && s.minorities && s.coin() {
		r.LastWrites = nemesis.AMinority
	}
	if !s.hasLeader() || r.LastWriters(s.Nodes) >= len(s.lineup.Connected) || s.coin() {
		r.LastWrites = ""
	}
	const tries = 20
	away := s.away()
	for try := 1; try < tries && r.LastWrites == "" && slices.Equal(s.lineup.Without(away).Absent, s.lineup.Absent); try++ {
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

// away returns nodes that the cluster can do without. An absent node stays away as often as any follower leaves,
// since a node must miss several leaders to need the rarer kinds of catch-up.
func (s *sequence) away() (nodes []string) {
	size := s.Away
	switch {
	case size <= 0:
		return nil
	case !s.laggard:
		size = 1 + s.rng.IntN(size)
	case len(s.lineup.Absent) > 0:
		nodes = append(nodes, s.lineup.Absent[0])
	}
	if !s.FixedLeader && s.rng.Float64() < leaderChance {
		nodes = append(nodes, s.lineup.Connected[0])
	}
	for len(nodes) < size {
		from, followers := lineup.Except(s.lineup.Absent, nodes), lineup.Except(s.lineup.Connected[1:], nodes)
		if len(from) == 0 || len(followers) > 0 && s.coin() {
			from = followers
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

// crash returns one of Crashes, or "" for a partition.
func (s *sequence) crash() string {
	if !s.crashes || s.coin() {
		return ""
	}
	return s.oneOf(s.Crashes...)
}

func (s *sequence) interruption(behind, staying []string) *nemesis.Interruption {
	draw := s.atMessage
	if len(s.AtFiles) > 0 && s.coin() {
		draw = s.atFile
	}
	i := leastDrawn(s.generator, draw, func(i nemesis.Interruption) string { return i.When.String() })
	i.When.Half = i.When.Message > 0 && s.halves && s.coin()
	sides := slices.Concat(behind, staying[:min(1, len(staying))]) // those that catch up, and their likely source
	i.When.Node = s.lineup.Role(s.oneOf(sides...))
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

func (s *sequence) coin() bool { return s.rng.IntN(2) == 0 }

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
