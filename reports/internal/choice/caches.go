package choice

import (
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
)

// storeSituations are the first columns of the table of caches. They test a store of entries.
func storeSituations() []situation {
	return []situation{leaderCutOff, followerCutOff, serverLost, serverRestart, crash, clockJump}
}

// The columns that follow storeSituations. The first two test a strategy of cache-aside.
const (
	racesColumn = 6 + iota
	_           // a client dies
	writableColumn
	hitRateColumn
)

const expiryNotTested = "expiry not tested"

func storeColumn(s situation) column {
	c := serverColumn(s)
	c.field = ""
	switch s {
	case clockJump:
		c.needs += ", and reads of entries before and after their time to live"
	case leaderCutOff, followerCutOff:
		c.needs += " for at least " + tradeoff.Duration(cutOffFor) + ", reads and writes in it, and reads afterwards while the old values would be alive"
	default:
		c.needs += ", writes in that time, and reads afterwards while the old values would be alive"
	}
	return c
}

func cacheTable(candidates []Candidate) *Table {
	t := &Table{Question: "Which cache should I use?", Header: []string{"cache"}, fields: map[string]string{}, firstHalf: racesColumn}
	var columns []column
	for _, s := range storeSituations() {
		columns = append(columns, storeColumn(s))
	}
	columns = append(columns, column{
		heading: "clients race",
		meaning: "A client is slow or paused between the store and the cache, while another client writes the same key.",
		needs:   "a read and a write that another write overtakes",
	}, column{
		heading: "client dies",
		meaning: "A client dies after its write to the store, and before it has changed the cache.",
		needs:   "request:kill-client at the store's reply to a write",
	})
	for _, c := range columns {
		t.addColumn(c)
	}
	t.addColumn(column{heading: availableHeading, meaning: "The other servers take sets and deletes while that one is lost."})
	t.addColumn(column{
		heading: "hit rate",
		meaning: "The share of reads that the cache answered with a value. Compare stores with stores, and strategies with strategies.",
	})
	var said remarks
	damage := damageTable(candidates)
	for i, c := range candidates {
		totals := damage.Rows[i]
		said.addRest(c, c.anomaliesIn(totals)...)
		said.addAboutCache(c.measured())
		row := Row{Name: c.Name, Cells: c.measured().cacheCells(), totals: damage.Fields(totals)}
		row.isDecided = slices.ContainsFunc(slices.Concat(row.Cells, totals.Cells), Cell.isDecided)
		t.Rows = append(t.Rows, row.judged(c))
	}
	advice := cacheAdvice{Table: damage, situations: t}
	t.Answer = []string{advice.onStaleReads(), advice.onCatchingUp(), advice.onExpiry(), t.onAvailability(writableColumn)}
	t.Notes = slices.Concat(t.cacheNotes(candidates, columns), said.Notes(len(candidates)))
	return t
}

// anomaliesIn returns the names of the anomalies that a row of damageTable shows.
func (c Candidate) anomaliesIn(totals Row) (names []string) {
	for column, cell := range totals.Cells {
		if cell.Grade == risky || cell.Grade == harmed {
			names = append(names, cacheColumnAt(column).anomalies...)
		}
	}
	if c.isAside() && totals.Cells[staleReads].Grade == risky { // observeAside counts a value that soon expires as that
		names = append(names, cachedstores.Diverged)
	}
	return names
}

func (c Candidate) cacheCells() (cells []Cell) {
	for _, s := range storeSituations() {
		cells = append(cells, c.storeCell(s))
	}
	if c.isAside() {
		return append(cells, c.raceCell(), c.deathCell(), notApplicable(), c.hitRate())
	}
	return append(cells, notApplicable(), notApplicable(), c.availableCell(), c.hitRate())
}

// storeCell returns the cell of a situation of the servers. All damage in a run counts for each of its situations.
func (c Candidate) storeCell(s situation) Cell {
	runs := c.where(func(r Run) bool { return r.cache.met[s] })
	if cell, found := runs.damageCell(s); found {
		return cell
	}
	switch {
	case c.isAside() && len(runs.Runs) == 0:
		return notApplicable()
	case (s == leaderCutOff || s == followerCutOff) && c.leaderless():
		return Cell{Text: "does not apply", Grade: irrelevant}
	case c.isAside():
		return notTested()
	}
	isSafe := func(column int) bool { return runs.cacheCell(column).Grade == safe }
	tested := isSafe(staysStale) || isSafe(returns)
	switch s {
	case clockJump:
		tested = isSafe(earlyExpiry) && isSafe(lateExpiry)
	case leaderCutOff:
		tested = tested && isSafe(staleReads)
	case followerCutOff: // clients that read only at the primary never meet a stale copy
		tested = tested && (isSafe(staleReads) || runs.some(func(r *cacheRun) bool { return r.wasRedirected }))
	default:
	}
	doubts := func(r *cacheRun) bool { return r.tallies[staysStale].doubts+r.tallies[returns].doubts > 0 }
	if !tested || runs.some(doubts) {
		return notTested()
	}
	cell := Cell{Text: "safe", Grade: safe, Link: runs.Runs[0].Page}
	hadPowerCut := runs.some(func(r *cacheRun) bool { return r.powerCut[s] })
	switch {
	case (s == crash || s == serverRestart) && !hadPowerCut:
		cell.Detail = "power cuts not tested"
	case !isSafe(lateExpiry):
		cell.Detail = expiryNotTested
	}
	return cell
}

// damageCell names all that went wrong in the candidate's runs, beginning with the worst.
func (c Candidate) damageCell(s situation) (cell Cell, found bool) {
	words := [cacheColumns]string{
		staysStale: "stays stale", returns: "stays stale", staleReads: "stale reads",
		earlyExpiry: "lost entries", lateExpiry: "late expiry",
	}
	if s == clockJump {
		words[earlyExpiry] = "early expiry"
	}
	order := []int{staysStale, returns, staleReads, earlyExpiry, lateExpiry}
	if c.onlyLags() {
		order, words[staleReads] = []int{staysStale, returns, earlyExpiry, lateExpiry, staleReads}, "ordinary lag"
	}
	var more []string
	for _, column := range order {
		damage := c.cacheCell(column)
		switch {
		case damage.Grade != risky && damage.Grade != harmed:
		case !found:
			cell, found = damage, true
			cell.Text = words[column]
		case cell.Grade == harmed && (column == staleReads || column == returns): // "stays stale" includes both
		default:
			more = append(more, words[column])
		}
	}
	if more != nil {
		cell.Detail = strings.TrimPrefix(cell.Detail+"; also "+phrase.List(more), "; ")
	}
	return cell, found
}

// ordinaryLag is the age up to which a stale read says nothing about a fault. A healthy follower is behind by milliseconds.
const ordinaryLag = 100 * time.Millisecond

// onlyLags reports whether the oldest stale read of a store's runs is one that a healthy follower could have served.
func (c Candidate) onlyLags() bool {
	var oldest time.Duration
	for _, r := range c.Runs {
		oldest = max(oldest, r.staleTally().worst)
	}
	return !c.isAside() && oldest > 0 && oldest <= ordinaryLag
}

// raceCell returns what went wrong while the servers were healthy and no client died.
func (c Candidate) raceCell() Cell {
	runs := c.where(func(r Run) bool { return !r.cache.met[holderKilled] && !r.cache.hadServerFault })
	if cell, found := runs.damageCell(noFault); found {
		return cell
	}
	cell := runs.cacheCell(staleReads)
	if cell.Grade != safe {
		return notTested()
	}
	cell.Text = "safe"
	return cell
}

func (c Candidate) deathCell() Cell {
	runs := c.where(func(r Run) bool { return r.cache.met[holderKilled] })
	if cell, found := runs.damageCell(holderKilled); found {
		return cell
	}
	hadHalfWrite := runs.where(func(r Run) bool { return r.cache.halfWrites > 0 })
	if len(hadHalfWrite.Runs) == 0 {
		return notTested()
	}
	return Cell{Text: "safe", Grade: safe, Link: hadHalfWrite.Runs[0].Page}
}

// addAboutCache adds the damage of the runs that belong to no column.
func (r *remarks) addAboutCache(c Candidate) {
	inColumn := func(run *cacheRun) bool {
		isOfClients := c.isAside() && (run.met[holderKilled] || !run.hadServerFault)
		return isOfClients || slices.ContainsFunc(storeSituations(), func(s situation) bool { return run.met[s] })
	}
	for _, s := range []situation{otherFault, noFault} {
		runs := c.where(func(run Run) bool { return !inColumn(run.cache) && run.cache.met[noFault] == (s == noFault) })
		if cell, found := runs.damageCell(s); found {
			r.Add(c.Name, "Other runs showed this "+serverColumn(s).when+": "+cell.String()+".")
		}
	}
}

func (t *Table) cacheNotes(candidates []Candidate, columns []column) []string {
	notes := []string{
		`"Safe" means that the situation has occurred, and that nothing went wrong. "Stale reads" end by themselves, ` +
			`and are "ordinary lag" if none is older than ` + tradeoff.Duration(ordinaryLag) + ". " +
			`"Stays stale" means that an old or deleted value remains until it expires or is written again. ` +
			"An expiry is on time within " + tradeoff.Duration(onTime) + " of real time.",
	}
	if slices.ContainsFunc(candidates, Candidate.isAside) {
		notes = append(notes, "A strategy of cache-aside adds to what goes wrong in its cache, so read the row of the cache's system too. "+
			"With a lease, the cache refuses a fill that began before the last delete. "+
			`"–" means that a situation was not tried. A run of cache-aside measures its hit rate only with --opt mark-misses=true.`)
	}
	for i, c := range columns {
		if t.graded(i, untested) != nil {
			notes = append(notes, `To test "`+c.heading+`", a run needs `+c.needs+".")
		}
	}
	return notes
}
