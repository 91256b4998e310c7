package faultline

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/build"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/internal/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/rundir"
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
	// Program is the executable name shown in commands that reproduce a run; default "faultline".
	Program string
	// Keep lets a run use the containers of the previous run. If it is nil, each run creates its
	// own.
	Keep *Keeper
	// Shrinking contains the limits of Shrink.
	Shrinking Shrinking

	// Progress is called about once a second and when a stage begins, from several goroutines; may
	// be nil.
	Progress func(live.Snapshot)
	// Log receives messages about steps that take long. Warn receives problems that do not affect
	// the verdict. Both may be nil.
	Log, Warn func(text string)
}

// Run is a test that was performed.
type Run struct {
	// Test is the test with all random choices and defaults, so that it can be repeated.
	Test Test
	// Folder is the folder with the history, logs, results and reports. It is "" if the run was
	// kept in memory.
	Folder string
	rundir.Results
	// Note is set by Shrink. It describes how often the smallest run showed the anomaly.
	Note string
	// Simulated is how long the run took in virtual time; 0 on real nodes.
	Simulated time.Duration
	// Explained is true if every anomaly could be caused by an injected fault that the store is not
	// required to tolerate.
	Explained bool
}

// String returns the verdict with its reason, such as "invalid: stale-read on k5: process 1 read 24
// …".
func (r Run) String() string {
	switch {
	case len(r.Anomalies) > 0:
		return r.Verdict.String() + ": " + r.Anomalies[0].String()
	case r.Verdict == checker.Unknown:
		return r.Verdict.String() + ": " + r.Why()
	}
	return r.Verdict.String()
}

// Resolve returns the test with all random choices and defaults, or an error if the test is
// invalid. It starts nothing.
func (l Lab) Resolve(t Test) (Test, error) {
	j, err := l.resolve(t)
	if err != nil {
		return Test{}, err
	}
	return recorded(j.record), nil
}

// Run performs a test: it starts the cluster, runs the workload and the faults, reverts the faults,
// stops the cluster, checks the history and writes the reports.
//
// If ctx is canceled, Run ends the main phase and checks the history so far. If Run returns an
// error, the verdict is never valid.
func (l Lab) Run(ctx context.Context, t Test) (Run, error) {
	j, err := l.resolve(t)
	if err != nil {
		return Run{}, err
	}
	return j.run(ctx)
}

// Seeds runs a test with each seed from first to last. See Sweep.
func (l Lab) Seeds(ctx context.Context, t Test, first, last uint64) iter.Seq2[Run, error] {
	return l.Sweep(ctx, t, SeedRange{First: first, Last: last})
}

// Sweep runs a test with each seed of a range. Simulated runs use all processors and are kept in
// memory. The first 100 simulated runs with an anomaly are repeated and stored in folders. Runs on
// real nodes take place one after another.
func (l Lab) Sweep(ctx context.Context, t Test, seeds SeedRange) iter.Seq2[Run, error] {
	return func(yield func(Run, error) bool) {
		t.Seed = seeds.First
		j, err := l.resolve(t)
		switch {
		case err != nil:
			yield(Run{}, err) // the error does not depend on the seed
			return
		case j.on.Simulated:
			l.simulate(ctx, t, seeds, yield)
			return
		case j.own.Bool("reuse") && l.Keep == nil:
			l.Keep = &Keeper{}
			defer func() { _ = l.Keep.Close(context.WithoutCancel(ctx)) }()
		}
		for t.Seed = range seeds.all() {
			if ctx.Err() != nil || !yield(l.Run(ctx, t)) {
				return
			}
		}
	}
}

// simulate performs simulated runs concurrently and yields them in the order of their seeds.
func (l Lab) simulate(ctx context.Context, t Test, seeds SeedRange, yield func(Run, error) bool) {
	type outcome struct {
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
			t := t
			t.Seed = seed
			out := make(chan outcome, 1)
			free <- struct{}{}
			wg.Go(func() {
				run, err := l.try(ctx, t)
				<-free
				out <- outcome{run, err}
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
			t.Seed = o.run.Test.Seed
			o.run, o.err = l.Run(context.WithoutCancel(ctx), t) // an interruption must not hide the anomaly
		}
		if !yield(o.run, o.err) {
			return
		}
	}
}

// try performs a simulated run in memory.
func (l Lab) try(ctx context.Context, t Test) (Run, error) {
	j, err := l.resolve(t)
	if err != nil {
		return Run{}, err
	}
	return j.try(ctx, "")
}

// Open reads the run in a folder. path may also be a link such as runs/latest.
func Open(path string) (Run, error) {
	f, err := rundir.Open(path)
	if err != nil {
		return Run{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	t, err := f.Test()
	if err != nil {
		return Run{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	run := Run{Test: recorded(t), Folder: f.Path}
	if run.Results, err = f.Results(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return run, &exit.Error{Code: exit.Usage, Err: err}
	}
	return run, nil
}

// Replay repeats a run from its folder, with the same schedule of faults and the same seed. In the
// simulator, the history is the same too. Replay starts the programs that run.Test names, so run
// must come from a trusted source or from OpenUntrusted.
func (l Lab) Replay(ctx context.Context, run Run) (Run, error) {
	j, err := l.replay(run)
	if err != nil {
		return Run{}, err
	}
	return j.run(ctx)
}

// Check checks the folder of a run again. The limits apply to each checker. Check writes nothing.
func (l Lab) Check(ctx context.Context, folder *rundir.Folder, limits rundir.CheckBudget) (rundir.Results, *history.History, error) {
	w, err := l.workloadOf(folder)
	if err != nil {
		return rundir.Results{}, nil, err
	}
	return runner.CheckFolder(ctx, w, folder, limits)
}

// Finish writes the results and reports of a run whose process ended before it could write them.
// The parameter `failed` says why the process ended.
func (l Lab) Finish(ctx context.Context, folder *rundir.Folder, failed error) (rundir.Results, error) {
	runner.RemoveLeftovers(filepath.Dir(folder.Path))
	t, err := folder.Test()
	if err != nil {
		return rundir.Results{}, err
	}
	w, err := l.workloadOf(folder)
	err = errors.Join(err, folder.WriteResults(runner.Unchecked(t, failed))) // written first, since the check could crash too
	if err != nil {
		return rundir.Results{}, err
	}
	return runner.Finish(ctx, w, folder, failed)
}

func (l Lab) workloadOf(folder *rundir.Folder) (workloads.Workload, error) {
	t, err := folder.Test()
	if err != nil {
		return workloads.Workload{}, err
	}
	w, err := find("workload", t.Workload, l.Workloads, func(w workloads.Workload) string { return w.Name })
	if err != nil {
		err = fmt.Errorf("%s: %w; check this run with the program that recorded it, or check only its operations with --model", folder.Name(), err)
	}
	return w, err
}

// folder returns the folder in which runs are stored.
func (l Lab) folder() string { return cmp.Or(l.Folder, "runs") }

func (l Lab) replay(run Run) (*job, error) {
	f, err := rundir.Open(run.Folder)
	if err != nil {
		return nil, &exit.Error{Code: exit.Usage, Err: err}
	}
	recorded, err := f.Test()
	if err != nil {
		return nil, &exit.Error{Code: exit.Usage, Err: err}
	}
	run.Test.Plan, run.Test.Nemesis = "", "none" // the folder contains the schedule as it was executed
	_, run.Test.Options = nemesis.Split(run.Test.Options)
	j, err := l.resolve(run.Test)
	if err != nil {
		return nil, err
	}
	j.record.Nemesis, j.record.Drawn = recorded.Nemesis, recorded.Drawn
	// Only the options of faults come from the folder. All other options come from run.Test, where
	// the caller may have changed them.
	faults, _ := nemesis.Split(recorded.Options)
	j.record.Options = maps.Clone(j.record.Options)
	maps.Copy(j.record.Options, faults)
	if old, err := f.Read(systemFile); err == nil && string(old) != j.system.Source && l.Warn != nil {
		l.Warn(fmt.Sprintf("%s has changed since this run; %s has a copy of the file that the run used", j.system.File, filepath.Join(f.Path, systemFile)))
	}
	if j.script, err = readScript(f); err != nil {
		return nil, err
	}
	if j.script != nil && !j.on.Simulated { // a script could send any keys and values to real servers
		return nil, exit.Usagef("%s: only simulated runs can have the file %s; remove it to replay the run with generated operations", f.Name(), scriptFile)
	}
	b, err := f.Plan()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		j.plan = nemesis.Plan{Format: 1, Seed: run.Test.Seed, Time: run.Test.Time} // a run without faults has no plan.json
		return j, nil
	case err != nil:
		return nil, &exit.Error{Code: exit.Usage, Err: err}
	}
	var plan nemesis.Plan
	if err := json.Unmarshal(b, &plan); err != nil {
		return nil, exit.Usagef("%s: %w", f.Name(), err)
	}
	if j.on.Simulated {
		j.follow(plan.Planned())
	} else {
		j.follow(plan.Pinned()) // faults affect the recorded nodes, even if another node is the leader this time
	}
	if err := j.plan.Check(j.lab.Faults, j.record.Nodes); err != nil {
		return nil, exit.Usagef("%s: %w", f.Name(), err)
	}
	return j, nil
}

// run performs the test in a new folder.
func (j *job) run(ctx context.Context) (Run, error) {
	if err := j.learn(ctx); err != nil {
		return Run{}, err
	}
	// Before writing anything, check that the environment supports the test.
	c, err := j.cluster(ctx, "unused", true)
	if err != nil {
		return Run{}, err
	}
	unused := true
	defer func() {
		if unused {
			_ = c.Down(ctx) // this only closes connections
		}
	}()
	if err := j.checkCapabilities(c); err != nil {
		return Run{}, err
	}
	parent := j.lab.folder()
	runner.RemoveLeftovers(parent)
	started, rec := time.Now(), &j.record
	folder, err := rundir.Create(parent, rec.System, rec.Workload, started, rec.Seed)
	if err != nil {
		return Run{}, &exit.Error{Code: exit.Usage, Err: err}
	}
	run := Run{Test: recorded(*rec), Folder: folder.Path}
	if j.system.Source != "" {
		err := folder.WriteFile(systemFile, func(w io.Writer) error {
			_, err := io.WriteString(w, j.system.Source)
			return err
		})
		if err != nil {
			return run, err
		}
	}
	rec.Started, rec.Argv, rec.About = started.UTC(), os.Args[1:], j.about()
	rec.Faultline.Version, rec.Faultline.Commit = build.Version()
	rec.Faultline.Go = runtime.Version()
	rec.Host = rundir.Host{OS: runtime.GOOS, Arch: runtime.GOARCH, CPUs: runtime.NumCPU()}
	if j.on.Data {
		dir := filepath.Join(folder.Path, runner.NodesDir)
		if release, err := runner.Claim(dir); err == nil { // after an error the run continues, since some file systems do not support locks
			defer release()
		}
		defer func() { _ = os.RemoveAll(dir) }() // everything that matters has been copied to the run's folder
		if c, err = j.cluster(ctx, dir, true); err != nil {
			return run, err
		}
	}
	t, err := j.task(ctx, c)
	if err != nil {
		return run, err
	}
	t.Folder, t.Reproduce = folder, j.reproduce(folder)
	if j.script != nil {
		if err := writeScript(folder, j.script); err != nil {
			return run, err
		}
	}
	unused = false
	run.Results, err = runner.Run(ctx, t)
	err = j.finish(ctx, &run, c, err)
	return run, err
}

// reproduce returns the command that repeats the run.
func (j *job) reproduce(folder *rundir.Folder) string {
	program := cmp.Or(j.lab.Program, "faultline")
	if j.script != nil || j.fixed {
		return program + " replay " + strings.Join(append(j.confirmed(), quoted(folder.Path)), " ")
	}
	t := recorded(j.record)
	if len(j.record.Drawn) > 0 { // the same seed makes the same choices again
		t = j.given
		t.Seed = j.record.Seed
	}
	t.CheckTimeout, t.CheckMemory = 0, ""
	return t.Command(program)
}

// confirmed returns the flags that the user must repeat for `faultline replay`, such as --image.
// For safety, replay does not read them from the run's folder.
func (j *job) confirmed() []string {
	r, asked := &j.record, j.on.Options
	if j.system.File != "" {
		asked = slices.Concat(j.system.Options, asked)
	}
	flags := [][2]string{{"--system", j.system.File}, {"--image", r.Image}, {"--nodes", r.Addresses}, {"--target", r.Target}, {"--faults", r.FaultFile}}
	if !slices.Contains(j.system.Versions, r.Version) {
		flags = append(flags, [2]string{"--version", r.Version})
	}
	if r.On == "kubernetes" && r.Target == "" {
		flags = append(flags, [2]string{"--on", r.On})
	}
	for _, o := range asked {
		if v, given := r.Options[o.Name]; given && v != o.Default {
			flags = append(flags, [2]string{"--opt", o.Name + "=" + v})
		}
	}
	var args []string
	for _, f := range flags {
		if f[1] != "" {
			args = append(args, f[0], quoted(f[1]))
		}
	}
	return args
}

// quoted returns an argument in quotes if a shell would not read it as one word.
func quoted(arg string) string {
	if !strings.ContainsAny(arg, " {}*'\"$&;()<>|\\`\n\t") {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}

// try runs the test without creating a run folder. The nodes store their data in dir.
func (j *job) try(ctx context.Context, dir string) (Run, error) {
	run := Run{Test: recorded(j.record)}
	if err := j.learn(ctx); err != nil {
		return run, err
	}
	c, err := j.cluster(ctx, dir, false)
	if err != nil {
		return run, err
	}
	t, err := j.task(ctx, c)
	if err != nil {
		return run, err
	}
	t.Progress = nil
	tried, err := runner.Try(ctx, t)
	run.Results = tried.Results
	err = j.finish(ctx, &run, c, err)
	return run, err
}

// finish fills in the remaining fields of run. If the run failed, it removes any containers kept
// for reuse.
func (j *job) finish(ctx context.Context, run *Run, c cluster.Cluster, err error) error {
	if rt, ok := c.(cluster.Runtime); ok {
		run.Simulated = rt.Now()
	}
	if w, ok := c.(interface{ Close() }); ok {
		w.Close()
	}
	unexplained := func(a rundir.Anomaly) bool { return !slices.Contains(j.explained, a.Name) }
	run.Explained = j.own["model"] == modelOutside && run.Verdict != checker.Valid && !slices.ContainsFunc(run.Anomalies, unexplained)
	if j.lab.Keep != nil && (err != nil || run.Verdict == checker.Invalid || run.Unhealthy() != "") {
		err = errors.Join(err, j.lab.Keep.Close(context.WithoutCancel(ctx)))
	}
	return err
}

// Unhealthy returns why the nodes may still be unhealthy after the run, or "" if there is no such
// reason.
func (r Run) Unhealthy() string {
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
