// Package job resolves a test once: Resolve looks up its names, makes all choices that the user has
// not made, and checks the result. The runner, the shrinker and the sweeps only read the Job.
package job

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/run/job/swarm"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Job is a test that is ready to run. It is immutable: its methods return copies, or another Job.
type Job struct {
	setting
	schedule

	// beside has the workloads that run at the same time. listed is nil unless they get verdicts too.
	beside []setting
	listed *several

	parts  spec.Parts
	given  spec.Test // the test before defaults and random choices were added
	bugDoc string
	drawn  []string // names of the settings that the seed chose
	// explained lists the anomalies that even a correct store may have with the option model=outside.
	explained []string

	// script lists the operations of the run; nil if the workload generates them.
	script []Op
	// performed receives the operations that the workload generates; may be nil.
	performed *[]Op
	// counting is true if the nodes count their file operations even without disk faults.
	counting bool
	// repeated is true if the schedule comes from an earlier run, so that only `faultline replay` can
	// repeat this one.
	repeated bool
	replays  *rundir.Build // see rundir.Test.Replays
	recorded bool          // the nodes record their file operations
	inOrder  bool          // the nodes did not form a cluster when they started together
	crash    *Crash        // nil if the nodes start empty
}

// Test returns the test with all random choices and defaults.
func (j Job) Test() spec.Test {
	t := j.asListed()
	t.System, t.Time = cmp.Or(j.file, t.System), j.time
	t.Concurrency, t.CheckMemory = strconv.Itoa(j.workers), strconv.FormatInt(j.budget.Memory, 10)
	if t.Nemesis = cmp.Or(strings.Join(j.nemesis, ","), "none"); t.Plan != "" {
		t.Nemesis = "" // the file determines the faults
	}
	return t
}

// Given returns the test as the user gave it.
func (j Job) Given() spec.Test { return j.given.Clone() }

// Record returns the settings as test.json stores them. The runner adds what it observes.
func (j Job) Record() rundir.Test {
	t := j.asListed()
	r := rundir.Test{
		System: t.System, SystemFile: j.file, Version: t.Version, Image: t.Image, Bug: t.Bug, BugDoc: j.bugDoc, Workload: t.Workload,
		Nemesis: slices.Clone(j.nemesis), Drawn: slices.Clone(j.drawn), On: t.On, Seed: t.Seed, Time: j.time, Interval: t.Interval,
		Nodes: slices.Clone(j.nodes), Addresses: t.Addresses, Target: t.Target, Concurrency: j.workers, Keys: t.Keys, Rate: max(0, t.Rate),
		Options: maps.Clone(t.Options), Plan: t.Plan, FaultFile: t.FaultFile, Client: t.Client, Engine: t.Engine, Replays: j.replays,
		Check: rundir.CheckBudget{Timeout: j.budget.Time, Memory: j.budget.Memory}, Coverage: spec.Coverage(j.own),
		Scenario: j.plan.Scenario, Services: j.recordedRoles(), CrashState: j.crash.describe(),
		FirstStart: j.testsFirstStart(), Preflight: j.preflight(), Binary: t.Binary, Config: t.Config, MaxOutage: t.MaxOutage,
	}
	r.Coverage.ShortHolds = spec.HasShortHolds(j.given)
	if slices.Contains(j.drawn, rundir.DrawnFaults) {
		r.Coverage.Faults = []string{"none"} // the user has not requested any fault
	}
	if len(j.plan.Rounds) > 0 {
		r.Coverage.Faults = []string{"none"} // clients need not work during these, so rounds have their own rules
	}
	if j.neverFailsOver() {
		r.Replication = &replication.Observed{Promotions: []replication.Promotion{}}
	}
	if j.script != nil {
		r.Rate = 0 // not needed, since the operations have fixed times
	}
	return r
}

// System returns the system under test, and the values of its options.
// Clients may need the secrets of a system file, so only the option config has stand-ins.
func (j Job) System() (clients.System, options.Values) {
	values := j.realOptions()
	if config, isGiven := j.sysOpts[options.Config]; isGiven {
		values[options.Config] = config
	}
	return j.system, values
}

// Options returns the descriptions of the system's and the workload's options that affect the job.
func (j Job) Options() []options.Option {
	return slices.DeleteFunc(slices.Concat(j.system.Options, j.workload.Options), func(o options.Option) bool { return !j.workload.AffectedBy(o) })
}

// Environment returns the environment in which the nodes run.
func (j Job) Environment() clients.Environment { return j.on }

// Plan returns the schedule of faults, and the definitions of all faults that it can name.
func (j Job) Plan() (nemesis.Plan, []nemesis.Fault) {
	p := j.plan
	p.Steps = slices.Clone(p.Steps)
	return p, slices.Clone(j.faults)
}

// Random reports whether the job is an ordinary run: it has no scenario, rounds or crash state.
func (j Job) Random() bool { return j.plan.Scenario == "" && len(j.plan.Rounds) == 0 && j.crash == nil }

// Script returns the list of operations, or nil if the workload generates them.
func (j Job) Script() []Op { return slices.Clone(j.script) }

// Reuses reports whether the user has asked to keep the containers for the next seed.
func (j Job) Reuses() bool { return j.own.Bool("reuse") }

// Explains reports whether a run is not valid only because of a fault that stores need not tolerate. A holder that
// outlasts its lease is such a fault if the seed, and not the user, has chosen a lock without fencing tokens.
func (j Job) Explains(r rundir.Results) bool {
	hasDrawnLock := slices.Contains(j.drawn, "recipe")
	unexplained := func(a rundir.Anomaly) bool {
		isLate := hasDrawnLock && a.Form == locks.LateWrite
		return !isLate && !slices.Contains(j.explained, a.Name)
	}
	isExpected := swarm.IsOutside(j.test) && r.Verdict != checker.Valid || hasDrawnLock && len(r.Anomalies) > 0
	return isExpected && !slices.ContainsFunc(r.Anomalies, unexplained)
}

// Recording returns a job whose workload appends each operation that it generates to ops.
func (j Job) Recording(ops *[]Op) Job {
	j.performed = ops
	return j
}

// Counting returns a job whose nodes count their file operations, whatever its faults are.
func (j Job) Counting() Job {
	j.counting = true
	return j
}

// Workload creates the generators and checkers for one run. It fails if the system's clients lack an
// operation that the workload needs.
func (j Job) Workload() (*workloads.Instance, error) {
	if j.system.Methods == nil {
		return nil, badinput.Errorf("the system %s does not set System.Methods", j.system.Name)
	}
	var documented checker.Guarantee
	if HasPromise(j.system, j.workload) {
		var err error
		if documented, err = Documented(j.system, j.workload.Name, j.sysOpts); err != nil {
			return nil, badinput.Mark(err)
		}
	}
	w, err := j.workload.Make(workloads.Params{
		Documented: documented, Simulated: j.on.Simulated, Rate: max(0, j.test.Rate), Scripted: j.plan.Scenario != "",
		Existing: j.on.Addressed || j.test.Target != "", Version: j.test.Version, Shared: j.others != nil,
		Options: j.workOpts, System: j.sysOpts, Keys: j.test.Keys, Concurrency: j.workers, Nodes: j.serving(),
		Opened: j.system.Methods(), Budget: j.budget, Versions: j.system.Sequence(j.workload.Name, j.sysOpts),
	})
	switch {
	case err != nil:
		return nil, j.refusal(err)
	case !hasEngine(j.test.Engine, w.Model, w.Promise):
		return nil, badinput.Errorf("--engine %s cannot check this run: the engines decide the linearizability of register, set, counter and queue, "+
			"and porcupine also that of lock, cache and cache-aside; omit it", j.test.Engine)
	case j.script != nil:
		w.Main, w.Final = script{ops: j.script, workload: w}, nil
		return w, nil
	}
	w.Main = withIdlePhase(w.Main, j.own.Duration(spec.IdleOption), j.time)
	if j.performed != nil {
		record(w, j.performed)
	}
	return w, nil
}

// WithSettings returns the job for servers that have reported some settings.
func (j Job) WithSettings(settings options.Values) Job {
	j.sysOpts = maps.Clone(j.sysOpts)
	maps.Copy(j.sysOpts, settings)
	return j
}

// refusal returns the error for a workload that could not be created. If the system has only other workloads,
// the error lists them. Otherwise the cause is more useful: it names an option, or what the user's client lacks.
func (j Job) refusal(cause error) error {
	_, isProgram := j.system.Methods().(workloads.Varied)
	supported := j.parts.WorkloadsOf(j.system)
	if isProgram || len(supported) == 0 || slices.Contains(supported, j.workload.Name) {
		return badinput.Errorf("%s: %w", j.system.Name, cause)
	}
	return badinput.Errorf("%s does not support the workload %s; its workloads are %s",
		j.system.Name, j.workload.Name, phrase.List(supported))
}

// aroundTime is an upper limit for the simulated time that a run takes before and after its main
// phase.
const aroundTime = time.Minute

// Setup describes the cluster for a workload that Workload has returned. The caller sets Dir, Keep
// and Log.
func (j Job) Setup(w *workloads.Instance) clients.Setup {
	t := j.test
	s := clients.Setup{
		System: j.system, Options: j.realOptions(), Version: t.Version, Image: t.Image, Bug: t.Bug, Nodes: slices.Clone(j.nodes), Seed: t.Seed,
		Addresses: t.Addresses, Access: spec.Subset(j.on.Options, t.Options), Params: map[string]string{}, Target: t.Target, Faults: j.plan.Faults(),
		Binary: t.Binary,
	}
	clocks := w.Promise.Clocks
	if j.beside != nil {
		demands, _ := j.Demands() // Resolve has checked them
		clocks = demands.Clocks
	}
	// The clocks must stay within the difference that the workloads allow until the end of the run.
	s.Drift = float64(clocks) / float64(2*(j.time+aroundTime))
	for _, o := range j.on.Params {
		if v, given := t.Options[o.Name]; given {
			s.Params[o.Name] = v
		}
	}
	for _, f := range j.faults {
		s.Disks = s.Disks || j.counting || j.plan.NeedsTraps() || f.Disks && slices.ContainsFunc(j.specs, func(s nemesis.Spec) bool { return s.Fault == f.Name })
	}
	if j.recorded {
		s.Disks, s.Record = true, true
	}
	s.System.File.Secrets = j.secretsFor(s)
	return s
}
