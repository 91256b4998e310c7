package choice

import (
	"cmp"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// lockColumn describes a situation of a lock.
func lockColumn(s situation) column {
	const held = " while a lock is held, and an answer to another client before that hold ends"
	c := serverColumn(s)
	switch s {
	case leaderCutOff:
		c.needs += ", with requests for a lock on both sides until after the fail-over"
	case serverLost, serverRestart, crash:
		c.needs += held
	case clockJump:
		c.needs += " by a whole lease" + held
	case holderCutOff:
		return column{
			heading: "holder cut off", when: "when the holder was cut off",
			meaning: "The holder's network fails for longer than its lease. A write that it has already sent arrives afterwards.",
			needs:   "client:cut or request:cut-client for longer than the lease, and another client",
		}
	case holderPaused:
		return column{
			heading: "holder paused", when: "when the holder was paused",
			meaning: "The holder stops for longer than its lease, as in a garbage collection, and then goes on.",
			needs:   "pause:clients or request:pause-client for longer than the lease, and another client",
		}
	case holderKilled:
		return column{when: "when the holder was killed"}
	default:
	}
	return c
}

// The columns that follow the situations.
const (
	availableColumn = int(lockColumns) + iota
	tokenColumn
	freedColumn
	acquireColumn
)

// Words in the cells.
const (
	twoHolders = "two holders"
	lostUpdate = "lost update"
	noToken    = "none"
)

func lockTable(candidates []Candidate) *Table {
	t := &Table{Question: "Which lock should I use?", Header: []string{"lock"}, fields: map[string]string{}, firstHalf: int(lockColumns)}
	for s := range lockColumns {
		t.addColumn(lockColumn(s))
	}
	t.addColumn(column{heading: availableHeading, meaning: "The other servers answer requests for the lock while that one is lost."})
	t.addColumn(column{
		heading: "fencing token",
		meaning: "Each holder gets a higher number than the one before, and the guarded data refuse a write with an older number.",
	})
	t.addColumn(column{heading: "dead holder's lock is free after", meaning: "This is about the length of the lease. Times are medians."})
	t.Header = append(t.Header, "time to acquire")
	var said remarks
	advice := lockAdvice{Table: t, outcomes: map[string][situations]outcome{}}
	for _, c := range candidates {
		said.addRest(c, locks.DoubleHold, locks.LostUpdate, locks.FenceRegression)
		measured := c.measured()
		all := measured.outcomes()
		said.addAboutLock(measured, all)
		t.Rows, advice.outcomes[c.Name] = append(t.Rows, measured.lockRow(all).judged(c)), all
	}
	t.Answer = []string{advice.onUpdates(), advice.onHolders(), t.onAvailability(availableColumn), advice.onSpeed()}
	t.Notes = slices.Concat(t.lockNotes(candidates), said.Notes(len(candidates)))
	return t
}

func (c Candidate) lockRow(all [situations]outcome) Row {
	row := Row{Name: c.Name}
	for s := range lockColumns {
		row.Cells = append(row.Cells, c.lockCell(s, all[s]))
	}
	token := Cell{Text: noToken}
	if c.isFenced() {
		token.Text = "checked"
	}
	row.Cells = append(row.Cells, c.availableCell(), token,
		c.timeCell(func(r *lockRun) []time.Duration { return r.freed }),
		c.timeCell(func(r *lockRun) []time.Duration { return r.acquiring }))
	row.isDecided = slices.ContainsFunc(row.Cells, Cell.isDecided)
	return row
}

func (c Candidate) isFenced() bool {
	return len(c.Runs) > 0 && !slices.ContainsFunc(c.Runs, func(r Run) bool { return r.lock.promise != locks.FencedData })
}

// keepsDataInside reports whether a built-in client has kept the guarded data in the lock service.
func (c Candidate) keepsDataInside() bool {
	return slices.ContainsFunc(c.Runs, func(r Run) bool {
		data := cmp.Or(r.Options["data"], r.Options["lock:data"], "inside")
		return r.Client == "" && r.Settings["recipe"] != "" && data == "inside"
	})
}

// addAboutLock adds what the cells of a lock do not show.
func (r *remarks) addAboutLock(c Candidate, all [situations]outcome) {
	var repeating []string
	for s := range situations {
		if s >= lockColumns && !all[s].harmless() {
			r.Add(c.Name, "The runs also showed "+all[s].harm()+" "+lockColumn(s).when+".")
		}
		if all[s].repeatsToken {
			repeating = append(repeating, lockColumn(s).when)
		}
	}
	if repeating != nil {
		r.Add(c.Name, "The fencing token did not survive: a new holder got an old number "+phrase.List(repeating)+".")
	}
	if c.keepsDataInside() {
		r.Add(c.Name, "The guarded data were inside the lock service, where a write can fail together with its lock. "+
			"So a cell can look better than it would for your database. --opt data=outside tests that.")
	}
}

// outcomes returns the worst of all runs in each situation.
func (c Candidate) outcomes() (all [situations]outcome) {
	for _, r := range c.Runs {
		for s, o := range r.lock.outcomes {
			sum := all[s]
			all[s] = outcome{
				twoHolders: sum.twoHolders || o.twoHolders, lostUpdate: sum.lostUpdate || o.lostUpdate,
				injected: sum.injected || o.injected, occurred: sum.occurred || o.occurred,
				updatesRead: sum.updatesRead || o.updatesRead, powerCut: sum.powerCut || o.powerCut,
				repeatsToken: sum.repeatsToken || o.repeatsToken,
			}
		}
	}
	return all
}

// harm returns what went wrong, for a sentence.
func (o outcome) harm() string {
	switch {
	case !o.lostUpdate:
		return twoHolders
	case !o.twoHolders:
		return "a " + lostUpdate
	}
	return twoHolders + " and a " + lostUpdate
}

func (c Candidate) lockCell(s situation, o outcome) Cell {
	link := func(shows func(outcome) bool, anomalies ...string) string {
		r := c.Runs[slices.IndexFunc(c.Runs, func(r Run) bool { return shows(r.lock.outcomes[s]) })]
		switch {
		case anomalies == nil:
			return r.Page
		case !r.Has(anomalies...) && r.lock.overlap.Ops != nil:
			return r.Show(rundir.Anomaly{Anomaly: r.lock.overlap}, "")
		}
		return r.Witness("", anomalies...)
	}
	switch {
	case o.lostUpdate:
		cell := Cell{Text: lostUpdate, Detail: "one holder", Grade: harmed}
		if o.twoHolders {
			cell.Detail = twoHolders
		}
		cell.Link = link(func(o outcome) bool { return o.lostUpdate }, locks.LostUpdate, locks.DoubleHold)
		return cell
	case o.twoHolders:
		cell := Cell{Text: twoHolders, Detail: "no lost update", Grade: risky}
		if !o.updatesRead {
			cell.Detail = "updates not tested"
		}
		cell.Link = link(func(o outcome) bool { return o.twoHolders }, locks.DoubleHold)
		return cell
	case o.updatesRead:
		cell := Cell{Text: "safe", Grade: safe, Link: link(func(o outcome) bool { return o.updatesRead })}
		if (s == crash || s == serverRestart) && !o.powerCut {
			cell.Detail = "power cuts not tested"
		}
		return cell
	case o.occurred:
		page := link(func(o outcome) bool { return o.occurred })
		return Cell{Text: "one holder", Detail: "updates not tested", Grade: untested, Link: page}
	case s == leaderCutOff && c.leaderless():
		return Cell{Text: "does not apply", Grade: irrelevant}
	}
	cell := notTested()
	if o.injected {
		cell.Link = link(func(o outcome) bool { return o.injected })
	}
	return cell
}

// timeCell returns the median of some durations, from the usual runs on a machine that was not overloaded.
func (c Candidate) timeCell(of func(*lockRun) []time.Duration) Cell {
	var all []time.Duration
	for _, r := range c.Runs {
		if !r.Overloaded() && r.Variant == "" {
			all = append(all, of(r.lock)...)
		}
	}
	if len(all) == 0 {
		return notApplicable()
	}
	median := lists.Median(all)
	return Cell{Text: tradeoff.Duration(median), figure: float64(median)}
}

func (t *Table) lockNotes(candidates []Candidate) []string {
	notes := []string{`"Safe" means that the situation has occurred, and that there was one holder at a time and no lost update. ` +
		"An update is lost if two holders have replaced the same value."}
	for s := range lockColumns {
		if t.graded(int(s), untested) != nil {
			notes = append(notes, `To test "`+lockColumn(s).heading+`", a run needs `+lockColumn(s).needs+". An update must follow.")
		}
	}
	if anyRun(candidates, func(r Run) bool { return r.Overloaded() }) {
		notes = append(notes, tradeoff.OverloadNote)
	}
	return notes
}
