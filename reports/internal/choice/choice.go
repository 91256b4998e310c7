// Package choice compares locks, and caches, by what happened to their users in a few situations. It computes the
// table from the histories of runs, and derives a few sentences of advice from that table.
//
// A cell is green only if the history shows that its situation has occurred:
//
//   - Leader cut off: cut links take the leader's majority away. A client asks it for a lock, and the other side grants
//     one.
//   - Follower cut off: cut links keep the leader's writes from a node for at least 1 s, and a client of that node
//     reads. A cache needs that time for a leader that is cut off, too.
//   - Holder cut off or paused: the holder gets no answer for half its lease. Another client then gets its lock, or is
//     still refused after two leases.
//   - Crash: a lock is held at the crash, and another client gets an answer before that hold ends. If the holder gives
//     up at the crash, any later answer counts.
//   - Stale reads: a read reaches a node that has missed writes.
//   - Entries that stay stale or return: a set or a delete meets a partition or a crash, and its key is read while the
//     old value would still be alive.
//   - Expiry: ten reads find an entry with over 250 ms to live, or look for one that should have expired 250 ms before.
//   - Cache-aside: a whole write overtakes a read, and another one overtakes a write.
package choice

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Run is a run with what its history shows. At most one of the pointers is set.
type Run struct {
	tradeoff.Run
	// Variant is "" for most runs. Otherwise it says how the run differs from them, as in "with default timers".
	Variant string
	// Promise is that of the run's test.
	Promise checker.Promise

	lock  *lockRun
	cache *cacheRun
}

// Observe measures a run. h is nil if the history could not be read.
func Observe(r tradeoff.Run, h *history.History) Run {
	run := Run{Run: r}
	if h == nil || !h.HasTimes() {
		return run
	}
	switch w := traits.OfWorkload(r.Workload); {
	case w.Locks:
		run.lock = observeLock(h, &r.Results)
	case w.Expires:
		run.cache = observeEntries(h, &r.Results)
	case w.Aside:
		run.cache = observeAside(h, &r.Results)
	}
	return run
}

func (r Run) losses() []loss {
	if r.lock != nil {
		return r.lock.losses
	}
	return r.cache.losses
}

// A Candidate is one lock or cache, with its runs in all situations.
type Candidate struct {
	Name string
	Runs []Run
}

// where returns the candidate with some of its runs.
func (c Candidate) where(keep func(Run) bool) Candidate {
	c.Runs = slices.DeleteFunc(slices.Clone(c.Runs), func(r Run) bool { return !keep(r) })
	return c
}

// measured returns the candidate without the runs whose history was not read.
func (c Candidate) measured() Candidate {
	return c.where(func(r Run) bool { return r.lock != nil || r.cache != nil })
}

// whyUnjudged returns why one of the candidate's runs has no verdict, or "" if each has one.
func (c Candidate) whyUnjudged() string {
	var all []rundir.Results
	for _, r := range c.Runs {
		all = append(all, r.Results)
	}
	for _, last := range tradeoff.LastAttempts(all) {
		if r := &all[last]; r.Verdict == checker.Unknown {
			return checker.Short(cmp.Or(r.Error, r.Why()))
		}
	}
	return ""
}

// A Table compares some candidates.
type Table struct {
	Question string
	// Answer has sentences of the form "condition: advice".
	Answer []string
	// Header names the rows, and then each of their cells.
	Header []string
	Rows   []Row
	Notes  []string

	// legend defines the columns.
	legend render.Statements
	// firstHalf is the number of columns, after the names, in the first of the two tables that text shows.
	firstHalf int
	// fields has the name in JSON of each column whose heading differs from it.
	fields map[string]string
}

func (t *Table) addColumn(c column) {
	t.Header = append(t.Header, c.heading)
	t.legend = append(t.legend, render.Statement{Kind: render.Kind(c.heading), Text: c.meaning})
	if c.field != "" {
		t.fields[c.heading] = c.field
	}
}

// Fields returns the cells of a row by their names in JSON.
func (t *Table) Fields(r Row) map[string]string {
	fields := map[string]string{}
	maps.Copy(fields, r.totals)
	for i, cell := range r.Cells {
		heading := t.Header[i+1]
		fields[cmp.Or(t.fields[heading], heading)] = cell.String()
	}
	return fields
}

// A Row is a candidate in a Table.
type Row struct {
	Name  string
	Cells []Cell

	// totals says what went wrong in all situations together, by the name in JSON.
	totals map[string]string
	// isDecided is set if the runs have shown anything about the candidate, good or bad.
	isDecided bool
	// runs are those that were measured. isJudged is set if all runs were measured, and have a verdict.
	runs     []Run
	isJudged bool
}

// judged returns the row with what the advice must know about the runs of its candidate.
func (r Row) judged(c Candidate) Row {
	r.runs = c.measured().Runs
	r.isJudged = len(r.runs) == len(c.Runs) && c.whyUnjudged() == ""
	return r
}

// allRuns reports whether something is true of each run of the row.
func (r Row) allRuns(is func(Run) bool) bool {
	return !slices.ContainsFunc(r.runs, func(run Run) bool { return !is(run) })
}

// A Cell is a short statement about a candidate.
type Cell struct {
	// Detail adds to Text. Link is the address of the evidence.
	Text, Detail, Link string
	Grade              Grade
	// Bar is the cell's figure as a percentage of the largest one in its column, or 0.
	Bar int
	// Variants has what runs of another variant have shown in the same situation.
	Variants []render.Cell

	figure float64
}

// String returns the text with its detail and its variants.
func (c Cell) String() string {
	parts := []string{strings.TrimSuffix(c.Text+", "+c.Detail, ", ")}
	for _, v := range c.Variants {
		parts = append(parts, "("+v.Text+")")
	}
	return strings.Join(parts, " ")
}

func (c Cell) isDecided() bool { return c.Grade == safe || c.Grade == risky || c.Grade == harmed }

// A Grade says how good a cell is. It is also its CSS class.
type Grade string

// The grades. Figures have none.
const (
	safe       Grade = "safe"
	risky      Grade = "risky"
	harmed     Grade = "harmed"
	untested   Grade = "untested"
	irrelevant Grade = "irrelevant"
)

func notTested() Cell { return Cell{Text: "not tested", Grade: untested} }

func notApplicable() Cell { return Cell{Text: "–", Grade: irrelevant} }

// New returns the table of some locks, or of some caches. It returns nil for other workloads, and if no run was in
// one of the table's situations.
func New(candidates []Candidate) *Table {
	var tableOf func([]Candidate) *Table
	switch {
	case anyRun(candidates, func(r Run) bool { return r.lock != nil }):
		tableOf = lockTable
	case anyRun(candidates, func(r Run) bool { return r.cache != nil }):
		tableOf = cacheTable
	default:
		return nil
	}
	t := tableOf(candidates)
	if t.names(func(r Row) bool { return r.isDecided }) == nil {
		return nil
	}
	t.separateVariants(candidates, tableOf)
	t.scaleBars()
	t.Notes = append(t.Notes, tradeoff.Releases(runsOf(candidates...))...)
	return t
}

func runsOf(candidates ...Candidate) (runs []tradeoff.Run) {
	for _, c := range candidates {
		for _, r := range c.Runs {
			runs = append(runs, r.Run)
		}
	}
	return runs
}

func anyRun(candidates []Candidate, is func(Run) bool) bool {
	return slices.ContainsFunc(candidates, func(c Candidate) bool { return slices.ContainsFunc(c.Runs, is) })
}

func (t *Table) scaleBars() {
	const full = 100
	for column := range t.Header[1:] {
		var largest float64
		for _, r := range t.Rows {
			largest = max(largest, r.Cells[column].figure)
		}
		for _, r := range t.Rows {
			if c := &r.Cells[column]; c.figure > 0 {
				c.Bar = max(1, int(full*c.figure/largest))
			}
		}
	}
}

// names returns the names of some rows.
func (t *Table) names(keep func(Row) bool) (names []string) {
	for _, r := range t.Rows {
		if keep(r) {
			names = append(names, r.Name)
		}
	}
	return names
}

// recommended is like names, for advice that speaks for a row. It leaves out those with a run that proves nothing.
func (t *Table) recommended(keep func(Row) bool) []string {
	return t.names(func(r Row) bool { return r.isJudged && keep(r) })
}

// graded returns the names of the rows with some grade in a column.
func (t *Table) graded(column int, g Grade) []string {
	return t.names(func(r Row) bool { return r.Cells[column].Grade == g })
}

// remarks collects sentences about candidates.
type remarks struct{ tradeoff.Remarks }

// addRest adds what the cells of a candidate do not show: other damage, and runs that prove nothing.
func (r *remarks) addRest(c Candidate, shown ...string) {
	counts := tradeoff.WorstDamage(runsOf(c))
	maps.DeleteFunc(counts, func(name string, _ int) bool { return slices.Contains(shown, name) })
	var others []string
	for _, name := range slices.SortedFunc(maps.Keys(counts), anomaly.Compare) {
		others = append(others, checker.Short(name)+" × "+phrase.Thousands(counts[name]))
	}
	if others != nil {
		r.Add(c.Name, "A single run also found up to "+phrase.List(others)+".")
	}
	if why := c.whyUnjudged(); why != "" {
		r.Add(c.Name, "Not recommended, because a run has no verdict: "+strings.TrimSuffix(why, ".")+".")
	} else if len(c.measured().Runs) < len(c.Runs) {
		r.Add(c.Name, "Not recommended, because the table leaves out runs whose history was not read.")
	}
}
