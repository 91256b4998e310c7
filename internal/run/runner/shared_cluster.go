package runner

import (
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/scratch"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A SharedCluster is a running cluster that serves many short runs, each with its own history and verdict. Runs can
// use it at the same time if each has its own Test.Prefix and Workload.Clients.
type SharedCluster struct {
	session Session
	owner   *run // starts and removes the cluster, but records no history
	dir     scratch.Folder
}

// StartCluster starts the cluster of a job. The caller must close it.
func (s Session) StartCluster(ctx context.Context, j job.Job) (c *SharedCluster, err error) {
	c, err = s.startCluster(ctx, j)
	if s.needsOrder(ctx, err) {
		return s.startCluster(ctx, j.StartedInOrder())
	}
	return c, err
}

func (s Session) startCluster(ctx context.Context, j job.Job) (*SharedCluster, error) {
	dir, err := scratchFolder(j)
	if err != nil {
		return nil, err
	}
	t, err := s.prepare(ctx, j, dir.Path, false)
	if err == nil {
		t.Workloads = t.Workloads[:1] // each run on a shared cluster has one workload
		t.first().Record.About = j.About()
		err = t.defaults()
	}
	if err != nil {
		return nil, errors.Join(err, dir.Remove())
	}
	c := &SharedCluster{session: s, owner: newRun(t), dir: dir}
	err = c.owner.startNodes(ctx)
	c.owner.fixSettings()
	if err != nil {
		return nil, errors.Join(err, c.Close(ctx))
	}
	return c, nil
}

// Settings returns those of the run that has started the cluster.
func (c *SharedCluster) Settings() *Settings { return &c.owner.first().settings }

// About describes the nodes, with the settings and risks that they have reported.
func (c *SharedCluster) About() rundir.About { return c.owner.first().learned.servers.about }

// version returns the version that the nodes have reported, or else that of the job.
func (c *SharedCluster) version() string { return c.owner.first().learned.servers.version }

// Close removes the cluster, even if ctx was canceled.
func (c *SharedCluster) Close(ctx context.Context) error {
	c.owner.endClients()
	c.owner.start.Close()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.owner.test.Limits.Down)
	defer cancel()
	return errors.Join(c.Settings().Cluster.Down(ctx), c.dir.Remove())
}

// FaultEnv returns an environment for faults of the nodes that belong to no single run.
func (c *SharedCluster) FaultEnv() *nemesis.Env {
	env := nemesis.Env{Faults: c.Settings().Faults, Cluster: c.Settings().Cluster, Leader: c.owner.health.Leader}
	return env.Prepare(c.Settings().Runtime)
}

// StartPrograms starts the client programs, if the system has any, for all runs without Workload.Clients. Only one such
// run can use them at a time.
func (c *SharedCluster) StartPrograms(ctx context.Context) error { return c.owner.startClients(ctx) }

// NewTest returns the test of a job for Run, or for Record if folder is nil. The job must have the same system,
// workload and options as that of the cluster.
func (c *SharedCluster) NewTest(j job.Job, p Procedure, folder *rundir.Folder) (t Test, err error) {
	t = *c.owner.test
	t.Workloads = slices.Clone(t.Workloads)
	t.Speed, t.Procedure = c.Settings().Speed, p
	t.Runtime = cluster.Real() // the run's clock starts now
	t.Plan, t.Faults = j.Plan()
	w := t.first()
	w.Record, w.OpTimeout = recordOnShared(j, c.version()), c.Settings().OpTimeout
	w.Instance, err = j.Workload()
	if err != nil || folder == nil {
		return t, err
	}
	c.session.describe(w, j, folder)
	return t, j.WriteFiles(folder)
}

// Record performs a test, and returns its history without checking or storing it. If ctx is canceled, it returns an
// error.
func (c *SharedCluster) Record(ctx context.Context, t Test) (judge.Evidence, error) {
	m, err := c.record(ctx, t)
	if err != nil {
		return judge.Evidence{}, err
	}
	h, err := m.recording.recorded()
	return judge.Evidence{Test: m.record(), History: h}, err
}

// Run performs a test, checks it, and stores it in its folder. If ctx is canceled, Run returns an error, and the folder has no results.
func (c *SharedCluster) Run(ctx context.Context, t Test) (rundir.Results, error) {
	m, err := c.record(ctx, t)
	if err := errors.Join(err, m.storeRecord()); err != nil {
		return rundir.Results{}, err
	}
	if m.logSource() != nil {
		m.archive.describeNodes(ctx)
		m.archive.collectLogs(ctx)
		m.noteLogs()
	}
	m.progress.noteRecorded()
	results, err := newReporter(m).report(context.WithoutCancel(ctx), nil)
	c.session.render(m.asked.Folder)
	return results, err
}

// record records the history of a test.
func (c *SharedCluster) record(ctx context.Context, t Test) (m *member, err error) {
	t.sharesCluster = true
	r := newRun(t)
	m = r.first()
	started := &c.owner.first().learned
	r.health.Inherit(c.owner.health)
	m.learned.start.Preflight = started.start.AddTo(m.learned.start.Preflight)
	// These may depend on the settings that the nodes have reported.
	m.learned.servers.promise, m.learned.servers.about.Risks = started.servers.promise, c.About().Risks
	r.fixSettings()
	if t.first().Clients != nil {
		defer r.endClients()
		err = r.startClients(ctx)
	} else if running := c.owner.first().team.clientSource(); running.ArePrograms() {
		m.team.connect(running, nil)
	}
	if err == nil {
		err = r.record(ctx, func(ctx, mainCtx context.Context) error { return t.Procedure.Perform(ctx, mainCtx, r.handle(m)) })
	}
	return m, errors.Join(err, ctx.Err())
}
