package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/checker/rollback/revised"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/run/judge/paths"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// This file finds out what the exceptions to a promise allow in one run.

// replication returns what the run shows about the way of its writes. The logs name each promotion, whereas the
// nodes are asked only now and then.
func (e Evidence) replication() rollback.Evidence {
	t := e.Test
	run := rollback.Evidence{History: e.History, Faults: faults.Spans(e.History), Nodes: len(t.Nodes)}
	run.Overloaded = t.Load != nil && t.Load.Overloaded
	isOriginal := t.SystemFile == "" || t.About.Recognized
	run.KnowsServers = isOriginal && t.Client == "" && t.Model != "cache-aside" // that asks two servers
	if t.Replication != nil {
		run.Observed = *t.Replication
		run.Promotions = slices.Clone(run.Promotions) // they are sorted below
	} else if t.Failovers != nil && *t.Failovers == 0 {
		run.Promotions = []replication.Promotion{}
	}
	if e.Failovers != nil {
		run.Promotions = []replication.Promotion{}
	}
	for _, line := range e.Failovers {
		run.Promotions = append(run.Promotions, excuses.Promotion(line.Node, line.At))
	}
	slices.SortStableFunc(run.Promotions, func(a, b replication.Promotion) int { return cmp.Compare(a.By, b.By) })
	return run
}

// failoversAmong returns the elections that can have lost a write, which are those after the first one had succeeded.
// They name no node, since every node may have passed writes on to the old leader. The result is nil if elections is.
func failoversAmong(elections []replication.Election, h *history.History) []paths.Line {
	if elections == nil {
		return nil
	}
	firstWrite := history.Forever
	for op := 0; op < h.Len() && h.Invoke(op) < firstWrite; op++ {
		if h.Type(op) == history.OK && !rollback.Reads(h, op) {
			firstWrite = min(firstWrite, h.Done(op))
		}
	}
	all := []paths.Line{}
	for _, election := range elections {
		if election.At > firstWrite {
			all = append(all, paths.Line{At: election.At})
		}
	}
	return all
}

// withExceptions returns the evidence with the rollbacks of each risk. A level loses its condition "until" if no
// such event has occurred.
func (e Evidence) withExceptions() Evidence {
	risks := slices.Clone(e.Test.About.Risks)
	for i, r := range risks[:min(len(risks), risksMax)] {
		if r.Bound.RollsBack && r.Rollbacks == nil {
			want := excuses.Condition{Fault: r.Fault, Variants: r.Variants, Needs: r.Needs, Bound: r.Bound}
			risks[i].Rollbacks = excuses.Rollbacks(e.replication(), want)
		}
	}
	e.Test.About.Risks = risks
	promise := e.Test.Promise
	for _, g := range []*checker.Guarantee{&promise.Checked, &promise.Documented} {
		if len(e.allowedBy(*g)) == 0 {
			g.Until = ""
		}
	}
	e.Test.Promise = promise
	return e
}

// withClockSkew weakens the promise of a system whose reads rely on the clocks, if a fault has skewed a clock. Reads may
// then be as stale as local ones. If the run has broken the promise before that fault, the promise stays as it is.
func (e Evidence) withClockSkew(ctx context.Context, w workloads.Workload) Evidence {
	promise := &e.Test.Promise
	reliesOnClocks := func(r rundir.Risk) bool { return slices.Contains(r.Needs, cause.ClockSkew) }
	if promise.Documented.Model != consistency.Linearizable || !slices.ContainsFunc(e.Test.About.Risks, reliesOnClocks) {
		return e
	}
	firstSkew := history.Forever
	for _, s := range faults.Spans(e.History) {
		if s.Skews() && excuses.CanExplain(s, 0, history.Forever) {
			firstSkew = min(firstSkew, s.Start)
		}
	}
	if firstSkew == history.Forever {
		return e
	}
	before, err := revised.History(e.History, e.Test.Concurrency, firstSkew, func(int) revised.Outcome { return revised.Same })
	if err != nil {
		return e
	}
	r := check(ctx, e.checkersAt(w, promise.Documented)[0], before, e.Test.Check.Timeout)
	if r.Verdict == checker.Invalid {
		return e
	}
	// The checkers of other workloads also have no verdict if a part of a run has tested too little.
	if r.TimedOut || r.Verdict == checker.Unknown && w.Data == consistency.Register && before.Len() > 0 {
		e.unbounded = "the operations before the first clock fault could not all be checked: " + r.Reason
	}
	isPromised := promise.Checked == promise.Documented
	promise.Documented.Model, promise.Documented.Durable = consistency.Eventual, true
	if isPromised {
		promise.Checked = promise.Documented
	}
	return e
}

// boundsTooSlow is why a run cannot be valid if withExceptionsInTime has given up.
const boundsTooSlow = "the time limit was reached before faultline knew what the crashes and fail-overs can have lost"

// withExceptionsInTime gives withExceptions the time limit of a checker, since its work grows with the product of the
// operations, the faults and the entries of test.json. After that limit, each risk can have undone everything.
func (e Evidence) withExceptionsInTime(ctx context.Context) Evidence {
	r := check(ctx, checker.Func("exceptions", func(context.Context, *history.History) checker.Result {
		return checker.Result{Detail: e.withExceptions()}
	}), e.History, e.Test.Check.Timeout)
	if bounded, ok := r.Detail.(Evidence); ok {
		return bounded
	}
	if r.TimedOut {
		return e.withoutBounds(boundsTooSlow)
	}
	return e.withoutBounds(r.Reason)
}

// withoutBounds returns evidence that raises no alarm for any loss, and cannot make a run valid.
func (e Evidence) withoutBounds(why string) Evidence {
	e.unbounded = why
	e.Test.Replication = nil
	everything := []replication.Rollback{e.replication().TooMany(cause.Crash, 0)}
	e.Test.About.Risks = slices.Clone(e.Test.About.Risks)
	for i, r := range e.Test.About.Risks {
		if r.Bound.RollsBack {
			e.Test.About.Risks[i].Rollbacks = everything
		}
	}
	return e
}

// allowedBy returns the rollbacks that the condition "until" of a level allows. If the system itself makes that
// promise, its documented behaviour has the details, such as how soon a write is synced.
func (e Evidence) allowedBy(g checker.Guarantee) []replication.Rollback {
	if g.Until == "" {
		return nil
	}
	documented := slices.DeleteFunc(slices.Clone(e.Test.About.Risks), func(r rundir.Risk) bool {
		return r.Bug || !r.Bound.RollsBack
	})
	if g.Until != e.Test.Promise.Documented.Until || len(documented) == 0 || e.Test.About.LacksRisks {
		return e.replication().Until(g.Until)
	}
	return rollback.Merge(rollbacksOf(documented), e.replication().Until(rollback.UntilDiskDamage))
}

func rollbacksOf(risks []rundir.Risk) (all []replication.Rollback) {
	for _, r := range risks {
		all = rollback.Merge(all, r.Rollbacks)
	}
	return all
}

// addRollbacks records the rollbacks on which the verdict or the classes of a run rest, and what could therefore
// not be checked.
func (e Evidence) addRollbacks(res *rundir.Results) {
	applying := slices.DeleteFunc(slices.Clone(e.Test.About.Risks), func(r rundir.Risk) bool {
		fits := func(name string) bool { return res.Totals[name].Count > 0 }
		return !slices.ContainsFunc(r.Anomalies, fits)
	})
	res.Rollbacks = rollback.Merge(e.allowedBy(e.Test.Promise.Checked), rollbacksOf(applying))
	for _, r := range slices.Backward(res.Rollbacks) {
		if r.Unchecked != "" { // the last one covers all before it
			text := "Whether the writes before " + r.Event + " have survived was not checked, because " + r.Unchecked + "."
			res.Warnings = append(res.Warnings, text)
			return
		}
	}
}
