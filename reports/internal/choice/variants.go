package choice

import (
	"slices"

	"github.com/faultline-dev/faultline/reports/render"
)

// separateVariants lets each cell show the usual runs, and beside them what each variant has decided. The advice and the notes
// stay those of all runs together. A variant can make the grade of a cell worse, but never better.
func (t *Table) separateVariants(candidates []Candidate, tableOf func([]Candidate) *Table) {
	for i, c := range candidates {
		variants := c.variants()
		if variants == nil {
			continue
		}
		cellsOf := func(variant string) []Cell {
			own := c.where(func(r Run) bool { return r.Variant == variant })
			return tableOf([]Candidate{own}).Rows[0].Cells
		}
		cells := cellsOf("")
		for _, variant := range variants {
			for column, other := range cellsOf(variant) {
				if other.isDecided() {
					cells[column].Variants = append(cells[column].Variants, cells[column].beside(variant, other))
				}
				if other.Grade == harmed || other.Grade == risky && cells[column].Grade != harmed {
					cells[column].Grade = other.Grade
				}
			}
		}
		t.Rows[i].Cells = cells
	}
}

// beside returns what the cell says about the same cell of a variant.
func (c Cell) beside(name string, other Cell) render.Cell {
	text := name + ": " + other.String()
	if other.Text == c.Text && other.Detail == c.Detail {
		text = "also " + name
	}
	return render.Cell{Text: text, Link: other.Link, Tone: "variant"}
}

// variants returns the names of the variants among the candidate's runs.
func (c Candidate) variants() (names []string) {
	for _, r := range c.Runs {
		if r.Variant != "" && !slices.Contains(names, r.Variant) {
			names = append(names, r.Variant)
		}
	}
	return names
}
