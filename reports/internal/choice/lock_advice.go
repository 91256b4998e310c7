package choice

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
)

// lockAdvice derives sentences from a table of locks.
type lockAdvice struct {
	*Table

	outcomes map[string][situations]outcome // by the name of a row
}

// proven returns the locks that may be recommended against some harm, and words for the situations that show it. Such
// a lock has one of the promises, and was tested in each of the given situations in which any lock was.
func (a lockAdvice) proven(among []situation, tested, harmed func(outcome) bool, promises ...locks.Promise) (names []string, when string) {
	among = slices.DeleteFunc(slices.Clone(among), func(s situation) bool {
		return a.names(func(r Row) bool { return tested(a.outcomes[r.Name][s]) }) == nil
	})
	names = a.recommended(func(r Row) bool {
		all := a.outcomes[r.Name]
		fails := func(s situation) bool { return harmed(all[s]) || !tested(all[s]) && r.Cells[s].Grade != irrelevant }
		isTested := slices.ContainsFunc(among, func(s situation) bool { return tested(all[s]) })
		isPromised := r.allRuns(func(run Run) bool { return slices.Contains(promises, run.lock.promise) })
		return isPromised && isTested && !slices.ContainsFunc(among, fails) && !slices.ContainsFunc(all[lockColumns:], harmed)
	})
	var whens []string
	for _, s := range among {
		whens = append(whens, lockColumn(s).when)
	}
	if len(among) == int(lockColumns) {
		return names, "in any situation"
	}
	return names, phrase.List(whens)
}

// keepingUpdates returns the locks that promise to lose no update, and have lost none.
func (a lockAdvice) keepingUpdates() (names []string, when string) {
	var all []situation
	for s := range lockColumns {
		all = append(all, s)
	}
	isLost := func(o outcome) bool { return o.lostUpdate }
	return a.proven(all, func(o outcome) bool { return o.updatesRead || isLost(o) }, isLost, locks.Exclusion, locks.FencedData)
}

func (a lockAdvice) onUpdates() string {
	const condition = "If no update may be lost: "
	keeping, when := a.keepingUpdates()
	if keeping == nil {
		return condition + "no lock here both promises that and has shown it, so let the data refuse a former holder."
	}
	sentence := condition + tradeoff.Names(keeping) + " lost none " + when + "."
	if a.names(func(r Row) bool { return slices.Contains(keeping, r.Name) && r.Cells[tokenColumn].Text == noToken }) == nil {
		sentence += " That needs data that check the fencing token."
	}
	return sentence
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
	hadTwo := func(o outcome) bool { return o.twoHolders }
	single, when := a.proven(rest, func(o outcome) bool { return o.occurred || hadTwo(o) }, hadTwo, locks.Exclusion, locks.WithinLease)
	var sentences []string
	if always != nil {
		sentences = append(sentences, "every lock had two "+phrase.List(always)+", so the work must be safe to do twice, or be fenced.")
	}
	if single != nil {
		sentences = append(sentences, tradeoff.Names(single)+" never had two holders "+when+".")
	}
	return condition + cmp.Or(strings.Join(sentences, " "), "no lock here both promises one holder and has shown it.")
}

// fastest returns the lock that was acquired in the shortest time among some, and that time. Both are "" if none has one.
func (a lockAdvice) fastest(among []string) (name, took string) {
	timed := slices.DeleteFunc(slices.Clone(a.Rows), func(r Row) bool {
		return r.Cells[acquireColumn].figure == 0 || !slices.Contains(among, r.Name)
	})
	if len(timed) == 0 {
		return "", ""
	}
	best := slices.MinFunc(timed, func(x, y Row) int { return cmp.Compare(x.Cells[acquireColumn].figure, y.Cells[acquireColumn].figure) })
	return tradeoff.Names([]string{best.Name}), best.Cells[acquireColumn].Text
}

func (a lockAdvice) onSpeed() string {
	const condition = "If speed matters: "
	name, took := a.fastest(a.recommended(func(r Row) bool { return a.outcomes[r.Name][noFault].harmless() }))
	if name == "" {
		return condition + "no working lock here has a verdict and times from an idle machine."
	}
	sentence := name + " was the fastest to acquire, in " + took
	keeping, _ := a.keepingUpdates()
	if other, took := a.fastest(keeping); other != "" && other != name {
		sentence += "; " + other + " took " + took + " and lost no update"
	}
	return condition + sentence + "."
}
