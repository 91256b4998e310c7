package shards

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// Options configure Run.
type Options struct {
	// Seeds contains the seeds of all shards together.
	Seeds faultline.SeedRange
	// Shard selects the seeds to run. The zero value selects all.
	Shard Shard
	// KeepGoing makes Run continue after a run has failed.
	KeepGoing bool
	// Update, if set, is called after each run. sum contains the totals so far.
	Update func(sum *Sweep, run faultline.Run, r Result, err error)
}

// Run performs a test with each seed of a shard, and sums up the results. It returns an error only
// if the first run cannot be performed. Later errors are listed in Sweep.Failed.
func Run(ctx context.Context, lab faultline.Lab, t faultline.Test, o Options) (*Sweep, error) {
	start, shard := time.Now(), cmp.Or(o.Shard, Shard{Index: 1, Total: 1})
	seeds := o.Seeds.Shard(shard.Index, shard.Total)
	t = t.WithSeed(seeds.First)
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	s := NewSweep(job.WithoutSecrets(parts, t), o.Seeds, shard)
	for run, err := range lab.Sweep(ctx, t, seeds) {
		if s.Seeds == 0 {
			if run.Test.On == "" { // the test itself is wrong
				return nil, err
			}
			s.Test.System, s.Test.On = run.Test.System, run.Test.On // but not the workload, which can depend on the seed
		}
		permanent := err != nil && (run.Folder == "" || run.Simulated > 0) // the next run would fail, too
		if permanent && s.Seeds == 0 {
			return nil, fmt.Errorf("seed %d: %w", run.Test.Seed, err)
		}
		r, failed := s.Add(run, err)
		if o.Update != nil {
			o.Update(s, run, r, err)
		}
		if permanent || failed && !o.KeepGoing {
			break
		}
	}
	if s.Seeds == 0 { // merge recognizes a shard by its test, even if no run has ended
		full, err := lab.Resolve(t)
		if err != nil {
			return nil, err
		}
		s.Test.System, s.Test.On = full.System, full.On
	}
	s.Interrupted, s.Duration = ctx.Err() != nil, time.Since(start)
	return s, nil
}
