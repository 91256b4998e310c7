package job

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/job/swarm"
	"github.com/faultline-dev/faultline/internal/run/rounds"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// Resolve checks a test, and makes all choices that the user has not made. It starts and writes
// nothing. It does not choose a seed: a test without one gets the seed 0.
func Resolve(parts spec.Parts, given spec.Test) (Job, error) {
	given, err := WithLevelAsOption(parts, given)
	if err != nil {
		return Job{}, err
	}
	j, err := resolve(parts, given.Clone().WithSeed(given.Seed), true)
	return j, marked(err)
}

// environmentError comes from an environment, which decides itself whether the input is to blame.
type environmentError struct{ error }

// marked marks an error of this package as bad input.
func marked(err error) error {
	if e, ok := errors.AsType[environmentError](err); ok {
		return e.error
	}
	return badinput.Mark(err)
}

// resolve builds a job. Only its schedule shows whether it has rounds or is dense, which changes some defaults.
func resolve(parts spec.Parts, given spec.Test, bugSettings bool) (Job, error) {
	j, err := assemble(parts, given, bugSettings)
	if err != nil {
		return j, err
	}
	tuned, changed := j.withShortWaits(given)
	if !changed {
		tuned = given
	}
	if j.plan.Pace != nil {
		tuned, changed = j.withDenseDefaults(tuned), true
	}
	if changed {
		j, err = assemble(parts, tuned, bugSettings)
		_, j.given = j.withoutSecrets(given)
	}
	return j, err
}

// assemble builds a job in three stages, each from the result of the one before: the subject says what
// runs where, the setting adds all values, and the schedule adds the faults. Without bugSettings, a
// planted bug brings no settings of its own.
func assemble(parts spec.Parts, given spec.Test, bugSettings bool) (Job, error) {
	j := Job{parts: parts, given: given}
	parts, t, file, err := declare(parts, given)
	if err != nil {
		return Job{}, err
	}
	if t.Bug != "" {
		bug, err := parts.Bug(t.System, t.Bug)
		if err != nil {
			return Job{}, err
		}
		if t.System, j.bugDoc = bug.System, bug.Doc; bugSettings {
			t = exposing(forWorkloads(parts, bug, t), t, swarm.Varies(parts, t))
		}
	}
	if t, j.listed, err = split(parts, t); err != nil {
		return Job{}, err
	}
	if swarm.Varies(parts, t) {
		t = swarm.Shape(parts, withClientDefaults(t))
	}
	s, t, err := choose(parts, unqualified(spec.WithDefaults(withClientDefaults(t))), given.Nodes)
	if err != nil {
		return Job{}, err
	}
	s.file = file
	_, j.given = s.withoutSecrets(given)
	s, t = s.withoutSecrets(t)
	if err := s.checkStandIns(t); err != nil {
		return Job{}, err
	}
	random := swarm.Subject{System: s.system, Workload: s.forSeeds(), Params: s.on.Params, Faults: drawable(parts.Faults)}
	if swarm.IsOutside(t) {
		if !s.on.Simulated {
			return Job{}, fmt.Errorf("--opt model=%s needs --on sim", spec.ModelOutside)
		}
		t, j.explained = random.Outside(t, given.Nemesis == "")
	}
	if !s.on.Simulated && t.Options[spec.VaryOption] == "true" {
		var ofOthers []string
		t, j.drawn = random.Tunings(t, s.has)
		t, ofOthers = s.tuneOthers(t)
		j.drawn = append(j.drawn, ofOthers...)
	}
	t = s.withFittingRecipe(s.withDefaults(t))
	if s.found != nil {
		t.Nodes = len(s.found)
	} else if given.Nodes == 0 {
		if t.Options["plan"] == spec.CutsPlan && t.Plan == "" { // three nodes have only two partial partitions
			t.Nodes = rounds.MostWithCuts
		}
		t.Nodes = spec.FitNodes(s.system, t.Options, t.Nodes)
	}
	if swarm.Varies(parts, t) {
		t, j.drawn = random.Settings(t, given.Nemesis == "")
	}
	if j.setting, err = newSetting(s, t, parts.Environments); err != nil {
		return Job{}, err
	}
	if j.setting, err = j.withClient(); err != nil {
		return Job{}, err
	}
	if given.Concurrency == "" {
		j.setting = j.withFewPrograms(parts.Examined)
	}
	j.faults = j.fittedFaults()
	if j.beside, err = j.otherSettings(parts.Environments); err != nil {
		return Job{}, err
	}
	demands, err := j.Demands()
	if err != nil {
		return Job{}, err
	}
	if j.schedule, err = j.planFaults(given, demands.Lease, demands.Behind); err != nil {
		return Job{}, err
	}
	if err := j.checkSchedule(); err != nil {
		return Job{}, err
	}
	return j, nil
}

// checkSchedule returns an error if the job's faults need something that its system or its clients lack.
func (j Job) checkSchedule() error {
	if j.beside != nil && j.plan.NeedsRequests() {
		return errors.New("--plan: scenarios and faults at requests need a run with one workload")
	}
	if _, err := j.Upgrades(); err != nil {
		return err
	}
	if err := j.checkClientFaults(); err != nil || j.system.NamesLeader() {
		return err
	}
	if store, _ := j.Store(); store.File.Path != "" { // the run finds out whether the answers of its nodes show a leader
		return nil
	}
	return j.plan.CheckLeader(j.system.Name)
}

// forWorkloads returns a planted bug without those options of its own workload that the workloads of t would refuse.
func forWorkloads(parts spec.Parts, b clients.Bug, t spec.Test) clients.Bug {
	if t.Workload == "" || t.Workload == b.Workload {
		return b
	}
	b.Options = maps.Clone(b.Options)
	delete(b.Options, "level") // it would also decide what the other workloads check
	if t.Workload == spec.AllWorkloads {
		return b
	}
	maps.DeleteFunc(b.Options, func(option, _ string) bool {
		has := func(workload string) bool {
			w, _ := parts.Workload(workload) // choose reports an unknown one
			return spec.HasOption(w.Options, option)
		}
		return has(b.Workload) && !slices.ContainsFunc(spec.Names(t.Workload), has)
	})
	return b
}

// exposing returns t with the workload, faults and options that are known to expose a planted bug. It
// does not override the user's settings. If the seed varies the test, it sets only the workload.
func exposing(b clients.Bug, given spec.Test, varies bool) spec.Test {
	t := given.Clone()
	if t.Workload == "" {
		t.Workload = b.Workload
	}
	if varies {
		return t
	}
	if t.Nemesis == "" {
		t.Nemesis = b.Nemesis
	}
	for k, v := range b.Options {
		if (strings.Contains(k, ".") || v == spec.CutsPlan) && given.Nemesis != "" {
			continue // the option may belong to a fault that was not requested
		}
		if _, set := t.Options[k]; !set {
			t.Options[k] = v
		}
	}
	return t
}

// setting is a subject with a checked value for every field and option.
type setting struct {
	subject

	test    spec.Test
	nodes   []string
	workers int
	budget  checker.Budget
	// The options of the run itself, of the system and of the workload.
	own, sysOpts, workOpts options.Values
	driver                 *clientprogram.Driver // nil unless the client is a program
	ownClient              clients.System        // the system before --client has replaced its client
}

// newSetting checks the fields and options of t. environments are only for the hints in errors.
func newSetting(sub subject, t spec.Test, environments []clients.Environment) (s setting, err error) {
	if t, err = spec.Validate(t); err != nil {
		return s, err
	}
	s = setting{subject: sub, test: t, nodes: sub.found, budget: checker.Budget{Time: t.CheckTimeout}}
	if s.found == nil {
		s.nodes = names(t)
	}
	if s.workers, err = spec.Workers(t.Concurrency, len(s.serving())); err != nil {
		return s, fmt.Errorf("--concurrency %s: %w", t.Concurrency, err)
	}
	s.budget.Memory, _ = options.ParseSize(t.CheckMemory)                                     // validated above
	_, others := nemesis.Split(t.Options)                                                     // the options of faults are resolved together with the faults
	maps.DeleteFunc(others, func(name, _ string) bool { return strings.Contains(name, ":") }) // see otherSettings
	hasLevels := s.workload.Data != "" || traits.OfWorkload(s.workload.Name).YieldsLevel
	isLevel := func(o options.Option) bool { return o.Name == "level" }
	if hasLevels && slices.ContainsFunc(s.system.Options, isLevel) {
		s.workload.Options = slices.DeleteFunc(slices.Clone(s.workload.Options), isLevel) // a user's system may be older than this option
	}
	common := slices.Concat(s.workload.Options, spec.RunOptions(), s.on.Options, s.on.Params)
	for _, o := range s.system.Options {
		if s.system.File.Path != "" && slices.ContainsFunc(common, func(x options.Option) bool { return x.Name == o.Name }) {
			return s, fmt.Errorf("%s: rename the option %s, because the workload %s or the run has an option with the same name", s.system.File.Path, o.Name, s.workload.Name)
		}
	}
	known := slices.Concat(s.system.Options, common)
	if level := others["level"]; level != "" && !slices.ContainsFunc(known, isLevel) {
		return s, fmt.Errorf("--level %s: the workload %s has no levels; omit it, or choose another --workload, "+
			"such as register", level, s.workload.Name)
	}
	if _, err := options.Resolve(known, others); err != nil {
		return s, fmt.Errorf("--opt: %w%s", err, s.elsewhere(environments))
	}
	s.own, s.sysOpts, s.workOpts = spec.Subset(spec.RunOptions(), others), spec.Subset(s.system.Options, t.Options), spec.Subset(s.workload.Options, t.Options)
	if level := s.own.String(spec.CheckLevelOption); level != "" && hasLevels {
		s.workOpts["level"] = level
	}
	for _, o := range s.system.Options {
		if err := s.has(t, o); err != nil && t.Options[o.Name] != "" {
			return s, fmt.Errorf("--opt %s: %w", o.Name, err)
		}
		if o.Name == options.ValueSize && !o.Affects(s.workload.Name) { // it is meant for another workload of the run
			s.sysOpts[o.Name] = o.Default
		}
	}
	if s.own.Bool("reuse") && !s.on.Images {
		return s, errors.New("--opt reuse=true needs containers; use --on docker with --seeds")
	}
	if err := s.checkFirstStart(); err != nil {
		return s, err
	}
	if s.system.Config.Check != nil {
		if err := s.system.Config.Check(s.realOptions()); err != nil {
			return s, s.system.File.Secrets.Error(err)
		}
	}
	s.system = s.withFailover()
	if s.system.Leader.Absent != nil && s.system.Leader.Absent(s.sysOpts) {
		s.system.Leader.Find, s.system.Leader.Shown = nil, false
	}
	if spec.FitNodes(s.system, t.Options, t.Nodes) != t.Nodes {
		return s, fmt.Errorf("--nodes %d: %s needs %s with these options; change or omit --nodes", t.Nodes, s.system.Name, span(s.system.Startup.Nodes(s.sysOpts)))
	}
	return s, nil
}

// names returns the names of the nodes. If the user has not given any, the names are n1, n2 and so
// on.
func names(t spec.Test) []string {
	all := make([]string, t.Nodes)
	for i := range all {
		all[i] = fmt.Sprintf("n%d", i+1)
	}
	if named, err := clients.ParseAddresses(t.Addresses); err == nil {
		for i, a := range named {
			all[i] = a.Name
		}
	}
	return all
}

// elsewhere returns a hint if one of the given options exists only in another environment.
func (s setting) elsewhere(environments []clients.Environment) string {
	for _, e := range environments {
		for _, o := range e.Options {
			if _, ok := s.test.Options[o.Name]; ok && e.Name != s.on.Name {
				return fmt.Sprintf("; %s works only with --on %s", o.Name, e.Name)
			}
		}
	}
	return ""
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
