package judge

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Combine returns the results of a run from those of its workloads. The worst verdict decides.
func Combine(t rundir.Test, all []rundir.Results) rundir.Results {
	if len(all) == 1 {
		return all[0]
	}
	res := describe(t)
	first, listed := all[0], spec.Names(t.Workload)
	all = slices.SortedStableFunc(slices.Values(all), func(a, b rundir.Results) int {
		return slices.Index(listed, a.Workload) - slices.Index(listed, b.Workload)
	})
	res.Verdict, res.Faults, res.Paths, res.Load = checker.Valid, first.Faults, first.Paths, first.Load
	res.Failover, res.Failovers, res.Assumed = first.Failover, first.Failovers, first.Assumed
	res.Rounds, res.Preflight, res.Nemesis = first.Rounds, first.Preflight, first.Nemesis
	res.Elections, res.Occurred = first.Elections, first.Occurred
	res.Totals = map[string]checker.Total{}
	for _, r := range all {
		own := rundir.WorkloadResult{
			Workload: r.Workload, Verdict: r.Verdict, Ops: r.Ops.Count, Totals: r.Totals, Classes: r.Classes,
			Ways: r.Ways, Damage: r.Violations(),
		}
		if r.Verdict == checker.Unknown {
			own.Reason = r.Why()
			res.Reason = cmp.Or(res.Reason, r.Workload+": "+own.Reason)
		}
		if r.Verdict == checker.Invalid {
			own.Reason = verdict.Incomplete(r)
		}
		res.Workloads = append(res.Workloads, own)
		res.Verdict, res.Error = checker.Merge(res.Verdict, r.Verdict), cmp.Or(res.Error, r.Error)
		res.Guarded = res.Guarded || r.Guarded
		res.Doubt = cmp.Or(res.Doubt, r.Doubt)
		res.Outages = res.Outages.Merge(r.Outages, r.Workload)
		res.Duration = max(res.Duration, r.Duration)
		addOps(&res.Ops, r.Ops)
		addAnomalies(&res, r)
		res.Explanations = append(res.Explanations, r.Explanations...)
		for _, warning := range r.Warnings {
			if !slices.Contains(res.Warnings, warning) {
				res.Warnings = append(res.Warnings, warning)
			}
		}
		if damage := verdict.BeyondPromise(r); damage != "" { // the whole run lacks the checks that have counted it
			res.Warnings = append(res.Warnings, damage)
		}
		if r.Porcupine != nil {
			sum := cmp.Or(res.Porcupine, &rundir.SecondOpinion{})
			res.Porcupine = new(sum.Plus(*r.Porcupine))
		}
	}
	res.NoteOtherRules()
	res.SumDamage()
	if t.Replays != nil && res.Verdict != checker.Invalid {
		res.Verdict, res.Reason = checker.Unknown, notRepeated(*t.Replays)
	}
	if res.Verdict != checker.Unknown {
		res.Reason = ""
	}
	slices.SortStableFunc(res.Classes, func(a, b rundir.ClassCount) int { return anomaly.CompareClasses(a.Class, b.Class) })
	slices.SortStableFunc(res.Anomalies, func(a, b rundir.Anomaly) int { return anomaly.CompareClasses(a.Class, b.Class) })
	return res
}

func addOps(sum *rundir.Ops, own rundir.Ops) {
	sum.Count = sum.Plus(own.Count)
	sum.Keys += own.Keys
}

// addAnomalies adds those of one workload. An anomaly of the servers, such as a panic, counts once for each workload.
func addAnomalies(res *rundir.Results, r rundir.Results) {
	for name, own := range r.Count() {
		sum := res.Totals[name]
		res.Totals[name] = checker.Total{Count: sum.Count + own.Count, Keys: sum.Keys + own.Keys}
	}
	for _, own := range r.Classes {
		i := slices.IndexFunc(res.Classes, func(c rundir.ClassCount) bool {
			return c.Anomaly == own.Anomaly && c.Class == own.Class && c.Reference == own.Reference
		})
		if i < 0 {
			res.Classes = append(res.Classes, own)
		} else {
			res.Classes[i].Count += own.Count
		}
	}
	res.Anomalies = append(res.Anomalies, verdict.Examples(r)...)
}
