package job

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// WithLevelAsOption returns t with its Level moved to the option for which that field stands. Runs store only the option.
func WithLevelAsOption(parts spec.Parts, t spec.Test) (spec.Test, error) {
	if t.Level == "" {
		return t, nil
	}
	system, _ := parts.System(t.System) // Resolve reports an error
	if clients.IsSystemFile(t.System) {
		system, _ = parts.OpenSystem(t.System) // as above
	}
	option := spec.LevelOptionOf(system)
	if other, given := t.Options[option]; given && other != t.Level {
		return t, badinput.Errorf("the level is given twice, as --level %s and --opt %s=%s; use one of them", t.Level, option, other)
	}
	t = t.Clone()
	t.Options[option], t.Level = t.Level, ""
	return t, nil
}

// Documented returns the consistency model that a system promises for a workload with these options.
func Documented(s clients.System, workload string, o options.Values) (checker.Guarantee, error) {
	if s.Promises.Consistency == nil {
		return checker.Guarantee{}, nil
	}
	level, note := s.Promises.Consistency(workload, o)
	if level == "" {
		return checker.Guarantee{}, nil
	}
	g, err := consistency.ParseLevel(level)
	if err != nil {
		return checker.Guarantee{}, fmt.Errorf("%s: promise: %w", cmp.Or(s.File.Path, s.Name), err)
	}
	g.Note = note
	if source := s.Guide.PromiseSource; source != nil {
		g.URL, g.Inferred = source(workload, o)
	}
	return g, nil
}

// HasPromise reports whether System.Promises.Consistency can apply to a workload. Only system files promise less for queues.
func HasPromise(s clients.System, w workloads.Workload) bool {
	return w.Data != "" || traits.OfWorkload(w.Name).Delivers && s.File.Path != ""
}

// PromisedLevel returns the option and its value with which a run of a workload checks what a system file promises.
// Both are "" if the file has no promise for it.
func PromisedLevel(s clients.System, w workloads.Workload, o options.Values) (option, value string) {
	if s.File.Path == "" || s.Promises.Consistency == nil || !HasPromise(s, w) {
		return "", ""
	}
	if g, _ := Documented(s, w.Name, o); g.Model == consistency.None { // Resolve reports an error
		return spec.LevelOptionOf(s), "eventual:lossy"
	}
	return spec.LevelOptionOf(s), consistency.Promised
}

// hasEngine reports whether an engine can check a run. Porcupine does so at each level, although a weaker level
// keeps its own checker for the verdict.
func hasEngine(engine, model string, p checker.Promise) bool {
	if engine == "" || engine == linear.Auto || engine == linear.Porcupine && crosscheck.Knows(model) {
		return true
	}
	return slices.Contains([]string{"cas-register", "set", "counter", "queue"}, model) && !p.Checked.Weak() && (!p.Merged || p.Checked.Model != "")
}

// ProgramLevel returns the option and its value with which a hunt checks only what the lock of a client program
// declares. The hunt itself lists what that promise allows, as design limitations. Both are "" for any other job.
func (j Job) ProgramLevel() (option, value string) {
	if j.driver == nil || !traits.OfWorkload(j.workload.Name).Locks {
		return "", ""
	}
	return spec.LevelOptionOf(j.system), consistency.Promised
}
