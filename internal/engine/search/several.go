package search

import (
	"slices"

	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/rundir"
)

// RunsOf returns the run of each workload in a stored run. Each has a folder of its own if there are several.
func RunsOf(run runner.Outcome) (all []runner.Outcome) {
	folder, err := rundir.Open(run.Folder)
	if len(run.Workloads) == 0 || err != nil {
		return []runner.Outcome{run}
	}
	for _, w := range run.Workloads {
		var own runner.Outcome
		part, err := folder.OpenFor(w.Workload)
		if err == nil {
			own.Results, err = part.Results()
			own.Folder = part.Path
		}
		if err != nil {
			own = runner.Outcome{Results: rundir.Results{Workload: w.Workload, Reason: err.Error()}}
		}
		all = append(all, own)
	}
	return all
}

// CaseOfAll returns one case for the runs of several workloads on one cluster. So one cause that damages them all can
// be one finding. The case is undecided only if all runs are.
func CaseOfAll(search string, runs []runner.Outcome, failed error) Case {
	if len(runs) == 1 {
		return CaseOf(search, runs[0], failed)
	}
	rank := func(c Case) int {
		return slices.Index([]verdict.Outcome{verdict.Undecided, verdict.Passed, verdict.Documented, verdict.Violated}, c.Outcome)
	}
	var whole Case
	var shown []Occurrence
	for i, run := range runs {
		c := CaseOf(search, run, failed)
		if i == 0 || rank(c) > rank(whole) {
			whole = c
		}
		for _, o := range c.Shown {
			o.run = &runs[i]
			shown = withEarliest(shown, o)
		}
	}
	sortWorstFirst(shown)
	whole.Shown = withoutConsequences(shown)
	return whole
}

// withoutConsequences removes the wrong answers that other workloads got in a run in which a known bug made the nodes
// disagree. They prove no further bug. If there is one, a run without the known bug can show it.
func withoutConsequences(all []Occurrence) []Occurrence {
	cause := slices.IndexFunc(all, func(o Occurrence) bool {
		return o.Bug != "" && anomaly.Symptom(o.Anomaly) == disagreement
	})
	if cause < 0 {
		return all
	}
	spoiled := all[cause].run
	return slices.DeleteFunc(all, func(o Occurrence) bool {
		return o.class() == anomaly.Bug && len(o.Example.Ops) > 0 && o.run != spoiled
	})
}
