package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// keptWords says which model a valid run has kept, as the rest of a sentence: "kept mutual exclusion". It returns ""
// for a workload without a model. If the run could have missed a violation, doubt says so instead.
func keptWords(r rundir.Results) (kept, doubt string) {
	if level := weakLevel(r); level != "" {
		return "kept " + level, ""
	}
	if level := promisedLevel(r); level != "" {
		return "kept the isolation level " + checker.Short(level), ""
	}
	linear := slices.ContainsFunc(r.Checks, func(c rundir.Check) bool { return c.Checker == "linear" })
	switch claim := verdict.ModelClaim([]rundir.Results{r}, consistency.Linearizable, checker.PerConnection); {
	case linear && claim.Why != "":
		doubt = "The run could have missed a violation of linearizability, because " + checker.Short(claim.Why) + "."
		if len(r.Faults) == 0 && !r.Overloaded() && r.Nodes != 1 {
			return "", doubt + " Add faults, for example with --nemesis partition."
		}
		return "", doubt + " Repeat it before you rely on it."
	case claim.Verdict == checker.Valid, linear && !claim.Checked():
		return "stayed linearizable", ""
	}
	return map[locks.Promise]string{
		locks.Exclusion:   "kept mutual exclusion",
		locks.WithinLease: "kept mutual exclusion within the lease",
		locks.FencedData:  "protected the data with fencing tokens",
	}[detail[locks.Detail](r, "lock").Promise], ""
}

// nextStep says how to get a verdict, or what to do about the anomaly of the story. It returns "" if there is nothing
// to do. Commands stand between backticks.
func nextStep(r rundir.Results, found experiments.Summary) string {
	if r.Verdict == checker.Unknown && r.Error == "" && r.Reason == "" {
		return towardsVerdict(r)
	}
	if r.Verdict != checker.Invalid || len(r.Anomalies) == 0 {
		return ""
	}
	a := verdict.LeadAnomaly(r)
	if advice := cacheAsideAdvice(r, a); advice != "" && r.Bug == "" && a.Cause != guarantee.Failover && a.Cause != guarantee.Crash {
		return advice
	}
	if found.Advice != "" && a.Class != anomaly.KnownBug && r.Bug == "" {
		return found.Advice
	}
	switch a.Class {
	case anomaly.Documented:
		return afterDocumented(r, a)
	case anomaly.KnownBug:
		if fixed := checker.Short(r.ExplanationOf(a).Fixed); fixed != "" {
			if r.Image != "" || r.Binary != "" || r.On == "existing" { // --version has no effect on the user's own servers
				return "Upgrade to " + fixed + ", and repeat the run with that release."
			}
			return "Upgrade to " + fixed + ". To test that release, use `--version " + fixed + "`."
		}
		return afterUnfixed(r, a)
	}
	causes := ""
	if anomaly.Known(a.Name) {
		causes = "`faultline list anomalies " + a.Name + "` explains the usual causes."
	}
	switch {
	case fromFile(r), len(r.Exchanges) > 0:
		return causes
	case verdict.DependsOnError(r):
		return "Look the error up in the store's documentation. If it can leave the outcome open, declare it and run again."
	case a.Name == outages.Name && r.Bug == "":
		return join("Read in the logs of the majority why it took no writes.", causes)
	case r.Bug != "":
		return join("Omit `--bug` to test the store without the planted bug.", causes)
	case r.Client != "" && traits.OfWorkload(r.Workload).Scenarios:
		return join("`faultline hunt`, with the same `--system` and `--client`, looks for the request at which your program fails.", causes)
	case r.Client == "" && traits.OfWorkload(r.Workload).ProgramJudges: // only the Go test has the model
		return join("Fix the bug, or the model if it promises too much.", causes)
	case found.Command != "":
		return join("Fix the bug or report it. To find the commit that has caused it, give the smallest command to `git bisect run`.", causes)
	case len(found.Sentences) > 0:
		return join("Fix the bug or report it. With a longer `--limit`, `faultline shrink RUN` may find out what it needs.", causes)
	}
	return join("Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs.", causes)
}

// towardsVerdict returns the next step if the rate has kept a run from testing enough, or "".
func towardsVerdict(r rundir.Results) string {
	needsRate := func(missing string) bool { return strings.Contains(missing, advice.HigherRate) }
	if !slices.ContainsFunc(r.Power.Missing, needsRate) {
		return ""
	}
	return "Repeat the run with more operations, for example with ten times the `--rate`."
}

// afterUnfixed returns the next step after a known bug that no release fixes.
func afterUnfixed(r rundir.Results, a rundir.Anomaly) string {
	if r.ExplanationOf(a).Reported() {
		return "No release fixes this bug yet, so follow its issue. If there is a workaround, the report names it."
	}
	return "No release fixes this bug, and we know of no issue for it. Send this report to the system's maintainers."
}

func afterDocumented(r rundir.Results, a rundir.Anomaly) string {
	c := r.Consistency
	weakerPromise := promiseWords(r) != "" && c.Promised.Model != consistency.None && c.Held.Verdict != checker.Invalid
	fix := guarantee.LimitationNamed(a.Cause).Fix
	switch {
	case weakerPromise && a.Name != recovery.Anomaly: // no level allows that
		return "To test only what " + phrase.System(checker.Short(r.System)) + " promises, use `--level promised`."
	case r.Client != "" && fix != "":
		return "To avoid this, " + fix + "."
	case a.Form == locks.LateWrite:
		return join(fencingAdvice(r), "To test only what the lock promises, use `--level promised`.")
	case a.Cause == guarantee.LeaseEnd:
		return fencingAdvice(r)
	}
	return "If you cannot accept this, test other settings. `faultline list systems` shows them."
}

// fencingAdvice names the option for fencing tokens only if the run's lock has them.
func fencingAdvice(r rundir.Results) string {
	if recipe := r.Settings["recipe"]; r.Client != "" || slices.Contains([]string{"", "redlock", "naive"}, recipe) {
		return "To protect the data, use a lock with a fencing token, and let the data check that token."
	}
	return "To protect the data, let it check a fencing token; `--opt data=fenced` tests that."
}

// join joins two sentences, each of which may be "".
func join(first, second string) string {
	if first == "" || second == "" {
		return cmp.Or(first, second)
	}
	return first + " " + second
}
