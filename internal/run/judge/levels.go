package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/judge/paths"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// promiseOf returns the promise of a run, with its number of clients.
func promiseOf(t rundir.Test) checker.Promise {
	t.Promise.Clients = max(0, t.Concurrency)
	return t.Promise
}

// levelsOf returns the level and the promise of a run, or nil if its workload has no such levels.
func levelsOf(w workloads.Workload, p checker.Promise) *rundir.Consistency {
	if w.Data == "" && p.Checked.Model == "" {
		return nil
	}
	c := &rundir.Consistency{Level: p.Checked}
	switch {
	case c.Level.Model != "":
	case p.Merged: // each read must include all acknowledged changes, but in no particular order
		c.Level.Model = consistency.BoundedStaleness
	default:
		c.Level.Model = consistency.Linearizable
	}
	if p.Documented.Model != "" {
		c.Promised = &p.Documented
	}
	return c
}

// survey adds to res which models the run has kept. It reuses the results of the checkers.
func survey(ctx context.Context, w workloads.Workload, e Evidence, res *rundir.Results, found details) {
	c := levelsOf(w, e.Test.Promise)
	if w.Data == "" || e.History.Len() == 0 || len(res.Checks) == 0 {
		return
	}
	var known consistency.Results
	if ladder, ran := found["ladder"]; ran {
		known, _ = ladder.(consistency.Results) // without it, the survey checks everything
	} else if first := res.Checks[0]; !c.Level.Weak() && c.Level.Until == "" {
		o := consistency.Outcome{Verdict: first.Verdict, Reason: first.Reason}
		if i := slices.IndexFunc(res.Anomalies, func(a rundir.Anomaly) bool { return a.Checker == first.Checker }); i >= 0 {
			o.Anomaly = new(res.Anomalies[i].Anomaly)
		}
		known.Models = map[string]consistency.Outcome{consistency.Linearizable: o}
	}
	r := check(ctx, checker.Func("survey", func(ctx context.Context, h *history.History) checker.Result {
		return checker.Result{Detail: e.survey(ctx, w, h, known.Models)}
	}), e.History, e.Test.Check.Timeout)
	s, ok := r.Detail.(consistency.Survey)
	if !ok {
		s.Held.Reason = r.Reason
	}
	c.ByClient, c.ByConnection, c.Held, c.Lost, c.Converged = s.ByClient, s.ByConnection, s.Held, s.Lost, s.Converged
	if reported := res.Totals[reads.Lost].Count; reported > c.Lost.Count { // the survey needs more proof for some
		c.Lost.Verdict, c.Lost.Count = checker.Invalid, reported
	}
	if w.Data == consistency.Cache {
		if n := e.undoneInCache(ctx, res); n > c.Lost.Count {
			c.Lost.Verdict, c.Lost.Count = checker.Invalid, n
		}
	}
	c.Opportunities = s.Opportunities
	c.Converged = convergence(c.Converged, res)
	res.Consistency = c
	if ok && res.Ladder[consistency.Eventual] == checker.Invalid { // the ladder trusts even early final reads
		res.Ladder[consistency.Eventual] = s.ByConnection[consistency.Eventual].Verdict
	}
}

// undoneInCache counts the writes that a get has missed after a fail-over or crash that can have undone them. The final
// reads show few of them, since later writes replace the entries.
// If no node may lag, any fail-over between the acknowledgement and the get counts.
func (e Evidence) undoneInCache(ctx context.Context, res *rundir.Results) (n int) {
	rollbacks, failovers := res.Rollbacks, e.Failovers
	if e.Test.Promise.Documented.Model != consistency.Linearizable || res.Verdict != checker.Invalid {
		failovers = nil
	}
	if len(rollbacks)+len(failovers) == 0 {
		return 0
	}
	o := caches.Options{Earliest: e.Test.Promise.NotEarly, Tolerance: e.Test.Promise.Tolerance}
	for write, get := range caches.Missed(ctx, e.History, o) {
		undoes := func(r replication.Rollback) bool {
			return rollback.Undoes(r, e.History, write) && r.At < e.History.Return(get)
		}
		since := e.History.Return(write)
		for _, f := range res.Faults { // a leader that is cut off can go on after the fail-over
			if f.Start < since && since < f.End && slices.Equal(f.Targets, []string{e.History.Server(write)}) {
				since = f.Start
			}
		}
		isBetween := func(f paths.Line) bool { return since < f.At && f.At < e.History.Return(get) }
		if slices.ContainsFunc(rollbacks, undoes) || slices.ContainsFunc(failovers, isBetween) {
			n++
		}
	}
	return n
}

// survey checks all models. A promise with the condition "until" needs more evidence than the history.
func (e Evidence) survey(ctx context.Context, w workloads.Workload, h *history.History, known map[string]consistency.Outcome) consistency.Survey {
	subject, promised := w.Subject(promiseOf(e.Test), BudgetOf(e.Test)), e.Test.Promise.Documented
	if promised.Until == "" {
		return subject.Survey(ctx, h, known)
	}
	subject.Promise.Documented = checker.Guarantee{}
	s := subject.Survey(ctx, h, known)
	held := e.checkersAt(w, promised)[0].Check(ctx, h)
	s.Held = consistency.Outcome{Verdict: held.Verdict, Reason: held.Reason}
	if len(held.Anomalies) > 0 {
		s.Held.Anomaly = &held.Anomalies[0]
	}
	return s
}

// atLevel returns the record of a stored run, changed so that the given level decides its verdict.
func atLevel(t rundir.Test, level string) (rundir.Test, error) {
	if t.Promise.Lock != "" {
		if !strings.EqualFold(level, consistency.Promised) {
			return t, badinput.Errorf("--level %s: a lock has no such level; omit it, or use promised", level)
		}
		t.Promise.EveryUpdate = false
		return t, nil
	}
	g, err := workloads.Level(level, t.Promise.Documented)
	if err != nil {
		return t, fmt.Errorf("--level %s: %w", level, err)
	}
	if t.Preflight != nil && g != t.Promise.Checked { // the experiments were judged by the run's own level
		t.Preflight = t.Preflight.Clone()
		t.Preflight.Anomalies = nil
	}
	t.Promise.Checked = cmp.Or(g, t.Promise.Checked)
	return t, nil
}
