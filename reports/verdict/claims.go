package verdict

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// What a run needs to count as a test of a model.
const (
	// minSuccesses is what the default coverage rules require: 20 reads and 20 writes.
	minSuccesses = 40
	// minLaggingReads is small, because a cut-off node may let each read wait for its whole timeout.
	minLaggingReads = 5
	// minChances is what the default coverage rules require of a run whose level is this model.
	minChances = 20
)

// Overloaded is the reason why a run on a busy machine does not count. That holds for its latencies and outages. For
// claims, the run's counts show whether the load has taken evidence away.
const Overloaded = "the machine was overloaded"

// A Claim is what the runs of one configuration show about one property, such as a consistency model. It is
// invalid if any run violates the property. It is valid only if some run could have shown a violation. Otherwise
// it is unknown, which means that the property was not tested.
type Claim struct {
	Verdict checker.Verdict
	// Why says why the property was not tested. It is "" if no run has checked it at all.
	Why string
}

// Checked reports whether any run has looked at the property.
func (c Claim) Checked() bool { return c != Claim{Verdict: checker.Unknown} }

// String returns "valid", "invalid" or "not tested".
func (c Claim) String() string {
	if c.Verdict == checker.Unknown {
		return "not tested"
	}
	return c.Verdict.String()
}

// A property says how to decide a Claim.
type property struct {
	// outcome returns what the checkers have found in a run, and whether they have looked.
	outcome func(*rundir.Results) (consistency.Outcome, bool)
	// gap returns why a run without a violation could not have shown one, or "".
	gap func(*rundir.Results) string
	// atEnd is set if only the final reads show the property. A run whose final reads leave it open is then left
	// out. For other properties such a run prevents a valid claim: a check is most likely to give up on a history
	// that has a violation.
	atEnd bool
}

// claim applies the rules of Claim.
func (p property) claim(runs []rundir.Results) Claim {
	var checked, tested bool
	var leftOut, undecided string
	for i := range runs {
		r := new(Reconciled(runs[i])) // no claim may contradict the verdict, wherever the results come from
		o, looked := p.outcome(r)
		checked = checked || looked
		why, doubt := unfit(r), cmp.Or(o.Reason, "a check has not reached a verdict")
		switch {
		case o.Verdict == checker.Invalid:
			return Claim{Verdict: checker.Invalid}
		case why != "":
		case o.Verdict == checker.Valid:
			why = p.gap(r)
			tested = tested || why == ""
		case p.atEnd:
			why = doubt
		default:
			undecided = doubt
		}
		if leftOut == "" || leftOut == Overloaded { // the other reasons remain on an idle machine
			leftOut = cmp.Or(why, leftOut)
		}
	}
	switch {
	case !checked:
		return Claim{Verdict: checker.Unknown}
	case tested && undecided == "":
		return Claim{Verdict: checker.Valid}
	}
	return Claim{Verdict: checker.Unknown, Why: checker.Short(cmp.Or(undecided, leftOut))}
}

// unfit returns why a run has tested no property at all, or "".
func unfit(r *rundir.Results) string {
	switch {
	case r.Error != "":
		return "the run failed: " + r.Error
	case r.Overloaded() && lacksCounts(r):
		return Overloaded
	case r.System == "": // the claim is only about this history from another tool
		return ""
	case r.Ops.OK < minSuccesses:
		return "only " + phrase.Plural(r.Ops.OK, "operation") + " succeeded"
	case r.Verdict == checker.Invalid && opportunities(r) != nil:
		return "" // it may have stopped at its first anomaly, and the counts say what it has tested until then
	case r.Verdict == checker.Unknown && r.Reason != "":
		return r.Reason
	}
	return coverageGap(r)
}

// lacksCounts reports whether a run has checked the consistency models without counting its chances to refute them, as
// the first releases did.
func lacksCounts(r *rundir.Results) bool {
	_, perConnection := storedOutcome(r, consistency.Linearizable, checker.PerConnection)
	_, perClient := storedOutcome(r, consistency.Linearizable, checker.PerClient)
	return (perConnection || perClient) && opportunities(r) == nil
}

func coverageGap(r *rundir.Results) string {
	if len(r.Power.Missing) == 0 {
		return ""
	}
	return r.Power.Missing[0]
}

func opportunities(r *rundir.Results) *consistency.Opportunities {
	if r.Consistency == nil {
		return nil
	}
	return r.Consistency.Opportunities
}

// lagGap returns why a run could not have seen a stale read, or "". As long as all nodes have the same data, even
// a system that promises nothing looks linearizable.
func lagGap(r *rundir.Results) string {
	strongest, _ := outcomeOf(r, consistency.Linearizable, checker.PerConnection)
	counts := opportunities(r)
	switch {
	case strongest.Verdict == checker.Invalid: // it has seen that nodes differ
	case r.Nodes <= 1, r.System == "": // no node can lag, or the history of another tool does not tell
	case counts == nil && slices.ContainsFunc(r.Faults, func(f rundir.Fault) bool { return f.Bit }):
	case counts == nil || counts.LaggingReads == 0:
		return "no read reached a node that had missed writes"
	case counts.LaggingReads < minLaggingReads:
		return "only " + phrase.Plural(counts.LaggingReads, "read") + " reached a node that had missed writes"
	}
	return ""
}

// modelGap returns why a run could not have shown a violation of a model, or "".
func modelGap(r *rundir.Results, model, scope string) string {
	if !slices.Contains(consistency.Names(), model) && model != consistency.BoundedStaleness {
		return coverageGap(r) // an isolation level
	}
	if model == consistency.Eventual {
		return cmp.Or(coverageGap(r), lagGap(r))
	}
	strongest, _ := outcomeOf(r, consistency.Linearizable, checker.PerConnection)
	counts := opportunities(r)
	if counts == nil || strongest.Verdict == checker.Valid || model == consistency.BoundedStaleness {
		return lagGap(r)
	}
	chances := counts.ByConnection[model]
	if scope == checker.PerClient {
		chances = counts.ByClient[model]
	}
	if chances < minChances {
		return "too few clients read after their own and other clients' writes"
	}
	return lagGap(r)
}

// outcomeOf returns what the checkers have found about a model in a scope, and whether they have looked.
func outcomeOf(r *rundir.Results, model, scope string) (consistency.Outcome, bool) {
	o, looked := storedOutcome(r, model, scope)
	if model != consistency.Eventual || !looked {
		return o, looked
	}
	// The model means that clients read the same data in the end. Older results also count lost writes against it.
	onlyLost := o.Anomaly != nil && anomaly.Symptom(o.Anomaly.Name) == anomaly.Symptom("lost")
	if onlyLost {
		o = consistency.Outcome{Verdict: r.Consistency.Converged}
	}
	return o, true
}

func storedOutcome(r *rundir.Results, model, scope string) (consistency.Outcome, bool) {
	c := r.Consistency
	switch {
	case c != nil && scope == checker.PerClient:
		o, ok := c.ByClient[model]
		return o, ok
	case scope == checker.PerClient:
		return consistency.Outcome{}, false
	case c != nil && len(c.ByConnection) > 0:
		o, ok := c.ByConnection[model]
		return o, ok
	}
	v, ok := r.Ladder[model]
	return consistency.Outcome{Verdict: v}, ok
}

// ModelClaim says whether a consistency model or an isolation level held in the runs of one configuration.
// scope is checker.PerClient or checker.PerConnection.
func ModelClaim(runs []rundir.Results, model, scope string) Claim {
	return property{
		outcome: func(r *rundir.Results) (consistency.Outcome, bool) { return outcomeOf(r, model, scope) },
		gap:     func(r *rundir.Results) string { return modelGap(r, model, scope) },
		atEnd:   model == consistency.Eventual,
	}.claim(runs)
}

// PromiseClaim says whether the model that the system documents held.
func PromiseClaim(runs []rundir.Results) Claim {
	return property{
		outcome: func(r *rundir.Results) (consistency.Outcome, bool) {
			g, declared := PromiseOf(r)
			if !declared || g.Model == consistency.None {
				return consistency.Outcome{}, false
			}
			return r.Consistency.Held, true
		},
		gap: func(r *rundir.Results) string {
			g, _ := PromiseOf(r)
			return modelGap(r, g.Model, g.Scope)
		},
		atEnd: true, // most weak promises include that no write is lost
	}.claim(runs)
}

// PromiseOf returns the model that the system of a run documents, and whether it declares one.
func PromiseOf(r *rundir.Results) (_ checker.Guarantee, declared bool) {
	if r.Consistency == nil || r.Consistency.Promised == nil {
		return checker.Guarantee{}, false
	}
	return *r.Consistency.Promised, true
}

// FreshReadsClaim says whether no read was stale.
func FreshReadsClaim(runs []rundir.Results) Claim {
	outcome := func(r *rundir.Results) (consistency.Outcome, bool) {
		counted := slices.ContainsFunc(r.Checks, func(c rundir.Check) bool {
			_, has := c.Figures["stale_reads"]
			return has
		})
		strongest, looked := outcomeOf(r, consistency.Linearizable, checker.PerConnection)
		switch {
		case r.DamageCounts()["stale-read"] > 0:
			return consistency.Outcome{Verdict: checker.Invalid}, true
		case counted || strongest.Verdict == checker.Valid:
			return consistency.Outcome{Verdict: checker.Valid}, true
		}
		return consistency.Outcome{Reason: "the checks of these runs do not count stale reads"}, looked
	}
	return property{outcome: outcome, gap: lagGap}.claim(runs)
}

// DurabilityClaim says whether no acknowledged write was lost.
func DurabilityClaim(runs []rundir.Results) Claim {
	outcome := func(r *rundir.Results) (consistency.Outcome, bool) {
		strongest, looked := outcomeOf(r, consistency.Linearizable, checker.PerConnection)
		switch {
		case r.Totals["lost"].Count+r.Totals["lost-write"].Count > 0:
			return consistency.Outcome{Verdict: checker.Invalid}, true
		case r.Consistency != nil:
			return consistency.Outcome{Verdict: r.Consistency.Lost.Verdict, Reason: "final reads are missing"}, true
		case strongest.Verdict == checker.Valid:
			return strongest, true
		}
		return consistency.Outcome{Reason: "the checks of these runs do not count lost writes"}, looked
	}
	return property{outcome: outcome, gap: coverageGap, atEnd: true}.claim(runs)
}

// ConvergenceClaim says whether all nodes had the same data in the end.
func ConvergenceClaim(runs []rundir.Results) Claim {
	outcome := func(r *rundir.Results) (consistency.Outcome, bool) {
		if r.Consistency == nil {
			return consistency.Outcome{}, false
		}
		why := cmp.Or(Uncompared(r), "the final reads do not show it")
		return consistency.Outcome{Verdict: r.Consistency.Converged, Reason: why}, true
	}
	return property{outcome: outcome, gap: coverageGap, atEnd: true}.claim(runs)
}

// Uncompared returns why the final reads of a run have not shown the data of every node, or "" if they have.
func Uncompared(r *rundir.Results) string {
	if len(r.Power.Uncompared) == 0 {
		return ""
	}
	if r.Preflight != nil {
		return checker.Short("the reads at " + phrase.List(r.Power.Uncompared) + " may not come from their own copies")
	}
	return checker.Short(phrase.List(r.Power.Uncompared) + " did not answer all final reads")
}

// NoAnomalyClaim says whether the runs had no anomaly at all.
func NoAnomalyClaim(runs []rundir.Results) Claim {
	outcome := func(r *rundir.Results) (consistency.Outcome, bool) {
		return consistency.Outcome{Verdict: r.Verdict, Reason: r.Why()}, true
	}
	return property{outcome: outcome, gap: coverageGap}.claim(runs)
}
