package reports

import (
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Damage counts what went wrong in some runs: "200 lost writes and 31 stale reads". It includes what the level of a run
// with one workload allows, so even a valid run can have some. It returns "" if nothing went wrong.
func Damage(runs ...rundir.Results) string {
	text := damageWords(damageCounts(runs))
	repeats, most := map[string]int{}, 0
	for _, r := range runs { // the workloads of one run are not several runs
		if r.Ops.Total == 0 && r.Found() == 0 { // it was not performed
			continue
		}
		repeats[r.Workload]++
		most = max(most, repeats[r.Workload])
	}
	if text != "" && most > 1 {
		text += fmt.Sprintf(" (sum of %d runs)", most)
	}
	return text
}

// DamageNames returns the anomalies that Damage counts, beginning with the worst one.
func DamageNames(runs ...rundir.Results) []string {
	return slices.SortedFunc(maps.Keys(damageCounts(runs)), anomaly.Compare)
}

func damageCounts(runs []rundir.Results) map[string]int {
	counts := map[string]int{}
	for _, r := range runs {
		for name, n := range r.DamageCounts() {
			counts[name] += n
		}
	}
	return counts
}

func damageWords(counts map[string]int) string {
	var words []string
	for _, name := range slices.SortedFunc(maps.Keys(counts), anomaly.Compare) {
		words = append(words, counted(name, counts[name]))
	}
	return phrase.List(words)
}

// anomalyWords counts the damage that makes a run invalid, beginning with the most serious kind: "2 lost writes and
// 2,986 stale reads". A single kind also has its keys: "2 lost writes on 1 of 10 keys".
func anomalyWords(r rundir.Results) string {
	counts := map[string]int{}
	for name, d := range r.Violations() {
		counts[name] = d.Count
	}
	text, totals := damageWords(counts), r.Count()
	switch back := r.CameBack(); {
	case text == "":
		return "an anomaly"
	case back > 0 && counts[reads.Lost] > 0 && counts["resurrected"] == 0:
		return fmt.Sprintf("%s; %s of the lost writes had removed data, which came back", text, phrase.Thousands(back))
	}
	var only checker.Total
	if len(totals) == 1 && counts[diverged.Diverged] == 0 { // its count is already one of keys
		only = slices.Collect(maps.Values(totals))[0]
	}
	switch {
	case only.Keys == 0, only.Count == 1, only.Count != r.Found(), r.Ops.Keys == 1:
		return text
	case r.Ops.Keys >= only.Keys:
		return fmt.Sprintf("%s on %s of %s", text, phrase.Thousands(only.Keys), phrase.Plural(r.Ops.Keys, "key"))
	}
	return text + " on " + phrase.Plural(only.Keys, "key")
}
