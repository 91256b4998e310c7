package nemesis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// randomStream is the second PCG seed. It gives RandomPlan its own random sequence.
const randomStream = 0x72616e646f6d

// RandomPlan creates a schedule in which the requested faults start at random times, with random
// arguments and durations. They may overlap. On average, one fault starts per second. A schedule
// has at least one fault. The first and the last tenth of the run have no faults. The same request
// always gives the same schedule.
func RandomPlan(r Request) (Plan, error) {
	p := Plan{Format: 1, Seed: r.Seed, Time: r.Time}
	if len(r.Specs) == 0 {
		return p, nil
	}
	if r.Time <= 0 {
		return p, fmt.Errorf("a run of %v is too short for faults; use a longer --time", r.Time)
	}
	rng := rand.New(rand.NewPCG(r.Seed, randomStream))
	starts := min(StepsMax, 1+rng.IntN(1+2*int(r.Time/time.Second)))
	longest := r.Time / 2
	switch {
	case r.Vary && rng.IntN(2) == 0: // many short faults, each before the system has recovered from the last one
		starts, longest = min(StepsMax, starts+int(2*r.Time/time.Second)), min(longest, time.Second)
	case r.Vary: // few faults, so that the system also has time to work
		starts = int(math.Pow(float64(1+starts), rng.Float64()))
	}
	for i := range starts {
		s := r.Specs[rng.IntN(len(r.Specs))]
		f, err := Find(r.Faults, s.Fault)
		if err != nil {
			return p, err
		}
		step := Step{Fault: s.Fault, Arg: s.Arg, Opts: maps.Clone(s.Options), Seed: rng.Uint64() >> 11, ID: fmt.Sprintf("%s-%d", s.Fault, i+1)}
		delete(step.Opts, "interval")
		delete(step.Opts, "for")
		if words := f.possible(r.Nodes, r.Leader, s.Options); step.Arg == "" && len(words) > 0 {
			step.Arg = words[rng.IntN(len(words))]
		}
		first, last := r.Time/10, r.Time-r.Time/10
		lasts := r.Time/20 + time.Duration(rng.Int64N(int64(longest)))
		lasts = min(max(lasts, f.Least), last-first)
		step.At = round(first + time.Duration(rng.Int64N(int64(last-first-lasts)+1)))
		step.For = round(lasts)
		if r.Vary {
			r.vary(f, &step, p.Steps, rng)
		}
		p.Steps = append(p.Steps, step)
	}
	slices.SortStableFunc(p.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return p, nil
}

// vary randomizes a step's options and duration. It may also make the step start together with an
// earlier step, or right after a cluster event such as an election.
func (r Request) vary(f Fault, step *Step, earlier []Step, rng *rand.Rand) {
	for _, o := range f.Options {
		if _, given := r.Given[f.Name+"."+o.Name]; !given && len(o.Vary) > 0 && rng.IntN(2) == 0 {
			old := step.Opts[o.Name]
			if step.Opts[o.Name] = o.Random(rng); !r.Leader && step.Spec().NeedsLeader() {
				step.Opts[o.Name] = old
			}
		}
	}
	if rng.IntN(2) == 0 {
		shortest := float64(10 * time.Millisecond)
		step.For = round(max(f.Least, time.Duration(shortest*math.Pow(float64(step.For)/shortest, rng.Float64()))))
	}
	if len(earlier) > 0 && rng.IntN(4) == 0 {
		step.At = min(earlier[rng.IntN(len(earlier))].At, r.Time-r.Time/10-step.For)
	}
	if all := cluster.AllMoments(); rng.IntN(3) == 0 {
		step.After = all[rng.IntN(len(all))]
	}
}

// Possible returns the arguments that the fault accepts with this number of nodes. The parameter
// `leader` tells whether the system can report its leader.
func (f Fault) Possible(nodes int, leader bool) []string { return f.possible(nodes, leader, nil) }

// possible is like Possible, but for a fault with options.
func (f Fault) possible(nodes int, leader bool, o options.Values) []string {
	var words []string
	for _, a := range f.Args {
		if !leader && (Spec{Arg: a.Name}).NeedsLeader() {
			continue
		}
		if (f.Check == nil || f.Check(a.Name, nodes) == nil) && f.refuses(a.Name, nodes, o) == nil {
			words = append(words, a.Name)
		}
	}
	return words
}
