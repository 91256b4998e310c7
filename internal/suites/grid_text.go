package suites

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/grid"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

// The labels and three cells with their gaps fill 99 columns of a terminal. Further workloads get further lines.
const (
	labelWidth   = len("Porcupine")
	cellWidth    = 28
	cellsPerLine = 3
	gridWidth    = labelWidth + cellsPerLine*(len(grid.Gap)+cellWidth)
)

// writeText writes each row under its title, with the texts of its cells side by side.
func (g *Grid) writeText(b *bytes.Buffer) {
	widths := append([]int{labelWidth}, slices.Repeat([]int{cellWidth}, cellsPerLine)...)
	for _, row := range g.Rows {
		fmt.Fprintf(b, "%s\n", strings.Join(wrapCell(row.Title, gridWidth), "\n"))
		for cells := range slices.Chunk(row.Cells, cellsPerLine) {
			fmt.Fprintf(b, "%s\n\n", strings.Join(grid.Wrapped(sideBySide(cells), widths, wrapCell), "\n"))
		}
	}
}

// sideBySide returns a row with the states of some cells, and a row for each text that any of them has.
func sideBySide(cells []*Cell) [][]string {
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
	return slices.DeleteFunc(rows, func(row []string) bool { return strings.Join(row[1:], "") == "" })
}

// wrapCell breaks a text into lines, and shortens the words that are too long for one.
func wrapCell(text string, width int) []string {
	lines := phrase.Wrap(plain.Clean(text), width)
	for i := range lines {
		lines[i] = plain.Clip(lines[i], width)
	}
	return lines
}

func (g *Grid) writeMarkdown(b *bytes.Buffer) {
	b.WriteString("| system |")
	for _, workload := range g.Columns {
		fmt.Fprintf(b, " %s |", plain.Markdown(workload))
	}
	b.WriteString("\n" + strings.Repeat("|---", len(g.Columns)+1) + "|\n")
	for _, row := range g.Rows {
		fmt.Fprintf(b, "| %s |", plain.Markdown(row.Title))
		for _, cell := range row.Cells {
			var lines []string
			if cell != nil {
				lines = append(lines, markedLabel(cell.State))
				for _, line := range cell.Lines() {
					lines = append(lines, plain.Markdown(line))
				}
			}
			fmt.Fprintf(b, " %s |", strings.Join(lines, "<br>"))
		}
		b.WriteByte('\n')
	}
	b.WriteByte('\n')
}
