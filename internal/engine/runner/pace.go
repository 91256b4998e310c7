package runner

import (
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// paced returns the generator of the main phase, with the run's limits on time and rate.
func (r *run) paced() generator.Generator {
	together := spec.Subset(spec.RunOptions(), r.Record.Options).Int(spec.TogetherOption)
	return generator.MainInGroups(r.Record.Time, r.Record.Rate, together, r.Workload.Main)
}
