package rounds

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/faultline-dev/faultline/internal/facts/lineup"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// startsKept is how many ways to each kind of catch-up a generator remembers.
const startsKept = 16

// A catchUpKind is a way in which a node has caught up, together with the ways in which it and its leader
// had last caught up before. Damage that one catch-up leaves on a disk shows only in a later one.
type catchUpKind struct {
	name  string
	nodes int
	count int
	// starts are beginnings of sequences that have ended with such a catch-up.
	starts [][]nemesis.Round
}

// Learn notes which catch-ups the planned rounds of a run have led to.
func (g *Generator) Learn(planned []nemesis.Round, played []rundir.Round) {
	first, last := 0, map[string]string{}
	for i, r := range played[:min(len(played), len(planned))] {
		for _, c := range r.CatchUps {
			name := fmt.Sprintf("%s after %q, from %q", c.Path, last[c.Node], last[r.Leader])
			g.kind(name, len(r.Connected)+len(r.Away)).add(planned[first : i+1])
			last[c.Node] = c.Path
		}
		if len(r.Away) == 0 {
			first = i + 1
		}
	}
}

func (g *Generator) kind(name string, nodes int) *catchUpKind {
	for _, k := range g.kinds {
		if k.name == name && k.nodes == nodes {
			return k
		}
	}
	k := &catchUpKind{name: name, nodes: nodes}
	g.kinds = append(g.kinds, k)
	return k
}

func (k *catchUpKind) add(start []nemesis.Round) {
	k.count++
	if len(start) < longestSequence { // otherwise nothing could follow it
		k.starts = append(k.starts[max(0, len(k.starts)-startsKept+1):], slices.Clone(start))
	}
}

// rareStart returns rounds that have led to a catch-up, or nil. The rarer a kind is, the more likely it is.
func (g *Generator) rareStart(rng *rand.Rand, c Choices) (chosen []nemesis.Round) {
	sum := 0.0
	for _, k := range g.kinds {
		if k.nodes != c.Nodes || len(k.starts) == 0 {
			continue
		}
		start := k.starts[rng.IntN(len(k.starts))]
		if slices.ContainsFunc(start, c.forbids) {
			continue
		}
		weight := 1 / float64(k.count)
		sum += weight
		if rng.Float64()*sum <= weight {
			chosen = start
		}
	}
	return chosen
}

// forbids reports whether a round, which another run has played, has something that the choices lack.
func (c Choices) forbids(r nemesis.Round) bool {
	lacks := func(faults []string, fault string) bool { return fault != "" && !slices.Contains(faults, fault) }
	switch i := r.Interrupt; {
	case len(r.Away) > c.Away, r.Silent && !c.Silence, r.Writes > max(fewWrites, c.Burst):
		return true
	case lacks(c.Crashes, r.Fault), lacks(c.Tasks, r.Then), c.FixedLeader && slices.Contains(r.Away, lineup.Leader):
		return true
	case i == nil:
		return false
	case i.When.Message == 0:
		return lacks(c.AtFiles, i.Fault)
	default:
		return !c.Interrupts || lacks(c.Crashes, i.Fault)
	}
}
