package judge

import (
	"context"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file lets Porcupine decide registers, locks and caches, if it is the engine of a run.

// isForPorcupine reports whether Porcupine decides the model of a run. It cannot decide a weaker level.
func isForPorcupine(t rundir.Test) bool {
	return t.Engine == linear.Porcupine && crosscheck.Decides(t.Model) && !isWeaker(t.Promise.Checked)
}

// byPorcupine returns the result of the first checker with Porcupine's verdict, and records Porcupine's answer.
func (e Evidence) byPorcupine(ctx context.Context, own checker.Result, res *rundir.Results) checker.Result {
	if limit := e.Test.Check.Timeout; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	found := crosscheck.Findings{Anomalies: own.Anomalies, Verdict: verdictsByKey(e.Test, own, false), Budget: new(BudgetOf(e.Test))}
	answer := rundir.SubjectOf(e.Test, *res, e.History).Ask(ctx, found)
	res.Porcupine = &rundir.SecondOpinion{Answer: answer}
	return decided(e.Test, own, answer)
}

// decided returns the result of a workload's own checker with the verdict that follows from Porcupine's answer. The own
// checker still names and explains the anomalies, and decides the rules that are not in Porcupine's model.
func decided(t rundir.Test, r checker.Result, a crosscheck.Answer) checker.Result {
	r.Engine, r.Duration = linear.Porcupine, r.Duration+a.Duration
	breaksOtherRules := slices.ContainsFunc(r.Anomalies, func(own checker.Anomaly) bool { return !violatesModel(t, own.Name) })
	doubt := ""
	switch {
	case breaksOtherRules:
	case len(a.Disagreed) > 0 && !a.Confirms(r.Anomalies):
		doubt = a.Disagreement()
	case a.Illegal > 0 && r.Verdict == checker.Unknown:
		explain := fmt.Sprintf("Porcupine found no legal order of the operations on %s.", phrase.Plural(a.Illegal, "key"))
		r.Verdict, r.Reason, r.TimedOut = checker.Invalid, "", false
		r.Anomalies = []checker.Anomaly{{Name: "nonlinearizable", Explain: explain}}
	case r.Verdict == checker.Unknown: // it keeps its reason, such as that no client acquired a lock
	case a.NotRun != "":
		doubt = "Porcupine did not run, because " + a.NotRun
	case a.Illegal == 0 && a.Legal < a.Keys:
		doubt = fmt.Sprintf("Porcupine did not decide %d of %s within the limits on time and memory; raise them, or use --engine auto",
			a.Keys-a.Legal, phrase.Plural(a.Keys, "key"))
	}
	if doubt != "" {
		r.Verdict, r.Reason, r.Anomalies, r.Totals = checker.Unknown, doubt, nil, nil
	}
	return r
}
