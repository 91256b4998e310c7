package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// The scopes of a verdict on a model.
const (
	eachClient     = "for each client"
	eachConnection = "for each connection"
)

// maxSettings is the maximum number of characters of the settings in the head of a report.
const maxSettings = 400

// settingWords returns the settings under test: the system's modes, and the options that the user gave.
func settingWords(r rundir.Results) string {
	all := maps.Clone(r.Settings)
	for name, value := range r.Options {
		if all == nil {
			all = map[string]string{}
		}
		if !slices.Contains(r.Drawn, name) && all[name] == "" { // a value that the servers have reported stays
			all[name] = value
		}
	}
	var own, others []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if name == "form" && all[name] == "alone" { // that is how any reader expects a command to be sent
			continue
		}
		if name == "reads" && traits.OfWorkload(r.Workload).Aside { // its clients choose their reads themselves
			continue
		}
		if _, ok := r.Settings[name]; ok {
			own = append(own, settingText(name, all[name], r.Assumed))
		} else {
			others = append(others, name+"="+all[name])
		}
	}
	return plain.Clip(strings.Join(append(own, others...), ", "), maxSettings)
}

// settingText returns a text such as "fsync=always", or "fsync=everysec (assumed)".
func settingText(name, value string, assumed []string) string {
	if slices.Contains(assumed, name) {
		return name + "=" + value + " (assumed)"
	}
	return name + "=" + value
}

// overloadWords says what an overloaded machine means for the verdict of a run.
func overloadWords(r rundir.Results) string {
	meaning := "A slow run can miss anomalies, so repeat it with fewer other programs, or with a lower --rate."
	if r.Verdict == checker.Invalid {
		meaning = "The anomalies are still real, but the latencies are too high."
	}
	waiting := max(r.Load.WaitingPercent, r.Load.StalledPercent)
	return fmt.Sprintf("The machine was overloaded: tasks waited for a processor %d %% of the time. %s", waiting, meaning)
}

// promiseWords says what the system promises and whether that held, if the verdict is about another model. It says
// that the promise held only if it was tested.
func promiseWords(r rundir.Results) string {
	if r.Error != "" || r.Client != "" { // a program makes its own promise
		return ""
	}
	system := phrase.System(checker.Short(r.System))
	text := r.Consistency.PromiseSentence(system)
	claim := verdict.PromiseClaim([]rundir.Results{r})
	if text == "" || claim.Why == "" || r.Consistency.Held.Verdict != checker.Valid {
		return text
	}
	return r.Consistency.PromiseClause(system) + ". This run could have missed a violation of that, because " + claim.Why + "."
}

// weakLevel returns the model that has decided the verdict, or "" if that is linearizability.
func weakLevel(r rundir.Results) string {
	if c := r.Consistency; c != nil && (c.Level.Weak() || c.Level.Until != "") && c.Level.Model != consistency.None {
		if traits.OfWorkload(r.Workload).Delivers {
			return deliveryOf(c.Level)
		}
		return checker.Short(levelWords(r, c.Level))
	}
	return ""
}

// levelWords returns the words for a level. In results, "eventual" means only that clients read the same data in the
// end. The level of that name also forbids the losses that the data of the run can show, so the words say that.
func levelWords(r rundir.Results, g checker.Guarantee) string {
	accumulates := traits.OfWorkload(r.Workload).KeepsWrites
	lost := slices.ContainsFunc(r.Anomalies, func(a rundir.Anomaly) bool {
		return a.Checker != "linear" && anomaly.Symptom(a.Name) == anomaly.Symptom(sets.Lost)
	})
	if g.Model == consistency.Eventual && !g.Lossy && (accumulates || lost) {
		g.Durable = true
	}
	return g.String()
}

// deliveryOf says what a weak level promises in a queue.
func deliveryOf(level checker.Guarantee) string {
	switch until := level.Until; {
	case until != "":
		level.Until = ""
		return deliveryOf(level) + " until a " + checker.Short(until)
	case level.Lossy:
		return "best-effort delivery"
	case level.Model == consistency.Eventual:
		return "at-least-once delivery"
	}
	return "exactly-once delivery"
}

// modelColumn is the verdicts on models in one scope. A model that was not tested is unknown.
type modelColumn struct {
	scope    string
	verdicts map[string]checker.Verdict
	standing verdict.Standing
}

// modelColumns returns the scopes in which a run's models were checked, that of an application first.
func modelColumns(r rundir.Results) (all []modelColumn) {
	for _, scope := range []string{checker.PerClient, checker.PerConnection} {
		c := modelColumn{scope: "for each " + scope, verdicts: map[string]checker.Verdict{}}
		c.standing = verdict.StandingOf([]rundir.Results{r}, scope)
		for model, claim := range c.standing.Claims {
			c.verdicts[model] = claim.Verdict
		}
		if len(c.verdicts) > 0 {
			all = append(all, c)
		}
	}
	return all
}

// modelNames returns the models of all columns, beginning with the strongest.
func modelNames(columns []modelColumn) []string {
	all := map[string]checker.Verdict{}
	for _, c := range columns {
		maps.Copy(all, c.verdicts)
	}
	return rungs(all)
}

// text returns the verdict on a model, or "–" if it was not checked.
func (c modelColumn) text(model string) string {
	claim, checked := c.standing.Claims[model]
	if !checked {
		return "–"
	}
	return claim.String()
}

func (c modelColumn) with(v checker.Verdict) []string {
	return slices.DeleteFunc(rungs(c.verdicts), func(name string) bool { return c.verdicts[name] != v })
}

func holdWords(models []string) string {
	if len(models) == 1 {
		return models[0] + " holds"
	}
	return phrase.List(models) + " hold"
}

// modelWords returns a sentence with the violated consistency models and those that hold. For
// isolation levels, it names only the weakest violated level and the strongest level that holds.
func modelWords(r rundir.Results) string {
	columns := modelColumns(r)
	if len(columns) == 0 {
		return ""
	}
	first := columns[0]
	lost, held := first.with(checker.Invalid), first.with(checker.Valid)
	if len(lost) == 0 {
		return ""
	}
	s := upper(first.scope) + ", the run violates " + phrase.List(lost)
	if promisedLevel(r) != "" {
		s, held = "Violates "+lost[len(lost)-1]+" and all stronger levels", held[:min(len(held), 1)]
	}
	if len(held) > 0 {
		s += "; " + holdWords(held)
	}
	all := []string{s + "."}
	for _, other := range columns[1:] {
		if more := slices.DeleteFunc(other.with(checker.Valid), func(name string) bool { return slices.Contains(held, name) }); len(more) > 0 {
			all = append(all, "Only "+other.scope+", "+holdWords(more)+".")
		}
	}
	for _, f := range endFacts(r) {
		all = append(all, f.Name+": "+f.Value+".")
	}
	if a, ok := rungAnomalies(r)["causal"]; ok {
		all = append(all, "Not causal, since "+a.Explain)
	}
	return strings.Join(all, " ")
}

// undone returns the acknowledged writes that a partition has undone. Later writes may hide them from
// the final reads. h may be nil.
func undone(r rundir.Results, h *history.History) consistency.Undone {
	if h != nil && (len(r.Faults) == 0 || h.Len() > timelineOps) {
		h = nil
	}
	return tradeoff.Losses(h, r).Undone
}

// endFacts follows the table of models. It says why some were not tested, whether acknowledged writes were lost,
// and whether the nodes converged.
func endFacts(r rundir.Results) []fact {
	facts := modelFacts(r)
	if r.Consistency == nil {
		return facts
	}
	runs := []rundir.Results{r}
	lost := claimWords(verdict.DurabilityClaim(runs), "none in the final reads", phrase.Thousands(r.DamageCounts()[reads.Lost]))
	converged := claimWords(verdict.ConvergenceClaim(runs), "yes", "no")
	return append(facts, fact{"Lost writes", lost}, fact{"Nodes converged", converged})
}

// modelFacts says why models were not tested, and if linearizability held without being promised.
func modelFacts(r rundir.Results) (facts []fact) {
	for _, c := range modelColumns(r) {
		var here []fact
		for _, model := range c.with(checker.Unknown) {
			here = append(here, fact{"Not tested", c.standing.Claims[model].Why})
		}
		if c.standing.UnpromisedLinearizable {
			here = append(here, fact{"Not promised", "linearizability. It held in this run, but that may be luck, so a comparison does not count it"})
		}
		for _, f := range here {
			if !slices.Contains(facts, f) && len(facts) < maxModelFacts {
				facts = append(facts, f)
			}
		}
	}
	return facts
}

// maxModelFacts keeps the reasons shorter than the table that they explain.
const maxModelFacts = 3

func claimWords(c verdict.Claim, valid, invalid string) string {
	switch c.Verdict {
	case checker.Valid:
		return valid
	case checker.Invalid:
		return invalid
	default:
		return c.String() + ", because " + c.Why
	}
}

// shownChecks returns the checks of a run for a table. The check "diverged" finds no difference if one node has
// answered for the others, so it is then not shown as valid.
func shownChecks(r rundir.Results) []rundir.Check {
	checks, why := slices.Clone(r.Checks), verdict.Uncompared(&r)
	for i, c := range checks {
		switch {
		case c.Checker == "ladder" && r.Verdict == checker.Invalid: // it only measures, so its own verdict is always valid
			checks[i].Verdict = checker.Merge(c.Verdict, r.Ladder[consistency.Linearizable])
		case c.Checker != diverged.Diverged || c.Verdict != checker.Valid:
		case r.Totals[diverged.Diverged].Count > 0:
			checks[i].Verdict, checks[i].Reason = checker.Invalid, "another check has found nodes that differ"
		case why != "":
			checks[i].Verdict, checks[i].Reason = checker.Unknown, "not tested, because "+why
		}
	}
	return slices.Insert(checks, min(1, len(checks)), porcupineCheck(r)...) // after the checker of the model
}
