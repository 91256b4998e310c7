package suites

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/reports/junit"
	"github.com/faultline-dev/faultline/reports/plain"
)

// WriteJUnit writes summaries as JUnit XML, with a suite for each summary and a test case for each
// case. Unexpected results are failures. Cases that could not be tested, have an unknown verdict or
// were not run are errors. A Documented or Known case is skipped, as other tools mark a failure that they expect.
func WriteJUnit(w io.Writer, summaries ...Summary) error {
	var all []junit.Suite
	for _, m := range summaries {
		all = append(all, m.junit())
	}
	return junit.Write(w, "faultline", all)
}

func (m Summary) junit() junit.Suite {
	s := junit.Suite{Name: plain.Clean(m.Suite.Name), Out: printableLines(m.warnings())}
	total := time.Duration(0)
	for _, c := range m.counted() {
		x, took := c.junit(s.Name)
		total += took
		s.Add(x)
	}
	s.Time = junit.Seconds(total)
	return s
}

func (c CaseSummary) junit(suite string) (junit.Case, time.Duration) {
	x := junit.Case{Name: plain.Clean(c.Name), Class: "faultline." + suite}
	took := time.Duration(0)
	out := c.warnings()
	for _, o := range c.Runs {
		for _, t := range o.Tries {
			took += t.Took
			out = append(out, fmt.Sprintf("seed %d %s %s", o.Seed, t, t.Folder))
		}
		took += o.Took
		out = append(out, fmt.Sprintf("%s seed %d %s %s", c.labelOf(o), o.Seed, o.Results.Verdict, o.Folder))
	}
	lines, facts := c.failureLines(), c.porcupineNotes()
	if c.Expect.Documented {
		cell := c.cell()
		facts = cell.Lines()
		lines = append([]string{cell.State.Label() + ": " + cell.Outcome}, facts...)
		if c.Failure != nil {
			lines = append(lines, c.Failure.Lines(0)...)
		}
	}
	x.Time, x.Out = junit.Seconds(took), printableLines(append(out, facts...))
	problem := &junit.Problem{Message: plain.Clean(lines[0]), Type: string(c.State), Text: printableLines(lines)}
	switch c.State {
	case Expected, ExpectedFailure, Waiting, Running:
	case Documented, Known:
		x.Skipped = problem
	case Unexpected:
		x.Failure = problem
	case Undecided, Untested, Skipped:
		x.Error = problem
	}
	return x, took
}

func printableLines(lines []string) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(plain.Clean(l) + "\n")
	}
	return b.String()
}
