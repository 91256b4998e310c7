package suites

import (
	"cmp"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// untested returns a sentence on a model that a case names as valid, but that its run could not have refuted. It
// returns "" if there is none. A case names a model in its expectation, with the option "level", or as the system's promise.
//
// A known bug excuses only its own anomalies, so its run needs all other evidence of a valid one.
func (e Expect) untested(r rundir.Results) string {
	tolerated := e.tolerates(r)
	if why := verdict.Incomplete(r); tolerated && why != "" {
		if !e.hasKnownBug(r) {
			return "Documented behaviour has shown, and the rest of the case has no verdict: " + why + "."
		}
		return "A known bug has shown, and the rest of the case has no verdict: " + why + "."
	}
	runs := []rundir.Results{r}
	claims := map[string]verdict.Claim{}
	for model, want := range e.Ladder {
		if want == checker.Valid {
			claims[model] = verdict.ModelClaim(runs, model, checker.PerConnection)
		}
	}
	// Final reads show eventual consistency, even if no earlier read has reached a node that lags.
	promise, _ := verdict.PromiseOf(&r)
	if e.Documented && (promise.Model != consistency.Eventual || r.Consistency.Held.Verdict != checker.Valid) {
		claims["the promise"] = verdict.PromiseClaim(runs)
	}
	var level checker.Guarantee
	if r.Consistency != nil && r.Options["level"] != "" && !e.Any && (r.Verdict == checker.Valid || tolerated) {
		level = r.Consistency.Level
	}
	if level.Model == consistency.Eventual || e.Ladder[consistency.Eventual] == checker.Valid {
		claims["convergence"] = verdict.ConvergenceClaim(runs)
	}
	// Rounds need only a few reads, since they compare the nodes. Their level says which answers to tolerate.
	if level.Model != "" && level.Model != consistency.Eventual && len(r.Rounds) == 0 {
		claims[level.Model] = verdict.ModelClaim(runs, level.Model, cmp.Or(level.Scope, checker.PerConnection))
	}
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		if why := claims[name].Why; why != "" {
			return "Not tested: " + name + ", because " + why + "."
		}
	}
	return e.missingWays(r)
}
