package reports

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	chartWidth   = 1000 // width of the drawing, which is scaled to the page
	chartHeight  = 200
	chartBuckets = 120
	chartPoints  = 2400 // maximum number of points per outcome and chart
)

// chart plots values over the course of the run. Its lines are SVG and scale with the page. Its
// labels are HTML and keep their size.
type chart struct {
	Title  string
	Bands  []chartBand
	Points []chartPath
	Lines  []chartPath
	X, Y   []chartTick
	Note   string
}

type chartPath struct{ Class, D, Name string }

type chartBand struct {
	X, W  string
	Color int
	Title string
}

type chartTick struct{ At, Text string }

// series holds latency and throughput over time, for one node or for all nodes.
type series struct {
	length   time.Duration
	latency  [3][]dot                // indexed by outcome: ok, fail, info
	quantile [3][]float64            // p50, p95 and p99 of successful operations in seconds, for each bucket of time
	rate     [3][]float64            // operations per second, by outcome and bucket
	lo, hi   float64                 // lowest and highest latency in seconds
	count    [3]int                  // by outcome
	every    [3]int                  // sampling interval: only every nth point is drawn
	buckets  [chartBuckets][]float32 // latencies of successful operations in seconds
}

type dot struct{ t, v float32 }

func outcome(t history.Type) int {
	switch t {
	case history.OK, history.Invoke:
		return 0
	case history.Fail:
		return 1
	case history.Info:
	}
	return 2
}

// newSeries returns the series of the operations sent to one node, or to all nodes if node is -1.
func newSeries(h *history.History, node int, length time.Duration) *series {
	s := &series{length: max(length, 1), lo: math.Inf(1)}
	for i := range h.Len() {
		if node < 0 || h.NodeID(i) == node {
			s.count[outcome(h.Type(i))]++
		}
	}
	for o := range s.count {
		s.every[o] = max(1, s.count[o]/chartPoints)
		s.rate[o] = make([]float64, chartBuckets)
	}
	var seen [3]int
	for i := range h.Len() {
		if node < 0 || h.NodeID(i) == node {
			s.add(h, i, &seen)
		}
	}
	s.quantiles()
	return s
}

func (s *series) add(h *history.History, i int, seen *[3]int) {
	o, done := outcome(h.Type(i)), h.Done(i)
	if done == history.Forever {
		done = s.length
	}
	lat := max(float64(done-h.Invoke(i))/1e9, 1e-7)
	b := min(chartBuckets-1, int(float64(done)/float64(s.length)*chartBuckets))
	s.rate[o][b] += chartBuckets / s.length.Seconds()
	if o == 0 {
		s.buckets[b] = append(s.buckets[b], float32(lat))
	}
	s.lo, s.hi = min(s.lo, lat), max(s.hi, lat)
	if seen[o]%s.every[o] == 0 {
		s.latency[o] = append(s.latency[o], dot{float32(float64(h.Invoke(i)) / float64(s.length)), float32(lat)})
	}
	seen[o]++
}

func (s *series) quantiles() {
	for q, at := range []float64{0.5, 0.95, 0.99} {
		s.quantile[q] = make([]float64, chartBuckets)
		for b := range s.buckets {
			if q == 0 {
				slices.Sort(s.buckets[b])
			}
			s.quantile[q][b] = math.NaN()
			if n := len(s.buckets[b]); n > 0 {
				s.quantile[q][b] = float64(s.buckets[b][min(n-1, int(at*float64(n)))])
			}
		}
	}
}

func outcomeNames() [3]string { return [3]string{"ok", "fail", "info"} }

// latencyChart shows the latencies of operations by outcome, and the percentiles for successful
// operations. The scale is logarithmic and extends from lo to hi, in seconds.
func (s *series) latencyChart(title string, lo, hi float64, faults []rundir.Fault, colors map[string]int) chart {
	c := chart{Title: title, Bands: bands(faults, s.length, colors), X: timeTicks(s.length)}
	y := func(v float64) float64 {
		return chartHeight * (1 - math.Log(v/lo)/math.Log(hi/lo))
	}
	for o, name := range outcomeNames() {
		var d strings.Builder
		for _, p := range s.latency[o] {
			fmt.Fprintf(&d, "M%.1f %.1fh0", float64(p.t)*chartWidth, y(float64(p.v)))
		}
		if d.Len() > 0 {
			c.Points = append(c.Points, chartPath{"p-" + name, d.String(), name})
		}
		if s.every[o] > 1 {
			c.Note = "points show a sample of the operations; lines include all operations"
		}
	}
	for q, name := range []string{"p50", "p95", "p99"} {
		c.Lines = append(c.Lines, chartPath{"q-" + name, stroke(s.quantile[q], y), name})
	}
	for v := lo; v <= hi*1.001; v *= 10 {
		c.Y = append(c.Y, chartTick{pc(y(v) / chartHeight), short(time.Duration(math.Round(v * 1e9)))})
	}
	return c
}

// rateChart shows the operations per second by outcome. The scale ends at hi.
func (s *series) rateChart(title string, hi float64, faults []rundir.Fault, colors map[string]int) chart {
	c := chart{Title: title, Bands: bands(faults, s.length, colors), X: timeTicks(s.length)}
	y := func(v float64) float64 { return chartHeight * (1 - v/hi) }
	for o, name := range outcomeNames() {
		if s.count[o] > 0 {
			c.Lines = append(c.Lines, chartPath{"l-" + name, stroke(s.rate[o], y), name})
		}
	}
	for _, part := range []float64{0, 0.5, 1} {
		c.Y = append(c.Y, chartTick{pc(1 - part), rateText(hi * part)})
	}
	return c
}

func rateText(v float64) string {
	switch {
	case v >= 1e6:
		return digits(v/1e6) + "M/s"
	case v >= 1e4:
		return digits(v/1e3) + "k/s"
	}
	return digits(v) + "/s"
}

// stroke returns the SVG path of a line with one point per bucket. The line has a gap where a
// bucket has no value (NaN).
func stroke(values []float64, y func(float64) float64) string {
	var d strings.Builder
	move := "M"
	for b, v := range values {
		if math.IsNaN(v) {
			move = "M"
			continue
		}
		fmt.Fprintf(&d, "%s%.1f %.1f", move, (float64(b)+0.5)/chartBuckets*chartWidth, y(v))
		if move == "M" {
			d.WriteString("h0.1")
		}
		move = "L"
	}
	return d.String()
}

func pc(share float64) string { return strconv.FormatFloat(100*share, 'f', 2, 64) }

// decades returns the nearest powers of ten below lo and above hi, in seconds.
func decades(lo, hi float64) (float64, float64) {
	if math.IsInf(lo, 0) || hi <= 0 {
		return 1e-3, 1
	}
	lo = math.Pow(10, math.Floor(math.Log10(lo)))
	hi = math.Pow(10, math.Ceil(math.Log10(hi)))
	if hi <= lo {
		hi = lo * 10
	}
	return lo, hi
}

// roundUp returns a round number that is at least v.
func roundUp(v float64) float64 {
	if v <= 0 {
		return 1
	}
	p := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 4, 6, 8, 10} {
		if m*p >= v {
			return m * p
		}
	}
	return 10 * p
}

func timeTicks(length time.Duration) []chartTick {
	step := roundUp(length.Seconds() / 6)
	var ticks []chartTick
	for n := 0; n < 20 && float64(n)*step <= length.Seconds(); n++ {
		t := float64(n) * step
		ticks = append(ticks, chartTick{pc(t / length.Seconds()), short(time.Duration(t * 1e9))})
	}
	return ticks
}

// maxBands is the maximum number of faults marked in a chart.
const maxBands = 500

func bands(faults []rundir.Fault, length time.Duration, colors map[string]int) []chartBand {
	var b []chartBand
	for _, f := range faults[:min(len(faults), maxBands)] {
		end := f.End
		if end == 0 || end > length {
			end = length
		}
		b = append(b, chartBand{
			X: px(float64(f.Start) / float64(length) * chartWidth),
			W: px(max(1, float64(end-f.Start)/float64(length)*chartWidth)), Color: colors[f.Fault], Title: checker.Short(faultWords(f)),
		})
	}
	return b
}

// faultColors returns the colour of each kind of fault, which is the same in all reports. Related faults share one,
// since only eight colours differ enough from each other and from those of the operations.
func faultColors(faults []rundir.Fault) map[string]int {
	families := []traits.Set{
		traits.Cuts, traits.Down, traits.Pauses, traits.Network, traits.Clock, traits.Disk, traits.Clients,
	}
	colors := map[string]int{}
	for _, f := range faults {
		does := traits.Of(f.Fault)
		if does.Has(traits.Disk) {
			does = traits.Disk // not the colour of a kill, which a power cut also is
		}
		color := slices.IndexFunc(families, does.Has)
		if color < 0 {
			color = len(families)
		}
		colors[f.Fault] = color
	}
	return colors
}
