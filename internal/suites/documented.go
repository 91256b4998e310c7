package suites

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// This file judges each workload of a run by itself, as `expect: documented` and the grid need it.

// breaksPromise reports whether a run has violated the model that its system promises, although only documented
// behaviour is expected. The run's own level may be weaker than that model.
func (e Expect) breaksPromise(r rundir.Results) bool {
	return e.Documented && !e.hasKnownBug(r) && verdict.PromiseClaim([]rundir.Results{r}).Verdict == checker.Invalid
}

// showsWeakness reports whether anything went wrong in a run, also if its level allows that.
func showsWeakness(r rundir.Results) bool {
	strongest := verdict.ModelClaim([]rundir.Results{r}, consistency.Linearizable, checker.PerConnection)
	return reports.Damage(r) != "" || len(r.Limitations) > 0 || strongest.Verdict == checker.Invalid
}

// withWorkloads returns the outcome with one outcome for each of its workloads, if it has several. Only their own
// folders say what the system has promised to each.
func (e Expect) withWorkloads(o Outcome) Outcome {
	o.workloads = nil
	e.duties = nil // the whole run has them
	for _, w := range o.Results.Workloads {
		own := Outcome{Case: o.Case, Repeat: o.Repeat, Seed: o.Seed, Folder: o.Folder, Error: o.Error, Results: o.resultsOf(w)}
		own.State = stateOf(e, own.Results, own.failure())
		o.workloads = append(o.workloads, own)
	}
	return o
}

// resultsOf reads the results of one workload. If they are gone, the workload cannot be valid.
func (o Outcome) resultsOf(w rundir.WorkloadResult) rundir.Results {
	var r rundir.Results
	folder, err := o.folderOf(w.Workload)
	if err == nil {
		r, err = folder.Results()
	}
	if err != nil {
		return rundir.Results{
			Workload: w.Workload, Verdict: checker.Merge(w.Verdict, checker.Unknown), Totals: w.Totals, Damage: w.Damage, Classes: w.Classes,
			Reason: "its results cannot be read: " + err.Error(),
		}
	}
	dropDetails(&r)
	return r
}

func (o Outcome) folderOf(workload string) (*rundir.Folder, error) {
	return (&rundir.Folder{Path: o.Folder}).OpenFor(workload)
}

// worstState returns the worst state of a run and its workloads.
func (o Outcome) worstState() State {
	states := []State{o.State}
	for _, w := range o.workloads {
		states = append(states, w.State)
	}
	return Conclude("", states...).State
}

// decidingWorkload returns the first workload that has the run's state.
func (o Outcome) decidingWorkload() (_ Outcome, found bool) {
	i := slices.IndexFunc(o.workloads, func(w Outcome) bool { return w.State == o.State })
	if i < 0 {
		return Outcome{}, false
	}
	return o.workloads[i], true
}

// workloadNames returns the workloads of a case. Only a run tells which ones "all" or the default stands for.
func (c CaseSummary) workloadNames() []string {
	for _, o := range c.Runs {
		if o.Results.Workload != "" {
			return spec.Names(o.Results.Workload)
		}
	}
	return spec.Names(c.Test.Workload)
}

// byWorkload returns a summary for each workload of a case. Their runs have only the results of that workload.
func (c CaseSummary) byWorkload() (parts []CaseSummary) {
	names := c.workloadNames()
	for _, name := range names {
		part := c
		part.Test.Workload = name
		if len(names) > 1 {
			part = c.onlyWorkload(name)
		}
		parts = append(parts, part)
	}
	isToBlame := func(part CaseSummary) bool { return part.State == c.State }
	concernsAll := !c.State.Allowed() && !slices.ContainsFunc(parts, isToBlame) // the whole run lacks something
	for i := range parts {
		if concernsAll || isToBlame(parts[i]) {
			parts[i].State, parts[i].Failure = c.State, c.Failure
		}
	}
	return parts
}

func (c CaseSummary) onlyWorkload(name string) CaseSummary {
	part := CaseSummary{Case: c.Case, Limits: c.Limits, isPart: true} // each limit names its workload, unless it concerns all
	part.Name, part.Test.Workload = c.Name+": "+name, name
	for _, o := range c.Runs {
		own := o
		own.Results, own.workloads = rundir.Results{Workload: name}, nil
		own.Took /= time.Duration(max(1, len(o.workloads))) // so that the parts add up
		if i := slices.IndexFunc(o.workloads, func(w Outcome) bool { return w.Results.Workload == name }); i >= 0 {
			own.Results = o.workloads[i].Results
			if o.State != Skipped && !c.Expect.needsFlaw() { // a flaw is expected of the whole run
				own.State = o.workloads[i].State
			}
		}
		part.Runs = append(part.Runs, own)
	}
	if !c.State.Allowed() { // its runs may have failed in different workloads
		part.Need = part.Of
	}
	return part.decided()
}

// counted returns the cases as the result and JUnit count them. If a case expects documented behaviour, each of its
// workloads counts as a case of its own.
func (m Summary) counted() (all []CaseSummary) {
	for _, c := range m.Cases {
		if c.Expect.Documented && len(c.workloadNames()) > 1 {
			all = append(all, c.byWorkload()...)
		} else {
			all = append(all, c)
		}
	}
	return all
}
