package choice

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// cacheAdvice derives sentences from the table of damageTable.
type cacheAdvice struct {
	*Table

	situations *Table // has the same rows
}

// promises reports whether the system of a run promises a model, even in a fail-over. A cache that documents no model
// has promised the one that its test demands.
func (r Run) promises(model string) bool {
	declared, _ := verdict.PromiseOf(&r.Results)
	g := cmp.Or(r.Promise.Documented, declared, r.Promise.Checked, checker.Guarantee{Model: consistency.Linearizable})
	return g.Until == "" && consistency.Implies(g, checker.Guarantee{Model: model})
}

// has reports whether the cell of some situation is as described, in one of the named rows.
func (a cacheAdvice) has(names []string, is func(Cell) bool) bool {
	return a.situations.names(func(r Row) bool {
		return slices.Contains(names, r.Name) && slices.ContainsFunc(r.Cells[:writableColumn], is)
	}) != nil
}

// praise returns a clause about caches that are recommended. It says if their runs have left something out.
func (a cacheAdvice) praise(names []string, what string) string {
	if a.has(names, func(c Cell) bool { return c.Grade == untested }) {
		what += " in the tested situations"
	}
	return tradeoff.Names(names) + " " + what
}

// keepsOldEntries reports whether an old value has stayed, or a deleted one has returned.
func keepsOldEntries(r Row) bool {
	return r.Cells[staysStale].Grade == harmed || r.Cells[returns].Grade == harmed
}

func keepsWrites(r Run) bool { return r.DamageCounts()[reads.Lost] == 0 }

func (a cacheAdvice) onStaleReads() string {
	const condition = "If every read must be current: "
	current := a.recommended(func(r Row) bool {
		isReliable := func(run Run) bool {
			return run.promises(consistency.Linearizable) && keepsWrites(run) && !run.Elsewhere
		}
		return r.Cells[staleReads].Grade == safe && !keepsOldEntries(r) && r.allRuns(isReliable)
	})
	if current == nil {
		return condition + "no cache here both promises that and has shown it."
	}
	return condition + a.praise(current, "served no stale data") + "."
}

func (a cacheAdvice) onCatchingUp() string {
	const condition = "If data may be stale for a while: "
	catchingUp := a.recommended(func(r Row) bool {
		converges := func(run Run) bool { return run.promises(consistency.Eventual) && keepsWrites(run) }
		return r.Cells[staleReads].Grade == risky && r.Cells[staysStale].Grade == safe && !keepsOldEntries(r) && r.allRuns(converges)
	})
	var clauses []string
	if catchingUp != nil {
		clauses = append(clauses, a.praise(catchingUp, "caught up"))
	}
	if names := a.names(keepsOldEntries); names != nil {
		clauses = append(clauses, tradeoff.Names(names)+" kept old entries until the end")
	}
	return condition + cmp.Or(strings.Join(clauses, "; "), "no run has shown an entry that stays stale") + "."
}

func (a cacheAdvice) onExpiry() string {
	const condition = "If entries must expire on time: "
	exact := a.recommended(func(r Row) bool {
		isPromised := r.allRuns(func(run Run) bool { return run.Promise.NotEarly && run.Promise.NotLate })
		isOpen := a.has([]string{r.Name}, func(c Cell) bool { return c.Detail == expiryNotTested })
		return isPromised && !isOpen && r.Cells[earlyExpiry].Grade == safe && r.Cells[lateExpiry].Grade == safe
	})
	if exact == nil {
		return condition + "no cache here both promises that and has shown it."
	}
	return condition + a.praise(exact, "kept the time") + "."
}
