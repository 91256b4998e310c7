package suites

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/flagadvice"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Failure says why a case has not passed. It describes the first run with the case's state.
type Failure struct {
	reports.Failure

	// Folder is that of the run, or "" if it has none.
	Folder string
}

// document returns the failure with the run's report, whose address on the page is link.
func (f Failure) document(link string) render.Document {
	return append(f.Document(), reportPath(f.Folder, link))
}

func reportPath(folder, link string) render.Path {
	switch {
	case folder == "":
		return render.Path{}
	case link != "": // the page may be sent alone
		return render.Path{Label: "Report", Text: "Open the run's report, with the evidence.", Link: link}
	}
	return render.Path{Label: "Report", Text: filepath.Join(folder, rundir.IndexFile)}
}

// failure describes a case that has not passed. It returns nil if the case has passed or was not run.
func (c CaseSummary) failure() *Failure {
	i := slices.IndexFunc(c.Runs, func(o Outcome) bool { return o.State == c.State })
	isAccepted := c.State == Known && c.Expect.acceptance != nil // the table of situations describes its risks
	if c.State == Expected || c.State == Documented || c.State == Skipped || isAccepted || i < 0 {
		return nil
	}
	o := c.Runs[i]
	f := &Failure{Failure: reports.FailureOf(o.source()), Folder: o.Folder}
	f.Sentence, f.Advice = o.Why(c.Expect), flagadvice.AsFields(f.Advice)
	c.Test = c.Test.WithSeed(o.Seed)
	f.Repeat = cmp.Or(f.Repeat, c.Test.Command("faultline"))
	switch {
	case o.State == Untested && c.Expect.acceptance != nil:
		f.Sentence = withShortLogs(f.Sentence)
		f.Advice = "If your settings have caused this error, correct them. Otherwise try `faultline doctor`."
	case o.State == Undecided && o.row.Differs != "":
		f.Advice = "Remove the difference that the warning names, or add --accept " + o.row.Differs + "."
	case o.State == Undecided && o.row.LacksSettings:
		f.Advice = "" // its sentence names the flag
	case o.State == Undecided && c.Expect.acceptance != nil:
		f.Advice = "Repeat the situation with --case on an idle machine. If it stays unknown, read the clients' errors in its report."
	case c.Expect.acceptance != nil:
		f.Advice = "The notes below the table of situations say what helps. To accept the risk, use --known."
	case o.State == Untested:
		f.Advice = "Remove the cause of this error. The command `faultline doctor` checks what this machine needs."
	case o.State == Undecided && c.Expect.fits(o.Results) && c.Expect.lacksCheck(o.Results):
		f.Advice = "Give the case the setting that its promise is about, or remove the option that has replaced it."
	case o.State == Undecided && o.hasFailedAlike(c.Expect):
		f.Advice = "The same step has failed in each attempt, so chance is an unlikely reason. A broken server can cause that: " +
			"read the nodes' logs in the report, and try the case with a release that you trust."
	case o.State == Unexpected && o.Results.Verdict == checker.Valid:
		f.Sentence = fmt.Sprintf("This case must be %s. %s", c.Expect, f.Sentence)
		f.Advice = "If this case is a control, the other cases may have missed violations too. " +
			"Repeat it on an idle machine. If the system now behaves better, change the field expect."
	case o.State == Unexpected && (c.Expect.Any || c.Expect.Verdict != checker.Valid):
		f.Sentence = fmt.Sprintf("This case must be %s. %s", c.Expect, f.Sentence)
	}
	return f
}

// hasFailedAlike reports whether a run has not produced its situation, and its earlier attempts stopped at the same step.
func (o Outcome) hasFailedAlike(e Expect) bool {
	why := o.Why(e)
	differs := func(t Try) bool { return t.Why != why }
	isRepeated := len(o.Tries) > 0 && !slices.ContainsFunc(o.Tries, differs)
	return isRepeated && e.missingWays(o.Results) != "" && !o.Results.Overloaded()
}

// lacksCheck reports whether a run could not have broken one of the promises that its case tests.
func (e Expect) lacksCheck(r rundir.Results) bool {
	return slices.ContainsFunc(e.duties, func(d duty) bool { return d.unbreakableIn(r) != "" })
}

// source reads what the story of a run needs. A folder that is gone or damaged only shortens the story.
func (o Outcome) source() reports.Source {
	var s reports.Source
	if o.Folder != "" && len(o.Results.Anomalies) > 0 {
		folder, err := rundir.Open(o.Folder)
		if err == nil {
			s, _ = reports.Read(folder)
		}
	}
	if s.History == nil && len(s.Results.Workloads) == 0 {
		return reports.Source{Results: o.Results}
	}
	return s
}

// problem returns a sentence about a case that has not passed, and what follows that sentence.
func (c CaseSummary) problem() (sentence string, rest render.Document) {
	sentence = c.Result()
	if c.Failure != nil {
		f := *c.Failure
		sentence, f.Sentence = f.Sentence, ""
		rest = f.document("")
	}
	if c.State == Known { // JUnit and annotations have no such level of their own
		sentence = Known.Label() + ": " + sentence
	}
	return sentence, rest
}

// withShortLogs returns an error of nodes in one line. Of each log it keeps the end, where a server rejects a setting.
func withShortLogs(text string) string {
	const linesKept = 3
	var kept []string
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		next := lines[i:min(i+linesKept+1, len(lines))]
		isFarFromEnd := len(next) > linesKept && !slices.ContainsFunc(next, func(l string) bool { return !strings.HasPrefix(l, " ") })
		if !isFarFromEnd {
			kept = append(kept, strings.TrimSpace(line))
		}
	}
	return strings.Join(kept, " | ")
}
