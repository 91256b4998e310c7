package reports

import (
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Damage counts what went wrong in some runs of one workload each: "200 lost writes and 31 stale reads". It includes
// what the level of a run allows, so even a valid run can have some. It returns "" if nothing went wrong.
func Damage(runs ...rundir.Results) string {
	counts := damageCounts(runs)
	var words []string
	for _, name := range DamageNames(runs...) {
		words = append(words, counted(name, counts[name]))
	}
	return phrase.List(words)
}

// DamageNames returns the anomalies that Damage counts, beginning with the worst one.
func DamageNames(runs ...rundir.Results) []string {
	return slices.SortedFunc(maps.Keys(damageCounts(runs)), anomaly.Compare)
}

func damageCounts(runs []rundir.Results) map[string]int {
	counts := map[string]int{}
	for _, r := range runs {
		for name, n := range damageOf(r) {
			if n > 0 {
				counts[name] += n
			}
		}
	}
	return counts
}

// damageOf counts the damage of a run by the names of anomalies. Workloads have their own names for the reads that miss a
// lost write, and many reads can miss the same one. So it counts those writes instead.
func damageOf(r rundir.Results) map[string]int {
	counts := r.AnomalyCounts()
	counts[reads.Stale], _ = verdict.StaleReads(&r)
	for _, c := range r.Checks {
		counts[locks.LostUpdate] = max(counts[locks.LostUpdate], int(c.Figures["lost_updates"]))
	}
	c := r.Consistency
	if c == nil {
		return counts
	}
	misses := counts[caches.EarlyEviction] + counts[caches.Resurrected]
	hasKeptAll := c.Promised != nil && c.Promised.Durable && c.Promised.Until == "" && c.Held.Verdict == checker.Valid
	switch {
	case c.Lost.Count > 0:
		counts[reads.Lost] = max(c.Lost.Count, counts[reads.Lost], counts[sets.Lost])
		counts[sets.Lost], counts[caches.EarlyEviction], counts[caches.Resurrected] = 0, 0, 0
	case hasKeptAll: // so the nodes that missed a write only lagged
		counts[reads.Stale] += misses
		counts[caches.EarlyEviction], counts[caches.Resurrected] = 0, 0
	}
	return counts
}
