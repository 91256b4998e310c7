package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/scratch"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/probes/cacheprobe"
	"github.com/faultline-dev/faultline/internal/run/startup"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Session performs jobs: it creates their clusters and folders. Its fields are explained at
// faultline.Lab.
type Session struct {
	Folder, Program, Suite string
	Keep                   *Keeper
	NoSecondOpinion        bool
	Progress               func(live.Snapshot)
	Log, Warn              func(text string)

	// ProcedureOf returns the procedure that performs a job, or nil for the default. An error means that the job
	// does not fit the workload. ProcedureOf may be nil if all jobs are random runs.
	ProcedureOf func(job.Job, *workloads.Instance) (Procedure, error)
	// Caches remembers what the cache of a client program does, for all jobs with that program. It may be nil.
	Caches *cacheprobe.Memory
	// Experiments, if set, share the nodes of each run. If they come first, Run is like Examine.
	Experiments *Experiments

	examines Procedure // see Examine
}

// Outcome is the outcome of a job.
type Outcome struct {
	rundir.Results

	Folder    string        // "" if the run was kept in memory, or never started
	Simulated time.Duration // virtual time that the run took
}

// Run performs a job, and stores the run in a new folder. If the job is refused, nothing is left on
// the disk.
func (s Session) Run(ctx context.Context, j job.Job) (o Outcome, err error) {
	if k, given := ctx.Value(keeperKey{}).(*Keeper); given {
		s.Keep = k
	}
	_, missing := os.Stat(s.Folder)
	latest := rundir.LatestIn(s.Folder)
	discard := func() {
		if o.Folder != "" {
			s.discard(&rundir.Folder{Path: o.Folder}, latest, missing != nil)
			o.Folder = ""
		}
	}
	o, err = s.runInFolder(ctx, j)
	if s.needsNewNodes(ctx, o, err) {
		o, err = s.runInFolder(ctx, j)
	}
	if s.needsOrder(ctx, err) {
		discard()
		o, err = s.runInFolder(ctx, j.StartedInOrder())
	}
	needsLogs := err != nil && ctx.Err() == nil || s.examines != nil && o.Preflight != nil && o.Preflight.Unrecovered
	if s.wasExperiment() && !needsLogs {
		discard()
	}
	return o, err
}

// wasExperiment reports whether the last run has only examined the nodes. Its folder matters only after an error.
func (s Session) wasExperiment() bool { return s.examines != nil || s.Experiments.CameFirst() }

// discard removes the folder of a run. latest is the run before it, and isFirst is set if there was no folder for runs.
func (s Session) discard(folder *rundir.Folder, latest string, isFirst bool) {
	if folder.Discard(latest) == nil && isFirst {
		_ = os.Remove(s.Folder) // fails if another run uses it by now
	}
}

// runInFolder performs a job in a new folder.
func (s Session) runInFolder(ctx context.Context, j job.Job) (Outcome, error) {
	var folder *rundir.Folder
	create := func() (err error) {
		RemoveLeftovers(s.Folder)
		scratch.Sweep()
		t := j.Test()
		system, _ := j.System()
		folder, err = rundir.Create(s.Folder, system.Name, WorkloadLabel(j), time.Now(), t.Seed)
		return badinput.Mark(err)
	}
	dir, err := s.Keep.folderFor(ctx, j)
	if err != nil {
		return Outcome{}, err
	}
	undo := func() {}
	if j.Environment().Data && dir == "" { // the nodes keep their data in the run's folder, so it must exist first
		_, missing := os.Stat(s.Folder)
		latest := rundir.LatestIn(s.Folder)
		if err := create(); err != nil {
			return Outcome{}, err
		}
		dir = filepath.Join(folder.Path, NodesDir)
		undo = func() { s.discard(folder, latest, missing != nil) }
	}
	t, err := s.prepare(ctx, j, dir, true)
	if err != nil {
		undo()
		return Outcome{}, err
	}
	if folder == nil {
		if err := create(); err != nil {
			return Outcome{}, errors.Join(err, t.Cluster.Down(ctx))
		}
	} else {
		if release, err := Claim(dir); err == nil { // after an error the run continues, since some file systems do not support locks
			defer release()
		}
		defer func() { _ = os.RemoveAll(dir) }() // everything that matters has been copied to the run's folder
	}
	t.Progress = showingFolder(s.Progress, folder)
	t.SecondOpinion, t.IsHurried = true, s.NoSecondOpinion
	if err := s.assignFolders(j, t.Workloads, folder); err != nil {
		return Outcome{Folder: folder.Path}, errors.Join(err, t.Cluster.Down(ctx))
	}
	o, err := s.execute(ctx, j, t, folder)
	o.Folder = folder.Path
	return o, err
}

// scratchFolder creates a temporary folder for the data of a job's nodes, unless they need none.
func scratchFolder(j job.Job) (scratch.Folder, error) {
	if !j.Environment().Data {
		return scratch.Folder{}, nil
	}
	return scratch.New()
}

// Try performs a job without storing the run.
func (s Session) Try(ctx context.Context, j job.Job) (o Outcome, err error) {
	o, err = s.try(ctx, j)
	if s.needsOrder(ctx, err) {
		return s.try(ctx, j.StartedInOrder())
	}
	return o, err
}

func (s Session) try(ctx context.Context, j job.Job) (Outcome, error) {
	dir, err := scratchFolder(j)
	if err != nil {
		return Outcome{}, err
	}
	defer func() { _ = dir.Remove() }()
	t, err := s.prepare(ctx, j, dir.Path, false)
	if err != nil {
		return Outcome{}, err
	}
	return s.execute(ctx, j, t, nil)
}

// execute performs the test of a job, on the kept cluster if there is one. If the run fails, it removes that
// cluster. folder is nil if nothing is to be stored.
func (s Session) execute(ctx context.Context, j job.Job, t Test, folder *rundir.Folder) (o Outcome, err error) {
	if s.Keep != nil {
		if t.Kept, err = s.Keep.lend(ctx, t.Cluster); err != nil {
			return o, err
		}
	}
	results, runErr := Execute(ctx, t)
	o.Results, err = s.combine(j, t, results, folder)
	err = errors.Join(runErr, err)
	if folder != nil && (runErr != nil || !s.wasExperiment()) {
		s.render(folder)
	}
	if t.Progress != nil {
		t.Progress(live.Snapshot{Stage: "done", Milestone: live.Ended})
	}
	if t.Runtime != nil {
		o.Simulated = t.Runtime.Now()
	}
	if w, ok := t.Cluster.(interface{ Close() }); ok {
		w.Close()
	}
	if t.Kept != nil && (err != nil || t.Kept.unfit || o.Verdict == checker.Invalid || Unhealthy(o.Results) != "") {
		err = errors.Join(err, s.Keep.Close(context.WithoutCancel(ctx)))
	}
	return o, err
}

// Unhealthy returns why the nodes may still be unhealthy after a run, or "" if there is no such
// reason.
func Unhealthy(r rundir.Results) string {
	var left []string
	for _, f := range r.Faults {
		if !f.Healed {
			left = append(left, f.ID+": revert not verified")
		}
	}
	if r.Error != "" {
		left = append(left, r.Error)
	}
	return strings.Join(left, "; ")
}

func (s Session) log(format string, args ...any) {
	if s.Log != nil {
		s.Log(fmt.Sprintf(format, args...))
	}
}

// needsOrder reports whether a start that has ended with err should be tried again in order, and tells the user so.
func (s Session) needsOrder(ctx context.Context, err error) bool {
	if !errors.Is(err, startup.ErrOrder) || ctx.Err() != nil {
		return false
	}
	why, _, _ := strings.Cut(err.Error(), "\n")
	s.log("%.200s\nstarting new nodes one after the other", why)
	return true
}
