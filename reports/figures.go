package reports

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// figure formats a checker's metric. The name may end with a unit, as in "longest_delay_ms".
func figure(name string, v float64) fact {
	words := strings.ReplaceAll(name, "_", " ")
	text := strconv.FormatFloat(v, 'f', -1, 64)
	if v != float64(int64(v)) {
		text = digits(v)
	} else if v >= 1000 && v < 1e15 {
		text = phrase.Thousands(int(v))
	}
	for _, u := range []struct{ suffix, unit string }{{" percent", " %"}, {" ns", ""}, {" ms", " ms"}} {
		if s, ok := strings.CutSuffix(words, u.suffix); ok {
			words = s
			if u.suffix == " ns" {
				text = short(time.Duration(v))
			}
			text += u.unit
		}
	}
	return fact{words, text}
}

// readableFigure is like figure, but puts names such as "stale_ms_p99" into words.
func readableFigure(name string, v float64) fact {
	labels := map[string]string{
		"ok_per_second":   "successful operations per second",
		"ok_percent":      "succeeded",
		"keys_invalid":    "keys with anomalies",
		"early_evictions": "gets that missed an entry", // several gets can miss one entry
		"lost_percent":    "lost, as a share of the adds",
	}
	if label, has := labels[name]; has {
		return fact{label, figure(name, v).Value}
	}
	for suffix, statistic := range map[string]string{"_max": "maximum", "_median": "median", "_p99": "99th percentile"} {
		base, ok := strings.CutSuffix(name, suffix)
		if !ok {
			continue
		}
		f := figure(base, v)
		if strings.HasSuffix(base, "_ms") {
			f.Value = short(time.Duration(v * float64(time.Millisecond)))
		}
		f.Name = strings.NewReplacer("stale versions", "versions behind", "stale", "staleness").Replace(f.Name) + ", " + statistic
		return f
	}
	return figure(name, v)
}

// figureRows returns a row for each figure that the checkers computed, such as the number of stale
// reads.
func figureRows(groups []Group) []measure {
	names := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Runs {
			for _, c := range r.Checks {
				for n := range c.Figures {
					names[n] = true
				}
			}
		}
	}
	repeated := []string{"latency_ms_median", "latency_ms_p99", "ok_percent", "lost", "stale"} // by other sections
	var rows []measure
	for _, name := range slices.Sorted(maps.Keys(names)) {
		rows = append(rows, measure{name: figure(name, 0).Name, label: readableFigure(name, 0).Name, repeats: slices.Contains(repeated, name), of: func(g Group) Cell {
			v, ok := g.figure(name)
			if !ok {
				return Cell{}
			}
			return Cell{Text: figure(name, v).Value, Label: readableFigure(name, v).Value, value: v}
		}})
	}
	return rows
}

// figure returns the worst value of the named checker metric in the group's runs. If no run has this metric, ok is false.
func (g Group) figure(name string) (worst float64, ok bool) {
	damage := map[string]string{"stale_reads": reads.Stale, "lost_writes": reads.Lost, "lost_updates": locks.LostUpdate}[name]
	isOfSpeed := strings.HasPrefix(name, "latency") || strings.HasPrefix(name, "ok_") // these depend on the machine's load
	var values []float64
	for i, r := range g.Runs {
		for _, c := range r.Checks {
			v, has := c.Figures[name]
			if n := g.damage[i][damage]; n > 0 {
				v = float64(n)
			}
			if has && (!isOfSpeed || !r.Overloaded()) {
				values = append(values, v)
			}
		}
	}
	switch {
	case values == nil:
		return 0, false
	case higherIsBetter(figure(name, 0).Name):
		return slices.Min(values), true
	}
	return slices.Max(values), true
}

// Answered returns the share of the operations that the system has answered, as all reports show it: "99.6 %".
func Answered(c rundir.Count) string { return percent(c.Answered()) }
