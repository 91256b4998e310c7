package faultline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/preflight"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// longestFailover is how long Preflight waits for a fail-over. Patroni and the sentinels of Redis need 30 s by default.
const longestFailover = time.Minute

// Preflight starts the nodes of a system file, and finds out by experiment what runs and hunts depend on. If the
// nodes do not come up, it returns the experiments so far, and an error that says what to try.
func (l Lab) Preflight(ctx context.Context, t Test) (rundir.Preflight, error) {
	if !clients.IsSystemFile(t.System) {
		return rundir.Preflight{}, badinput.Errorf("only a system file needs a preflight; give its path, like ./%s.yaml", t.System)
	}
	plan := preflight.Plan{Partitions: true, Restart: true, Reuse: true, Failover: longestFailover}
	e, o, err := preflight.Survey{Session: l.session(), Parts: l.parts(), Test: t, Plan: plan}.Run(ctx)
	if err != nil && o.Folder != "" {
		err = fmt.Errorf("%w\nThe nodes' logs are in %s", err, o.Folder)
	}
	if e == nil {
		return rundir.Preflight{}, err
	}
	return e.Preflight, errors.Join(err, ctx.Err())
}

// runWithPreflight performs a job, and the experiments on which its verdict or its schedule depends.
func (l Lab) runWithPreflight(ctx context.Context, j Job) (Run, error) {
	plan := preflight.ForRun(j.job)
	if l.Keep == nil && preflight.MayFollow(j.job, plan) {
		return l.runOnSameNodes(ctx, j, plan)
	}
	j, failed, err := l.examine(ctx, j)
	if err != nil {
		return failed, err
	}
	return l.runAsPlanned(ctx, j)
}

// runOnSameNodes is like runWithPreflight, but starts the nodes only once if it can.
func (l Lab) runOnSameNodes(ctx context.Context, j Job, plan preflight.Plan) (Run, error) {
	e, o, err := preflight.RunWith(ctx, l.session(), j.job, plan)
	run := newRun(j.job, o)
	switch {
	case e == nil:
		if err != nil || ctx.Err() != nil || run.Verdict == checker.Invalid {
			return run, err
		}
		if moved, ok := l.examineInContainers(ctx, j, run.Preflight.Clone()); ok {
			return l.runAsPlanned(ctx, moved)
		}
		return run, nil
	case ctx.Err() != nil: // the run records the interruption
	case err != nil:
		return run, err
	default:
		if j, err = l.following(ctx, j, e); err != nil {
			return Run{}, err
		}
	}
	return l.runAsPlanned(ctx, j)
}

// examine performs the experiments on which the verdict or the schedule of a job depends, and returns the job that
// follows from them. If the nodes do not come up, it returns that attempt as the run.
func (l Lab) examine(ctx context.Context, j Job) (_ Job, failed Run, _ error) {
	subject, plan := j.job, preflight.ForRun(j.job)
	if j.job.MustTrySharing() {
		var err error
		if subject, plan, err = preflight.ForSharing(ctx, l.session(), j.job); err != nil {
			return j, Run{}, err
		}
	}
	if !plan.Any() {
		return j, Run{}, nil
	}
	e, o, err := preflight.Run(ctx, l.session(), subject, plan)
	switch {
	case ctx.Err() != nil:
		return j, Run{}, nil //nolint:nilerr // the run records the interruption
	case err != nil:
		return j, newRun(j.job, o), err
	}
	j, err = l.following(ctx, j, e)
	return j, Run{}, err
}

// following returns the job that follows from the results of some experiments.
func (l Lab) following(ctx context.Context, j Job, e *spec.Examined) (Job, error) {
	if moved, ok := l.examineInContainers(ctx, j, &e.Preflight); ok {
		return moved, nil
	}
	l.logPreflight(e)
	next, err := j.job.Following(e)
	switch {
	case err != nil:
	case next.Test().Workload != j.Test().Workload:
		l.logf("running %v", next.Test())
	case next.Test().Time != j.Test().Time:
		l.logf("with faults that outlast a fail-over, the run lasts %v", next.Test().Time)
	}
	return Job{next}, err
}

// examineInContainers moves a job to containers if local nodes may bypass the partitions, and the user has not chosen
// the environment. A hunt of the same file uses containers anyway.
func (l Lab) examineInContainers(ctx context.Context, j Job, found *rundir.Preflight) (Job, bool) {
	t := j.job.Given()
	i := slices.IndexFunc(l.Environments, func(on clients.Environment) bool { return on.Images && on.Creates == "" })
	if found.LinkDoubt() == "" || t.On != "" || i < 0 || j.job.Environment().Images {
		return j, false
	}
	t.On = l.Environments[i].Name
	moved, err := job.Resolve(l.parts(), t)
	if err != nil {
		return j, false
	}
	l.logf("partitions were not seen to cut the data of local nodes; trying --on %s", t.On)
	examined, _, err := l.examine(ctx, Job{moved})
	if err != nil {
		l.logf("keeping the local nodes: %v", err)
	}
	return examined, err == nil
}

// logPreflight shows the experiments that change the run. Its report has all of them.
func (l Lab) logPreflight(e *spec.Examined) {
	for _, x := range e.Experiments {
		if x.Name == rundir.ExperimentFailover || x.Name == rundir.ExperimentSharing || x.Name == rundir.ExperimentPartitions && x.Gap {
			l.logf("%s: %v", x.Name, x)
		}
	}
}

func (l Lab) logf(format string, args ...any) {
	if l.Log != nil {
		l.Log(fmt.Sprintf(format, args...))
	}
}
