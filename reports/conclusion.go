package reports

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// The conclusion mentions only differences that reach these thresholds. Durations must differ
	// by both the factor `notable` and the absolute amount.
	notable        = 1.5
	notableLatency = 100 * time.Microsecond
	notableOutage  = time.Second
	notableShare   = 0.05
)

// comparisonTitle returns a title with the systems and what their runs have in common: "Comparison
// of raft 0.1.0 and etcd 3.6: register under partition".
func comparisonTitle(groups []Group) string {
	var systems, loads []string
	for _, g := range groups {
		for _, r := range g.Runs {
			system, load := subject(r), r.Workload+underFaults(r)
			if r.Bug != "" {
				system += " with the bug " + r.Bug
			}
			if !slices.Contains(systems, system) {
				systems = append(systems, system)
			}
			if !slices.Contains(loads, load) {
				loads = append(loads, load)
			}
		}
	}
	if len(loads) == 1 && loads[0] != "" {
		return "Comparison of " + tradeoff.Names(systems) + ": " + loads[0]
	}
	return "Comparison of " + tradeoff.Names(systems)
}

// conclusion describes how the columns differ in verdict, anomalies, latency and outages. It
// returns "" if they do not differ. If there are two columns, it compares the second with the
// first.
func conclusion(groups []Group) string {
	if len(groups) != 2 {
		return extremes(groups)
	}
	a, b := groups[0], groups[1]
	var parts []string
	if x, y := a.verdict(), b.verdict(); x != y {
		parts = append(parts, y.String()+" instead of "+x.String())
	}
	parts = append(parts, damageDifferences(a, b)...)
	if x, y := a.median(), b.median(); differ(x, y, notableLatency) {
		parts = append(parts, "median latency "+short(y)+" instead of "+short(x))
	}
	if x, y := a.outage(), b.outage(); min(x, y) >= 0 && differ(max(x, outages.Shortest), max(y, outages.Shortest), notableOutage) {
		parts = append(parts, "longest outage "+outageLength(y)+" instead of "+outageLength(x))
	}
	first, second := a.calm().ops(), b.calm().ops()
	if min(first.Total, second.Total) > 0 && math.Abs(first.Answered()-second.Answered()) >= notableShare {
		parts = append(parts, percent(second.Answered())+" of the operations were answered instead of "+percent(first.Answered()))
	}
	parts = slices.DeleteFunc(parts, func(s string) bool { return s == "" })
	if len(parts) == 0 {
		return ""
	}
	return b.Name + ": " + strings.Join(parts, "; ") + "."
}

// extremes summarizes a comparison of more than two groups. It lists the groups with each verdict,
// and names the groups with the lowest and the highest latency.
func extremes(groups []Group) string {
	var sentences, verdicts []string
	of := map[checker.Verdict][]string{}
	for _, g := range groups {
		of[g.verdict()] = append(of[g.verdict()], g.Name)
	}
	for _, v := range []checker.Verdict{checker.Invalid, checker.Unknown, checker.Valid} {
		switch n := len(of[v]); {
		case len(of) == 1 || n == 0:
		case n == 1:
			verdicts = append(verdicts, of[v][0]+" is "+v.String())
		case n == 2:
			verdicts = append(verdicts, phrase.List(of[v])+" are "+v.String())
		default:
			verdicts = append(verdicts, fmt.Sprintf("%d of the %d columns are %v", n, len(groups), v))
		}
	}
	if len(verdicts) > 0 {
		sentences = append(sentences, strings.Join(verdicts, "; ")+".")
	}
	timed := slices.DeleteFunc(slices.Clone(groups), func(g Group) bool { return g.median() == 0 })
	if len(timed) > 1 {
		by := func(a, b Group) int { return cmp.Compare(a.median(), b.median()) }
		if x, y := slices.MinFunc(timed, by), slices.MaxFunc(timed, by); differ(x.median(), y.median(), notableLatency) {
			sentences = append(sentences, fmt.Sprintf("The median latency ranges from %s (%s) to %s (%s).", short(x.median()), x.Name, short(y.median()), y.Name))
		}
	}
	return strings.Join(sentences, " ")
}

// differ reports whether two measured durations differ enough to be mentioned.
func differ(a, b, least time.Duration) bool {
	return a > 0 && b > 0 && (a-b).Abs() >= least && float64(max(a, b)) >= notable*float64(min(a, b))
}

// damageDifferences describes the most serious damage that occurred more often in one of two groups, and then their
// stale reads.
func damageDifferences(a, b Group) []string {
	var serious string
	names := damageNames(a, b)
	for _, name := range names[:min(len(names), maxRows)] {
		if serious == "" && name != reads.Stale {
			serious = damageDifference(a, b, name)
		}
	}
	stale := damageDifference(a, b, reads.Stale)
	if age, _ := b.figure("stale_ms_max"); age > 0 && stale != "" && b.anomalies(reads.Stale).sum > 0 {
		stale += ", by up to " + short(time.Duration(age*float64(time.Millisecond)))
	}
	return []string{serious, stale}
}

// damageDifference compares one kind of damage: "100 stale reads instead of none". It returns "" if chance can explain that.
func damageDifference(a, b Group, name string) string {
	x, y := a.anomalies(name), b.anomalies(name)
	before := phrase.Thousands(x.most) + a.ifSeveralRuns()
	switch {
	case x.most == y.most:
	case x.sum == 0:
		return counted(name, y.most) + b.ifSeveralRuns() + " instead of none"
	case y.sum == 0:
		return "no " + anomaly.Of(name).Many + " instead of " + before
	case max(x.perThousand, y.perThousand) >= notable*min(x.perThousand, y.perThousand) && beyondChance(x.sum, y.sum):
		return counted(name, y.most) + b.ifSeveralRuns() + " instead of " + before
	}
	return ""
}

// beyondChance reports whether two counts differ by more than two standard deviations.
func beyondChance(x, y int) bool { return math.Abs(float64(x-y)) > 2*math.Sqrt(float64(x+y)) }

// damageNames returns the kinds of damage in the groups, most serious first.
func damageNames(groups ...Group) []string {
	all := map[string]int{}
	for _, g := range groups {
		for _, damage := range g.damage {
			maps.Copy(all, damage)
		}
	}
	return slices.SortedFunc(maps.Keys(all), anomaly.Compare)
}

// median returns the highest median latency of the runs.
func (g Group) median() time.Duration {
	return g.latency(func(l rundir.Latency) time.Duration { return l.P50 })
}

// outage returns the longest time in which a healthy majority took no write, or -1 if that was not measured.
func (g Group) outage() time.Duration {
	return longest(g.calm().Runs, func(r rundir.Results) time.Duration {
		if r.Outages == nil {
			return -1
		}
		return r.Outages.Worst().Length()
	})
}

// outageLength is like short, but says that the shortest outages are not measured.
func outageLength(d time.Duration) string {
	if d < outages.Shortest {
		return "under " + short(outages.Shortest)
	}
	return short(d)
}
