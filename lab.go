package faultline

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/hunt/crash/crashrun"
	"github.com/faultline-dev/faultline/internal/hunt/random/roundrun"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenariorun"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Lab runs tests. It contains the systems, workloads, faults and environments that a Test can name.
type Lab struct {
	Systems   []clients.System
	Workloads []workloads.Workload
	Faults    []nemesis.Fault
	// Environments are the places where nodes can run. If a test does not choose an environment, it
	// uses the first environment that supports its system.
	Environments []clients.Environment

	// Folder is where runs are stored; default "runs".
	Folder string
	// Suite is the name of a folder in Folder, which has the page of the suite that the runs belong to; may be "".
	Suite string
	// Program is the executable name shown in commands that reproduce a run; default "faultline".
	Program string
	// Keep lets a run use the containers of the previous run. If it is nil, each run creates its
	// own.
	Keep *Keeper
	// Shrinking contains the limits of Shrink and Examine.
	Shrinking Shrinking
	// NoSecondOpinion saves the time, at most a few seconds, in which Porcupine checks a stored run again. It still draws a violation.
	NoSecondOpinion bool

	// Progress is called about once a second and when a stage begins, from several goroutines; may
	// be nil.
	Progress func(live.Snapshot)
	// Log receives messages about steps that take long. Warn receives problems that do not affect
	// the verdict. Both may be nil.
	Log, Warn func(text string)

	// imageVersion is set by knowingImage.
	imageVersion string
	// examined is what the preflight of a sweep or a hunt has shown, or nil.
	examined *spec.Examined
	// onlyReduces is set if Shrink serves a hunt, which performs the other experiments itself.
	onlyReduces bool
	// caches lets the runs of a sweep or a hunt share what they find out about a user's cache. It may be nil.
	caches *cacheprobe.Memory
}

func (l Lab) parts() spec.Parts {
	return spec.Parts{
		Systems: l.Systems, Workloads: l.Workloads, Faults: l.Faults, Environments: l.Environments,
		ImageVersion: l.imageVersion, Examined: l.examined,
	}
}

// knowingImage returns a lab for one test and its variants. If the test names an image, the jobs of
// that lab have the image's version.
func (l Lab) knowingImage(ctx context.Context, t Test) Lab {
	if l.imageVersion == "" && spec.OwnBuild(t) != "" {
		l.imageVersion = l.session().ImageVersion(ctx, l.parts(), t)
	}
	return l
}

// withExactRelease replaces a version such as 8 by the release that the server reports. The settings and
// the known bugs of a test depend on that release.
func (l Lab) withExactRelease(ctx context.Context, t Test) Test {
	if job.NamesSeries(l.parts(), t) {
		t.Version = cmp.Or(l.session().ImageVersion(ctx, l.parts(), t), t.Version)
	}
	return t
}

func (l Lab) session() runner.Session {
	return runner.Session{
		Folder: cmp.Or(l.Folder, "runs"), Program: l.Program, Keep: l.Keep, NoSecondOpinion: l.NoSecondOpinion,
		Progress: l.Progress, Log: l.Log, Warn: l.Warn, ProcedureOf: procedureOf, Caches: l.caches, Suite: l.Suite,
	}
}

// procedureOf returns the procedure of a job that has a crash state, rounds or a scenario, and nil for a random run.
func procedureOf(j job.Job, w *workloads.Instance) (runner.Procedure, error) {
	plan, _ := j.Plan()
	switch {
	case j.Crash() != nil:
		return crashrun.Procedure(j.Crash()), nil
	case traits.OfWorkload(w.Name).Scheduled && j.Driver() != nil:
		return operations.ProcedureOf(j)
	case len(plan.Rounds) > 0:
		return roundrun.Procedure(plan, j.RoundNodes()), nil
	case plan.Scenario != "":
		return scenariorun.Procedure(w, plan)
	}
	return nil, nil //nolint:nilnil // nil is the default procedure
}

// Job is a test that Lab.Prepare has checked and completed. It never changes, and can be performed any
// number of times.
type Job struct{ job job.Job }

// Test returns the test with all random choices and defaults. With a client program, the workload "all" stays, since
// only Perform asks the program for its operations.
func (j Job) Test() Test {
	t := j.job.Test()
	if j.job.HasAllWorkloads() && j.job.MustTrySharing() {
		given := j.job.Given()
		t.Workload, t.Options, t.Rate = given.Workload, given.Options, given.Rate
	}
	return t
}

// Prepare checks a test, reads the files that it names, and makes all choices that the user has not
// made. Without a seed in t, each call chooses a new one. It starts nothing.
func (l Lab) Prepare(t Test) (Job, error) {
	j, err := job.Resolve(l.parts(), spec.WithSomeSeed(t))
	return Job{j}, err
}

// Resolve is like Prepare, but returns only the test with all random choices and defaults.
func (l Lab) Resolve(t Test) (Test, error) {
	j, err := l.Prepare(t)
	if err != nil {
		return Test{}, err
	}
	return j.Test(), nil
}

// Run prepares a test and performs it.
func (l Lab) Run(ctx context.Context, t Test) (Run, error) {
	j, err := l.Prepare(t)
	if err != nil {
		return Run{}, err
	}
	return l.Perform(ctx, j)
}

// Perform performs a job: it starts the cluster, runs the workload and the faults, reverts the faults,
// stops the cluster, checks the history and writes the reports. A test on Kubernetes is sent to a pod,
// and its folder is copied back.
//
// For a user's system, Perform also performs those experiments of Preflight on which the run depends. If it has measured
// a fail-over, Run.Test has that duration as the option failover-time. Likewise, it first asks an image for its version.
//
// If ctx is canceled, Perform ends the main phase and checks the history so far. If Perform returns an
// error, the verdict is never valid.
func (l Lab) Perform(ctx context.Context, j Job) (_ Run, err error) {
	l = l.knowingImage(ctx, j.Test())
	exact := j.job.Given()
	if release := l.withExactRelease(ctx, j.Test()).Version; release != j.Test().Version { // a manifest can name the series too
		exact.Version = release
	}
	if l.imageVersion != "" && j.Test().Version == "" || exact.Version != j.job.Given().Version {
		if j, err = l.Prepare(exact); err != nil {
			return Run{}, err
		}
	}
	run, err := l.runWithPreflight(ctx, j)
	if given := j.job.Given(); errors.Is(err, declared.ErrOtherWorkload) && given.Workload == "" {
		given.Workload = declared.Workload
		return l.Run(ctx, given)
	}
	return run, err
}

// runAsPlanned is like Perform, but keeps the schedule of the job.
func (l Lab) runAsPlanned(ctx context.Context, j Job) (Run, error) {
	if j.job.Environment().Remote != nil {
		return l.delegate(ctx, j.job, "", spec.Revealed(j.job.Given(), nil).Args())
	}
	o, err := l.session().Run(ctx, j.job)
	return newRun(j.job, o), err
}

// delegate runs a command for a job whose nodes this process cannot reach. from is the folder of a
// recorded run that the command reads, or "".
func (l Lab) delegate(ctx context.Context, j job.Job, from string, args []string) (Run, error) {
	test, err := j.Test().MarshalJSON()
	if err != nil {
		return Run{}, err
	}
	folder, err := j.Environment().Remote(ctx, clients.RemoteCommand{Args: args, Test: test, Recorded: from, Runs: l.session().Folder})
	if folder == "" {
		return Run{Test: j.Test()}, err
	}
	run, unread := Open(folder)
	return run, errors.Join(err, unread)
}

// Replay repeats a run from its folder, with the same schedule of faults and the same seed. In the
// simulator, the same build also gives the same history. If another build recorded an invalid simulated
// run and the replay has no anomaly, the verdict is unknown.
//
// Replay starts the programs that run.Test names, so run must come from a trusted source or from
// OpenUntrusted.
func (l Lab) Replay(ctx context.Context, run Run) (Run, error) {
	j, err := job.Replay(l.knowingImage(ctx, run.Test).parts(), run.Test, run.Folder, l.Warn)
	if err != nil {
		return Run{}, err
	}
	if j.Environment().Remote != nil {
		return l.delegate(ctx, j, run.Folder, append([]string{"replay", run.Folder}, j.Confirmed()...))
	}
	return l.runWithPreflight(ctx, Job{j})
}

// Check checks the folder of a run again. The limits apply to each checker. Check writes nothing. A run with
// several workloads has no history of its own, so that result is empty.
//
// A level other than "" replaces the run's option "level". The run's workload must then be a lock, or one that sets
// workloads.Workload.Data.
func (l Lab) Check(ctx context.Context, folder *rundir.Folder, limits rundir.CheckBudget, level string) (rundir.Results, *history.History, error) {
	parts, err := folder.Workloads()
	if err != nil {
		return rundir.Results{}, nil, badinput.Mark(err)
	}
	all := make([]rundir.Results, len(parts))
	var h *history.History
	for i, part := range parts {
		if all[i], h, err = l.checkWorkload(ctx, part, limits, level); err != nil {
			return all[i], h, err
		}
	}
	if len(parts) > 1 {
		h = &history.History{}
	}
	t, err := folder.Test()
	return judge.Combine(t, all), h, err
}

func (l Lab) checkWorkload(
	ctx context.Context, folder *rundir.Folder, limits rundir.CheckBudget, level string,
) (rundir.Results, *history.History, error) {
	w, err := l.workloadOf(folder)
	if err != nil {
		return rundir.Results{}, nil, err
	}
	if level != "" && w.Data == "" && !traits.OfWorkload(w.Name).Locks {
		return rundir.Results{}, nil, badinput.Errorf("the workload %s has no consistency models to choose from", w.Name)
	}
	return judge.CheckFolder(ctx, w, folder, limits, level, l.Systems...)
}

// Finish writes the results and reports of a run whose process ended before it could write them.
// The parameter `failed` says why the process ended.
func (l Lab) Finish(ctx context.Context, folder *rundir.Folder, failed error) (rundir.Results, error) {
	runner.RemoveLeftovers(filepath.Dir(folder.Path))
	return l.session().Finish(ctx, folder, l.workloadOf, failed)
}

func (l Lab) workloadOf(folder *rundir.Folder) (workloads.Workload, error) {
	t, err := folder.Test()
	if err != nil {
		return workloads.Workload{}, err
	}
	w, err := l.parts().Workload(t.Workload)
	if err != nil {
		err = badinput.Errorf("%s: %w; check this run with the program that recorded it, or check only its operations with --model", folder.Name(), err)
	}
	return w, err
}
