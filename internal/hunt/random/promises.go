package random

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// A Promise is something that a hunt can test: a model in a workload, or a setting that decides what
// the system promises.
type Promise struct {
	Model    string `json:"model,omitempty"` // such as "serializable"
	Workload string `json:"workload,omitempty"`
	Setting  string `json:"setting,omitempty"` // as name=value
	// Runs counts the runs that were valid or have shown a finding; with 0, the promise was not tested.
	// Crashed counts those of them that killed a node or cut its power.
	Runs    int `json:"runs,omitempty"`
	Crashed int `json:"crashed,omitempty"`
}

// promisesOf returns the promises that a job tests.
func promisesOf(j job.Job) (all []Promise) {
	for _, m := range j.Members() {
		all = lists.AppendNew(all, promisesOfOne(m)...)
	}
	return all
}

func promisesOfOne(j job.Job) (all []Promise) {
	if w, err := j.Workload(); err == nil {
		all = append(all, Promise{Model: modelOf(w), Workload: w.Name})
	}
	given := j.Test().Options
	for _, o := range j.Options() {
		if value := cmp.Or(given[o.Name], o.Default); value != "" && decidesPromise(o) {
			all = append(all, Promise{Setting: o.Name + "=" + value})
		}
	}
	return all
}

func decidesPromise(o options.Option) bool { return o.Mode || o.Promises != nil }

// modelOf names what the checkers of a workload demand.
func modelOf(w *workloads.Instance) string {
	switch p := w.Promise; {
	case p.Level != "" || p.Lock != "":
		return cmp.Or(p.Level, p.Lock)
	case p.Checked.Model != "":
		return p.Checked.String()
	case w.Data != "" && !p.Merged:
		return checker.Guarantee{Model: "linearizable"}.String()
	}
	return "the workload's own rules"
}

// promises returns all that the system promises for the hunt's workloads. The settings include those that
// the user has ruled out, but not those that promise nothing.
func (s *Tests) promises() []Promise {
	var models, settings []Promise
	for _, u := range s.uses {
		for _, p := range s.offered {
			if p.Workload == u.workload.Name {
				models = append(models, p)
			}
		}
		for _, o := range slices.DeleteFunc(s.open(u.workload), func(o options.Option) bool { return !decidesPromise(o) }) {
			for _, value := range ranked(o) {
				p := Promise{Setting: o.Name + "=" + value}
				if o.Finds[value] == "" || slices.Contains(s.offered, p) {
					settings = lists.AppendNew(settings, p)
				}
			}
		}
	}
	return append(models, settings...)
}

// Offer records the promises that the hunt can test, and the faults that it can inject. The journal has them for merging.
func (s *Search) Offer() error {
	k := s.Known
	e, before := Entry{Promises: s.Tests.promises(), Faults: s.Tests.offeredFaults()}, len(k.offered)+len(k.faults)
	k.Learn(e)
	if len(k.offered)+len(k.faults) == before {
		return nil
	}
	return s.Core.Journal.Append(e)
}

// clientsPromise stands for the model of a client program until a run has heard which one the program declares.
const clientsPromise = "what the client declares"

// offeredBy is like promisesOf for a job whose client program has not started yet.
func offeredBy(j job.Job) []Promise {
	all := promisesOf(j)
	w, err := j.Workload()
	if err != nil || j.Driver() == nil || w.Promise.Level == "" && w.Promise.Lock == "" {
		return all
	}
	for i, p := range all {
		if p.Workload == w.Name {
			all[i].Model = clientsPromise
		}
	}
	return all
}

// declared returns the offered promises, with those that client programs have declared in place of clientsPromise.
func (k *Knowledge) declared() (all []Promise) {
	for _, offered := range k.offered {
		var heard []Promise
		for _, t := range k.runs {
			i := slices.IndexFunc(t.Promises, func(p Promise) bool { return p.Workload == offered.Workload })
			if offered.Model == clientsPromise && i >= 0 && t.Succeeded > 0 {
				heard = append(heard, t.Promises[i])
			}
		}
		if heard == nil {
			heard = []Promise{offered}
		}
		all = lists.AppendNew(all, heard...)
	}
	return all
}

// Promises returns the promises with their runs. Those of older releases have not recorded any.
func (k *Knowledge) Promises() []Promise {
	declared := k.declared()
	all := slices.Clone(declared)
	for _, t := range k.runs {
		if t.outcome() != valid && t.outcome() != invalid {
			continue
		}
		crashed := slices.Contains(findings.WithImplied(findings.KindsOf(schedule(t.Test).Steps)...), findings.CrashKind)
		for i, p := range declared {
			if !slices.Contains(t.Promises, p) || p.Workload != "" && !t.decided(p.Workload) {
				continue
			}
			if all[i].Runs++; crashed {
				all[i].Crashed++
			}
		}
	}
	return all
}

// describePromises returns sentences on the promises that were tested, and on the others.
func describePromises(all []Promise) (lines []string) {
	var crashed, spared, untested []Promise
	for _, p := range all {
		switch {
		case p.Crashed > 0:
			crashed = append(crashed, p)
		case p.Runs > 0:
			spared = append(spared, p)
		default:
			untested = append(untested, p)
		}
	}
	add := func(label string, some []Promise) {
		if len(some) > 0 {
			lines = append(lines, label+": "+listPromises(some)+".")
		}
	}
	add("Promises tested with crashes", crashed)
	add("Promises tested, but without a crash", spared)
	add("Promises not tested", untested)
	return lines
}

// listPromises returns a text such as "serializable (append, bank); mode=single, mode=standby".
func listPromises(all []Promise) string {
	var models, settings []string
	workloadsOf := map[string][]string{}
	for _, p := range all {
		if p.Setting != "" {
			settings = append(settings, p.Setting)
			continue
		}
		if workloadsOf[p.Model] == nil {
			models = append(models, p.Model)
		}
		workloadsOf[p.Model] = append(workloadsOf[p.Model], p.Workload)
	}
	for i, model := range models {
		models[i] = model + " (" + strings.Join(workloadsOf[model], ", ") + ")"
	}
	if settings != nil {
		models = append(models, strings.Join(settings, ", "))
	}
	return strings.Join(models, "; ")
}
