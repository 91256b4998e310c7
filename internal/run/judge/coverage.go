package judge

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// coverageOf returns the checker that decides whether a run has tested enough. Crash states and scenarios have their
// own rules. In a random run, a weak level adds requirements.
func coverageOf(w workloads.Workload, t rundir.Test) checker.Checker {
	if t.CrashState != nil {
		return fixedRules(func(h *history.History) ([]coverage.Rule, []string) { return crashRules(h), nil })
	}
	need := t.Coverage
	need.Nodes, need.Failover = t.Serving(), t.About.Failover
	need.LossyRestart, need.LossyPowerCut = mayLoseLocks(t)
	need.BuiltInLock, need.Fenced = t.Addresses == "" && t.Client == "", t.Promise.Lock == string(locks.FencedData)
	if t.Client == "" {
		need.FinalField = "Reads of the Object"
	}
	if t.Scenario != "" {
		return fixedRules(func(h *history.History) ([]coverage.Rule, []string) {
			ofRestarts, notes := coverage.RestartRules(h, need, t.Scenario)
			return slices.Concat(scenarioRules(h, need.Faults), ofRestarts), notes
		})
	}
	if p := t.Preflight; p != nil {
		need.Refusing, need.Forwarding, need.Compared = p.Refusing, p.Unseen(need.Nodes), p.ComparedBy != ""
	}
	for _, role := range t.Services {
		if role.Backend {
			need.Backends = append(need.Backends, role.Nodes)
		}
	}
	need.Backends = append(need.Backends, quorumsOf(t.About)...)
	if hasFixedPrimary := t.About.Modes["mode"] == "replicated" && t.About.Failover == 0; hasFixedPrimary && t.SystemFile == "" {
		need.Backends = append(need.Backends, t.Nodes[:min(1, len(t.Nodes))]) // nothing can succeed without it
	}
	return checker.Func(coverage.New(need).Name(), func(ctx context.Context, h *history.History) checker.Result {
		need.RateLimited = advice.RateLimited(h, t.Rate, t.Time)
		if t.Promise.Checked.Weak() {
			for _, c := range w.Subject(promiseOf(t), BudgetOf(t)).Chances(ctx, h) {
				need.Chances = append(need.Chances, coverage.Chance(c))
			}
		}
		return coverage.New(need).Check(ctx, h)
	})
}

// mayLoseLocks reports in which faults the servers of a lock may lose it. Of running servers without documented
// risks nothing is known. A lock with fencing tokens allows a second holder anyway.
func mayLoseLocks(t rundir.Test) (inRestart, inPowerCut bool) {
	switch {
	case t.Promise.Lock == string(locks.FencedData):
		return false, false
	case t.Addresses != "" && len(t.About.Risks) == 0:
		return true, true
	}
	return classify.LossyRestart(t.About), classify.LossyPowerCut(t.About)
}

// quorumsOf returns the groups of voters of which each must keep a majority, so that the system can serve.
func quorumsOf(a rundir.About) [][]string {
	if len(a.Voters) > a.Needed {
		return [][]string{a.Voters}
	}
	return slices.Collect(slices.Chunk(a.Voters, 1)) // each voter is needed
}

// fixedRules returns a coverage checker whose verdict is valid if the history meets all rules.
func fixedRules(apply func(*history.History) (rules []coverage.Rule, notes []string)) checker.Checker {
	name := coverage.New(coverage.Options{}).Name()
	return checker.Func(name, func(_ context.Context, h *history.History) checker.Result {
		rules, notes := apply(h)
		d := coverage.Detail{Rules: rules}
		d.Missing = coverage.Missing(d.Rules)
		d.Enough = d.Missing == nil
		r := checker.Result{Ops: h.Len(), Detail: d, Reason: strings.Join(d.Missing, "; "), Notes: notes}
		if d.Enough {
			r.Verdict = checker.Valid
		}
		return r
	})
}

// scenarioRules returns the coverage rules of a scenario: each requested fault must take effect, and be reverted.
// Operations need no rule, because a script records a problem in the history if it cannot perform them.
func scenarioRules(h *history.History, requested []string) (rules []coverage.Rule) {
	add := func(met bool, rule, missing string) {
		if met {
			missing = ""
		}
		rules = append(rules, coverage.Rule{Rule: rule, Got: strconv.FormatBool(met), Met: met, Missing: missing})
	}
	spans := faults.Spans(h)
	add(len(spans) >= len(requested), "each fault is reached", "the scenario ended before one of its faults")
	for _, s := range spans {
		why := strings.TrimSuffix(fmt.Sprintf("%s never took effect: %s", s.Spec(), s.Obstacle()), ": ")
		add(s.TookEffect && !s.Irrelevant, s.ID+" takes effect", why)
		add(s.Reverted, s.ID+" is reverted", "the revert of "+s.Spec()+" was not verified")
	}
	return rules
}

// crashRules returns the coverage rules of a crash state. A few operations are enough, but after the crash and
// again after the restart, each key that clients use must have a successful operation.
func crashRules(h *history.History) (rules []coverage.Rule) {
	var starts []time.Duration
	for _, s := range faults.Spans(h) {
		if s.Effect == history.Restarts {
			starts = append(starts, s.Start)
		}
	}
	for i, name := range []string{"the crash", "the restart"} {
		from, to := history.Forever, history.Forever
		if i < len(starts) {
			from = starts[i]
		}
		if i+1 < len(starts) {
			to = starts[i+1]
		}
		succeeded, unanswered := countAnswers(h, from, to)
		rule := coverage.Rule{
			Rule: "operations succeed after " + name,
			Got:  fmt.Sprintf("%d, and %d keys without an answer", succeeded, unanswered),
			Met:  succeeded > 0 && unanswered == 0,
		}
		if !rule.Met {
			rule.Missing = "not all operations were answered after " + name
		}
		rules = append(rules, rule)
	}
	return rules
}

// countAnswers looks at the operations that were invoked in a period. It counts those that have succeeded, and the
// keys on which none has.
func countAnswers(h *history.History, from, to time.Duration) (succeeded, unansweredKeys int) {
	answered := map[string]bool{}
	for op := range h.Len() {
		if h.Invoke(op) < from || h.Invoke(op) >= to {
			continue
		}
		key := h.Keys()[h.KeyID(op)]
		ok := h.Type(op) == history.OK
		answered[key] = answered[key] || ok
		if ok {
			succeeded++
		}
	}
	for _, ok := range answered {
		if !ok {
			unansweredKeys++
		}
	}
	return succeeded, unansweredKeys
}
