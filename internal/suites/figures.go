package suites

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// WriteFigures writes a Markdown document with the results of each case, including the numbers that
// the checkers have computed.
func (m Summary) WriteFigures(w io.Writer) error {
	results := m.comparisonDocument()
	if results == nil {
		results = m.caseFigures()
	}
	var commands render.Code
	for _, c := range m.Cases {
		if len(c.Runs) > 0 && c.Runs[0].Results.Reproduce != "" {
			commands = slices.AppendSeq(commands, strings.SplitSeq(c.Runs[0].Results.Reproduce, "\n")) // older ones have several lines
		}
	}
	origin := fmt.Sprintf("%s Seed %d. This file was written by faultline suite --figures.", m.Sentence(), m.Seed)
	return render.Document{
		render.Title(m.Suite.Name), render.Paragraph(m.Suite.Description), render.Paragraph(origin),
		results, m.limits(),
		render.Section{Title: "The commands", Body: render.Document{commands}},
	}.WriteMarkdown(w)
}

// caseFigures returns a table of all cases, and then the figures of each.
func (m Summary) caseFigures() render.Document {
	var sections render.Document
	table := render.Table{Head: []string{
		"case", "expected result", "runs with this result", "anomalies found", "time to first anomaly", "operations of all runs", "duration of all runs",
	}}
	for _, c := range m.Cases {
		ops, took := 0, time.Duration(0)
		for _, o := range c.Runs {
			ops, took = ops+o.Results.Ops.Total, took+o.Results.Duration
		}
		met := fmt.Sprintf("%d of %d", c.Met, c.Of)
		table.Rows = append(table.Rows, render.Cells(c.Name, c.Expect.String(), met, c.rates(), c.firstAfter(), strconv.Itoa(ops), took.Round(time.Second).String()))
		sections = append(sections, render.Section{Title: "Case " + c.Name, Body: render.Document{c.figures()}})
	}
	const legend = "The time to the first anomaly is the median of all runs with an anomaly. The numbers below are medians, with minimum and maximum."
	return render.Document{table, render.Paragraph(legend), sections}
}

// rates returns how often each anomaly was found: "stale-read in 3 of 5".
func (c CaseSummary) rates() string {
	n, in := 0, map[string]int{}
	for _, o := range c.Runs {
		if o.Results.Ops.Total == 0 {
			continue
		}
		n++
		for name := range o.Results.DamageCounts() {
			in[name]++
		}
	}
	var s []string
	for _, name := range slices.Sorted(maps.Keys(in)) {
		s = append(s, fmt.Sprintf("%s in %d of %d", name, in[name], n))
	}
	if len(s) == 0 {
		return fmt.Sprintf("nothing in %d", n)
	}
	return strings.Join(s, ", ")
}

// firstAfter returns the median time until a run's first anomaly, or "" if there is none.
func (c CaseSummary) firstAfter() string {
	var at []float64
	for _, o := range c.Runs {
		var times []float64
		for _, a := range o.Results.Anomalies {
			times = append(times, float64(a.Time))
		}
		if times != nil {
			at = append(at, slices.Min(times))
		}
	}
	if len(at) == 0 {
		return ""
	}
	return time.Duration(lists.LowerMedian(at)).Round(100 * time.Millisecond).String()
}

// figures returns one line per checker metric, followed by the verdicts on consistency models. It
// omits metrics that are zero in every run.
func (c CaseSummary) figures() (lines render.List) {
	all := map[string][]float64{}
	for _, o := range c.Runs {
		for _, k := range o.Results.Checks {
			if k.Checker == "stats" || k.Checker == "power" {
				continue // these figures exist for every case
			}
			for name, v := range k.Figures {
				all[name] = append(all[name], v)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		v := all[name]
		if least, most := slices.Min(v), slices.Max(v); least != 0 || most != 0 {
			lines = append(lines, fmt.Sprintf("%s: %s (%s to %s)", strings.ReplaceAll(name, "_", " "), number(lists.LowerMedian(v)), number(least), number(most)))
		}
	}
	standing := verdict.StandingOf(c.results(), checker.PerConnection)
	for _, v := range []checker.Verdict{checker.Valid, checker.Invalid, checker.Unknown} {
		if models := standing.With(v); len(models) > 0 {
			lines = append(lines, fmt.Sprintf("%s for each connection: %s", verdict.Claim{Verdict: v}, phrase.List(models)))
		}
	}
	return lines
}

func number(v float64) string {
	if v >= 100 || v == float64(int64(v)) {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}
