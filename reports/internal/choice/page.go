package choice

import (
	_ "embed" // the style of the table
	"slices"

	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/render"
)

//go:embed assets/table.css
var style string

// Style returns the style sheet of the table. It adds to that of the reports.
func Style() string { return style }

// Document returns the table with its legend and its notes. Text has room only for one half of the table at a time.
func (t *Table) Document() render.Document {
	left := func(texts []string) []string { return texts[:1+t.firstHalf] }
	right := func(texts []string) []string { return slices.Concat(texts[:1], texts[1+t.firstHalf:]) }
	halves := render.Document{t.part(left), render.Gap{}, t.part(right)}
	whole := render.Wide{Block: t.part(slices.Clone), Narrow: halves}
	var items render.List // in text, only an item shows where a sentence of several lines begins
	for _, term := range t.legend {
		items = append(items, string(term.Kind)+": "+term.Text)
	}
	notes := render.Wide{Block: render.Document{t.legend, tradeoff.Paragraphs(t.Notes)}, Narrow: append(items, t.Notes...)}
	return render.Document{whole, render.Gap{}, notes, render.Gap{}}
}

// part returns some columns of the table, with one text in each cell.
func (t *Table) part(columns func([]string) []string) render.Table {
	part := render.Table{Head: columns(t.Header)}
	for _, r := range t.Rows {
		texts := []string{r.Name}
		for _, c := range r.Cells {
			texts = append(texts, c.String())
		}
		part.Rows = append(part.Rows, render.Cells(columns(texts)...))
	}
	return part
}

// Page is like Document, but its cells have colours and lead to their evidence.
func (t *Table) Page() render.Document {
	table := render.Table{Head: t.Header, Class: "choice"}
	for _, r := range t.Rows {
		row := []render.Cell{{Text: r.Name, Heading: true}}
		for _, c := range r.Cells {
			notes := append(render.Cells(c.Detail), c.Variants...)
			row = append(row, render.Cell{Text: c.Text, Link: c.Link, Tone: render.Tone(c.Grade), Bar: c.Bar, Notes: notes})
		}
		table.Rows = append(table.Rows, row)
	}
	return render.Document{table, t.legend, tradeoff.Paragraphs(t.Notes)}
}
