package reports

import (
	"io"
	"math"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/grid"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

const (
	// summaryWidth is the width of a comparison's summary in a terminal.
	summaryWidth = 100
	// narrowestColumn keeps numbers readable beside names that are far too long.
	narrowestColumn = 6
)

// SummaryRow says what a configuration promises, and what its runs have shown.
type SummaryRow struct {
	// Name and Subject are those of the configuration's Column.
	Name    string `json:"name"`
	Subject string `json:"subject,omitempty"`
	// Cells has the texts by the name of their column, such as "strongest model".
	Cells map[string]string `json:"cells"`
}

// summaryRows returns Comparison.Summary for a comparison of one subject.
func (c Comparison) summaryRows() (rows []SummaryRow) {
	subjects := map[string]string{}
	for _, column := range c.Columns {
		subjects[column.Name] = column.Subject
	}
	s := c.picture.Summary()
	for _, r := range s.Rows {
		row := SummaryRow{Name: r.Name, Subject: subjects[r.Name], Cells: map[string]string{}}
		for i, cell := range r.Cells {
			row.Cells[s.Header[i]] = cell.Text
		}
		rows = append(rows, row)
	}
	return rows
}

// WriteCompareSummary writes one row for each configuration, and what got worse than the baseline.
func WriteCompareSummary(w io.Writer, c Comparison, base Baseline) error {
	var b strings.Builder
	b.WriteString(c.SummaryText())
	writeRegressions(&b, base)
	_, err := io.WriteString(w, plain.NoCommands(b.String()))
	return err
}

// SummaryText returns a table with one row for each configuration and its notes, in lines for the terminal.
// Each subject gets its own table.
func (c Comparison) SummaryText() string {
	var tables []string
	for _, part := range c.eachSubject() {
		if part.picture == nil || len(part.Columns) == 0 {
			continue
		}
		if part.choice != nil {
			first, second := part.choice.Halves()
			tables = append(tables, tableText(first, nil), tableText(second, part.choice.Remarks()))
		}
		if !part.showsModels() {
			continue
		}
		s := part.picture.Summary()
		rows := [][]string{append([]string{"configuration"}, s.Header...)}
		if c.parts != nil {
			rows[0][0] = part.Columns[0].Subject
		}
		for _, r := range s.Rows {
			row := []string{r.Name}
			for _, cell := range r.Cells {
				row = append(row, cell.Text)
			}
			rows = append(rows, row)
		}
		tables = append(tables, tableText(rows, part.modelRemarks()))
	}
	return plain.NoCommands(strings.Join(tables, "\n"))
}

// tableText returns a table and its notes in lines for the terminal.
func tableText(rows [][]string, notes []string) string {
	cleaned := make([][]string, len(rows))
	for i, row := range rows {
		for _, text := range row {
			cleaned[i] = append(cleaned[i], plain.Clip(plain.Clean(text), summaryWidth))
		}
	}
	lines := grid.Wrapped(cleaned, fittedWidths(cleaned), wrapWithin)
	for i, note := range notes {
		if i == 0 {
			lines = append(lines, "")
		}
		lines = append(lines, strings.Join(wrapWithin(plain.Clean(note), summaryWidth-len(grid.Gap)), "\n"+grid.Gap))
	}
	return strings.Join(lines, "\n") + "\n"
}

// Remarks returns the sentences that explain the rows of a comparison with one subject: whether the machine was
// overloaded, what the marks mean, and why something was not tested.
func (c Comparison) Remarks() []string {
	if c.choice != nil {
		return c.choice.Remarks()
	}
	return c.modelRemarks()
}

func (c Comparison) modelRemarks() []string {
	if c.picture == nil {
		return nil
	}
	all := slices.Insert(c.picture.Summary().Notes, 0, c.picture.Warning())
	return slices.DeleteFunc(all, func(remark string) bool { return remark == "" })
}

// fittedWidths returns the widths of the columns. While the table is too wide, it narrows the column for which
// that costs the least.
func fittedWidths(rows [][]string) []int {
	widths := grid.Widths(rows)
	total := len(grid.Gap) * (len(widths) - 1)
	for _, width := range widths {
		total += width
	}
	for ; total > summaryWidth; total-- {
		best, least := 0, math.MaxInt
		for i := range widths {
			widths[i]--
			cost := layoutCost(rows, widths)
			widths[i]++
			better := cost < least || cost == least && widths[i] > widths[best]
			if better && widths[i] > narrowestColumn {
				best, least = i, cost
			}
		}
		widths[best]--
	}
	return widths
}

// brokenWordCost makes a word that is broken in two worse than many further lines.
const brokenWordCost = 1000

// layoutCost returns the number of lines of a table, and adds a penalty for each letter that breaks a word.
func layoutCost(rows [][]string, widths []int) (cost int) {
	for _, row := range rows {
		height := 0
		for i, text := range row {
			lines := phrase.Wrap(text, widths[i])
			height = max(height, len(lines))
			cost += brokenWordCost * max(0, widest(lines)-widths[i])
		}
		cost += height
	}
	return cost
}

// wrapWithin is like phrase.Wrap, but also breaks words that are longer than a line.
func wrapWithin(text string, width int) (lines []string) {
	for _, line := range phrase.Wrap(text, width) {
		for part := range slices.Chunk([]rune(line), max(1, width)) {
			lines = append(lines, string(part))
		}
	}
	return lines
}

// textWidth is the width of a comparison's sentences.
const textWidth = 95

func widest(lines []string) (columns int) {
	for _, line := range lines {
		columns = max(columns, len([]rune(line)))
	}
	return columns
}
