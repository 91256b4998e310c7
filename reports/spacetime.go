package reports

import (
	"cmp"
	"fmt"
	"html"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// around is how much time the diagram shows on either side of each invocation and return.
const around = 25 * time.Millisecond

// Windows returns the periods that the diagram shows for the first anomaly, and the indices of the
// operations that prove the anomaly. It returns nil if no anomaly has such operations.
func Windows(r rundir.Results, h *history.History) (windows [][2]time.Duration, ops []int) {
	for _, a := range r.Anomalies {
		if len(a.Ops) == 0 || h == nil {
			continue
		}
		var all []window
		for _, index := range a.Ops {
			i := h.At(index)
			if i < 0 {
				continue
			}
			ops = append(ops, i)
			all = append(all, window{h.Invoke(i) - around, h.Invoke(i) + around})
			if d := h.Done(i); d != history.Forever {
				all = append(all, window{d - around, d + around})
			}
		}
		slices.SortFunc(all, func(a, b window) int { return cmp.Compare(a.from, b.from) })
		for _, w := range all {
			if n := len(windows); n > 0 && w.from <= windows[n-1][1]+around {
				windows[n-1][1] = max(windows[n-1][1], w.to)
			} else {
				windows = append(windows, [2]time.Duration{w.from, w.to})
			}
		}
		return windows, ops
	}
	return nil, nil
}

// Dimensions of the diagram, in pixels.
const (
	stLeft, stTop, stRow, stWidth, stGap = 60, 46, 84, 1000, 46
)

// Limits of the diagram. Without them, a small file could result in a huge page.
const (
	// stArrows is the maximum number of messages drawn. Heartbeats are omitted first.
	stArrows  = 160
	stNodes   = 64
	stWindows = 16
	stOps     = 100
	stText    = 200 // maximum number of characters of an operation or fault
)

// spacetime draws the messages that simulated nodes exchanged around the time of an anomaly.
type spacetime struct {
	b       strings.Builder
	s       Source
	trace   rundir.Trace
	windows [][2]time.Duration
	scale   float64 // pixels per nanosecond
	ops     []int
}

// spaceTime returns a space-time diagram of a simulated run: nodes are lines, messages are arrows,
// faults are bands, and operations are bars. The diagram is empty unless the run has a message
// trace and an anomaly. The second result describes anything that was omitted.
func spaceTime(s Source) (drawing template.HTML, left string) {
	if s.Dir == "" || s.History == nil {
		return "", ""
	}
	trace, err := (&rundir.Folder{Path: s.Dir}).Trace()
	if err != nil || len(trace.Nodes) == 0 {
		return "", ""
	}
	d := &spacetime{s: s, trace: trace}
	if d.windows, d.ops = Windows(s.Results, s.History); len(d.windows) == 0 {
		return "", ""
	}
	left = d.limit()
	var shown time.Duration
	for _, w := range d.windows {
		shown += w[1] - w[0]
	}
	d.scale = (stWidth - stGap*float64(len(d.windows)-1)) / float64(shown)
	height := stTop + stRow*len(d.trace.Nodes)
	fmt.Fprintf(&d.b, `<svg class="drawing spacetime" viewBox="0 0 %d %d" role="img" aria-label="Messages between the nodes at the time of the anomaly">`, stLeft+stWidth+20, height)
	d.b.WriteString(`<defs><marker id="sthead" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0L8 4L0 8z" fill="var(--soft)"/></marker></defs>`)
	d.bands()
	d.lines()
	d.arrows()
	d.bars()
	d.b.WriteString(`</svg>`)
	return template.HTML(d.b.String()), left //nolint:gosec // all texts are escaped below
}

// limit removes everything that exceeds the limits. It returns a sentence about what was removed,
// or "".
func (d *spacetime) limit() (left string) {
	var words []string
	omit := func(n, most int, what string) int {
		if n > most {
			words = append(words, fmt.Sprintf("%s of %s", phrase.Thousands(n-most), phrase.Plural(n, what)))
		}
		return min(n, most)
	}
	d.trace.Nodes = d.trace.Nodes[:omit(len(d.trace.Nodes), stNodes, "node")]
	d.windows = d.windows[:omit(len(d.windows), stWindows, "interval")]
	d.ops = d.ops[:omit(len(d.ops), stOps, "operation")]
	if len(words) == 0 {
		return ""
	}
	return "Not drawn: " + phrase.List(words) + "."
}

// x returns the horizontal position of a time. ok is false if the time is in none of the periods
// shown.
func (d *spacetime) x(t time.Duration) (x float64, ok bool) {
	x = stLeft
	for _, w := range d.windows {
		if t < w[0] {
			return x, false
		}
		if t <= w[1] {
			return x + float64(t-w[0])*d.scale, true
		}
		x += float64(w[1]-w[0])*d.scale + stGap
	}
	return x - stGap, false
}

func (d *spacetime) y(node int) float64 { return float64(stTop + stRow*node + stRow/2) }

func (d *spacetime) node(name string) int { return slices.Index(d.trace.Nodes, name) }

// bands draws the faults as bands over the affected nodes.
func (d *spacetime) bands() {
	colors, drawn := faultColors(d.s.Results.Faults), 0
	for _, f := range d.s.Results.Faults {
		end := f.End
		if end == 0 {
			end = d.windows[len(d.windows)-1][1]
		}
		x1, _ := d.x(f.Start)
		x2, _ := d.x(end)
		if x2-x1 < 1 {
			continue
		}
		name := html.EscapeString(plain.Clip(f.Fault, stText))
		for _, t := range f.Targets {
			if n := d.node(t); n >= 0 && drawn < maxBands {
				drawn++
				fmt.Fprintf(&d.b, `<g style="--c: var(--f%d)"><rect class="band" x="%.1f" y="%.1f" width="%.1f" height="%d"><title>%s</title></rect><text class="bandname" x="%.1f" y="%.1f">%s</text></g>`,
					colors[f.Fault], x1, d.y(n)-stRow/2+4, x2-x1, stRow-8, name, x1+4, d.y(n)+stRow/2-8, name)
			}
		}
	}
}

// lines draws the nodes as lines. The lines have gaps where time is omitted.
func (d *spacetime) lines() {
	for n, name := range d.trace.Nodes {
		fmt.Fprintf(&d.b, `<text x="8" y="%.1f">%s</text>`, d.y(n)+4, html.EscapeString(name))
		for _, w := range d.windows {
			x1, _ := d.x(w[0])
			x2, _ := d.x(w[1])
			fmt.Fprintf(&d.b, `<line x1="%.1f" x2="%.1f" y1="%.1f" y2="%.1f" stroke="var(--soft)" stroke-width="1.5"/>`, x1, x2, d.y(n), d.y(n))
		}
	}
	for i, w := range d.windows {
		x, _ := d.x(w[0])
		fmt.Fprintf(&d.b, `<text class="bandname" x="%.1f" y="14">%s</text>`, x, html.EscapeString(w[0].Round(100*time.Microsecond).String()))
		if i > 0 {
			fmt.Fprintf(&d.b, `<text class="bandname" text-anchor="middle" x="%.1f" y="30">… %s …</text>`, x-stGap/2, (w[0] - d.windows[i-1][1]).Round(time.Millisecond))
		}
	}
}

// messages returns the messages in the periods shown. If there are too many, it omits heartbeats.
func (d *spacetime) messages() (some []rundir.TraceMessage) {
	for _, m := range d.trace.Messages {
		if _, ok := d.x(m.Sent); ok {
			some = append(some, m)
		} else if _, ok := d.x(m.Received); ok && m.Received > 0 {
			some = append(some, m)
		}
	}
	for _, beat := range []string{"ping", "+0 ", "append-resp"} {
		if len(some) > stArrows {
			some = slices.DeleteFunc(some, func(m rundir.TraceMessage) bool { return strings.Contains(m.Label, beat) })
		}
	}
	return some[:min(len(some), stArrows)]
}

// arrows draws the messages. The arrow of a lost message is dashed and ends half-way.
func (d *spacetime) arrows() {
	for _, m := range d.messages() {
		if m.From >= len(d.trace.Nodes) || m.To >= len(d.trace.Nodes) {
			continue
		}
		x1, _ := d.x(m.Sent)
		y1, y2 := d.y(m.From), d.y(m.To)
		label := html.EscapeString(m.Label)
		if m.Received == 0 {
			fmt.Fprintf(&d.b, `<g><line x1="%.1f" y1="%.1f" x2="%.1f" y2="%.1f" stroke="var(--invalid)" stroke-width="1" stroke-dasharray="3 3"/><text class="mark" x="%.1f" y="%.1f">×</text><title>lost: %s</title></g>`,
				x1, y1, x1+6, (y1+y2)/2, x1+3, (y1+y2)/2+4, label)
			continue
		}
		x2, _ := d.x(m.Received)
		fmt.Fprintf(&d.b, `<line x1="%.1f" y1="%.1f" x2="%.1f" y2="%.1f" stroke="var(--soft)" stroke-width="1" stroke-opacity=".75" marker-end="url(#sthead)"><title>%s</title></line>`, x1, y1, x2, y2, label)
	}
}

// bars draws the operations of the witness above the nodes to which they were sent.
func (d *spacetime) bars() {
	h := d.s.History
	for k, i := range d.ops {
		op := h.Operation(i)
		n := d.node(op.At())
		if n < 0 {
			continue
		}
		x1, ok := d.x(op.Invoke)
		if !ok {
			continue
		}
		x2, ok := d.x(op.Done)
		if !ok {
			x2 = max(x2, x1+8)
		}
		y := d.y(n) - 12 - float64(k%2)*15
		text := fmt.Sprintf("p%d %s", op.Process, op.F)
		if op.F == "read" {
			text += " → " + valueJSON(op.Out)
		} else {
			text += " " + valueJSON(op.In)
		}
		fmt.Fprintf(&d.b, `<g class="b-%s"><rect class="bar" x="%.1f" y="%.1f" width="%.1f" height="8"/><text class="res" font-size="11" x="%.1f" y="%.1f">%s</text></g>`,
			kindOf(op.F), x1, y, max(4, x2-x1), x1, y-2, html.EscapeString(plain.Clip(text, stText)))
	}
}
