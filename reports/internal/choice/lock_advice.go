package choice

import (
	"slices"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
)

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
		sentence := condition + tradeoff.Names(keeping) + " lost none in any situation."
		keepsWithoutToken := func(r Row) bool { return a.keepsUpdates(r) && r.Cells[tokenColumn].Text == noToken }
		if a.names(keepsWithoutToken) == nil {
			sentence += " That needs data that check the fencing token."
		}
		return sentence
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
			always = append(always, lockColumn(s).when)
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
	if always == nil && single == nil {
		return condition + "no lock here has shown that it prevents them."
	}
	if always == nil {
		return condition + tradeoff.Names(single) + " had only one holder in all tested situations."
	}
	sentence := condition + "every lock had two " + phrase.List(always) + ", so the work must be safe to do twice, or be fenced."
	if single != nil {
		sentence += " Apart from that, " + tradeoff.Names(single) + " never had two holders."
	}
	return sentence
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
