package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/rundir"
)

// ErrNoFolders means that the nodes have no data folder whose crash states can be tried.
var ErrNoFolders = errors.New("crash states need nodes in Docker that have a data folder")

// A CrashHost is a cluster that records one short run, and then starts on one crash state after the other.
// Its methods must not be called concurrently.
type CrashHost struct {
	host     *Host
	job      job.Job
	disks    crashfs.Disks
	programs *programs
	end      func() // ends the programs
	// quickest is the shortest start so far, or 0. Probes long before that time would only slow the nodes down.
	quickest time.Duration
	// patient is set once haste has made a good state look bad, or has cut its reads short.
	patient bool
}

// CrashHost starts the cluster of a job. The caller must close it.
func (s Session) CrashHost(ctx context.Context, j job.Job) (*CrashHost, error) {
	host, err := s.Host(ctx, j.Recorded())
	if err != nil {
		return nil, err
	}
	c := &CrashHost{host: host, job: j, end: func() {}}
	if c.disks, err = host.owner.dataFolders(); err == nil {
		c.end, err = host.owner.startPrograms(ctx)
		c.programs = host.owner.programs
	}
	if err != nil {
		return nil, errors.Join(err, c.Close(ctx))
	}
	return c, nil
}

// Close removes the cluster, even if ctx was canceled.
func (c *CrashHost) Close(ctx context.Context) error {
	c.end()
	return c.host.Close(ctx)
}

func (r *run) dataFolders() (crashfs.Disks, error) {
	disks, ok := r.Cluster.(crashfs.Disks)
	if !ok || len(disks.DataFolders()) == 0 {
		return nil, ErrNoFolders
	}
	return disks, nil
}

// newRun returns a run on the host's cluster, with a new history and a new workload.
func (c *CrashHost) newRun(j job.Job, folder *rundir.Folder) (_ *run, err error) {
	owner := c.host.owner
	t := owner.Test
	t.Runtime, t.Crash = cluster.Real(), j.Crash()
	record := j.Record()
	t.Record.Nemesis, t.Record.CrashState = record.Nemesis, record.CrashState
	t.Record.About.Risks = j.About().Risks
	if t.Workload, err = j.Workload(); err != nil {
		return nil, err
	}
	if folder != nil {
		c.host.session.describe(&t, j, folder)
	}
	t.Record.Promise = owner.Record.Promise // it may depend on the nodes' settings
	r := &run{Test: t, secrets: owner.secrets, rng: owner.rng, programs: c.programs}
	r.boot.Store(owner.boot.Load())
	r.starts.quiet = c.quickest * 3 / 4
	return r, nil
}

// An Attempt is the outcome of one crash state.
type Attempt struct {
	rundir.Results

	// Recoveries has the file operations of the first start, for each folder. It is nil unless they
	// were requested, and the nodes have responded.
	Recoveries []*crashfs.Recording
	// Start is how long the nodes took to respond the last time.
	Start time.Duration
}

// Try starts the nodes on a crash state, and checks them without storing the run. With recoveries, it
// records their first start.
func (c *CrashHost) Try(ctx context.Context, crash *job.Crash, recoveries bool) (a Attempt, _ error) {
	r, err := c.newRun(c.job.After(crash), nil)
	if err != nil {
		return a, err
	}
	if r.starts.record = recoveries; !c.patient && r.Workload.Final != nil {
		r.hurry()
	}
	if err := errors.Join(r.record(ctx), ctx.Err()); err != nil {
		return a, err
	}
	e := Evidence{Test: r.Record, History: r.kept.History(true), Logs: r.starts.logs()}
	a.Results, err = Check(ctx, r.Workload.Workload, e)
	if a.Verdict == checker.Valid && r.starts.gaveUp { // the missing reads may show an anomaly
		c.patient = true
		return c.Try(ctx, crash, recoveries)
	}
	a.Recoveries, a.Start = r.starts.recoveries, r.starts.took
	if a.Verdict == checker.Valid {
		c.quickest = min(r.starts.took, cmp.Or(c.quickest, r.starts.took))
	}
	return a, errors.Join(err, ctx.Err())
}

// Exits starts one program alone on a folder, and reports whether it has exited by itself after some time.
func (c *CrashHost) Exits(ctx context.Context, d crashfs.Disk, tree *crashfs.Tree, within time.Duration) (bool, error) {
	if err := haltAll(ctx, c.disks); err != nil {
		return false, err
	}
	if err := c.disks.Launch(ctx, d, crashfs.Start{Tree: tree}); err != nil {
		return false, err
	}
	if err := wait.Sleep(ctx, within); err != nil {
		return false, err
	}
	exited, _, _, err := c.disks.Ended(ctx, d)
	return exited, err
}

// Store checks a state that Try has not found valid. It waits as long as a live run does, and stores the run
// in a new folder in runs.
func (c *CrashHost) Store(ctx context.Context, crash *job.Crash, runs string) (o Outcome, _ error) {
	j := c.job.After(crash)
	folder, err := rundir.CreateNamed(runs, fmt.Sprintf("crash-%d", time.Now().UnixMilli()))
	if err != nil {
		return o, err
	}
	o.Folder = folder.Path
	r, err := c.newRun(j, folder)
	if err != nil {
		return o, err
	}
	if err := errors.Join(r.record(ctx), j.WriteFiles(folder), ctx.Err()); err != nil {
		return o, err
	}
	r.describeNodes(ctx)
	r.collectLogs(ctx)
	o.Results, err = r.report(ctx, nil)
	c.patient = c.patient || o.Verdict == checker.Valid
	return o, err
}
