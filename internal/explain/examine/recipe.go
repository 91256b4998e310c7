package examine

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Recipe is what the runs of an experiment perform. Its methods return changed copies.
type Recipe struct {
	Test spec.Test
	Plan nemesis.Plan
	// From has the results of the run that it repeats, or from which it was derived.
	From rundir.Results

	// crash is nil if the nodes start empty.
	crash *job.Crash
	// takes is about how long a run lasts, or 0 if that is unknown.
	takes time.Duration
}

// RecipeOf returns the recipe that repeats a run of a job.
func RecipeOf(j job.Job, from rundir.Results) Recipe {
	plan, _ := j.Plan()
	return Recipe{Test: j.Test(), Plan: plan, From: from, crash: j.Crash()}
}

// job returns the job of a recipe's run with a number. A simulation would repeat itself exactly, so each gets
// another seed.
func (r Recipe) job(parts spec.Parts, number int) (job.Job, error) {
	t, err := spec.WithPlan(r.Test.Clone(), withoutDefaults(parts, r.Plan))
	if err != nil {
		return job.Job{}, err
	}
	t.Plan = asPeopleWriteIt(t.Plan)
	if parts.Simulated(t.On) {
		t.Seed = (t.Seed + uint64(number)) % seeds.Limit //nolint:gosec // not negative
		t.Options[spec.VaryOption] = "false"
	}
	j, err := job.Resolve(parts, t)
	return j.After(r.crash), err
}

// verdictTime is long enough for a valid verdict, and short beside the start of a cluster.
const verdictTime = 8 * time.Second

// LongEnough returns a recipe for runs that are to show an absence. Only those with a verdict
// count, so a run that was shrunk too far for one goes on for a while after its faults.
func (r Recipe) LongEnough() Recipe {
	isTimed := r.Plan.Scenario == "" && len(r.Plan.Rounds) == 0
	if len(r.From.Power.Missing) > 0 && isTimed && r.Test.Time < verdictTime {
		r.Test.Time, r.Plan.Time = verdictTime, verdictTime
	}
	return r
}

// onRelease returns the recipe with a release of the system in place of the user's build, and without a planted bug.
func (r Recipe) onRelease(parts spec.Parts, release Release) Recipe {
	r.Test = OnRelease(parts, r.Test, release)
	r.Test.Bug = ""
	return r
}

// A Release is a version or an image of a system. The zero value is the system's default version.
type Release struct{ Version, Image string }

// OnRelease returns a test for another release. It drops the settings that this release does not have yet.
func OnRelease(parts spec.Parts, t spec.Test, other Release) spec.Test {
	t = t.Clone()
	t.Version, t.Image, t.Binary = other.Version, other.Image, ""
	system, _ := parts.System(t.System) // without the system, the test is refused later
	for _, o := range system.Options {
		if release.Before(t.Version, o.Since) {
			delete(t.Options, o.Name)
		}
	}
	return t
}

// workloads returns the names of all workloads of the recipe.
func (r Recipe) workloads() []string {
	return slices.Concat(spec.Names(r.Test.Workload), spec.Others(r.Test))
}

// only returns the recipe with some of its workloads. Together they keep the rate of all, since a node that is away
// must miss as many writes as before to need a snapshot.
func (r Recipe) only(names ...string) Recipe {
	if !spec.ListsWorkloads(r.Test) {
		r.Test = spec.WithOthers(r.Test, lists.Lacking([]string{r.Test.Workload}, names))
		return r
	}
	r.Test.Workload = strings.Join(names, ",")
	r.Test = spec.WithOthers(r.Test, nil)
	return r
}

// withoutSettings returns the recipe without some settings, each written as name=value. A setting of the option
// config is one of its lines, and one of omit-lines is a line of --config. usual has the options that the test would have without any of them.
func (r Recipe) withoutSettings(settings []string, usual map[string]string) Recipe {
	r.Test = r.Test.Clone()
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		switch name {
		case options.Config:
			r.removeLine(value)
		case conffile.OmitOption:
			place, _, _ := strings.Cut(value, " “")
			r.Test.Options[name] = strings.TrimPrefix(r.Test.Options[name]+","+place, ",")
		default:
			r.restore(name, usual)
		}
		r.Test.Options[spec.VaryOption] = "false"
	}
	return r
}

func (r Recipe) removeLine(line string) {
	lines := configLines(r.Test.Options[options.Config])
	for i, other := range slices.Backward(lines) { // the user's lines follow those of a suite's case
		if other == line {
			lines = slices.Delete(lines, i, i+1)
			break
		}
	}
	r.Test.Options[options.Config] = strings.Join(lines, ";")
	if len(lines) == 0 {
		delete(r.Test.Options, options.Config)
	}
}

// restore gives an option its usual value in each workload, or leaves it to its default.
func (r Recipe) restore(name string, usual map[string]string) {
	names := []string{name}
	for _, workload := range r.workloads() {
		names = append(names, spec.Qualified(workload, name))
	}
	if workload, plain, qualified := strings.Cut(name, ":"); qualified && workload == r.Test.Workload {
		delete(r.Test.Options, plain) // a test with one workload has its options without that name
	}
	maps.DeleteFunc(r.Test.Options, func(own, _ string) bool { return slices.Contains(names, own) })
	for own, value := range usual {
		workload, _, qualified := strings.Cut(own, ":")
		if slices.Contains(names, own) && (!qualified || slices.Contains(r.workloads(), workload)) {
			r.Test.Options[own] = value
		}
	}
}

// configLines returns the lines in a value of the option config.
func configLines(config string) (lines []string) {
	for line := range strings.SplitSeq(config, ";") {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}
