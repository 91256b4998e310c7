package tradeoff

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/render"
)

// lanes are the timelines of all configurations, on one scale of time. A drawing is 100 wide and
// 100 high, with reads above the middle and writes below.
type lanes struct {
	Rows []laneRow
	X    []tick
	Peak string // the rates that a full bar stands for
	// HasOtherCuts is set if some lane has OtherBands.
	HasOtherCuts bool
}

type laneRow struct {
	chip
	Class string
	Sides [2]lane
}

// lane is the timeline of one side. Reads, Stale and Writes are SVG paths.
type lane struct {
	Side, Link, Title    string
	Bands, OtherBands    []band
	Reads, Stale, Writes string
	Lost                 []float64
	Serves, Found        []render.Cell
}

type band struct{ X, W float64 }

// lanes returns nil if no run has a partition with two sides.
func (p *Picture) lanes() *lanes {
	shown := p.where(func(c *profile) bool { return c.worst.drawable() })
	if len(shown) == 0 {
		return nil
	}
	var length time.Duration
	var rates [2][]float64
	for _, c := range shown {
		t := c.worst.Timeline
		length = max(length, t.length)
		for _, b := range slices.Concat(t.sides[majority][:], t.sides[minority][:]) {
			for kind, n := range b.ok {
				if n > 0 {
					rates[kind] = append(rates[kind], t.rate(n))
				}
			}
		}
	}
	peak := [2]float64{1, 1}
	for kind, all := range rates {
		if slices.Sort(all); len(all) > 0 {
			peak[kind] = all[len(all)*97/100] // the bursts of final reads would flatten everything else
		}
	}
	l := &lanes{Peak: round(peak[read]) + " reads or " + round(peak[write]) + " writes"}
	steps := scaleOf(length/6, length/6).steps
	for at := time.Duration(0); at < length-length/6 && len(l.X) < 8; at += steps[len(steps)-1] {
		l.X = append(l.X, tick{tenth(100 * float64(at) / float64(length)), Duration(at)})
	}
	for _, c := range shown {
		row := laneRow{chip: c.chip(c.worst.Page), Class: "available: " + c.available.class().String()}
		for side := range row.Sides {
			row.Sides[side] = c.lane(side, length, peak)
		}
		l.Rows = append(l.Rows, row)
		l.HasOtherCuts = l.HasOtherCuts || len(c.worst.Timeline.otherCuts) > 0
	}
	return l
}

// rate returns the operations per second in a bin with n operations.
func (t *Timeline) rate(n int) float64 { return float64(n) * bins / t.length.Seconds() }

func (c *profile) lane(side int, length time.Duration, peak [2]float64) lane {
	t, r := c.worst.Timeline, c.worst
	sum := t.total(side)
	l := lane{Side: [...]string{"majority", "minority"}[side], Link: r.Section("time")}
	l.Title = fmt.Sprintf("%s, %s side: %s and %s succeeded", c.Name, l.Side, phrase.Plural(sum.ok[read], "read"), phrase.Plural(sum.ok[write], "write"))
	bandOf := func(w window) band {
		return band{tenth(100 * float64(w.from) / float64(length)), tenth(100 * float64(w.to-w.from) / float64(length))}
	}
	for _, p := range t.partitions {
		l.Bands = append(l.Bands, bandOf(p.window))
	}
	for _, w := range t.otherCuts {
		l.OtherBands = append(l.OtherBands, bandOf(w))
	}
	width := 100 * float64(t.length) / float64(length) / bins
	var paths [3]strings.Builder
	for i, b := range t.sides[side] {
		x := float64(i) * width
		bar := func(path *strings.Builder, from, height float64) {
			if height != 0 {
				fmt.Fprintf(path, "M%.1f %.0fv%.0fh%.1fV%.0fz", x, from, height, 0.82*width, from)
			}
		}
		height := func(kind int) float64 { return math.Ceil(46 * min(1, t.rate(b.ok[kind])/peak[kind])) }
		all := height(read)
		stale := math.Ceil(all * float64(b.stale) / float64(max(1, b.ok[read])))
		if b.stale > 0 {
			stale = min(all, max(stale, 6)) // one stale read stays visible
		}
		bar(&paths[0], 49-stale, stale-all)
		bar(&paths[1], 49, -stale)
		bar(&paths[2], 51, height(write))
		if b.lost > 0 {
			l.Lost = append(l.Lost, tenth(x+0.41*width))
		}
	}
	l.Reads, l.Stale, l.Writes = paths[0].String(), paths[1].String(), paths[2].String()
	for kind, name := range []string{"reads", "writes"} {
		if n := c.available.serves[side][kind]; n.all > 0 {
			class := map[bool]render.Tone{true: "up", false: "down"}[n.always()]
			l.Serves = append(l.Serves, render.Cell{Text: name + ": " + n.String(), Tone: class})
		}
	}
	share := func(n, all int, noun string) string {
		return phrase.Thousands(min(n, all)) + " of " + phrase.Plural(all, noun)
	}
	if sum.stale > 0 {
		l.Found = append(l.Found, render.Cell{Text: share(sum.stale, r.staleReads(), "stale read"), Link: r.staleWitness(), Tone: "stale"})
	}
	if sum.lost > 0 {
		l.Found = append(l.Found, render.Cell{Text: share(sum.lost, r.lostWrites(), "lost write"), Link: r.lostWitness(), Tone: "lost"})
	}
	return l
}
