package suites

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file chooses the reports that the page of a suite holds, and their order, since not all of them may fit.

// A reportKey names the report of a run, or of one of its workloads.
type reportKey struct{ folder, workload string }

// The ranks of reports, from the most important one. A case that fails in hundreds of runs must leave room for the others.
const (
	rankFailedCell = iota
	rankFailedCase
	rankCell
	rankCase
	rankFailedRun
	rankRun
)

// enclosures returns the reports of all cells, runs and earlier attempts, in the order of their ranks.
func (m Summary) enclosures() []reports.Enclosure {
	var ranked [rankRun + 1][]reports.Enclosure
	added := map[reportKey]bool{}
	add := func(rank int, title string, key reportKey) {
		if key.folder != "" && !added[key] {
			added[key] = true
			ranked[rank] = append(ranked[rank], reports.Enclosure{Title: title, Folder: key.folder, Workload: key.workload, Page: m.ownPageOf(key.folder)})
		}
	}
	if g := m.Grid(); g != nil {
		for _, row := range g.Rows {
			for _, cell := range row.Cells {
				if cell != nil {
					add(cell.rank(), row.Title+": "+cell.Workload, cell.report())
				}
			}
		}
	}
	for _, c := range m.Cases {
		for i, o := range c.Runs {
			title := c.Name
			if len(c.Runs) > 1 {
				title += fmt.Sprintf(", run %d of %d", i+1, len(c.Runs))
			}
			add(c.rankOf(o), title, reportKey{folder: o.Folder})
			for _, t := range o.Tries {
				add(rankRun, title+", earlier attempt", reportKey{folder: t.Folder})
			}
		}
	}
	return slices.Concat(ranked[:]...)
}

func (c Cell) rank() int {
	if c.State == Unexpected {
		return rankFailedCell
	}
	return rankCell
}

func (c CaseSummary) rankOf(o Outcome) int {
	isTelling := o.Folder == c.tellingFolder()
	switch {
	case isTelling && c.Failure != nil:
		return rankFailedCase
	case isTelling:
		return rankCase
	case !o.State.Allowed():
		return rankFailedRun
	}
	return rankRun
}

// tellingFolder returns the folder of the run that stands for a case: that of its failure, or else the first one with
// an anomaly, or else the first one. It returns "" if no run has a folder.
func (c CaseSummary) tellingFolder() string {
	if c.Failure != nil && c.Failure.Folder != "" {
		return c.Failure.Folder
	}
	first := ""
	for _, o := range c.Runs {
		if o.Folder != "" && o.Results.Found() > 0 {
			return o.Folder
		}
		first = cmp.Or(first, o.Folder)
	}
	return first
}

// ownPageOf returns the address of the page in a run's folder.
func (m Summary) ownPageOf(folder string) string {
	if m.Link != nil {
		folder = m.Link(folder)
	}
	page := url.URL{Path: folder + "/" + rundir.IndexFile}
	return page.String()
}

// addressOf returns the address that opens a report in the suite's page, or "" for a run without a folder.
func (m Summary) addressOf(key reportKey) string {
	if e, found := m.enclosed[key]; found {
		return "#" + e.ID
	}
	return ""
}

func (m Summary) pageOf(folder string) string { return m.addressOf(reportKey{folder: folder}) }

// drawingIn returns the address of Porcupine's drawing in a report, or "" if the page has none.
func (m Summary) drawingIn(key reportKey) string {
	if !m.enclosed[key].HasDrawing {
		return ""
	}
	return m.addressOf(key) + "/porcupine"
}

// drawingOf returns the address of the drawing in the report that stands for a case, or "".
func (m Summary) drawingOf(c CaseSummary) string {
	return m.drawingIn(reportKey{folder: c.tellingFolder()})
}

// storyOf returns the address of a workload's row in the report of a run, or of the whole report.
func (m Summary) storyOf(folder, workload string) string {
	page := m.pageOf(folder)
	if page == "" || workload == "" {
		return page
	}
	return page + "/workload-" + workload
}
