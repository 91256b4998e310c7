package faultline

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/internal/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// job is a test that is ready to run: its names and options are resolved and checked.
type job struct {
	lab      Lab
	given    Test // the test before defaults and random choices were added
	test     Test // the test with all random choices and defaults
	record   rundir.Test
	system   clients.System
	workload workloads.Workload
	on       clients.Environment
	own      options.Values // options that belong to the run, not to the system or workload
	sysOpts  options.Values
	workOpts options.Values
	specs    []nemesis.Spec
	plan     nemesis.Plan
	budget   checker.Budget
	found    []string // names of the nodes of --target
	declared []string // names of the faults that the user's files declare
	// clockBound is the maximum clock difference between nodes that the workload allows.
	clockBound time.Duration
	// script lists the operations of the run; nil if the workload generates them. fixed is true if
	// the schedule of faults comes from an earlier run. Then only `faultline replay` can repeat the
	// run.
	script []scripted
	fixed  bool
	// performed receives the operations that the workload generates; may be nil.
	performed *[]scripted
	// explained lists the anomalies that even a correct store may have in this run. It is set only
	// with the option model=outside.
	explained []string
}

// resolve checks a test, and makes all choices that the user has not made. It writes nothing.
func (l Lab) resolve(given Test) (*job, error) {
	j := &job{lab: l, given: given, test: given}
	j.test.Options = maps.Clone(given.Options)
	if j.test.Options == nil {
		j.test.Options = map[string]string{}
	}
	for _, step := range []func() error{
		j.declare, j.chooseBug, j.drawShape, j.setDefaults, j.choose, j.addFaults, j.goOutside, j.fitNodes, j.drawOptions, j.checkNumbers, j.resolveOptions, j.planFaults,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if j.system.Leader == nil {
		if err := j.plan.CheckLeader(j.system.Name); err != nil {
			return nil, exit.Usagef("%w", err)
		}
	}
	// Check, before a cluster is started, that the clients have all methods that the workload
	// needs.
	_, err := j.instance()
	return j, err
}

// setDefaults sets the fields that have no value yet.
func (j *job) setDefaults() error {
	for _, f := range j.test.Fields() {
		if f.String() == "" && f.Default != "" && (f.Name != "nemesis" || j.test.Plan == "") {
			if err := f.Set(f.Default); err != nil {
				return err
			}
		}
	}
	return nil
}

// choose looks up the system, the workload and the environment by their names.
func (j *job) choose() (err error) {
	t := &j.test
	if j.system, err = find("system", t.System, j.lab.Systems, func(s clients.System) string { return s.Name }); err != nil {
		return exit.Usagef("%w. To test your own store, give the path of its system file, like ./mystore.yaml", err)
	}
	if j.workload, err = find("workload", t.Workload, j.lab.Workloads, func(w workloads.Workload) string { return w.Name }); err != nil {
		return err
	}
	if t.On == "" {
		i := slices.IndexFunc(j.lab.Environments, func(e clients.Environment) bool {
			if t.Target != "" {
				return e.Targets != nil
			}
			return e.Runs(j.system) == nil && e.Addressed == (t.Addresses != "")
		})
		if i < 0 && j.system.Program != "" {
			return exit.Usagef("%w", j.lab.Environments[0].Runs(j.system)) // the program is missing
		}
		if i < 0 { // only running nodes can be tested; checkAddresses will ask for their addresses
			i = slices.IndexFunc(j.lab.Environments, func(e clients.Environment) bool { return e.Runs(j.system) == nil })
		}
		if i < 0 {
			return exit.Usagef("this program contains no environment in which %s can run", j.system.Name)
		}
		t.On = j.lab.Environments[i].Name
	}
	if j.on, err = find("environment", t.On, j.lab.Environments, func(e clients.Environment) string { return e.Name }); err != nil {
		return err
	}
	if err := j.findTarget(); err != nil {
		return err
	}
	if err := j.on.Runs(j.system); err != nil {
		return exit.Usagef("%w; choose another environment with --on", err)
	}
	if err := j.checkAddresses(); err != nil {
		return err
	}
	switch {
	case t.Image != "" && !j.on.Images:
		return exit.Usagef("--image needs --on docker")
	case t.Image != "" && j.system.File != "":
		return exit.Usagef("--image does not apply to your own systems; set the image in %s", j.system.File)
	case t.Image != "" && j.system.Process != nil:
		return exit.Usagef("--image: %s is part of faultline and always uses faultline's own image; omit --image", j.system.Name)
	case t.Image != "" && j.system.Composed:
		return exit.Usagef("--image: %s uses several images; omit --image", j.system.Name)
	case t.Version != "" && len(j.system.Versions) == 0:
		return exit.Usagef("%s has no selectable versions; omit --version", j.system.Name)
	}
	if t.Image != "" || j.on.Addressed {
		t.Version = "" // the nodes will report their version
	} else if t.Version == "" && len(j.system.Versions) > 0 {
		t.Version = j.system.Versions[0]
	}
	return nil
}

// chooseBug applies the workload, faults and options that are known to expose the planted bug. It
// does not override user settings or randomized values.
func (j *job) chooseBug() error {
	t := &j.test
	if t.Bug == "" {
		return nil
	}
	var bugs []clients.Bug
	for _, s := range j.lab.Systems {
		if t.System == "" || s.Name == t.System {
			bugs = append(bugs, s.Bugs...)
		}
	}
	b, err := find("bug", t.Bug, bugs, func(b clients.Bug) string { return b.Name })
	if err != nil {
		return err
	}
	t.System, j.record.BugDoc = b.System, b.Doc
	if t.Workload == "" {
		t.Workload = b.Workload
	}
	if j.varies() {
		return nil // the seed chooses faults and options
	}
	if j.given.Nemesis == "" && b.Nemesis != "" {
		t.Nemesis = b.Nemesis
	}
	for k, v := range b.Options {
		if strings.Contains(k, ".") && j.given.Nemesis != "" {
			continue // the option may belong to a fault that was not requested
		}
		if _, given := t.Options[k]; !given {
			t.Options[k] = v
		}
	}
	return nil
}

// find returns the element with the given name, or an error that lists all names.
func find[T any](kind, name string, all []T, nameOf func(T) string) (T, error) {
	var names []string
	for _, x := range all {
		if nameOf(x) == name {
			return x, nil
		}
		names = append(names, nameOf(x))
	}
	slices.Sort(names)
	var none T
	return none, exit.Usagef("%w", options.Unknown(kind, name, slices.Compact(names)))
}

// fitNodes adapts the default number of nodes to what the system supports with these options.
func (j *job) fitNodes() error {
	if j.found != nil {
		j.test.Nodes = len(j.found)
		return nil
	}
	if j.given.Nodes == 0 && j.system.Nodes != nil {
		least, most := j.system.Nodes(subset(j.system.Options, j.test.Options))
		j.test.Nodes = min(max(j.test.Nodes, least), most)
	}
	return nil
}

// checkNumbers validates the test's fields and copies them to j.record.
func (j *job) checkNumbers() error {
	t, r := &j.test, &j.record
	for _, f := range t.Fields() {
		if s := f.String(); s != "" {
			if err := f.Set(s); err != nil {
				return exit.Usagef("--%s %s: %w", f.Name, s, err)
			}
		}
	}
	var err error
	if r.Concurrency, err = workers(t.Concurrency, t.Nodes); err != nil {
		return exit.Usagef("--concurrency %s: %w", t.Concurrency, err)
	}
	r.Check.Timeout = t.CheckTimeout
	r.Check.Memory, _ = options.ParseSize(t.CheckMemory) // checked above
	j.budget = checker.Budget{Time: r.Check.Timeout, Memory: r.Check.Memory}
	r.System, r.Workload, r.On, r.Version, r.Image, r.Bug = t.System, t.Workload, t.On, t.Version, t.Image, t.Bug
	r.Seed, r.Time, r.Interval, r.Keys, r.Rate = t.Seed, t.Time, t.Interval, t.Keys, max(0, t.Rate)
	r.Nodes, r.Addresses, r.FaultFile = t.names(), t.Addresses, t.FaultFile
	if t.Target != "" {
		r.Nodes, r.Target = j.found, t.Target
	}
	return nil
}

// resolveOptions divides the given options among the system, the workload, the run and the
// environment.
func (j *job) resolveOptions() error {
	given := j.test.Options
	_, others := nemesis.Split(given) // the options of faults are resolved together with the faults
	specs := slices.Concat(j.system.Options, j.workload.Options, runOptions(), j.on.Options, j.on.Params)
	common := specs[len(j.system.Options):]
	for _, o := range j.system.Options {
		if j.system.File != "" && slices.ContainsFunc(common, func(x options.Option) bool { return x.Name == o.Name }) {
			return exit.Usagef("%s: rename the option %s, because the workload %s or the run has an option with the same name", j.system.File, o.Name, j.workload.Name)
		}
	}
	if _, err := options.Resolve(specs, others); err != nil {
		return exit.Usagef("--opt: %w%s", err, j.elsewhere(others))
	}
	j.record.Options = given
	j.own, j.sysOpts, j.workOpts = subset(runOptions(), given), subset(j.system.Options, given), subset(j.workload.Options, given)
	if j.own.Bool("reuse") && !j.on.Images {
		return exit.Usagef("--opt reuse=true needs containers; use --on docker with --seeds")
	}
	if j.system.Check != nil {
		if err := j.system.Check(j.sysOpts); err != nil {
			return exit.Usagef("%w", err)
		}
	}
	if j.system.Leaderless != nil && j.system.Leaderless(j.sysOpts) {
		j.system.Leader = nil
	}
	if j.system.Nodes != nil {
		least, most := j.system.Nodes(j.sysOpts)
		if n := j.test.Nodes; n < least || n > most {
			return exit.Usagef("--nodes %d: %s needs %s with these options; change or omit --nodes", n, j.system.Name, span(least, most))
		}
	}
	return nil
}

// span returns the allowed numbers of nodes as text: "3 to 9 nodes".
func span(least, most int) string {
	switch {
	case most == 1:
		return "exactly 1 node"
	case least == most:
		return fmt.Sprintf("exactly %d nodes", least)
	}
	return fmt.Sprintf("%d to %d nodes", least, most)
}

// checkCapabilities returns an error if the environment lacks something that the test needs.
func (j *job) checkCapabilities(c cluster.Cluster) error {
	if _, ok := c.(cluster.Archiver); j.test.KeepData && !ok {
		return exit.Usagef("%w; omit --keep-data", cluster.Missing(c, "copy the data of nodes"))
	}
	for _, s := range j.specs {
		f, err := nemesis.Find(j.lab.Faults, s.Fault)
		if err == nil {
			err = nemesis.Available(f, c, s.Arg, s.Options)
		}
		if err == nil && f.Members {
			err = j.checkMembers(c)
		}
		if err == nil && f.Commands {
			err = j.checkCommands(f, s.Arg)
		}
		if err != nil && j.test.Addresses != "" {
			err = fmt.Errorf("%w; for network faults, add --opt ssh=USER; for other faults, define your own commands with --faults FILE", err)
		}
		if err != nil {
			return exit.Usagef("%w", err)
		}
	}
	return nil
}

// checkCommands returns an error if the system lacks an administrative command that the fault uses.
// Without an argument, the fault uses all of them.
func (j *job) checkCommands(f nemesis.Fault, arg string) error {
	for _, a := range f.Args {
		if (arg == "" || arg == a.Name) && j.system.Commands[a.Name] == nil {
			return fmt.Errorf("%s:%s is not possible, because %s has no such command", f.Name, a.Name, j.system.Name)
		}
	}
	return nil
}

// checkMembers returns an error if the system cannot change its membership in this environment.
func (j *job) checkMembers(c cluster.Cluster) error {
	if j.system.Members == nil {
		return fmt.Errorf("the fault \"member\" is not possible, because %s cannot change its members while it runs", j.system.Name)
	}
	if _, err := j.system.Members(c, nil, j.sysOpts); err != nil {
		return fmt.Errorf("the fault member is not possible here: %w", err)
	}
	return nil
}

func (j *job) instance() (*workloads.Instance, error) {
	if j.system.Methods == nil {
		return nil, exit.Usagef("the system %s does not set System.Methods", j.system.Name)
	}
	r := &j.record
	w, err := j.workload.Make(workloads.Params{
		Options: j.workOpts, System: j.sysOpts, Keys: r.Keys, Concurrency: r.Concurrency, Nodes: r.Nodes,
		Opened: j.system.Methods(), Budget: j.budget, Versions: j.system.Sequence(j.workload.Name, j.sysOpts),
	})
	if err != nil {
		return nil, exit.Usagef("%s: %w", j.system.Name, err)
	}
	r.Model, j.clockBound = w.Model, w.Promise.Clocks
	if j.script != nil {
		w.Main, w.Final = script{ops: j.script, workload: w}, nil
	} else if j.performed != nil {
		record(w, j.performed)
	}
	return w, nil
}

// cluster creates the cluster for the run, but does not start it.
func (j *job) cluster(ctx context.Context, dir string, keep bool) (cluster.Cluster, error) {
	r := j.record
	s := clients.Setup{
		System: j.system, Options: j.sysOpts, Version: r.Version, Image: r.Image, Bug: r.Bug, Nodes: r.Nodes, Seed: r.Seed,
		Addresses: r.Addresses, Access: subset(j.on.Options, r.Options), Dir: dir, Keep: keep, Log: j.lab.Log,
		Params: map[string]string{}, Target: r.Target, Faults: j.plan.Faults(),
	}
	for _, o := range j.on.Params {
		if v, given := r.Options[o.Name]; given {
			s.Params[o.Name] = v
		}
	}
	for _, f := range j.lab.Faults {
		s.Disks = s.Disks || f.Disks && (slices.ContainsFunc(j.specs, func(s nemesis.Spec) bool { return s.Fault == f.Name }) ||
			slices.ContainsFunc(j.plan.Steps, func(s nemesis.Step) bool { return s.Fault == f.Name }))
	}
	if j.clockBound > 0 {
		// Limit the drift so that the clocks stay within the allowed difference until the end of
		// the run.
		s.Drift = float64(j.clockBound) / float64(2*(r.Time+aroundTime))
	}
	return j.on.New(ctx, s)
}

// aroundTime is an upper limit for the simulated time that a run takes before and after its main
// phase.
const aroundTime = time.Minute

// task converts the job to a runner.Test. It does not set the output folder.
func (j *job) task(ctx context.Context, c cluster.Cluster) (runner.Test, error) {
	workload, err := j.instance()
	if err != nil {
		return runner.Test{}, err
	}
	rec := j.record
	t := runner.Test{
		System: j.system, Cluster: c, Workload: workload, Options: j.sysOpts, Plan: j.plan, Faults: j.lab.Faults,
		Concurrency: rec.Concurrency, Time: rec.Time, Rate: rec.Rate, Seed: rec.Seed, OpTimeout: j.own.Duration("timeout"),
		Coverage: coverageOptions(j.own), Budget: j.budget, Record: rec, Warn: j.lab.Warn, Progress: j.lab.Progress,
		KeepData: j.test.KeepData,
	}
	t.Limits.Up = j.own.Duration("startup")
	t.Limits.Ready = t.Limits.Up
	if j.on.Simulated {
		t.Limits.Final = time.Hour // a few slow clients may have to read thousands of keys, and virtual time is cheap
	}
	if _, given := rec.Options["startup"]; rec.Addresses != "" && !given {
		t.Limits.Up, t.Limits.Ready = runningReady, runningReady
	}
	if j.on.Shared {
		t.Prefix = "faultline-" + rand.Text()[:10] + "-"
	}
	if space := clients.AccessTo(c).Space; space != "" {
		t.Prefix, t.Record.Space = space+"-", space
	}
	if j.lab.Keep != nil {
		if t.Kept, err = j.lab.Keep.lend(ctx, c); err != nil {
			return t, err
		}
	}
	if slices.Contains(rec.Drawn, rundir.DrawnFaults) {
		t.Coverage.Faults = []string{"none"} // the user has not requested any fault
	}
	if j.test.Online {
		if t.Stream = workload.Online; t.Stream == nil {
			t.Stream = checker.Growing(ctx, workload.Checkers(workload.Promise, j.budget))
		}
	}
	if j.script != nil {
		t.Rate = 0 // not needed, since the operations have fixed times
	}
	if rt, ok := c.(cluster.Runtime); ok {
		t.Runtime = rt
	}
	return t, nil
}
