package job

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/run/job/swarm"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// This file lets several workloads share a cluster and its faults. A job always has the settings of one workload, and
// lists the others. Members turns it into one job for each.

// several describes a job that gives each of its workloads a verdict.
type several struct {
	names []string
	rate  float64 // of all of them together
}

// split turns a test that lists several workloads into that of the first, with the others beside it. The result
// `listed` is nil if the test has one workload.
func split(p spec.Parts, t spec.Test) (_ spec.Test, listed *several, _ error) {
	system, _ := p.System(spec.WithDefaults(t).System) // choose reports an unknown system
	names := spec.Names(t.Workload)
	_, unknown := p.Workload(t.Workload)
	if t.Workload == spec.AllWorkloads && unknown != nil && system.Name != "" {
		if names = sharing(p, system, t); len(names) == 0 {
			return t, nil, fmt.Errorf("--workload all: %s has no workload for these options", system.Name)
		}
	}
	if len(names) == 0 || unknown == nil {
		return t, nil, nil
	}
	if len(spec.Others(t)) > 0 {
		return t, nil, fmt.Errorf("--workload %s lists the workloads; omit --opt %s", t.Workload, spec.OthersOption)
	}
	t = t.Clone()
	t.Workload = names[0]
	if len(names) == 1 {
		return t, nil, nil
	}
	given := maps.Clone(t.Options)
	for _, name := range names {
		w, err := p.Workload(name)
		if err != nil {
			return t, nil, err
		}
		qualify(system, w, given, t.Options)
	}
	t.Options[spec.OthersOption] = strings.Join(names[1:], ",")
	listed = &several{names: names, rate: t.Rate}
	if t.Rate > 0 { // the rounding keeps printed commands short
		t.Rate = max(0.1, math.Round(10*t.Rate/float64(len(names)))/10)
	}
	return t, listed, nil
}

// sharing returns the workloads for which "all" stands.
func sharing(p spec.Parts, system clients.System, t spec.Test) (names []string) {
	if t.Client != "" { // until it has started, a program counts as having all operations
		system = clientprogram.NewDriver(system, clientprogram.Settings{}).System()
	}
	if system.File.Path != "" { // a queue accepts "promised" only together with the file's promise
		t = t.Clone()
		delete(t.Options, "level")
	}
	for _, w := range p.Workloads {
		if e := p.Examined; e != nil && e.Sharing != nil && !e.Shares(w.Name) {
			continue
		}
		if w.Alone == "" && !w.Fragile && spec.Supports(system, w, t.Options) == nil {
			names = append(names, w.Name)
		}
	}
	return names
}

// qualify moves the given options of a workload to their qualified names in `into`, unless these have values.
func qualify(system clients.System, w workloads.Workload, given, into map[string]string) {
	for name, value := range given {
		if !spec.HasOption(w.Options, name) || spec.HasOption(system.Options, name) {
			continue
		}
		if name == "level" && traits.OfWorkload(w.Name).Locks && value != consistency.Promised {
			continue // a lock has no consistency models, so this one is meant for the other workloads
		}
		delete(into, name)
		if _, set := into[spec.Qualified(w.Name, name)]; !set {
			into[spec.Qualified(w.Name, name)] = value
		}
	}
}

// unqualified returns t with the plain names for the options of its own workload.
func unqualified(t spec.Test) spec.Test {
	t = t.Clone()
	for name, value := range spec.OptionsOf(t, t.Workload) {
		delete(t.Options, spec.Qualified(t.Workload, name))
		t.Options[name] = value
	}
	return t
}

// withOthers returns s with the workloads that t has beside its own, or an error if they cannot share a cluster.
func (s subject) withOthers(p spec.Parts, t spec.Test) (subject, error) {
	for _, name := range spec.Others(t) {
		w, err := p.Workload(name)
		if err != nil {
			return s, fmt.Errorf("--opt %s: %w", spec.OthersOption, err)
		}
		if s.runs(name) {
			return s, fmt.Errorf("the workload %s is named twice; name it once", name)
		}
		s.others = append(s.others, w)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Options)) {
		workload, _, qualified := strings.Cut(name, ":")
		if qualified && !strings.Contains(workload, ".") && !s.runs(workload) {
			return s, fmt.Errorf("--opt %s: the run has no workload %q; add it to --workload, or omit the option", name, workload)
		}
	}
	if t.Online && s.others != nil {
		return s, errors.New("--online checks only one workload; omit it")
	}
	return s, s.checkSharing(p.Examined)
}

// checkSharing returns an error if one of several workloads needs a cluster of its own. e may be nil.
func (s subject) checkSharing(e *spec.Examined) error {
	for _, w := range s.workloads() {
		why := w.Alone
		if e != nil {
			why = cmp.Or(why, e.Sharing[w.Name])
		}
		if why != "" && s.others != nil {
			return fmt.Errorf("the workload %s cannot share a cluster, because %s; run it alone", w.Name, why)
		}
	}
	return nil
}

// workloads returns the subject's own workload, and then the others.
func (s subject) workloads() []workloads.Workload {
	return append([]workloads.Workload{s.workload}, s.others...)
}

func (s subject) runs(name string) bool {
	return slices.ContainsFunc(s.workloads(), func(w workloads.Workload) bool { return w.Name == name })
}

// spared returns the workloads that an option does not affect.
func (s subject) spared(o options.Option) (names []string) {
	for _, w := range s.workloads() {
		if !o.Affects(w.Name) {
			names = append(names, w.Name)
		}
	}
	return names
}

// forSeeds returns the workload by which a seed chooses faults. Its needs are those of all workloads.
func (s subject) forSeeds() workloads.Workload {
	w := s.workload
	for _, other := range s.others {
		w.ClockAnomalies = slices.Concat(w.ClockAnomalies, other.ClockAnomalies)
	}
	return w
}

// tuneOthers lets the seed choose options of the other workloads, and returns the names of these.
func (s subject) tuneOthers(t spec.Test) (_ spec.Test, drawn []string) {
	t = t.Clone()
	for _, w := range s.others {
		own := spec.Test{Seed: t.Seed, Version: t.Version, Options: spec.OptionsOf(t, w.Name)}
		own, names := swarm.Subject{Workload: w}.Tunings(own, s.has)
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == spec.VaryOption }) {
			t.Options[spec.Qualified(w.Name, name)] = own.Options[name]
			drawn = append(drawn, spec.Qualified(w.Name, name))
		}
	}
	return t, drawn
}

// otherSettings returns the setting of each other workload. Each has the rest beside it.
func (s setting) otherSettings(environments []clients.Environment) (all []setting, _ error) {
	shared := s.test.Clone()
	qualify(s.system, s.workload, s.test.Options, shared.Options)
	for i, w := range s.others {
		sub := s.subject
		sub.workload, sub.others = w, slices.Delete(s.workloads(), i+1, i+2)
		if s.test.Client != "" {
			sub.system = s.ownClient
		}
		var rest []string
		for _, other := range sub.others {
			rest = append(rest, other.Name)
		}
		t := shared
		t.Workload = w.Name
		own, err := newSetting(sub, unqualified(spec.WithOthers(t, rest)), environments)
		if err == nil {
			own, err = own.withClient()
		}
		if err != nil {
			return nil, fmt.Errorf("the workload %s: %w", w.Name, err)
		}
		all = append(all, own)
	}
	return all, nil
}

// Several reports whether the job gives each of several workloads a verdict.
func (j Job) Several() bool { return j.listed != nil }

// HasAllWorkloads reports whether the user has left the choice of the workloads to faultline.
func (j Job) HasAllWorkloads() bool { return j.given.Workload == spec.AllWorkloads }

// MustTrySharing reports whether the job has several workloads with client programs, and no experiment has shown yet
// that these can share a cluster.
func (j Job) MustTrySharing() bool {
	return j.driver != nil && j.beside != nil && j.on.Remote == nil && j.parts.Examined == nil
}

// Members returns a job for each workload that the job runs, including those that only keep the cluster busy. Their
// order does not depend on which workload is the job's own, so that a simulation is the same for each.
func (j Job) Members() []Job {
	if j.beside == nil {
		return []Job{j}
	}
	settings := append([]setting{j.setting}, j.beside...)
	all := make([]Job, len(settings))
	for i, s := range settings {
		all[i] = j
		all[i].setting, all[i].listed = s, nil
		all[i].beside = slices.Delete(slices.Clone(settings), i, i+1)
		if j.listed != nil { // only some workload must show an anomaly again
			all[i].replays = nil
		}
		if i > 0 {
			all[i].script, all[i].performed = nil, nil
		}
	}
	position := func(m Job) int {
		return slices.IndexFunc(j.parts.Workloads, func(w workloads.Workload) bool { return w.Name == m.workload.Name })
	}
	slices.SortFunc(all, func(a, b Job) int { return cmp.Compare(position(a), position(b)) })
	return all
}

// Demands are what the workloads of a job need from its faults and its nodes.
type Demands struct {
	// Lease and Behind are the greatest of those of workloads.Instance.
	Lease, Behind time.Duration
	// Clocks is the least difference of clocks that a workload allows, or 0 if none depends on it.
	Clocks time.Duration
}

// Demands returns an error if the system lacks one of the job's workloads.
func (j Job) Demands() (d Demands, _ error) {
	for _, m := range j.Members() {
		w, err := m.Workload()
		if err != nil {
			return d, err
		}
		d.Lease, d.Behind = max(d.Lease, w.Lease), max(d.Behind, w.Behind)
		if allowed := w.Promise.Clocks; allowed > 0 {
			d.Clocks = min(cmp.Or(d.Clocks, allowed), allowed)
		}
	}
	return d, nil
}

// asListed returns the job's own test as the user would give it.
func (j Job) asListed() spec.Test {
	t := j.test.Clone()
	if j.listed == nil {
		return t
	}
	qualify(j.system, j.workload, j.test.Options, t.Options)
	delete(t.Options, spec.OthersOption)
	t.Workload, t.Rate = strings.Join(j.listed.names, ","), cmp.Or(j.listed.rate, t.Rate)
	if j.listed.rate == 0 && t.Rate > 0 { // a seed has chosen the rate of each workload
		t.Rate *= float64(len(j.listed.names))
	}
	return t
}
