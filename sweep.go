package faultline

import (
	"context"
	"iter"
	"runtime"
	"sync"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
)

// Seeds runs a test with each seed from first to last. See Sweep.
func (l Lab) Seeds(ctx context.Context, t Test, first, last uint64) iter.Seq2[Run, error] {
	return l.Sweep(ctx, t, SeedRange{First: first, Last: last})
}

// Sweep runs a test with each seed of a range. Simulated runs use all processors and are kept in
// memory. The first 100 simulated runs with an anomaly are repeated and stored in folders. Runs on
// real nodes take place one after another.
func (l Lab) Sweep(ctx context.Context, t Test, seeds SeedRange) iter.Seq2[Run, error] {
	return func(yield func(Run, error) bool) {
		l, t := l.knowingImage(ctx, t), l.withExactRelease(ctx, t)
		l.caches = &cacheprobe.Memory{}
		first, err := l.Prepare(t.WithSeed(seeds.First))
		if err == nil {
			first, _, err = l.examine(ctx, first)
		}
		if err != nil {
			yield(Run{}, err) // the error does not depend on the seed
			return
		}
		l.examined = first.job.Examined().WithoutAnomalies() // these count only for the first seed
		prepare := func(seed uint64) (Job, error) {
			if seed == seeds.First {
				return first, nil
			}
			t := first.job.Given() // it has the measured fail-over
			return l.Prepare(t.WithSeed(seed))
		}
		if first.job.Environment().Simulated {
			l.simulate(ctx, prepare, seeds, yield)
			return
		}
		if first.job.Reuses() && l.Keep == nil {
			l.Keep = &Keeper{}
			defer func() { _ = l.Keep.Close(context.WithoutCancel(ctx)) }()
		}
		for seed := range seeds.all() {
			if ctx.Err() != nil {
				return
			}
			var run Run
			j, err := prepare(seed)
			if err == nil {
				run, err = l.runAsPlanned(ctx, j)
			}
			if !yield(run, err) {
				return
			}
		}
	}
}

// simulate performs simulated runs concurrently and yields them in the order of their seeds.
func (l Lab) simulate(ctx context.Context, prepare func(seed uint64) (Job, error), seeds SeedRange, yield func(Run, error) bool) {
	type outcome struct {
		job Job
		run Run
		err error
	}
	const ahead = 4 // results buffered per CPU while an earlier seed is still running
	const maxStored = 100
	stored := 0
	processors := runtime.GOMAXPROCS(0)
	outcomes, free := make(chan chan outcome, ahead*processors), make(chan struct{}, processors)
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	wg.Go(func() {
		defer close(outcomes)
		for seed := range seeds.all() {
			if ctx.Err() != nil {
				return
			}
			out := make(chan outcome, 1)
			free <- struct{}{}
			wg.Go(func() {
				var o outcome
				if o.job, o.err = prepare(seed); o.err == nil {
					tried, err := l.session().Try(ctx, o.job.job)
					o.run, o.err = newRun(o.job.job, tried), err
				}
				<-free
				out <- o
			})
			select {
			case outcomes <- out:
			case <-ctx.Done():
			}
		}
	})
	for out := range outcomes {
		o := <-out
		if ctx.Err() != nil {
			return // the run was interrupted
		}
		if o.err == nil && o.run.Verdict == checker.Invalid && !o.run.Explained && stored < maxStored {
			stored++
			o.run, o.err = l.Perform(context.WithoutCancel(ctx), o.job) // an interruption must not hide the anomaly
		}
		if !yield(o.run, o.err) {
			return
		}
	}
}
