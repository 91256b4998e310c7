package reports

import (
	"cmp"
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports/internal/choice"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/lone"
	"github.com/faultline-dev/faultline/reports/render"
)

// Document returns the answer and a row for each configuration, and then the limits of the runs. Each subject gets its
// own table.
func (c Comparison) Document() (d render.Document) {
	for _, part := range c.eachSubject() {
		if len(part.Columns) == 0 {
			continue
		}
		heading, question := "configuration", part.question()
		if c.parts != nil {
			heading = part.Columns[0].Subject
			question = heading + ": " + question
		}
		if part.Answer != nil {
			d = append(d, render.Paragraph(question), render.List(part.Answer), render.Gap{})
		}
		if part.choice != nil {
			d = append(d, part.choice.Document())
		}
		if part.showsModels() {
			d = append(d, part.picture.Document(heading))
		}
	}
	return append(d, c.Limits, render.Gap{})
}

// namesWidth is the number of letters that the names of all columns may have in text. Longer ones get numbers.
const namesWidth = 72

// Figures returns the conclusion and all figures of each subject, for text.
func (c Comparison) Figures() (d render.Document) {
	for _, part := range c.eachSubject() {
		d = append(d, render.Paragraph(part.Title), render.Paragraph(part.Conclusion), render.Gap{})
		t, letters := part.figureTable(false), 0
		for _, column := range part.Columns {
			letters += len(column.Name)
		}
		for i := 1; i <= len(part.Columns) && letters > namesWidth; i++ {
			head := &t.Rows[0][i]
			d = append(d, render.Paragraph(fmt.Sprintf("[%d] %s", i, head.Text)))
			head.Text = fmt.Sprintf("[%d]", i)
		}
		d = append(d, t, render.Gap{}, part.figuresNote(), render.Gap{})
	}
	return d
}

// figureTable returns the sections of one subject, without the rows that are empty or repeat others.
func (c Comparison) figureTable(withWitnesses bool) render.Table {
	head := render.Cells("")
	for _, column := range c.Columns {
		head = append(head, render.Cell{Text: column.Name, Link: column.Link, Heading: true})
	}
	t := render.Table{Class: "cmp", Unbroken: true, Rows: [][]render.Cell{head}}
	for _, s := range c.Sections {
		title := [][]render.Cell{{{Text: cmp.Or(s.Label, s.Title), Heading: true}}}
		for _, r := range s.Rows {
			if r.repeats || r.measured && !slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Text != "" }) {
				continue
			}
			row := render.Cells("  " + cmp.Or(r.Label, r.Name))
			for _, x := range r.Cells {
				cell := render.Cell{Text: cmp.Or(x.Label, x.Text, "–"), Link: x.Link, Badge: x.Verdict != "", Tone: render.Tone(x.Verdict)}
				if withWitnesses && x.Witness != "" {
					cell.Notes = []render.Cell{{Text: "witness", Link: x.Witness, Tone: "proof"}}
				}
				row = append(row, cell)
			}
			t.Rows, title = append(append(t.Rows, title...), row), nil
		}
	}
	return t
}

// figuresNote says how the figures of several runs were combined.
func (c Comparison) figuresNote() render.Paragraph {
	if !slices.ContainsFunc(c.Columns, func(column Column) bool { return column.Runs > 1 }) {
		return ""
	}
	return "The operations in a run are a mean, and the shares that succeeded come from all runs. Each other figure is that of the worst run."
}

//go:embed assets/compare.html.tmpl
var compareTemplate string

// comparePart is a comparison of one subject, for the template.
type comparePart struct {
	Comparison
	Choice, Picture, All template.HTML
}

// draw returns the sections of one subject. The limits follow its tables, unless they are those of several subjects.
func (c Comparison) draw() (p comparePart, err error) {
	p = comparePart{Comparison: c, All: render.Document{c.figureTable(true), c.figuresNote()}.HTML()}
	if !c.showsModels() {
		p.Choice = render.Document{c.choice.Page(), c.Limits}.HTML()
		return p, nil
	}
	if c.choice != nil {
		p.Choice = c.choice.Page().HTML()
	}
	p.Picture, err = c.picture.HTML(render.Document{c.Limits})
	return p, err
}

// WriteCompareHTML writes a comparison as one HTML page, which also holds the witnesses that its cells link to.
func WriteCompareHTML(w io.Writer, c Comparison, base Baseline) error {
	t := template.Must(template.New("compare").Funcs(template.FuncMap{
		"units": render.JoinUnits,
		"topic": func(s string) []string { return strings.SplitAfterN(render.JoinUnits(s), ": ", 2) },
	}).Parse(compareTemplate))
	var parts []comparePart
	for _, subject := range c.eachSubject() {
		part, err := subject.draw()
		if err != nil {
			return err
		}
		parts = append(parts, part)
	}
	cited, err := c.witnesses.cards() // the drawings have cited the last ones
	if err != nil {
		return err
	}
	return t.Execute(w, map[string]any{
		"Witnesses": cited, "Script": lone.Script(c.Dir), "Source": lone.Source(),
		"Style": template.CSS(indexStyle + tradeoff.Style() + choice.Style()), //nolint:gosec // our own files
		"C":     c, "Parts": parts, "Several": c.parts != nil, "Question": c.question(),
		"Baseline": base.Document().HTML(), "Result": base.Verdict(), "Limits": render.Document{c.Limits}.HTML(),
	})
}
