package suites

import (
	"io"
	"slices"

	"github.com/faultline-dev/faultline/reports/render"
)

const (
	// textLimitLines keeps the table of the cases and the result of a suite on one screen with its limits.
	textLimitLines = 8
	// fileLimitLines is the most limits in Markdown, and in a case of JUnit XML. A suite can have thousands of runs.
	fileLimitLines = 50
	whereLimitsAre = "The suite's page has them all."
)

// WriteText writes the summary for the terminal: a line for each case, the failures, and last the result.
func (m Summary) WriteText(w io.Writer) error {
	var overview render.Document
	failed, g := m.failed(), m.Grid()
	switch {
	case m.Suite.survey != nil: // its table says what the failed cases have lost
		overview = m.situations()
		failed = slices.DeleteFunc(failed, func(c CaseSummary) bool { return c.State != Untested })
	case g == nil:
		overview = render.Document{m.caseTable(m.Suite.Compare), m.promiseTable().document(true, m.pageOf)}
	default:
		overview = m.gridNotes()
	}
	for i := 1; i < len(failed); i++ { // the first story must not scroll away; the page has all of them
		f := *failed[i].Failure
		f.Story, f.Statements, f.Advice = nil, nil, ""
		failed[i].Failure = &f
	}
	if len(m.Suite.promises) > 0 || m.Suite.survey != nil {
		overview = append(overview, render.Gap{})
	}
	d := render.Document{overview, m.failures(failed), paragraphs(m.setupLines()), m.shortLimits(), g.forTerminal()}
	return append(d, m.comparisonDocument(), m.verdict()).WriteText(w, render.Log())
}

// WriteMarkdown writes the summary as Markdown, for the summary page of a CI job. Failures come first.
func (m Summary) WriteMarkdown(w io.Writer) error {
	d := render.Document{
		m.verdict(), m.Grid().table(), paragraphs(m.setupLines()), m.situations(), m.failures(m.failed()),
		render.Section{Title: limitsTitle, Body: render.Document{m.limits().Within(fileLimitLines, render.Screen{}, whereLimitsAre)}},
		m.comparisonDocument(), m.promiseTable().document(false, m.pageOf), m.caseTable(false),
	}
	return d.WriteMarkdown(w)
}

const limitsTitle = "Limits of this result"

// WriteOverview repeats the result of each suite, and why its cases have not passed. It ends the output of several
// suites, which would otherwise end with PASS whenever the last one passes.
func WriteOverview(w io.Writer, sums ...Summary) error {
	t := render.Table{Unbroken: true}
	for _, m := range sums {
		result := render.Cell{Text: m.Sentence()}
		for _, c := range m.failed() {
			result.Notes = append(result.Notes, render.Cell{Text: c.Name + ": " + c.Failure.Sentence})
		}
		t.Rows = append(t.Rows, []render.Cell{m.State().Badge(), result})
	}
	_, err := io.WriteString(w, "\n"+render.Document{render.Paragraph("Suites that ran:"), t}.Text(render.Log()))
	return err
}

func (m Summary) verdict() render.Verdict {
	return render.Verdict{Word: m.State().Label(), Tone: m.State().Tone(), Text: m.Sentence()}
}

func (m Summary) shortLimits() render.Statements {
	return m.limits().Within(textLimitLines, render.Log(), whereLimitsAre)
}

// failures has a section for each of the cases. A page opens only the first.
func (m Summary) failures(failed []CaseSummary) (d render.Document) {
	for i, c := range failed {
		body := c.Failure.document(m.pageOf(c.Failure.Folder))
		d = append(d, render.Section{Word: c.State.Label(), Tone: c.State.Tone(), Title: c.Name, Body: body, Folded: i > 0 && m.enclosed != nil})
	}
	return d
}

// caseTable has a row for each case, with its notes. The table of a comparison says what its cases have shown, so
// it can do without the passes.
func (m Summary) caseTable(withoutPasses bool) render.Table {
	t := render.Table{Head: []string{"result", "case", "details"}, Unbroken: true}
	for _, c := range m.Cases {
		if !withoutPasses || c.State != Expected || c.declined != nil {
			details := render.Cell{Text: c.Result(), Notes: render.Cells(c.notes()...)}
			t.Rows = append(t.Rows, []render.Cell{c.Shown().Badge(), {Text: c.Name}, details})
		}
	}
	return t
}

// gridNotes has those notes of the cases that the cells of a grid do not have.
func (m Summary) gridNotes() (d render.Document) {
	for _, c := range m.Cases {
		for _, note := range slices.Concat(c.declined, c.excusedBugs()) {
			d = append(d, render.Paragraph(c.Name+": "+note))
		}
	}
	return d
}

func paragraphs(texts []string) (d render.Document) {
	for _, text := range texts {
		d = append(d, render.Paragraph(text))
	}
	return d
}
