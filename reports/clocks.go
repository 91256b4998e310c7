package reports

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	clockNodes   = 16   // maximum number of nodes in the chart
	clockSamples = 4000 // maximum number of samples per node
)

// clocks is the report section that shows each node's measured offset from the harness's clock.
type clocks struct {
	Text  string
	Chart chart
}

// sample is an offset of a node's clock, in seconds.
type sample struct {
	at     time.Duration
	offset float64
	repeat bool // true if the offset was not measured, but copied from the previous sample
}

// newClocks returns the data for the chart of the clocks, or nil if no clock was measured.
func newClocks(h *history.History, faults []rundir.Fault, length time.Duration, colors map[string]int) *clocks {
	of := clockSamplesOf(h)
	if len(of) == 0 || length <= 0 {
		return nil
	}
	lo, hi := 0.0, 0.0
	var far []string
	names := slices.SortedFunc(maps.Keys(of), natural)
	for _, n := range names {
		worst := 0.0
		for _, s := range of[n] {
			lo, hi = min(lo, s.offset), max(hi, s.offset)
			if math.Abs(s.offset) > math.Abs(worst) {
				worst = s.offset
			}
		}
		if worst != 0 {
			far = append(far, n+" "+offsetText(worst))
		}
	}
	c := &clocks{Text: "All measured clocks were correct."}
	if len(far) > 0 {
		c.Text = "Largest offsets from the harness's clock: " + strings.Join(far, ", ") + "."
	}
	names = names[:min(len(names), clockNodes)]
	c.Chart = clockChart(of, names, lo, hi, faults, length, colors)
	return c
}

// clockSamplesOf returns the measurements of each node. It repeats the previous offset at the start
// of each fault, so that the chart shows a jump there.
func clockSamplesOf(h *history.History) map[string][]sample {
	of := map[string][]sample{}
	for _, s := range faults.Spans(h) {
		if !s.Traits().Has(traits.Clock) {
			continue
		}
		for _, n := range s.Targets {
			of[n] = append(of[n], sample{at: s.Start, repeat: true})
		}
		for _, c := range s.Clocks {
			of[c.Node] = append(of[c.Node], sample{at: c.At, offset: c.Ahead.Seconds()})
		}
	}
	for n, samples := range of {
		slices.SortStableFunc(samples, func(a, b sample) int { return cmp.Compare(a.at, b.at) })
		for i := 1; i < len(samples); i++ {
			if samples[i].repeat {
				samples[i].offset = samples[i-1].offset
			}
		}
		of[n] = samples[:min(len(samples), clockSamples)]
	}
	return of
}

func clockChart(of map[string][]sample, names []string, lo, hi float64, faults []rundir.Fault, length time.Duration, colors map[string]int) chart {
	var shown []rundir.Fault
	for _, f := range faults {
		if traits.Of(f.Fault).Has(traits.Clock) {
			shown = append(shown, f)
		}
	}
	c := chart{Title: "Offsets of the nodes' clocks from the harness's clock", Bands: bands(shown, length, colors), X: timeTicks(length)}
	// Put zero at the middle or at the edge of the chart, where there is a grid line.
	most := roundUp(max(hi, -lo, 0.001))
	switch {
	case lo < 0 && hi > 0:
		lo, hi = -most, most
	case lo < 0:
		lo, hi = -most, 0
	default:
		hi = most
	}
	y := func(v float64) float64 { return chartHeight * (hi - v) / (hi - lo) }
	for i, n := range names {
		var line, dots strings.Builder
		for k, s := range of[n] {
			move := "L"
			if k == 0 {
				move = "M"
			}
			x := float64(min(s.at, length)) / float64(length) * chartWidth
			fmt.Fprintf(&line, "%s%.1f %.1f", move, x, y(s.offset))
			fmt.Fprintf(&dots, "M%.1f %.1fh0", x, y(s.offset))
		}
		class := fmt.Sprintf(" f%d", i%8)
		c.Lines = append(c.Lines, chartPath{"clk" + class, line.String(), n}, chartPath{"clkdot" + class, dots.String(), ""})
	}
	for _, v := range []float64{lo, (lo + hi) / 2, hi} {
		c.Y = append(c.Y, chartTick{pc(y(v) / chartHeight), offsetText(v)})
	}
	c.Note = "Dots are measurements: when a fault began, took effect and was reverted. The lines between them are interpolated."
	return c
}

func offsetText(seconds float64) string {
	text := short(time.Duration(math.Round(math.Abs(seconds) * 1e9)))
	switch {
	case seconds > 0:
		return "+" + text
	case seconds < 0:
		return "−" + text
	}
	return "0"
}

// natural orders names by length, then alphabetically, so that n2 comes before n10.
func natural(a, b string) int {
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}
