package nemesis

import (
	"cmp"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

// This file says which partitions a dense schedule has. dense_run.go plays them.

// A Pace makes a schedule dense: each partition ends as soon as the system has reacted to it, and the next one begins
// as soon as the system has recovered. The executed schedule has the times at which that happened, and no Pace.
type Pace struct {
	// Failover and Lease are those of the Request.
	Failover, Lease time.Duration
	// Resets is set if the environment can reset connections.
	Resets bool
	// Longest is how long the run may last if Plan.Time is too short for LeastPartitions and LeastChanges.
	Longest time.Duration
}

// A dense schedule goes on until it has had this many partitions, and this many changes of the leader.
const (
	LeastPartitions = 10
	LeastChanges    = 5
)

// A move is one partition of a dense schedule.
type move struct {
	variant string
	// atLeader is set if the other nodes must replace the leader. Otherwise the leader keeps a majority.
	atLeader bool
	// isSilent drops packets instead of resetting connections, so that a node goes on for a while without noticing.
	isSilent bool
	// isDeaf lets a node send, but not receive, for long enough that it repeats its requests.
	isDeaf bool
	// isLong outlasts a lease.
	isLong bool
	// isFollowed is set if the next partition begins at once, before the node has caught up.
	isFollowed bool
	// isAgain cuts off the node of the previous partition.
	isAgain bool
}

// movesFor returns the groups of moves that a cluster gets in turn. They have LeastPartitions and LeastChanges.
func movesFor(nodes int) [][]move {
	groups := [][]move{
		{{variant: "leader", atLeader: true, isSilent: true}},
		{
			{variant: "one", isSilent: true, isLong: true, isFollowed: true},
			{variant: "one", isAgain: true, isFollowed: true}, // without a reset, TCP would now stay silent for seconds
			{variant: "leader", atLeader: true},
		},
		{{variant: "leader", atLeader: true, isLong: true, isFollowed: true}, {variant: "leader", atLeader: true}},
		{{variant: "one-way", atLeader: true, isSilent: true}},
		{{variant: "one-way", isSilent: true, isDeaf: true}},
		{{variant: "one", isSilent: true}},
		{{variant: "bridge"}},
	}
	if Minority(nodes) > 1 {
		groups = append(groups, []move{{variant: "majority"}}, []move{{variant: "majorities-ring"}})
	}
	return groups
}

// chase returns moves that cut off each new leader at once, so that nodes return with the entries of ever older terms.
func chase() []move {
	followed := move{variant: "leader", atLeader: true, isFollowed: true}
	return []move{followed, followed, followed, followed, {variant: "leader", atLeader: true}}
}

// denseStream is the second PCG seed for the choices of a dense schedule.
const denseStream = 0x64656e7365

// moves returns an endless series of moves, each with its step. The first two groups, in which nodes serve without
// knowing that they are cut off, are not shuffled at first, so that even a short run has them.
func (p Pace) moves(seed uint64, nodes int) iter.Seq2[move, Step] {
	const fixed = 2
	return func(yield func(move, Step) bool) {
		rng := rand.New(rand.NewPCG(seed, denseStream))
		for count := 0; ; {
			groups := movesFor(nodes)
			if count > 0 { // only a system with quick elections has time for these
				groups = slices.Insert(groups, 0, chase())
			}
			rest := groups[fixed:]
			rng.Shuffle(len(rest), func(a, b int) { rest[a], rest[b] = rest[b], rest[a] })
			for _, m := range slices.Concat(groups...) {
				count++
				s := Step{ID: fmt.Sprint("partition-", count), Fault: "partition", Arg: m.variant, Seed: rng.Uint64() >> 11}
				if p.Resets && !m.isSilent {
					s.Opts = map[string]string{"connections": "reset"}
				}
				if m.isDeaf {
					s.Opts = map[string]string{"way": "in"}
				}
				if !yield(m, s) {
					return
				}
			}
		}
	}
}

const (
	// briefly is how long a partition lasts once the system has reacted. Clients perform some hundred operations meanwhile.
	briefly = 300 * time.Millisecond
	// usualFailover stands in for the fail-over of a system that does not tell its duration.
	usualFailover = time.Second
)

// stay returns how long a partition lasts once the system has reacted. A server may take most of a second to notice
// that a lease has ended, and another client must then get the lock.
func (p Pace) stay(m move) time.Duration {
	switch {
	case m.isLong:
		return max(2*briefly, p.Lease+min(p.Lease/2, time.Second))
	case m.isDeaf:
		return 2 * briefly
	}
	return briefly
}

func (p Pace) failover() time.Duration { return cmp.Or(p.Failover, usualFailover) }

// DensePlan returns a dense schedule of partitions. Its steps are those of a system that needs exactly the time of a
// fail-over for each election. Run ignores them, but an edited schedule has only these.
func DensePlan(seed uint64, lasts time.Duration, nodes int, pace Pace) Plan {
	p := Plan{Format: 1, Seed: seed, Time: lasts, Pace: &pace}
	at, last := quietStart(lasts), lasts-quietEnd(lasts)
	for m, s := range pace.moves(seed, nodes) {
		s.At, s.For = round(at), pace.stay(m)
		if m.atLeader {
			s.For += pace.failover()
		}
		s.For = round(min(s.For, last-at))
		if s.For <= 0 || len(p.Steps) == StepsMax {
			break
		}
		p.Steps = append(p.Steps, s)
		at += s.For + briefly
	}
	return p
}
