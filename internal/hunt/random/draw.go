package random

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// drawsMax limits the attempts to draw one test.
const drawsMax = 20

// drawn is the next run of a hunt.
type drawn struct {
	job    job.Job
	shape  string
	group  string // see group.key
	number int
	faults []string // those that an opening run is to try
}

// A choice is what a hunt decides about a run before its details.
type choice struct {
	shape shape
	group group
	weak  bool // it also gives weaker promises their turns
	broad bool // it has all workloads and all maintenance, and a cluster unless it tests syncs
}

// draw returns a random job of a row. It chooses among several. The first one of a row leaves nothing out.
func (s *Tests) draw(rng *rand.Rand, k *Knowledge, r row, first bool) (_ drawn, err error) {
	for try := range drawsMax {
		c := choice{shape: r.shape, group: r.group, broad: first}
		if try >= drawsMax/2 { // the user's settings may rule that shape out
			c.shape = shapeNamed(scattered)
		}
		c.weak = !first && !c.shape.stored && rng.IntN(weakOneIn) == 0
		var jobs []job.Job
		for range candidates {
			var j job.Job
			if j, err = s.candidate(rng, c, k); err == nil {
				jobs = append(jobs, j)
			}
		}
		if jobs == nil {
			continue
		}
		j := k.pick(rng, jobs, c.group)
		if k.counted > 0 && c.shape.stored { // it costs some time, but aimed crashes need the crash points
			j = j.Counting()
		}
		return drawn{job: j, shape: r.shape.name, group: c.group.key()}, nil
	}
	return drawn{}, fmt.Errorf("found no test that can run: %w", err)
}

// pick returns one of the candidates. It has enough operations for a verdict, if any of them has.
func (k *Knowledge) pick(rng *rand.Rand, jobs []job.Job, g group) job.Job {
	for {
		j := weighted(rng, jobs, func(j job.Job) float64 { return k.appeal(j, g) })
		jobs = slices.DeleteFunc(jobs, func(o job.Job) bool { return o.Test().Seed == j.Test().Seed })
		if len(jobs) == 0 || !sparse(j) {
			return j
		}
	}
}

// appeal returns the weight of a candidate. It is low for the causes of what was found already, for choices
// with which runs were unknown, and for settings that do not withstand its faults.
func (k *Knowledge) appeal(j job.Job, g group) float64 {
	own := features(j)
	penalty := unknownPenalty*k.doubt(j.Given(), own) + k.suspicion(own)
	if g.faults() == "" && fragile(j) { // a workload with its own faults checks what still holds under them
		penalty += fragilePenalty
	}
	return math.Exp(-penalty)
}

// candidate returns a job with a random size, settings and schedule.
func (s *Tests) candidate(rng *rand.Rand, c choice, k *Knowledge) (job.Job, error) {
	if c.group.faults() == powerCut && s.faults == nil && !c.shape.stored { // only crashes test it
		c.shape = shapeNamed(crashes)
	}
	j, err := s.withoutFaults(rng, c, k)
	if err != nil {
		return j, err
	}
	x := c.shape
	p, err := s.planner(rng, j, c.group, x, k)
	if err != nil {
		return j, err
	}
	if p.t.Nodes < x.nodes[0] {
		return j, fmt.Errorf("the fault pattern %s needs %d nodes", x.name, x.nodes[0])
	}
	share := oneOf(rng, maintenanceShares()...)
	if c.broad {
		share = 1
	}
	switch {
	case x.sprint:
	case slices.Contains(p.own, powerCut): // its servers are busy with their own maintenance from one crash to the next
	case x.name == members, x.name == churn, x.name == erased: // a task would fail at a node that has left
	case x.stored:
		p.background(p.victim, share)
	default:
		p.background("", share)
	}
	if !x.sprint {
		x.plan(p, k)
	}
	t, err := p.test()
	if err != nil {
		return j, err
	}
	t.Seed = 1 + rng.Uint64N(seeds.Limit-1)
	if j, err = job.Resolve(s.parts, t); err != nil || s.faults != nil {
		return j, err
	}
	return j, j.Unsurvived()
}

// withoutFaults returns a job with a mode, settings and a size.
func (s *Tests) withoutFaults(rng *rand.Rand, c choice, k *Knowledge) (job.Job, error) {
	least := c.shape.nodes[0]
	needsCluster := traits.OfWorkload(c.group[0].workload.Name).ComparesReplicas || c.broad && !c.shape.disks
	if needsCluster && c.group.allowing(replicated) != nil {
		least = max(least, replicated)
	}
	c.group = c.group.preferring(func(_ use, m mode) bool { return m.most >= least })
	rate, _ := strconv.ParseFloat(oneOf(rng, c.shape.rates...), 64) // all are numbers
	// A blackout loses only the last writes, so its first run has the workloads in which these stay visible.
	slow := c.broad && c.shape.disks || !c.broad && rng.IntN(slowOneIn) == 0 || k.swamped()
	if slow && rate > 0 && s.base.Rate == 0 {
		c.group = c.group.atMost(rng, int(rate/rateEach), c.shape.stored, k.turns)
	}
	if most := s.speed.Workloads(len(c.group)); most < len(c.group) {
		c.group = c.group.atMost(rng, most, c.shape.stored, k.turns)
	}
	t, g := s.testOf(rng, c.group, c.weak, k.turns)
	c.group = g
	if rate > 0 && len(g) > 1 {
		rate = max(rate, float64(len(g)*rateEach))
	}
	t.Seed = 1 + rng.Uint64N(seeds.Limit-1)
	s.settings(rng, c, k, t.Options)
	s.workAround(g, k, t.Options)
	nodes := least
	if !c.broad {
		nodes = max(least, oneOf(rng, c.shape.nodes...))
	}
	if t.Nodes == 0 {
		t.Nodes = spec.FitNodes(s.system, t.Options, nodes)
	}
	sizes := c.shape.sizes()
	sizes["rate"] = []string{fmt.Sprint(rate)}
	if len(g) > 1 {
		sizes["concurrency"] = []string{s.clientsFor(t.Nodes)}
	}
	for _, f := range t.Fields() {
		if f.String() == "" && sizes[f.Name] != nil && t.Client == "" {
			_ = f.Set(oneOf(rng, sizes[f.Name]...)) // all are valid
		}
	}
	if t.Rate > 0 && t.Client == "" {
		// Single operations of a fast server would too rarely overlap for a verdict.
		setDefault(t.Options, spec.TogetherOption, together)
	}
	t = s.fitted(t)
	j, err := job.Resolve(s.parts, t)
	if err != nil && s.base.Nodes == 0 { // the workload's own defaults may limit the nodes
		t.Nodes = 0
		j, err = job.Resolve(s.parts, t)
	}
	return j, err
}

func oneOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// weighted returns an element with a probability that is proportional to its weight.
func weighted[T any](rng *rand.Rand, all []T, weight func(T) float64) (chosen T) {
	sum := 0.0
	for _, x := range all {
		w := weight(x)
		if sum += w; w > 0 && rng.Float64()*sum <= w {
			chosen = x
		}
	}
	return chosen
}
