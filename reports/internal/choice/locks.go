package choice

import (
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
)

// The words of a situation: the name of its column, a clause for sentences, and what a run must show to test it.
type situationWords struct{ column, when, needs string }

func (s situation) words() situationWords {
	return map[situation]situationWords{
		leaderCutOff: {
			"leader cut off", "when the leader was cut off",
			"a partition that cuts off the leader, with requests for a lock on both sides until after the fail-over",
		},
		holderCutOff: {
			"holder cut off", "when the holder was cut off",
			"client:cut or request:cut-client for longer than the lease, and another client",
		},
		holderPaused: {
			"holder paused", "when the holder was paused",
			"pause:clients or request:pause-client for longer than the lease, and another client",
		},
		crash: {
			"crash", "when servers crashed",
			"a kill or a power cut while a lock is held, and an answer to another client before that hold ends",
		},
		holderKilled: {when: "when the holder was killed"},
		otherFault:   {when: "under another fault"},
		noFault:      {when: "without any fault"},
	}[s]
}

// The columns that follow the situations.
const (
	freedColumn = int(lockColumns) + iota
	acquireColumn
)

// Words in the cells.
const (
	twoHolders = "two holders"
	lostUpdate = "lost update"
)

func lockTable(candidates []Candidate) *Table {
	t := &Table{Question: "Which lock should I use?", Header: []string{"lock"}}
	for s := range lockColumns {
		t.Header = append(t.Header, s.words().column)
	}
	t.Header = append(t.Header, "dead holder's lock is free after", "time to acquire")
	var said remarks
	advice := lockAdvice{Table: t, outcomes: map[string][situations]outcome{}}
	for _, c := range candidates {
		said.addRest(c, locks.DoubleHold, locks.LostUpdate)
		c = c.measured()
		row, all := Row{Name: c.Name}, c.outcomes()
		for s := range lockColumns {
			row.Cells = append(row.Cells, c.lockCell(s, all[s]))
		}
		row.Cells = append(row.Cells,
			c.timeCell(func(r *lockRun) []time.Duration { return r.freed }),
			c.timeCell(func(r *lockRun) []time.Duration { return r.acquiring }))
		for s := lockColumns; s < situations; s++ {
			if !all[s].harmless() {
				said.add(c.Name, "The runs also showed "+all[s].harm()+" "+s.words().when+".")
			}
		}
		t.Rows, advice.outcomes[c.Name] = append(t.Rows, row), all
	}
	t.Answer = []string{advice.onUpdates(), advice.onHolders(), advice.onSpeed()}
	t.Notes = slices.Concat(t.lockNotes(candidates), said.notes())
	return t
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

// leaderless reports whether the servers have no leader that could be cut off from others.
func (c Candidate) leaderless() bool {
	led := func(r Run) bool { return r.Nodes > 1 && r.Settings["mode"] != "independent" }
	return len(c.Runs) > 0 && !slices.ContainsFunc(c.Runs, led)
}

func (c Candidate) lockCell(s situation, o outcome) Cell {
	link := func(shows func(outcome) bool, anomalies ...string) string {
		r := c.Runs[slices.IndexFunc(c.Runs, func(r Run) bool { return shows(r.lock.outcomes[s]) })]
		if anomalies == nil {
			return r.Page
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
		if s == crash && !o.powerCut {
			cell.Detail = "power cuts not tested"
		}
		return cell
	case o.occurred:
		page := link(func(o outcome) bool { return o.occurred })
		return Cell{Text: "one holder", Detail: "updates not tested", Grade: untested, Link: page}
	case s == leaderCutOff && c.leaderless():
		return Cell{Text: "no leader", Grade: irrelevant}
	}
	cell := notTested()
	if o.injected {
		cell.Link = link(func(o outcome) bool { return o.injected })
	}
	return cell
}

// timeCell returns the median of some durations, from the runs on a machine that was not overloaded.
func (c Candidate) timeCell(of func(*lockRun) []time.Duration) Cell {
	var all []time.Duration
	for _, r := range c.Runs {
		if !r.Overloaded() {
			all = append(all, of(r.lock)...)
		}
	}
	if len(all) == 0 {
		return notApplicable()
	}
	slices.Sort(all)
	median := all[len(all)/2]
	return Cell{Text: tradeoff.Duration(median), figure: float64(median)}
}

func (t *Table) lockNotes(candidates []Candidate) []string {
	notes := []string{`"Safe" means that the situation has occurred, and that there was one holder at a time and no lost update. ` +
		"The times are medians. A dead holder's lock stays taken for about its lease."}
	for s := range lockColumns {
		if t.names(func(r Row) bool { return r.Cells[s].Grade == untested }) != nil {
			notes = append(notes, `To test "`+s.words().column+`", a run needs `+s.words().needs+", and an update afterwards.")
		}
	}
	if anyRun(candidates, func(r Run) bool { return r.Overloaded() }) {
		notes = append(notes, "The machine was overloaded in some runs. Their times do not count.")
	}
	return notes
}

// lockAdvice derives sentences from a table of locks.
type lockAdvice struct {
	*Table

	outcomes map[string][situations]outcome // by the name of a row
}

// had reports whether something happened to a lock in any situation.
func (a lockAdvice) had(r Row, what func(outcome) bool) bool {
	all := a.outcomes[r.Name]
	return slices.ContainsFunc(all[:], what)
}

// keepsUpdates reports whether a lock was in all situations, and has never lost an update.
func (a lockAdvice) keepsUpdates(r Row) bool {
	for s := range lockColumns {
		if r.Cells[s].Grade != irrelevant && !a.outcomes[r.Name][s].updatesRead {
			return false
		}
	}
	return !a.losesUpdates(r)
}

func (a lockAdvice) losesUpdates(r Row) bool {
	return a.had(r, func(o outcome) bool { return o.lostUpdate })
}

func (a lockAdvice) onUpdates() string {
	const condition = "If no update may be lost: "
	if keeping := a.names(a.keepsUpdates); keeping != nil {
		return condition + tradeoff.Names(keeping) + " lost none in any situation."
	}
	if open := a.names(func(r Row) bool { return !a.losesUpdates(r) }); open != nil {
		return condition + tradeoff.Names(open) + " lost none, but some situations were not tested."
	}
	return condition + "every lock here lost one, so let the data refuse a former holder."
}

func (a lockAdvice) onHolders() string {
	const condition = "If two holders do harm: "
	var always []string // the situations in which every lock had two holders
	var rest []situation
	for s := range lockColumns {
		if a.names(func(r Row) bool { return !a.outcomes[r.Name][s].twoHolders }) == nil {
			always = append(always, s.words().when)
		} else {
			rest = append(rest, s)
		}
	}
	single := a.names(func(r Row) bool {
		all := a.outcomes[r.Name]
		doubled := slices.ContainsFunc(rest, func(s situation) bool { return all[s].twoHolders })
		tested := slices.ContainsFunc(rest, func(s situation) bool { return all[s].occurred })
		return tested && !doubled && !all[noFault].twoHolders
	})
	var clauses []string
	if always != nil {
		clauses = append(clauses, "every lock had two "+phrase.List(always))
	}
	switch {
	case single != nil && always != nil:
		clauses = append(clauses, tradeoff.Names(single)+" had one in the other tested situations")
	case single != nil:
		clauses = append(clauses, tradeoff.Names(single)+" had one in all tested situations")
	case always == nil:
		clauses = append(clauses, "no lock here has shown that it prevents them")
	}
	return condition + strings.Join(clauses, "; ") + "."
}

func (a lockAdvice) onSpeed() string {
	const condition = "If speed matters: "
	works := func(r Row) bool { return a.outcomes[r.Name][noFault].harmless() }
	fastest, measured := a.best(acquireColumn, 1, works)
	if !measured {
		return condition + "repeat the runs on an idle machine, since these have no times."
	}
	sentence := tradeoff.Names([]string{fastest.Name}) + " was the fastest to acquire, in " + fastest.Cells[acquireColumn].Text
	keeping, found := a.best(acquireColumn, 1, a.keepsUpdates)
	if found && keeping.Name != fastest.Name {
		sentence += "; " + tradeoff.Names([]string{keeping.Name}) + " took " + keeping.Cells[acquireColumn].Text + " and lost no update"
	}
	return condition + sentence + "."
}
