package choice

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// leastNearExpiry is how many reads must come before, or after, an expiry. A few may all miss a short deviation.
const leastNearExpiry = 10

// A cacheColumn describes one way in which a cache can go wrong.
type cacheColumn struct {
	name string
	// amount formats the worst age or deviation; "" if the column has none.
	amount string
	// anomalies are the names under which a report shows it.
	anomalies []string
}

func cacheColumnAt(column int) cacheColumn {
	return [cacheColumns]cacheColumn{
		staleReads:  {"stale reads", "up to %s old", []string{caches.StaleRead, cachedstores.TooStale}},
		staysStale:  {"entries that stay stale", "", []string{cachedstores.Diverged, caches.StaleRead}},
		returns:     {"deleted entries that return", "", []string{caches.Resurrected, caches.StaleRead}},
		earlyExpiry: {"early expiry", "by up to %s", []string{caches.EarlyEviction}},
		lateExpiry:  {"late expiry", "by up to %s", []string{caches.ExpiredRead, caches.LateExpiry}},
	}[column]
}

// damageTable says for each cache in which ways it went wrong, in all situations together. The advice and the JSON
// of a comparison come from it.
func damageTable(candidates []Candidate) *Table {
	t := &Table{Header: []string{"cache"}}
	for column := range cacheColumns {
		t.Header = append(t.Header, cacheColumnAt(column).name)
	}
	for _, c := range candidates {
		row := Row{Name: c.Name}
		for column := range cacheColumns {
			row.Cells = append(row.Cells, c.measured().cacheCell(column))
		}
		t.Rows = append(t.Rows, row.judged(c))
	}
	return t
}

func (c Candidate) isAside() bool {
	return len(c.Runs) > 0 && traits.OfWorkload(c.Runs[0].Workload).Aside
}

func (c Candidate) cacheCell(column int) Cell {
	if c.isAside() && column > staysStale {
		return notApplicable()
	}
	var sum tally
	var worst Run
	for _, r := range c.Runs {
		t := r.cache.tallies[column]
		if column == staleReads {
			t = r.staleTally()
		}
		if t.found > 0 && (sum.found == 0 || t.worst > sum.worst) {
			worst = r
		}
		sum = tally{found: sum.found + t.found, chances: sum.chances + t.chances, worst: max(sum.worst, t.worst)}
	}
	if sum.found == 0 {
		return c.harmlessCell(column, sum.chances)
	}
	about := cacheColumnAt(column)
	cell := Cell{Text: "yes", Grade: risky, Link: worst.witnessOf(column)}
	switch {
	case about.amount == "":
		cell.Grade = harmed
	case worst.cache.tallies[column].isOpen:
		cell.Detail = "by " + tradeoff.Duration(sum.worst) + " or more"
	case sum.worst > 0:
		cell.Detail = fmt.Sprintf(about.amount, tradeoff.Duration(sum.worst))
	}
	return cell
}

// staleTally adds the stale reads that only the checker counts: the misses of a node that is behind.
func (r Run) staleTally() tally {
	t := r.cache.tallies[staleReads]
	age, _ := r.Staleness()
	t.found, t.worst = max(t.found, r.DamageCounts()[caches.StaleRead]), max(t.worst, age)
	return t
}

// witnessOf returns the address of the run's worst example for a column. A valid run has one too, if the system does
// not promise to avoid it.
func (r Run) witnessOf(column int) string {
	if example := r.cache.tallies[column].example; example.Name != "" {
		return r.Show(rundir.Anomaly{Anomaly: example}, "objects")
	}
	if names := cacheColumnAt(column).anomalies; column != staleReads || r.Has(names...) {
		return r.Witness("objects", names...)
	}
	return r.ModelWitness(consistency.Linearizable)
}

// harmlessCell returns the cell of a column in which nothing went wrong.
func (c Candidate) harmlessCell(column, chances int) Cell {
	tested := chances > 0 && !c.some(func(r *cacheRun) bool { return r.tallies[column].doubts > 0 })
	switch {
	case c.isAside():
		tested = c.some(func(r *cacheRun) bool { return r.fillRaces > 0 }) && c.some(func(r *cacheRun) bool { return r.writeRaces > 0 })
	case column == staleReads:
		tested = slices.ContainsFunc(c.Runs, func(r Run) bool {
			return verdict.FreshReadsClaim([]rundir.Results{r.Results}).Verdict == checker.Valid
		})
	case column >= earlyExpiry:
		tested = chances >= leastNearExpiry
	}
	if !tested {
		return notTested()
	}
	best := slices.MaxFunc(c.Runs, func(a, b Run) int { return a.cache.tallies[column].chances - b.cache.tallies[column].chances })
	cell := Cell{Text: "no", Grade: safe, Link: best.Page}
	withWrongClocks := func(r *cacheRun) bool { return r.wrongClocks && r.tallies[column].chances >= leastNearExpiry }
	if column >= earlyExpiry && !c.some(withWrongClocks) {
		cell.Detail = "wrong clocks not tested"
	}
	return cell
}

func (c Candidate) some(shows func(*cacheRun) bool) bool {
	return slices.ContainsFunc(c.Runs, func(r Run) bool { return shows(r.cache) })
}

// hitRate leaves out scenarios, whose few reads follow a script.
func (c Candidate) hitRate() Cell {
	var hits, reads int
	for _, r := range c.Runs {
		if len(r.Exchanges) == 0 && r.cache.hits > 0 {
			hits, reads = hits+r.cache.hits, reads+r.cache.reads
		}
	}
	if hits == 0 {
		return notApplicable()
	}
	percent := 100 * float64(hits) / float64(reads)
	return Cell{Text: fmt.Sprintf("%.0f %%", percent), figure: percent}
}
