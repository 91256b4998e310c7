package suites

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/grid"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/plain"
)

// textWidth is the number of columns at which sentences wrap, as in the output of a run.
const textWidth = 95

// WriteText writes the summary for the terminal: a line for each case, the failures, and last the result.
func (m Summary) WriteText(w io.Writer) error {
	var b bytes.Buffer
	failed, g := m.failed(), m.Grid()
	if table := m.situationTable(); table != nil { // it says what the failed cases have lost
		table.writeText(&b)
		failed = slices.DeleteFunc(failed, func(c CaseSummary) bool { return c.State != Untested })
	} else if g == nil {
		m.writeCases(&b)
		m.promiseTable().writeText(&b)
	} else {
		m.writeNotes(&b)
	}
	for i, c := range failed {
		fmt.Fprintf(&b, "\n%s  %s\n", c.State.Label(), plain.Clean(c.Name))
		f := *c.Failure
		if i > 0 { // the first story must not scroll away; the page has all of them
			f.Failure = reports.Failure{
				Sentence: f.Sentence, Repeat: f.Repeat, Experiments: f.Experiments, Smallest: f.Smallest, Takes: f.Takes,
			}
		}
		for _, line := range f.Lines(textWidth) {
			fmt.Fprintf(&b, "  %s\n", line)
		}
	}
	if len(failed) > 0 || len(m.Suite.promises) > 0 || m.Suite.survey != nil {
		b.WriteByte('\n')
	}
	for _, line := range m.setupLines() {
		if g != nil { // several systems have several images
			writeWrapped(&b, "", line)
		} else {
			fmt.Fprintln(&b, plain.Clean(line))
		}
	}
	if note := m.overloadNote(); note != "" && !m.Suite.Compare { // a comparison has its own note
		fmt.Fprintln(&b, strings.Join(phrase.Wrap(note, textWidth), "\n"))
	}
	if g != nil {
		b.WriteByte('\n')
		g.writeText(&b)
	}
	fmt.Fprintf(&b, "%s%s  %s\n", m.answerText(), m.State().Label(), plain.Clean(m.Sentence()))
	_, err := io.WriteString(w, plain.NoCommands(b.String()))
	return err
}

// WriteOverview repeats the result of each suite, and why its cases have not passed. It ends the output of several
// suites, which would otherwise end with PASS whenever the last one passes.
func WriteOverview(w io.Writer, sums ...Summary) error {
	var rows [][]string
	for _, m := range sums {
		rows = append(rows, []string{m.State().Label(), plain.Clean(m.Sentence())})
	}
	var b bytes.Buffer
	b.WriteString("\nSuites that ran:\n")
	for i, line := range grid.Lines(rows) {
		fmt.Fprintln(&b, line)
		for _, c := range sums[i].failed() {
			writeWrapped(&b, "    ", c.Name+": "+c.Failure.Sentence)
		}
	}
	_, err := io.WriteString(w, plain.NoCommands(b.String()))
	return err
}

// writeCases writes a line for each case, with its notes.
// The table of a comparison says what its cases have shown, so it gets lines only for those with more to say.
func (m Summary) writeCases(b *bytes.Buffer) {
	cases := m.Cases
	if m.Suite.Compare {
		cases = slices.DeleteFunc(slices.Clone(cases), func(c CaseSummary) bool { return c.State == Expected && c.declined == nil })
	}
	var rows [][]string
	for _, c := range cases {
		rows = append(rows, []string{c.Shown().Label(), plain.Clean(c.Name), plain.Clean(c.Result())})
	}
	lines := grid.Lines(rows)
	for i, c := range cases {
		fmt.Fprintln(b, lines[i])
		notes := slices.Concat(c.porcupineNotes(), c.declined, c.excusedBugs(), c.damageBeyondPromise())
		for _, t := range c.Tries() {
			notes = append(notes, t.String()+" "+t.Folder)
		}
		for _, note := range notes {
			writeWrapped(b, "    ", note)
		}
	}
}

// writeNotes writes those notes of the cases that the cells of a grid do not have.
func (m Summary) writeNotes(b *bytes.Buffer) {
	for _, c := range m.Cases {
		for _, note := range slices.Concat(c.declined, c.excusedBugs()) {
			writeWrapped(b, "", c.Name+": "+note)
		}
	}
}

// WriteMarkdown writes the summary as Markdown, for the summary page of a CI job. Failures come first.
func (m Summary) WriteMarkdown(w io.Writer) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "## %s %s\n\n", markedLabel(m.State()), plain.Markdown(m.Sentence()))
	if g := m.Grid(); g != nil {
		g.writeMarkdown(&b)
	}
	for _, line := range m.setupLines() {
		fmt.Fprintf(&b, "%s\n\n", plain.Markdown(line))
	}
	m.situationTable().writeMarkdown(&b)
	for _, c := range m.failed() {
		fmt.Fprintf(&b, "### %s %s\n\n%s\n", c.State.Label(), plain.Markdown(c.Name), c.Failure.Markdown())
	}
	for _, warning := range m.warnings() {
		if !m.Suite.Compare || warning != m.overloadNote() {
			fmt.Fprintf(&b, "%s\n\n", plain.Markdown(warning))
		}
	}
	m.writeAnswer(&b)
	m.promiseTable().writeMarkdown(&b)
	b.WriteString("| result | case | details |\n|---|---|---|\n")
	for _, c := range m.Cases {
		details := []string{plain.Markdown(c.Result())}
		for _, note := range slices.Concat(c.notes(), c.damageBeyondPromise()) {
			details = append(details, plain.Markdown(note))
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n",
			markedLabel(c.Shown()), plain.Markdown(c.Name), strings.Join(details, "<br>"))
	}
	b.WriteByte('\n')                                         // the next suite may follow
	_, err := io.WriteString(w, plain.NoCommands(b.String())) // a CI job may print the file
	return err
}

func markedLabel(s State) string {
	mark := map[State]string{Expected: "🟢", ExpectedFailure: "🔵", Documented: "🔵", Known: "🟠", Unexpected: "🔴", Undecided: "🟡", Untested: "⚪", Skipped: "⚪"}
	return mark[s] + " " + s.Label()
}
