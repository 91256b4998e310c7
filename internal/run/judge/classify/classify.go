// Package classify gives each anomaly of a run its class: bug, known bug or documented. It uses only what the
// run's folder stores, so checking or replaying a run gives the classes that its hunt has seen.
package classify

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/anomaly/examples"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Run is a run that has been checked.
type Run struct {
	Test    rundir.Test
	History *history.History
	// Failovers has the times at which the logs show a fail-over. It is nil if they cannot tell.
	Failovers []time.Duration
	// Check applies the workload's checkers for a promise again, within their limits.
	Check func(context.Context, checker.Promise) []checker.Result
	// Remaining checks the operations that the rollbacks of the run's risks cannot have undone. It may be nil.
	Remaining func(context.Context) checker.Result
}

// Anomalies sets the class of each anomaly in the results, and counts the classes. In the scenario of a client
// program, it also adds the bugs that the program's own promise would allow.
func (r Run) Anomalies(ctx context.Context, res *rundir.Results) error {
	about := r.about()
	moveTypicalFirst(res.Anomalies, r.History)
	about.Explain(res, r.History, r.Failovers)
	remaining, err := r.remaining(ctx, res)
	var all []rundir.Anomaly
	isFew := res.Found() <= maxLocating/max(1, r.History.Len())
	if slices.ContainsFunc(res.Classes, unexamined) || len(remaining) > 0 {
		all = r.examineAll(ctx, about, res, remaining)
	} else if isFew && hasUndescribed(res) {
		all = r.describeAll(ctx, *res).Anomalies
	}
	if traits.OfWorkload(r.Test.Workload).Scheduled {
		r.blameOperations(res)
	} else if r.Test.Client != "" && r.Test.ScenarioOutcome != nil {
		err = errors.Join(err, r.scenario(ctx, res))
	}
	sortByClass(res)
	res.Locate(r.History)
	if all == nil {
		all = res.Anomalies
	}
	if isFew {
		res.LocateAll(all, r.History)
	}
	return err
}

// maxLocating limits the anomalies of a run times its operations, since finding the node of an anomaly can take a pass
// over the history. That is about a second. The reports of a larger run name no nodes.
const maxLocating = 1 << 28

func hasUndescribed(res *rundir.Results) bool {
	described := map[string]int{}
	for _, a := range res.Anomalies {
		described[a.Name]++
	}
	return !maps.Equal(described, res.AnomalyCounts())
}

// describeAll checks the history again, and returns results that describe every anomaly.
func (r Run) describeAll(ctx context.Context, res rundir.Results) rundir.Results {
	res.Anomalies = slices.Clone(res.Anomalies)
	for _, again := range r.Check(examples.WithAll(ctx), r.Test.Promise) {
		replaceExamples(&res, again)
	}
	return res
}

func unexamined(c rundir.ClassCount) bool { return c.Class == anomaly.Unexamined }

// sortByClass puts bugs first, since reports tell the story of an anomaly in the first class.
func sortByClass(res *rundir.Results) {
	slices.SortStableFunc(res.Anomalies, func(a, b rundir.Anomaly) int {
		return anomaly.CompareClasses(a.Class, b.Class)
	})
}

// examineAll classifies and returns every anomaly, so that documented ones cannot hide a bug behind them.
// The results keep their examples, and get some of each class that they lacked.
func (r Run) examineAll(ctx context.Context, about rundir.About, res *rundir.Results, remaining []checker.Anomaly) []rundir.Anomaly {
	all := r.describeAll(ctx, *res)
	addRemaining(&all, remaining)
	about.Explain(&all, r.History, r.Failovers)
	adoptClasses(res, all)
	keepEvidence(all.Explanations, res.Explanations)
	res.Classes, res.Explanations, res.Causes = all.Classes, all.Explanations, all.Causes

	type kind struct{ name, class, reference, cause string }
	shown, added := map[kind]bool{}, map[kind]int{}
	for _, a := range res.Anomalies {
		shown[kind{a.Name, a.Class, a.Reference, a.Cause}] = true
	}
	for _, a := range all.Anomalies {
		k := kind{a.Name, a.Class, a.Reference, a.Cause}
		if !shown[k] && added[k] < examples.Few {
			added[k]++
			res.Anomalies = append(res.Anomalies, a)
		}
	}
	return all.Anomalies
}

// replaceExamples replaces the examples of one checker by those of a new result. A check that has reached its
// time limit may have fewer, and then changes nothing.
func replaceExamples(res *rundir.Results, again checker.Result) {
	others := slices.DeleteFunc(slices.Clone(res.Anomalies), func(a rundir.Anomaly) bool {
		return a.Checker == again.Checker
	})
	if len(others)+len(again.Anomalies) <= len(res.Anomalies) {
		return
	}
	for _, a := range again.Anomalies {
		others = append(others, rundir.Anomaly{Anomaly: a, Checker: again.Checker})
	}
	res.Anomalies = others
}
