package suites

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Summary contains the outcomes of a suite.
type Summary struct {
	Suite Suite
	Seed  uint64
	Took  time.Duration
	Cases []CaseSummary
	// Link returns the address of a run's folder for the HTML summary. If it is nil, the folder's
	// path is used.
	Link func(folder string) string
	// pageDir is the folder for which the page is written, or "".
	pageDir string
	// enclosed has the reports of the page. Only WriteHTML sets it.
	enclosed map[reportKey]reports.Enclosed

	// knownFile is the path of the file with the risks of a deployment, if that was written.
	knownFile string
}

// CaseSummary contains the outcomes of a case.
type CaseSummary struct {
	Case
	State State
	Met   int // number of runs that were as expected
	Runs  []Outcome
	// Failure is nil if the case has passed, or was not run.
	Failure *Failure
	// Limits has all that limits the verdicts of the runs.
	Limits render.Statements

	// isPart is set if the summary covers only one of the workloads of its case. See byWorkload.
	isPart bool
}

// subject returns the suite's name. If that is the name of the system that it tests, the version follows.
func (m Summary) subject() string {
	var versions []string
	for _, c := range m.Cases {
		for _, o := range c.Runs {
			if r := o.Results; r.System == m.Suite.Name && r.Version != "" {
				versions = lists.AppendNew(versions, r.Version)
			}
		}
	}
	if len(versions) != 1 {
		return m.Suite.Name
	}
	return m.Suite.Name + " " + versions[0]
}

// State returns the state of the suite's Conclusion.
func (m Summary) State() State { return m.Conclusion().State }

// Sentence returns the headline of the suite's Conclusion, and says whether runs were repeated.
func (m Summary) Sentence() string {
	tries := 0
	var bugs []string
	for _, c := range m.Cases {
		bugs = append(bugs, c.allowedBugs()...)
		isShownElsewhere := func(t Try) bool { return t.overloaded() || t.lackedFailover() } // in the comparison, the table, or with the case
		tries += len(slices.DeleteFunc(c.Tries(), isShownElsewhere))
	}
	text := m.Conclusion().Headline + "."
	if bugs != nil {
		text += " " + KnownBugsSentence(bugs)
	}
	if m.Suite.survey != nil && m.State() == Known {
		text += " Only accepted risks have shown."
	}
	if m.State() == Documented {
		text += " No promise was broken."
	}
	if tries > 0 {
		text += fmt.Sprintf(" Runs repeated after an unknown verdict: %d.", tries)
	}
	return text
}

// failed returns the cases that have a Failure. Those with an unexpected result come first. Of the cases that
// could not be tested because of the same error, the first stands for all.
func (m Summary) failed() []CaseSummary {
	var all []CaseSummary
	sharing := map[string]int{} // the number of cases with each error
	for _, state := range []State{Unexpected, Untested, Undecided} {
		for _, c := range m.Cases {
			if c.State != state || c.Failure == nil {
				continue
			}
			if state == Untested {
				sharing[c.Failure.Sentence]++
			}
			if state != Untested || sharing[c.Failure.Sentence] == 1 {
				all = append(all, c)
			}
		}
	}
	for i, c := range all {
		if others := sharing[c.Failure.Sentence] - 1; others > 0 && c.State == Untested {
			all[i].Name += ", and " + phrase.Plural(others, "other case") + " with the same error"
		}
	}
	return all
}

// Result says in a few words what the case has shown: "no anomaly in 5,210 operations".
func (c CaseSummary) Result() string {
	operations := 0
	for _, o := range c.Runs {
		operations += o.Results.Ops.Total
	}
	found := c.Found()
	var text string
	switch {
	case c.Expect.acceptance != nil && c.State == Unexpected:
		return strings.TrimSuffix(c.Runs[0].Why(c.Expect), ".")
	case c.State == Documented:
		text = joined(": ", "failed as documented", c.damage())
	case found != "" && c.State == Expected && c.Expect.Verdict == checker.Invalid:
		text = "found " + found + ", as it must"
	case found != "":
		text = "found " + found + c.knownBugNames()
	case c.State == Skipped:
		return "not run, or interrupted"
	case c.State == Untested:
		text = "could not be tested"
	case c.State == Undecided, c.State.Allowed() && !slices.ContainsFunc(c.Runs, Outcome.valid):
		text = "no verdict"
	case c.damage() != "":
		text = "kept its level in " + phrase.Plural(operations, "operation") + ", but had " + c.damage()
	default:
		text = "no anomaly in " + phrase.Plural(operations, "operation")
	}
	if c.State == Unexpected && c.Expect.String() != checker.Valid.String() {
		text += ", but must be " + c.Expect.String()
	}
	if c.Of > 1 {
		text += "; " + c.runCounts()
	}
	if c.Need < c.Of {
		text += fmt.Sprintf(", %d needed", c.Need)
	}
	return text
}

// damage counts what went wrong in all workloads of a case, also if their levels allow it.
func (c CaseSummary) damage() string {
	var runs []rundir.Results
	for _, part := range c.byWorkload() {
		runs = append(runs, part.results()...)
	}
	return reports.Damage(runs...)
}

// runCounts says how many runs have passed. A run that did not take place has not failed.
func (c CaseSummary) runCounts() string {
	passed := len(slices.DeleteFunc(slices.Clone(c.Runs), func(o Outcome) bool { return o.State != Expected && o.State != Documented }))
	performed := len(slices.DeleteFunc(slices.Clone(c.Runs), func(o Outcome) bool { return o.State == Skipped }))
	if performed == c.Of || len(c.Runs) < c.Of {
		return fmt.Sprintf("%d of %d runs passed", passed, c.Of)
	}
	return fmt.Sprintf("%d of %d runs passed, %d not run", passed, performed, c.Of-performed)
}

func (o Outcome) valid() bool { return o.Results.Verdict == checker.Valid }

// notes returns what tables add to the Result.
func (c CaseSummary) notes() (all []string) {
	all = append(c.porcupineNotes(), c.declined...)
	if bound := c.Bound(); bound != "" {
		all = append(all, bound)
	}
	for _, t := range c.Tries() {
		all = append(all, strings.TrimSpace(t.String()+" "+t.Folder))
	}
	return append(slices.Compact(all), c.excusedBugs()...)
}

// limits returns what limits the verdicts of the runs of a case.
func (c CaseSummary) limits() (all render.Statements) {
	for _, o := range c.Runs {
		if o.State == Skipped { // it has no verdict to limit
			continue
		}
		for _, s := range reports.Limits(o.Results, o.Folder) {
			if c.Expect.acceptance != nil {
				s.Text = deployment.WithoutRemedies(s.Text)
			} else {
				s.Text, s.Next = flagadvice.AsFields(s.Text), flagadvice.AsFields(s.Next)
			}
			all = append(all, s)
		}
	}
	return all.Grouped()
}

// limits returns what a reader must know before trusting the result of the suite.
func (m Summary) limits() render.Statements {
	all := m.warnings()
	if m.Suite.survey != nil { // its differences come first, and stand below its table
		all = all[len(m.Suite.survey.differences()):]
	}
	for _, c := range m.Cases {
		all = append(all, c.Limits.About(c.Name)...)
	}
	return all.Grouped()
}

// warnings returns those about the suite's file or deployment.
func (m Summary) warnings() (all render.Statements) {
	for _, text := range m.Suite.Warnings {
		all = append(all, render.Statement{Kind: render.Warning, Rank: render.Limit, Text: text})
	}
	return all
}

// labelOf returns the label of one run. If the case may pass without this run, another result is no failure,
// so the label is the run's own verdict.
func (c Case) labelOf(o Outcome) string {
	if o.State == Unexpected && c.Need < c.Of {
		return strings.ToUpper(o.Results.Verdict.String())
	}
	return o.shown().Label()
}

// Tries returns the attempts that were repeated because of an unknown verdict or an overloaded machine.
func (c CaseSummary) Tries() []Try {
	var all []Try
	for _, o := range c.Runs {
		all = append(all, o.Tries...)
	}
	return all
}

// String returns the attempt as text: "repeated after unknown: REASON".
func (t Try) String() string {
	if t.overloaded() || t.lackedFailover() {
		return "repeated because " + t.Why
	}
	return "repeated after unknown: " + t.Why
}

// Bound describes how rare anomalies must be, given that none was found: "no anomaly in 10 runs; at
// 95 % confidence, fewer than 26 % of all runs have one". It returns "" if any run was invalid or
// had damage that its level allows, or if fewer than two were valid.
func (c CaseSummary) Bound() string {
	n := 0
	for _, o := range c.Runs {
		switch o.Results.Verdict {
		case checker.Invalid:
			return ""
		case checker.Valid:
			n++
		case checker.Unknown: // such runs prove nothing, so they do not count
		}
	}
	if n < 2 || c.damage() != "" {
		return ""
	}
	return fmt.Sprintf("no anomaly in %d runs; at 95 %% confidence, fewer than %s of all runs have one", n, rate(n))
}

// rate returns the 95 % upper confidence bound on the failure rate after n runs without a failure.
// For 10 runs, it is "26 %".
func rate(n int) string {
	p := 1 - math.Pow(0.05, 1/float64(n))
	return strconv.FormatFloat(100*p, 'g', 2, 64) + " %"
}

// Found counts the damage in the case's runs: "3 stale reads". It returns "" if no run has an anomaly.
func (c CaseSummary) Found() string {
	if !slices.ContainsFunc(c.Runs, func(o Outcome) bool { return o.Results.Found() > 0 }) {
		return ""
	}
	return cmp.Or(c.damage(), reports.Damage(c.results()...)) // the runs may name no workload
}

// Why returns the reason why the run was not as expected: the result of the run, and the unexpected
// verdicts on consistency models.
func (o Outcome) Why(e Expect) string {
	if w, found := o.decidingWorkload(); found && e.Documented && (o.State == Unexpected || o.State == Undecided) {
		e.duties = nil // the whole run has them
		return w.Results.Workload + ": " + w.Why(e)
	}
	switch o.State {
	case Untested:
		return o.Error
	case Unexpected, Undecided:
		if e.acceptance != nil {
			return e.acceptance.why(o)
		}
		if o.State == Undecided && o.Error != "" {
			return "Not tested: " + o.Error
		}
		if why := e.untested(o.Results); why != "" && e.fits(o.Results) {
			return flagadvice.AsFields(why)
		}
		s := []string{flagadvice.AsFields(reports.Sentence(o.Results)) + ownSentence(o.Results) + e.brokenText(o.Results)}
		if e.breaksPromise(o.Results) {
			s[0] = joined(" ", s[0], o.Results.Consistency.PromiseSentence(phrase.System(o.Results.System)))
		}
		for _, model := range slices.Sorted(maps.Keys(e.Ladder)) {
			if got, want := o.Results.Ladder[model], e.Ladder[model]; got != want {
				s = append(s, fmt.Sprintf("%s is %s, expected %s.", model, got, want))
			}
		}
		return strings.Join(s, " ")
	case Known:
		return cmp.Or(KnownBugsSentence(knownBugsOf(o)), "Only accepted risks have shown.")
	case Skipped:
		return "not run, or interrupted"
	case Waiting, Running, Expected, ExpectedFailure, Documented:
	}
	return ""
}

// ownSentence returns what a program's own checker says about its first anomaly, since faultline knows only the name.
func ownSentence(r rundir.Results) string {
	for _, a := range r.Anomalies {
		if !anomaly.Known(a.Name) && a.Explain != "" {
			return fmt.Sprintf(" %s: %s.", a.Name, strings.TrimSuffix(a.Explain, "."))
		}
	}
	return ""
}
