package suites

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports/render"
)

// The labels and three cells with their gaps fill 99 columns of a terminal. Further workloads get further lines.
const (
	labelWidth   = len("Porcupine")
	cellWidth    = 28
	cellsPerLine = 3
)

// forTerminal has each row under its title, with the texts of its cells side by side. g may be nil.
func (g *Grid) forTerminal() (d render.Document) {
	if g == nil {
		return nil
	}
	widths := append([]int{labelWidth}, slices.Repeat([]int{cellWidth}, cellsPerLine)...)
	for _, row := range g.Rows {
		d = append(d, render.Gap{}, render.Paragraph(row.Title))
		for cells := range slices.Chunk(row.Cells, cellsPerLine) {
			d = append(d, render.Table{Rows: sideBySide(cells), Widths: widths}, render.Gap{})
		}
	}
	return d
}

// sideBySide returns a row with the states of some cells, and a row for each text that any of them has.
func sideBySide(cells []*Cell) (all [][]render.Cell) {
	rows := [][]string{{""}}
	for _, fact := range (Cell{}).facts() {
		rows = append(rows, []string{fact[0]})
	}
	for _, cell := range cells {
		head := ""
		if cell == nil {
			cell = &Cell{}
		} else {
			head = cell.Workload + ": " + cell.State.Label()
		}
		rows[0] = append(rows[0], head)
		for i, fact := range cell.facts() {
			rows[i+1] = append(rows[i+1], fact[1])
		}
	}
	for _, row := range rows {
		if strings.Join(row[1:], "") != "" {
			all = append(all, render.Cells(row...))
		}
	}
	return all
}

// table has a row for each system, and a column for each workload. g may be nil.
func (g *Grid) table() (t render.Table) {
	if g == nil {
		return t
	}
	t.Head = append([]string{"system"}, g.Columns...)
	for _, row := range g.Rows {
		cells := render.Cells(row.Title)
		for _, cell := range row.Cells {
			shown := render.Cell{}
			if cell != nil {
				shown = cell.State.Badge()
				shown.Notes = render.Cells(cell.Lines()...)
			}
			cells = append(cells, shown)
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}
