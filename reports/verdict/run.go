package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// OutcomeOf returns what a run has shown, and why if that is Undecided. Anomalies whose causes were not examined
// may hide a bug behind documented ones.
func OutcomeOf(r rundir.Results) (_ Outcome, why string) {
	has := func(class anomaly.Class) bool {
		return slices.ContainsFunc(r.Classes, func(c rundir.ClassCount) bool { return c.Class == class })
	}
	switch {
	case r.Verdict == checker.Valid:
		return Passed, ""
	case r.Verdict != checker.Invalid:
		return Undecided, r.Why()
	case has(anomaly.Bug), has(anomaly.KnownBug), len(r.Classes) == 0:
		return Violated, ""
	case has(anomaly.Unexamined):
		return Undecided, "it has too many anomalies to look for the cause of each"
	case Unchecked(r) != "":
		return Undecided, Unchecked(r)
	case len(r.Power.Missing) > 0 && r.CrashState == nil: // a server may document that it refuses a crash state
		return Undecided, strings.Join(r.Power.Missing, "; ")
	}
	return Documented, ""
}

// Unchecked returns why a run could have missed other anomalies than those that it has shown, or "". The run may have
// a problem, such as missing logs, or one of its workloads or checkers may lack a verdict.
func Unchecked(r rundir.Results) string {
	if problem := cmp.Or(r.Error, r.Reason); problem != "" {
		return problem
	}
	for _, w := range r.Workloads {
		if w.Verdict == checker.Unknown {
			return because("the workload "+w.Workload+" has no verdict", w.Reason)
		}
	}
	for _, c := range r.Checks {
		refusedState := r.CrashState != nil && !c.TimedOut
		if c.Verdict == checker.Unknown && !onlyMeasures(c) && !refusedState {
			return because("the check "+c.Checker+" has no verdict", c.Reason)
		}
	}
	return ""
}

// Incomplete returns why a run would not be valid even without the anomalies that it has shown, or "".
func Incomplete(r rundir.Results) string {
	if why := cmp.Or(Unchecked(r), strings.Join(r.Power.Missing, "; ")); why != "" {
		return why
	}
	for _, c := range r.Checks {
		if c.Verdict == checker.Invalid && c.Reason != "" && !onlyMeasures(c) {
			return because("the check "+c.Checker+" has decided only a part of the history", c.Reason)
		}
	}
	for _, w := range r.Workloads {
		if w.Reason != "" {
			return because("the workload "+w.Workload+" was not tested completely", w.Reason)
		}
	}
	return ""
}

func onlyMeasures(c rundir.Check) bool {
	return slices.Contains([]string{"power", "stats", "ladder"}, c.Checker)
}

// OfRun returns the conclusion for one run. The user has chosen the model that it checks, so documented
// anomalies make it invalid too.
func OfRun(r rundir.Results) Conclusion {
	l := Ledger{Subject: r.System, Program: r.Client != "", Failure: r.Error}
	c := Case{Search: "run", Required: true, Failovers: r.Failovers}
	c.Outcome, c.Why = OutcomeOf(r)
	classes := r.Classes
	if r.Verdict == checker.Invalid && len(classes) == 0 { // a history from another tool
		classes = []rundir.ClassCount{{Class: anomaly.Bug}}
	}
	for _, count := range classes {
		f := Finding{ID: count.Class + count.Reference, Class: count.Class, Forbidden: true}
		if r.Verdict == checker.Invalid && !slices.Contains(l.Findings, f) {
			l.Findings = append(l.Findings, f)
			c.Violations = append(c.Violations, Violation{Finding: f.ID})
		}
	}
	l.Cases = []Case{c}
	return Conclude(l)
}

// Caveat returns what a reader must know in order not to misread the verdict of a run, or "".
func Caveat(r rundir.Results) string {
	switch {
	case r.Verdict == checker.Invalid && r.FirstStart:
		return "This run tests the first start, so the cause may be the setup, such as an entry point that " +
			"does not sync its files."
	case r.Verdict == checker.Valid && len(r.Limitations) > 0:
		return "The run shows a design limitation, which does not fail a test. " +
			guarantee.LimitationNamed(r.Limitations[0].Cause).Why
	case r.Verdict == checker.Valid && r.Failovers != nil && *r.Failovers == 0:
		return "No fail-over happened, so the run does not show that one is safe."
	case r.Verdict == checker.Valid && r.FirstStart:
		return "This run tests the first start."
	}
	return ""
}

// Blame says whether the anomalies of a run are bugs, known bugs or documented, and on which errors that depends. It
// returns "" for a run without classes.
func Blame(r rundir.Results) string {
	text := blameOfClasses(r)
	if text != "" && r.Doubt != nil {
		text += " " + r.Doubt.String()
	}
	return text
}

func blameOfClasses(r rundir.Results) string {
	counts, all := map[anomaly.Class]int{}, 0
	var references []string
	for _, c := range r.Classes {
		counts[c.Class] += c.Count
		all += c.Count
		if text := KnownBugText(c.Reference, c.Fixed); text != "" && !slices.Contains(references, text) {
			references = append(references, text)
		}
	}
	if r.Verdict != checker.Invalid || len(counts) == 0 {
		return ""
	}
	if exceedsOnlyLimit(r) {
		return "That exceeds the limit of " + r.Outages.Limit.String() + "."
	}
	var parts []string
	found := cmp.Or(r.Found(), all)
	for _, class := range []anomaly.Class{anomaly.Bug, anomaly.KnownBug, anomaly.Documented, anomaly.Unexamined} {
		if counts[class] == 0 {
			continue
		}
		text := blameOf(class, r, references)
		if len(counts) == 1 {
			return sentence("This is " + text)
		}
		switch {
		case all != found: // the classes count the reads that show some damage
			parts = append(parts, "some are "+text)
		case counts[class] == 1:
			parts = append(parts, "1 is "+text)
		default:
			parts = append(parts, phrase.Thousands(counts[class])+" are "+text)
		}
	}
	return sentence("Of the " + phrase.Thousands(found) + " anomalies, " + strings.Join(parts, "; "))
}

// exceedsOnlyLimit reports whether the only anomaly of a run is an outage beyond the user's limit. The system need not
// have promised to keep that limit, so the outage may be no bug.
func exceedsOnlyLimit(r rundir.Results) bool {
	isOther := func(c rundir.ClassCount) bool { return c.Anomaly != outages.Name || c.Class != anomaly.Bug }
	return r.Outages != nil && r.Outages.Limit > 0 && !slices.ContainsFunc(r.Classes, isOther)
}

// Labels returns a word for each class among the anomalies of a run, such as "known bug", the worst first.
func Labels(r rundir.Results) (labels []string) {
	if exceedsOnlyLimit(r) {
		return nil
	}
	for _, c := range r.Classes {
		label := ClassNoun(c.Class, r.Client != "")
		if r.Verdict == checker.Invalid && !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
	}
	return labels
}

func blameOf(class anomaly.Class, r rundir.Results, references []string) string {
	switch {
	case class == anomaly.Unexamined:
		return "not examined for a cause"
	case class == anomaly.KnownBug && len(references) > 0:
		return "a known bug (" + phrase.List(references) + ")"
	case class == anomaly.KnownBug:
		return "a known bug"
	case class == anomaly.Bug && r.Bug != "":
		return "a bug, as expected with --bug " + r.Bug
	case class == anomaly.Bug && r.Preflight != nil && r.Preflight.Forgets:
		return "a bug only if the client reads what it writes; check that first, since no write was ever read back"
	case class == anomaly.Bug && DependsOnError(r):
		return "a bug, unless an error was misunderstood"
	case class == anomaly.Bug:
		return "a bug"
	case r.Client != "":
		return "a design limitation, which no such code can avoid"
	}
	return "documented behaviour"
}

// DependsOnError reports whether all anomalies of a run disappear if some errors leave the outcome open.
func DependsOnError(r rundir.Results) bool {
	return r.Doubt != nil && !slices.ContainsFunc(r.Classes, func(c rundir.ClassCount) bool {
		return !slices.Contains(r.Doubt.Anomalies, c.Anomaly)
	})
}

// KnownBugText returns a text such as "etcd-io/etcd#18667, fixed in 3.7.0", or "" without a reference.
func KnownBugText(reference, fixed string) string {
	if reference == "" || fixed == "" {
		return reference
	}
	return reference + ", fixed in " + fixed
}
