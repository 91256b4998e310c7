// Package sequence draws the transcript of a scenario as a sequence diagram, for terminals and pages.
package sequence

import (
	"fmt"
	"html/template"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// maxLanes and maxText limit a diagram, since a run's folder may come from anywhere.
	maxLanes = 16
	maxText  = 200
	// maxComparison has room for a dozen results.
	maxComparison = 3 * maxText
	// laneWidth is the distance of two lanes in a terminal.
	laneWidth = 3
	// recording is how much later than in the history an outcome can stand in the transcript.
	recording = 50 * time.Millisecond
)

// Until returns the exchanges up to the outcome that has proved an anomaly at this time.
func Until(all []rundir.Exchange, proved time.Duration) []rundir.Exchange {
	for i, e := range all {
		switch {
		case proved == 0: // the checker has not said when
		case e.At > proved+recording:
			return all[:i]
		case e.At >= proved && e.Outcome != "":
			return all[:i+1]
		}
	}
	return all
}

// A diagram has a lane for each client, and a last one for all servers.
type diagram struct {
	clients []string
	rows    []row
	// blocks stand below it: the table of results, the lines of the program, and long requests in full.
	blocks [][]string
}

type row struct {
	at                 string
	lane               int
	kind               kind
	text, fault, place string
}

type kind string

const (
	request kind = "request"
	stopped kind = "stopped" // a request that does not arrive now
	push    kind = "push"
	outcome kind = "outcome"
	note    kind = "remark"
)

func newDiagram(all []rundir.Exchange) (d diagram) {
	all = Fold(all)
	nodes := map[string]bool{}
	for _, e := range all {
		if e.Node != "" {
			nodes[e.Node] = true
		}
		if e.Client != "" && !slices.Contains(d.clients, e.Client) && len(d.clients) < maxLanes {
			d.clients = append(d.clients, e.Client)
		}
	}
	slices.Sort(d.clients)
	var comparison []string
	for _, e := range all {
		if e.Comparison != "" {
			comparison = append(comparison, e.Comparison)
			continue
		}
		r := row{at: fmt.Sprintf("%.3f s", e.At.Seconds()), lane: slices.Index(d.clients, e.Client)}
		if r.lane < 0 {
			r.lane = len(d.clients)
		}
		r.kind, r.text = describe(e)
		if len(nodes) > 1 && e.Node != "" {
			r.text = e.Node + ": " + r.text
		}
		if e.Repeats > 0 {
			r.text += fmt.Sprintf(" (%d times)", e.Repeats+1)
		}
		r.text, r.fault = plain.Clip(plain.Clean(r.text), maxText), plain.Clip(plain.Clean(e.Fault), maxText)
		if e.Source.File != "" {
			r.place = plain.Clip(plain.Clean(path.Base(e.Source.Place())), maxText)
		}
		d.rows = append(d.rows, r)
	}
	d.blocks = printable(comparison, codeOf(all), statementsOf(all))
	return d
}

// printable returns the blocks that have lines, without control characters.
func printable(blocks ...[]string) [][]string {
	for _, block := range blocks {
		for i, line := range block {
			block[i] = plain.Clip(plain.Clean(line), maxComparison)
		}
	}
	return slices.DeleteFunc(blocks, func(block []string) bool { return block == nil })
}

func describe(e rundir.Exchange) (kind, string) {
	switch {
	case e.Outcome != "":
		return outcome, e.Client + "'s " + e.Outcome
	case e.Request != "" && e.Reply != "":
		return request, e.Request + " → " + e.Reply
	case e.Request != "" && e.Fault != "" && !e.Late:
		return stopped, e.Request
	case e.Request != "":
		return request, e.Request
	case e.Reply != "":
		return push, e.Reply
	}
	return note, ""
}

// Figure returns the diagram for any output.
func Figure(all []rundir.Exchange) render.Figure {
	return render.Figure{Code: Lines(all), Page: HTML(all)}
}

// Lines returns the diagram for a terminal.
func Lines(all []rundir.Exchange) (lines []string) {
	if len(all) == 0 {
		return nil
	}
	d := newDiagram(all)
	var head strings.Builder
	for _, client := range d.clients {
		fmt.Fprintf(&head, "%-*.2s", laneWidth, plain.Clean(client))
	}
	lines = append(lines, fmt.Sprintf("%8s  %sserver", "", &head))
	for _, r := range d.rows {
		text := r.text
		if r.fault != "" {
			text = strings.TrimSpace(text + "  [" + r.fault + "]")
		}
		if r.place != "" {
			text += "  (" + r.place + ")"
		}
		lines = append(lines, fmt.Sprintf("%8s  %s  %s", r.at, d.arrow(r), text))
	}
	for _, block := range d.blocks {
		lines = append(lines, "")
		for _, line := range block {
			lines = append(lines, "   "+line)
		}
	}
	return lines
}

// arrow draws the lanes of one row.
func (d diagram) arrow(r row) string {
	cells := []rune(strings.Repeat("│"+strings.Repeat(" ", laneWidth-1), len(d.clients)) + "│")
	from, server := r.lane*laneWidth, len(cells)-1
	shape := []rune(map[kind]string{request: "├─▶", stopped: "├┄│", push: "◀─┤", outcome: "●", note: "×"}[r.kind])
	cells[from] = shape[0]
	if len(shape) > 1 {
		for i := from + 1; i < server; i++ {
			cells[i] = shape[1]
		}
		cells[server] = shape[2]
	}
	return string(cells)
}

// HTML returns the diagram for a page with the style of package reports.
func HTML(all []rundir.Exchange) template.HTML {
	if len(all) == 0 {
		return ""
	}
	d, escape := newDiagram(all), template.HTMLEscapeString
	var b strings.Builder
	fmt.Fprintf(&b, `<div class="scroll" tabindex="0"><table class="sequence" style="--lanes:%d"><tr><td></td><th>`, len(d.clients))
	for _, client := range d.clients {
		fmt.Fprintf(&b, "<span>%s</span>", escape(plain.Clip(client, laneWidth)))
	}
	b.WriteString("<span>server</span></th><td></td></tr>\n")
	for _, r := range d.rows {
		fmt.Fprintf(&b, `<tr class="%s"><td>%s</td><td><i style="--lane:%d"></i></td><td>%s`, r.kind, r.at, r.lane, escape(r.text))
		if r.fault != "" {
			fmt.Fprintf(&b, " <mark>%s</mark>", escape(r.fault))
		}
		if r.place != "" {
			fmt.Fprintf(&b, ` <span class="soft">%s</span>`, escape(r.place))
		}
		b.WriteString("</td></tr>\n")
	}
	b.WriteString("</table></div>")
	for _, block := range d.blocks {
		fmt.Fprintf(&b, `<pre tabindex="0">%s</pre>`, escape(strings.Join(block, "\n")))
	}
	return template.HTML(b.String()) //nolint:gosec // all texts are escaped
}
