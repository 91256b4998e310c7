package suites

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// comparison compares the cases, each with all its runs that have results. It reads their histories.
func (m Summary) comparison() reports.Comparison {
	var groups []reports.Group
	for _, c := range m.Cases {
		g := reports.Group{Name: c.Name + withWords(c.changed), Row: m.rowName(c.Case)}
		_, situation, _ := strings.Cut(c.Name, ": ")
		_, g.Variant, _ = strings.Cut(situation, "; ")
		for _, o := range c.Runs {
			for _, t := range o.Tries {
				m.addTry(&g, t)
			}
			m.addRun(&g, o.Folder, o.wholeResults())
		}
		if len(g.Runs) > 0 {
			groups = append(groups, g)
		}
	}
	c := reports.Compare(groups).WithRemarks(m.Suite.notes)
	c.Notes = append([]string{m.note()}, m.Suite.Warnings...)
	c.Limits = nil // each output of a suite has those of all its runs
	return c
}

// rowName returns the name of a case's row in the table of locks or caches, with what the user has changed in any case
// of that row.
func (m Summary) rowName(c Case) string {
	row, _, _ := strings.Cut(c.Name, ": ")
	var changed []string
	for _, other := range m.Cases {
		if own, _, _ := strings.Cut(other.Name, ": "); own == row {
			changed = append(changed, other.changed...)
		}
	}
	slices.Sort(changed)
	return row + withWords(slices.Compact(changed))
}

func withWords(changed []string) string {
	if len(changed) == 0 {
		return ""
	}
	return " with " + strings.Join(changed, " ")
}

// wholeResults returns the results with the checkers' details, which only the run's folder keeps.
func (o Outcome) wholeResults() rundir.Results {
	folder := rundir.Folder{Path: o.Folder}
	stored, err := folder.Results()
	if o.Folder == "" || err != nil {
		return o.Results
	}
	r := o.Results
	r.Checks = stored.Checks
	return r
}

// note describes the suite for the head of its page. It has the suite's result only if something went wrong.
func (m Summary) note() string {
	if m.State() == Expected {
		return m.Suite.Description
	}
	return strings.TrimSpace(m.Suite.Description + " Suite " + m.Sentence())
}

// addRun adds a run to a group, if it has a folder and has tried to test the system.
func (m Summary) addRun(g *reports.Group, folder string, r rundir.Results) {
	if folder == "" || r.Ops.Total == 0 && r.Error == "" {
		return
	}
	g.Runs, g.Folders, g.Pages = append(g.Runs, r), append(g.Folders, folder), append(g.Pages, m.pageOf(folder))
}

// addTry adds an attempt that was repeated because of the machine's load, since its anomalies count.
func (m Summary) addTry(g *reports.Group, t Try) {
	if !t.overloaded() {
		return
	}
	folder := rundir.Folder{Path: t.Folder}
	r, err := folder.Results()
	if err == nil { // otherwise the folder has been removed since
		m.addRun(g, t.Folder, r)
	}
}

// comparisonDocument returns the answer and the tables of a suite that compares its cases, and nil for any other.
func (m Summary) comparisonDocument() render.Document {
	if !m.Suite.Compare {
		return nil
	}
	return render.Document{render.Gap{}, m.comparison().Document()}
}
