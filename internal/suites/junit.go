package suites

import (
	"fmt"
	"io"

	"github.com/faultline-dev/faultline/reports/render"
)

// WriteJUnit writes summaries as JUnit XML, with a suite for each summary and a test case for each case.
func WriteJUnit(w io.Writer, summaries ...Summary) error {
	var all []render.TestSuite
	for _, m := range summaries {
		s := render.TestSuite{Name: m.Suite.Name, Out: render.Document{m.warnings(), m.comparisonDocument()}}
		for _, c := range m.counted() {
			x := c.testCase("faultline." + m.Suite.Name)
			s.Cases, s.Took = append(s.Cases, x), s.Took+x.Took
		}
		all = append(all, s)
	}
	return render.WriteJUnit(w, "faultline", all...)
}

func (c CaseSummary) testCase(class string) render.TestCase {
	x := render.TestCase{Name: c.Name, Class: class, Problem: c.State.Problem(), Type: string(c.State)}
	var runs render.Code
	for _, o := range c.Runs {
		for _, t := range o.Tries {
			x.Took += t.Took
			runs = append(runs, fmt.Sprintf("seed %d %s %s", o.Seed, t, t.Folder))
		}
		x.Took += o.Took
		runs = append(runs, fmt.Sprintf("%s seed %d %s %s", c.labelOf(o), o.Seed, o.Results.Verdict, o.Folder))
	}
	sentence, rest := c.problem()
	facts := render.Code(c.porcupineNotes())
	if c.Expect.Documented {
		cell := c.cell()
		sentence, facts = cell.State.Label()+": "+cell.Outcome, cell.Lines()
		rest = render.Document{facts}
		if c.Failure != nil {
			rest = append(rest, c.Failure.document(""))
		}
	}
	x.Message, x.Body = sentence, render.Document{render.Paragraph(sentence), rest}
	x.Out = render.Document{c.Limits.Within(fileLimitLines, render.Screen{}, whereLimitsAre), runs, facts}
	return x
}

// Problem returns how JUnit XML marks a case with this state, or "" for a pass. A Documented or Known case is skipped,
// as other tools mark a failure that they expect.
func (s State) Problem() render.Problem {
	switch s {
	case Expected, ExpectedFailure, Waiting, Running:
	case Documented, Known:
		return render.Skipped
	case Unexpected:
		return render.Failure
	case Undecided, Untested, Skipped:
		return render.Error
	}
	return ""
}
