package choice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/internal/verdict"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	hitRateColumn = cacheColumns
	// leastNearExpiry is how many reads must come before, or after, an expiry. A few may all miss a short deviation.
	leastNearExpiry = 10
)

// A cacheColumn describes one way in which a cache can go wrong.
type cacheColumn struct {
	name string
	// amount formats the worst age or deviation; "" if the column has none.
	amount string
	// needs says what a run must show to test it. anomalies are the names under which a report shows it.
	needs     string
	anomalies []string
}

func cacheColumnAt(column int) cacheColumn {
	const races = "; with cache-aside, a read and a write that another write overtakes"
	return [cacheColumns]cacheColumn{
		staleReads: {
			"stale reads", "up to %s old", "reads at a node that has missed writes" + races,
			[]string{caches.StaleRead, cachedstores.TooStale},
		},
		staysStale: {
			"entries that stay stale", "", "a set during a partition or a crash, and a read after it while the old value would be alive" + races,
			[]string{cachedstores.Diverged, caches.StaleRead},
		},
		returns: {
			"deleted entries that return", "", "a delete during a partition or a crash, and a read after it while the old value would be alive",
			[]string{caches.Resurrected, caches.StaleRead},
		},
		earlyExpiry: {
			"early expiry", "by up to %s", "reads of entries that have more than " + tradeoff.Duration(onTime) + " to live",
			[]string{caches.EarlyEviction},
		},
		lateExpiry: {
			"late expiry", "by up to %s", "reads of entries after their time to live",
			[]string{caches.ExpiredRead, caches.LateExpiry},
		},
	}[column]
}

func cacheTable(candidates []Candidate) *Table {
	t := &Table{Question: "Which cache should I use?", Header: []string{"cache"}}
	for column := range cacheColumns {
		t.Header = append(t.Header, cacheColumnAt(column).name)
	}
	t.Header = append(t.Header, "hit rate")
	var said remarks
	for _, all := range candidates {
		c := all.measured()
		row := Row{Name: c.Name}
		var shown []string
		for column := range cacheColumns {
			cell := c.cacheCell(column)
			if cell.Grade == risky || cell.Grade == harmed {
				shown = append(shown, cacheColumnAt(column).anomalies...)
			}
			row.Cells = append(row.Cells, cell)
		}
		said.addRest(all, shown...)
		row.Cells = append(row.Cells, c.hitRate())
		t.Rows = append(t.Rows, row)
	}
	t.Answer = []string{t.onStaleReads(), t.onCatchingUp(), t.onExpiry()}
	t.Notes = slices.Concat(t.cacheNotes(), said.notes())
	return t
}

func (c Candidate) isAside() bool { return len(c.Runs) > 0 && c.Runs[0].Workload == AsideWorkload }

func (c Candidate) cacheCell(column int) Cell {
	if c.isAside() && column > staysStale {
		return notApplicable()
	}
	var sum tally
	var worst Run
	for _, r := range c.Runs {
		t := r.cache.tallies[column]
		if column == staleReads { // the checker also counts the misses of a node that is behind
			counted, _ := verdict.StaleReads(&r.Results)
			t.found = max(t.found, counted)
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
	cell := Cell{Text: "yes", Grade: risky, Link: worst.Witness("objects", about.anomalies...)}
	if about.amount == "" {
		cell.Grade = harmed
	} else if sum.worst > 0 {
		cell.Detail = fmt.Sprintf(about.amount, tradeoff.Duration(sum.worst))
	}
	return cell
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

func (t *Table) cacheNotes() []string {
	notes := []string{
		`"No" means that the situation has occurred, and that nothing went wrong. An expiry is on time within ` +
			tradeoff.Duration(onTime) + " of real time, whatever the system promises.",
		"The hit rate is the share of all reads that the cache answered with a value. It depends on the workload, " +
			"so compare stores with stores, and strategies with strategies. A strategy needs --opt mark-misses=true.",
	}
	for column := range cacheColumns {
		if t.graded(column, untested) != nil {
			about := cacheColumnAt(column)
			notes = append(notes, `To test "`+about.name+`", a run needs `+about.needs+".")
		}
	}
	return notes
}

// graded returns the names of the rows with some grade in a column.
func (t *Table) graded(column int, g Grade) []string {
	return t.names(func(r Row) bool { return r.Cells[column].Grade == g })
}

func (t *Table) onStaleReads() string {
	const condition = "If every read must be current: "
	if current := t.graded(staleReads, safe); current != nil {
		return condition + tradeoff.Names(current) + " served no stale data."
	}
	if t.graded(staleReads, untested) != nil {
		return condition + "no cache here has shown that it prevents stale reads."
	}
	return condition + "every cache here served stale data."
}

func (t *Table) onCatchingUp() string {
	const condition = "If data may be stale for a while: "
	stays := func(r Row) bool { return r.Cells[staysStale].Grade == harmed || r.Cells[returns].Grade == harmed }
	catchesUp := func(r Row) bool {
		return r.Cells[staleReads].Grade == risky && r.Cells[staysStale].Grade == safe && !stays(r)
	}
	var clauses []string
	if names := t.names(catchesUp); names != nil {
		clauses = append(clauses, tradeoff.Names(names)+" caught up")
	}
	if names := t.names(stays); names != nil {
		clauses = append(clauses, tradeoff.Names(names)+" kept old entries until the end")
	}
	if clauses == nil {
		return condition + "no run has shown an entry that stays stale."
	}
	return condition + strings.Join(clauses, "; ") + "."
}

func (t *Table) onExpiry() string {
	const condition = "If entries must expire on time: "
	neverEarly, neverLate := t.graded(earlyExpiry, safe), t.graded(lateExpiry, safe)
	exact := t.names(func(r Row) bool { return r.Cells[earlyExpiry].Grade == safe && r.Cells[lateExpiry].Grade == safe })
	var clauses []string
	add := func(names []string, what string) {
		if names != nil {
			clauses = append(clauses, tradeoff.Names(names)+" "+what)
		}
	}
	inexact := func(names []string) []string {
		rest := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(exact, name) })
		return append([]string(nil), rest...)
	}
	add(exact, "kept the time")
	add(inexact(neverEarly), "never expired an entry early")
	add(inexact(neverLate), "never expired an entry late")
	if clauses == nil {
		return condition + "no cache here has shown that it keeps the time."
	}
	return condition + strings.Join(clauses, "; ") + "."
}
