package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/build"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// Variant returns a job for t that has the given schedule instead of t's faults, and performs ops if
// they are not nil. t must be resolved: a planted bug adds no settings to it.
func (j Job) Variant(t spec.Test, plan nemesis.Plan, ops []Op) (Job, error) {
	v, err := variant(j.parts, t, plan, ops)
	return v, marked(err)
}

func variant(parts spec.Parts, t spec.Test, plan nemesis.Plan, ops []Op) (Job, error) {
	t.Plan, t.Nemesis = "", "none"
	_, t.Options = nemesis.Split(t.Options) // the schedule contains the options of the faults
	v, err := resolve(parts, t.Clone(), false)
	v.schedule, v.script, v.repeated = following(plan, v.time), ops, true
	return v, err
}

// Replay returns the job that repeats the run in a folder with the same schedule of faults. All other
// settings come from t, where the caller may have changed them. warn may be nil.
func Replay(parts spec.Parts, t spec.Test, folder string, warn func(string)) (_ Job, err error) {
	defer func() { err = marked(err) }()
	f, err := rundir.Open(folder)
	if err != nil {
		return Job{}, err
	}
	recorded, err := f.Test()
	if err != nil {
		return Job{}, err
	}
	if err := checkRecordedPassword(t, recorded); err != nil {
		return Job{}, err
	}
	ops, err := readScript(f)
	if err != nil {
		return Job{}, err
	}
	plan := nemesis.Plan{Format: 1, Seed: t.Seed, Time: t.Time}
	if b, err := f.Plan(); err == nil {
		if err := json.Unmarshal(b, &plan); err != nil {
			return Job{}, fmt.Errorf("%s: %w", f.Name(), err)
		}
	} else if !errors.Is(err, fs.ErrNotExist) { // a run without faults has no plan.json
		return Job{}, err
	}
	if parts.Simulated(t.On) {
		plan = plan.Planned()
	} else {
		plan = plan.Pinned() // faults affect the recorded nodes, even if another node is the leader this time
	}
	j, err := variant(parts, t, plan, ops)
	if err != nil {
		return Job{}, err
	}
	if ops != nil && !j.on.Simulated { // a script could send any keys and values to real servers
		return Job{}, fmt.Errorf("%s: only simulated runs can have the file %s; remove it to replay the run with generated operations", f.Name(), experiments.ScriptFile)
	}
	if err := plan.Check(j.faults, j.nodes); err != nil {
		return Job{}, fmt.Errorf("%s: %w", f.Name(), err)
	}
	if err := j.CanIntercept(); err != nil && plan.NeedsRequests() {
		return Job{}, err
	}
	if old, err := f.Read(systemFile); err == nil && new(secrets.Set).Marked(string(old)) != j.storedSource() && warn != nil {
		warn(fmt.Sprintf("%s has changed since this run; %s has a copy of the file that the run used", j.system.File.Path, filepath.Join(f.Path, systemFile)))
	}
	j.nemesis, j.drawn = recorded.Nemesis, recorded.Drawn
	ofFaults, _ := nemesis.Split(recorded.Options)
	j.test = j.test.Clone()
	maps.Copy(j.test.Options, ofFaults)
	if j.on.Simulated {
		j.replays = mustRecur(f, recorded, t)
	}
	crash, err := readCrash(f, j.system.File.Secrets)
	switch {
	case err != nil:
		return Job{}, err
	case crash == nil && recorded.CrashState != nil:
		return Job{}, fmt.Errorf("%s began with a crash state, but its %s is missing", f.Name(), crashFile)
	case crash != nil && (!j.on.Images || j.on.Addressed || j.on.Creates != ""):
		return Job{}, fmt.Errorf("%s began with a crash state, which only nodes in Docker can start on; use --on docker", f.Name())
	}
	return j.After(crash), nil
}

// mustRecur returns the build that recorded a simulated run, if a replay of t without an anomaly would
// prove nothing: the run was invalid, and another build may give another history for the same seed.
// Builds without a version cannot be told apart, but one build always repeats an unchanged test.
func mustRecur(f *rundir.Folder, recorded rundir.Test, t spec.Test) *rundir.Build {
	if res, err := f.Results(); (err != nil || res.Verdict != checker.Invalid) && recorded.Replays == nil {
		return nil
	}
	by := recorded.Faultline
	if recorded.Replays != nil {
		by = *recorded.Replays
	}
	version, commit := build.Version()
	if by.Version == version && by.Commit == commit && !slices.Equal(t.Args(), spec.Recorded(recorded).Args()) {
		return nil
	}
	return &by
}

// Reproduce returns the command that repeats the job's run, which is stored in folder.
func (j Job) Reproduce(program, folder string) string {
	if j.repeated {
		return program + " replay " + shell.Join(append(j.Confirmed(), folder)...)
	}
	t := j.Test()
	if len(j.drawn) > 0 || j.plan.Scenario != "" || j.plan.Pace != nil { // the same seed makes the same choices again
		t = j.given
	}
	if t.Binary != "" {
		t.Version = "" // the file decides
	}
	t.CheckTimeout, t.CheckMemory = 0, ""
	return t.Command(program)
}

// Confirmed returns the flags that the user must repeat for `faultline replay`, such as --image. For
// safety, replay does not read them from the run's folder.
func (j Job) Confirmed() []string {
	t, asked := j.test, j.on.Options
	if j.system.File.Path != "" {
		asked = slices.Concat(j.system.Options, asked)
	} else {
		asked = slices.Concat([]options.Option{{Name: options.Config}}, asked)
	}
	flags := [][2]string{{"--system", j.system.File.Path}, {"--image", t.Image}, {"--config", t.Config}, {"--nodes", t.Addresses}, {"--target", t.Target}, {"--faults", t.FaultFile}, {"--client", t.Client}}
	asked = slices.Concat(asked, spec.ClientSources())
	if t.Binary != "" {
		flags = append(flags, [2]string{"--binary", t.Binary})
	} else if !slices.Contains(j.system.Versions.Known, t.Version) {
		flags = append(flags, [2]string{"--version", t.Version})
	}
	if versions := UnlistedUpgrades(j.system, j.plan); versions != "" {
		flags = append(flags, [2]string{"--opt", UpgradeOption + "=" + versions})
	}
	if j.on.Creates != "" {
		flags = append(flags, [2]string{"--on", t.On})
	}
	for _, o := range asked {
		if v, given := t.Options[o.Name]; given && v != o.Default {
			flags = append(flags, [2]string{"--opt", o.Name + "=" + v})
		}
	}
	var args []string
	for _, f := range flags {
		if f[1] != "" {
			args = append(args, f[:]...)
		}
	}
	return args
}
