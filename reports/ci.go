package reports

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file has the outputs of a run for CI services: Markdown, annotations and JUnit XML.

const (
	annotatedAnomalies = 5
	junitAnomalies     = 20 // in one test case
	junitChecks        = 32 // each may contain all anomalies
)

// writeSummary writes a run's results as Markdown, for the summary page of a CI job.
func writeSummary(w io.Writer, run Source) error {
	x := newReport(run)
	v := x.verdict()
	command := render.Command{Label: "Repeat", Text: x.whole.r.Reproduce}
	return render.Document{v, x.details(x.beside(v), render.Screen{}), command}.WriteMarkdown(w)
}

// WriteAnnotations writes the findings as CI annotations. An anomaly or a failed run becomes an
// error, and an unknown verdict becomes a warning. folder may be "".
func WriteAnnotations(w io.Writer, r rundir.Results, folder string) error {
	r = forReaders(r, nil)
	var b strings.Builder
	for i, a := range r.Anomalies {
		if i == annotatedAnomalies {
			more := Sentence(r) + " " + upper(moreText(len(r.Anomalies)-i)) + " in " + rundir.ResultsFile + "."
			b.WriteString(render.Annotation("error", "faultline", render.Document{render.Paragraph(more)}))
			break
		}
		body := render.Document{render.Paragraph(upper(a.Explain)), render.Command{Label: "reproduce", Text: r.Reproduce}}
		b.WriteString(render.Annotation("error", "faultline: "+headingOn(a), body))
	}
	level := map[checker.Verdict]string{checker.Valid: "notice", checker.Unknown: "warning", checker.Invalid: "error"}[r.Verdict]
	word := r.Verdict.String()
	if r.Error != "" {
		level, word = "error", "error"
	}
	if len(r.Anomalies) == 0 || r.Error != "" {
		body := render.Document{render.Paragraph(Sentence(r)), Limits(r, folder).Beside(Sentence(r))}
		b.WriteString(render.Annotation(level, "faultline: "+word, body))
	}
	_, err := io.WriteString(plain.Raw(w), b.String())
	return err
}

// writeJUnit writes JUnit XML with one test case for each check of each workload. The first failure has the story.
// Problems outside the checks, such as insufficient coverage, get an extra test case. Anomalies are reported
// as failures. Unknown verdicts and runs that could not finish are reported as errors.
func writeJUnit(w io.Writer, run Source) error {
	x := newReport(run)
	r := x.whole.r
	s := render.TestSuite{Name: r.Run, Started: r.Started, Took: r.Duration, Cases: x.testCases(), Out: render.Document{x.statements()}}
	if s.Name == "" {
		s.Name = junitClass(r)
	}
	s.Properties = [][2]string{
		{"system", r.System},
		{"version", r.Version},
		{"workload", r.Workload},
		{"nemesis", strings.Join(r.Nemesis, ",")},
		{"on", r.On},
		{"seed", strconv.FormatUint(r.Seed, 10)},
		{"verdict", r.Verdict.String()},
		{"reproduce", r.Reproduce},
	}
	if i := slices.IndexFunc(s.Cases, func(c render.TestCase) bool { return c.Problem == render.Failure }); i >= 0 {
		f := x.failure()
		f.Repeat = "" // the text ends with it
		s.Cases[i].Body = render.Document{f.Document(), render.Gap{}, s.Cases[i].Body}
	}
	return render.WriteJUnit(w, "", s)
}

// junitClass returns the name that all test cases of a workload share.
func junitClass(r rundir.Results) string {
	return checker.Short("faultline." + r.System + "." + r.Workload)
}

// testCases returns at least one case for each workload.
func (x report) testCases() (all []render.TestCase) {
	whole := x.whole.r
	if whole.Error != "" {
		c := render.TestCase{Name: "run", Class: junitClass(whole), Took: whole.Duration, Problem: render.Error, Type: "not-tested"}
		c.Message, c.Body = Sentence(whole), render.Document{render.Code(strings.Split(whole.Error, "\n"))}
		return append(all, c)
	}
	for _, w := range x.workloads {
		r := w.r
		r.Checks = r.Checks[:min(len(r.Checks), junitChecks)] // junitRest returns a case for the others
		for _, c := range r.Checks {
			all = append(all, junitCheck(r, c))
		}
		if rest := junitRest(r); rest.Problem != "" || len(r.Checks) == 0 {
			all = append(all, rest)
		}
	}
	if whole.Verdict != x.workloads[0].r.Verdict { // no workload is to blame
		all = append(all, junitRest(whole))
	}
	return all
}

func junitCheck(r rundir.Results, c rundir.Check) render.TestCase {
	x := render.TestCase{Name: c.Checker, Class: junitClass(r), Took: c.Duration}
	switch c.Verdict {
	case checker.Invalid:
		x.Problem, x.Type, x.Message, x.Body = render.Failure, "anomaly", Sentence(r), anomalyLines(r, c.Checker)
	case checker.Unknown:
		x.Problem, x.Type, x.Message, x.Body = render.Error, "unknown", c.Checker+": "+c.Reason, render.Document{render.Paragraph(c.Reason)}
	case checker.Valid:
	}
	return x
}

// junitRest returns a test case for problems that belong to no single check, such as missing coverage.
func junitRest(r rundir.Results) render.TestCase {
	x := render.TestCase{Name: "power", Class: junitClass(r)}
	ofChecks := checker.Valid
	for _, c := range r.Checks {
		ofChecks = checker.Merge(ofChecks, c.Verdict)
	}
	switch {
	case r.Verdict != ofChecks && r.Verdict == checker.Unknown, len(r.Power.Missing) > 0 && r.Verdict != checker.Valid:
		x.Problem, x.Type, x.Message, x.Body = render.Error, "unknown", r.Why(), render.Document{render.Code(r.Power.Missing)}
	case r.Verdict == checker.Invalid && ofChecks != checker.Invalid:
		x.Name, x.Problem, x.Type, x.Message, x.Body = "run", render.Failure, "anomaly", Sentence(r), anomalyLines(r, "")
	}
	return x
}

// anomalyLines has a line for each anomaly of a checker, or of all if its name is "".
func anomalyLines(r rundir.Results, of string) render.Document {
	var lines render.Code
	for _, a := range r.Anomalies {
		if a.Checker != of && a.Checker != "" && of != "" {
			continue
		}
		if len(lines) == junitAnomalies {
			lines = append(lines, "more anomalies are listed in "+rundir.ResultsFile)
			break
		}
		lines = append(lines, fmt.Sprintf("%s on %q, events %v: %s", a.Name, a.Key, a.Ops, a.Explain))
	}
	return render.Document{lines, render.Command{Label: "reproduce", Text: r.Reproduce}}
}
