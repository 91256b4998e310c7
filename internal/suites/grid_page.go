package suites

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A gridPage is a Grid with what a reader needs who has only the page.
type gridPage struct {
	*Grid

	// Flawless and Lucky name, for each column, the rows that have passed without any anomaly. Those in Lucky do not
	// promise that, so a reader must not choose them for it.
	Flawless, Lucky []string
	// States and Anomalies are those that occur in the cells.
	States    []State
	Anomalies []anomaly.Kind
}

// gridPage returns nil if the cases form no grid.
func (m Summary) gridPage() *gridPage {
	g := m.Grid()
	if g == nil {
		return nil
	}
	p := &gridPage{Grid: g}
	var names []string
	for column := range g.Columns {
		var flawless, lucky []string
		for _, row := range g.Rows {
			cell := row.Cells[column]
			if cell == nil {
				continue
			}
			part := m.partOf(cell)
			damage := reports.DamageNames(part.results()...)
			isClean := cell.State == Expected && damage == nil && slices.ContainsFunc(part.Runs, Outcome.valid)
			if isClean && part.promisesLittle() {
				lucky = append(lucky, row.Title)
			} else if isClean {
				flawless = append(flawless, row.Title)
			}
			names = append(names, damage...)
			p.States = lists.AppendNew(p.States, cell.State)
		}
		p.Flawless, p.Lucky = append(p.Flawless, rowList(flawless)), append(p.Lucky, rowList(lucky))
	}
	slices.SortFunc(names, anomaly.Compare)
	for _, name := range slices.Compact(names) {
		if anomaly.Known(name) {
			p.Anomalies = append(p.Anomalies, anomaly.Of(name))
		}
	}
	return p
}

// promisesLittle reports whether the system of a case with one workload promises less than linearizability, or a lock
// that a fail-over can give to a second holder.
func (c CaseSummary) promisesLittle() bool {
	return slices.ContainsFunc(c.Runs, func(o Outcome) bool {
		promise, _ := verdict.PromiseOf(&o.Results)
		test := o.storedTest(c.isPart)
		return promise.Weak() || test.Promise.Lock != "" && admitsTwo(test, cause.Failover, cause.UnplannedFailover)
	})
}

// rowList names some rows, whose titles may have commas. If they do not fit into the head of a column, it counts them.
func rowList(titles []string) string {
	const most = 5
	if len(titles) > most {
		return phrase.Plural(len(titles), "row")
	}
	return strings.Join(titles, "; ")
}

// partOf returns the summary of a cell's workload.
func (m Summary) partOf(cell *Cell) CaseSummary {
	parts := m.Cases[cell.Case].byWorkload()
	return parts[slices.IndexFunc(parts, func(part CaseSummary) bool { return part.Test.Workload == cell.Workload })]
}

// report returns the key of the cell's own report.
func (c Cell) report() reportKey {
	if c.Shared {
		return reportKey{c.Folder, c.Workload}
	}
	return reportKey{folder: c.Folder}
}

// meaningOf explains a state in the legend of the grid.
func meaningOf(s State) string {
	return map[State]string{
		Expected:        "the test has found no violation",
		Documented:      "the system has kept its promise, but that promise allows the damage that the cell names",
		ExpectedFailure: "something went wrong, and the suite allows that",
		Known:           "a known bug has broken the promise",
		Unexpected:      "the system has not done what it promises, or what the suite expects",
		Undecided:       "the test could have missed a violation",
		Untested:        "the system could not be tested",
		Skipped:         "the suite ended before this test",
	}[s]
}
