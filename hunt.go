package faultline

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/live"
)

// Hunting contains the limits of a hunt: For, Findings, Parallel, Shard, Resume, Replays, Shrink,
// Against, Known, IgnoreKnownBugs, Stage and Only. Zero values mean the defaults.
type Hunting = hunt.Options

// Hunt is the outcome of Lab.Hunt: its Verdict, Conclusion, Findings, Limitations, Runs, Paths and Points.
type Hunt = hunt.Summary

// Hunt searches a system for bugs. Each run chooses everything that t leaves open: the workload, settings,
// sizes, maintenance and faults. t.Nemesis limits the faults to those that it names. Anomalies that the
// system documents are not findings. Hunt stores its results in a new folder in l.Folder.
//
// If ctx is canceled, Hunt returns what it has found so far.
func (l Lab) Hunt(ctx context.Context, t Test, limits Hunting) (Hunt, error) {
	t, err := job.WithLevelAsOption(l.parts(), spec.WithSomeSeed(t))
	if err != nil {
		return Hunt{}, err
	}
	t = job.WithoutSecrets(l.parts(), t) // the hunt's journal stores the test
	l, t = l.knowingImage(ctx, t), l.withExactRelease(ctx, t)
	l.caches = &cacheprobe.Memory{}
	in := func(runs string) Lab {
		own := l
		own.Folder, own.Keep, own.NoSecondOpinion = runs, nil, true
		return own
	}
	return hunt.Run(ctx, search.Lab{
		Parts: l.parts(), Session: l.session(),
		Perform: func(ctx context.Context, runs string, j job.Job, stage func(string)) (runner.Outcome, error) {
			own := in(runs)
			own.Progress = func(s live.Snapshot) {
				if stage(s.Stage); l.Progress != nil {
					l.Progress(s)
				}
			}
			run, err := own.runAsPlanned(ctx, Job{j})
			return runner.Outcome{Results: run.Results, Folder: run.Folder}, err
		},
		Shrink: func(ctx context.Context, runs string, from runner.Outcome, j job.Job, limit time.Duration) (string, error) {
			own := in(runs)
			own.examined = j.Examined().WithoutAnomalies()
			own.Shrinking, own.onlyReduces = Shrinking{Limit: limit, Tries: 2}, true
			run, err := own.Shrink(ctx, Run{Test: j.Test(), Folder: from.Folder, Results: from.Results})
			return run.Folder, err
		},
	}, t, limits)
}
