package runner

import (
	"time"

	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
)

// A live run waits long for nodes to respond and to catch up. A search would wait that long in each bad crash
// state. So it tries states in haste, and only the stored run that decides on a finding has the full patience.
const (
	// Reads are repeated for rereadTime, and for rereadFactor times as long as the nodes took to start.
	rereadTime   = 250 * time.Millisecond
	rereadFactor = 2
)

// hurry makes the run of a crash state give up early.
func (r *run) hurry() {
	r.starts.hasty = true
	final := r.Workload.Final
	r.Workload.Final = func(keys []string) generator.Generator {
		return &impatient{g: final(keys), patience: rereadTime + rereadFactor*r.starts.took, gaveUp: &r.starts.gaveUp}
	}
}

// impatient ends its generator when that wants to pause beyond its patience. It changes in place.
type impatient struct {
	g             generator.Generator
	patience, end time.Duration
	over          bool
	gaveUp        *bool // set together with over, and never cleared
}

// Next implements generator.Generator.
func (i *impatient) Next(c generator.Context) (step generator.Step, _ generator.Generator) {
	if i.end == 0 {
		i.end = c.Now + i.patience
	}
	if !i.over {
		step, i.g = i.g.Next(c)
		i.over = step.Kind == generator.Do && step.At > max(c.Now, i.end)
	}
	if i.over {
		*i.gaveUp = true
		return generator.Step{}, i
	}
	return step, i
}

// Update implements generator.Generator.
func (i *impatient) Update(c generator.Context, e history.Event) generator.Generator {
	i.g = i.g.Update(c, e)
	return i
}
