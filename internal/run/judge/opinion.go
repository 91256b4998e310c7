package judge

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// SecondOpinion lets Porcupine check the run, and records its result, or why it did not run. If Porcupine
// disagrees, the verdict on linearizability becomes unknown, unless both have found a violation on another key.
func SecondOpinion(ctx context.Context, t rundir.Test, h *history.History, res *rundir.Results) {
	// Only a simulated run has that origin. It takes a fraction of a second, and a hard key would add two seconds.
	isSimulated := t.LogOrigin != nil
	askPorcupine(ctx, t, h, res, crosscheck.Findings{Quick: isSimulated && !crosscheck.Decides(t.Model)})
}

// QuickOpinion is like SecondOpinion for the many runs of a search. Porcupine checks only an invalid run, whose report
// needs its drawing, and gives up on hard keys at once.
func QuickOpinion(ctx context.Context, t rundir.Test, h *history.History, res *rundir.Results) {
	switch {
	case res.Verdict == checker.Invalid:
		askPorcupine(ctx, t, h, res, crosscheck.Findings{Quick: true})
	case crosscheck.Knows(t.Model) && res.Porcupine == nil:
		const reason = "searches skip it to save time; `faultline check` with the run's folder runs it"
		res.Porcupine = &rundir.SecondOpinion{Answer: crosscheck.Answer{NotRun: reason}}
	}
}

// askPorcupine completes the findings from the results, and records what Porcupine says about them.
func askPorcupine(ctx context.Context, t rundir.Test, h *history.History, res *rundir.Results, found crosscheck.Findings) {
	if !crosscheck.Knows(t.Model) || len(res.Checks) == 0 || res.Porcupine != nil { // as the engine, it has answered already
		return
	}
	level := t.Promise.Checked
	if res.Consistency != nil {
		level = res.Consistency.Level
	}
	for _, a := range res.Anomalies {
		if len(a.Ops) > 0 && (a.Checker == res.Checks[0].Checker || a.Name == diverged.Diverged) { // others are not about the data
			found.Anomalies = append(found.Anomalies, a.Anomaly)
		}
	}
	weaker := isWeaker(level) || len(res.Limitations) > 0 && found.Anomalies == nil
	if !weaker {
		found.Verdict = verdictsByKey(t, firstResult(res), len(res.Limitations) > 0)
	} else if res.Consistency != nil && found.Anomalies == nil {
		if a := res.Consistency.ByConnection[consistency.Linearizable].Anomaly; a != nil {
			found.Anomalies = []checker.Anomaly{*a} // so that the report can draw why the run is not linearizable
		}
	}
	o := rundir.SecondOpinion{Answer: rundir.SubjectOf(t, *res, h).Ask(ctx, found), Weaker: weaker}
	if o.Keys == 0 && o.NotRun == "" {
		o.NotRun = "it has no operations to check"
	}
	recordOpinion(o, res)
}

// isWeaker reports whether a level allows a history that is not linearizable.
func isWeaker(level checker.Guarantee) bool { return level.Weak() || level.Until != "" }

// recordOpinion adds Porcupine's result to res. A disagreement concerns only its own keys.
func recordOpinion(o rundir.SecondOpinion, res *rundir.Results) {
	res.Porcupine = &o
	res.NoteOtherRules()
	if len(o.Disagreed) == 0 {
		return
	}
	res.Reason = o.Disagreement()
	if first := firstResult(res); first.Verdict == checker.Invalid && o.Confirms(first.Anomalies) {
		return
	}
	res.Checks[0].Verdict, res.Checks[0].Reason = checker.Unknown, res.Reason
	if !slices.ContainsFunc(res.Checks, func(c rundir.Check) bool { return c.Verdict == checker.Invalid }) {
		res.Verdict = checker.Unknown
	}
	*res = verdict.Reconciled(*res)
}

// firstResult returns what the first checker of a run has found.
func firstResult(res *rundir.Results) checker.Result {
	c := res.Checks[0]
	first := checker.Result{Verdict: c.Verdict, Reason: c.Reason, Figures: c.Figures}
	for _, a := range res.Anomalies {
		if a.Checker == c.Checker {
			first.Anomalies = append(first.Anomalies, a.Anomaly)
		}
	}
	return first
}

// verdictsByKey returns what the first checker of a run has decided about the model for each key.
func verdictsByKey(t rundir.Test, first checker.Result, hasLimitations bool) func(key string) checker.Verdict {
	first.Anomalies = slices.DeleteFunc(slices.Clone(first.Anomalies), func(a checker.Anomaly) bool { return !violatesModel(t, a.Name) })
	if hasLimitations { // the keys without anomalies may have limitations
		first.Verdict, first.Figures = checker.Unknown, nil
	}
	return crosscheck.VerdictsOf(first)
}

// violatesModel reports whether an anomaly of a run's first checker contradicts the model that Porcupine has.
// Locks and caches also have rules that are not in that model, such as that no lock stays stuck.
func violatesModel(t rundir.Test, anomaly string) bool {
	switch {
	case t.Model != "lock":
		return anomaly != caches.WrongTTL && anomaly != caches.LateExpiry
	case locks.Promise(t.Promise.Lock) == locks.FencedData:
		return anomaly == locks.LostUpdate
	}
	return anomaly == locks.DoubleHold
}
