package reports

import (
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Damage counts what went wrong in some runs of one workload each: "200 lost writes and 31 stale reads". It includes
// what the level of a run allows, so even a valid run can have some. It returns "" if nothing went wrong.
func Damage(runs ...rundir.Results) string {
	counts := map[string]int{}
	for _, r := range runs {
		for name, n := range damageOf(r) {
			counts[name] += n
		}
	}
	var words []string
	for _, name := range slices.SortedFunc(maps.Keys(counts), anomaly.Compare) {
		if counts[name] > 0 {
			words = append(words, counted(name, counts[name]))
		}
	}
	return phrase.List(words)
}

func damageOf(r rundir.Results) map[string]int {
	counts := r.AnomalyCounts()
	counts["stale-read"], _ = verdict.StaleReads(&r)
	if r.Consistency != nil {
		counts["lost-write"] = max(counts["lost-write"], r.Consistency.Lost.Count)
	}
	return counts
}
