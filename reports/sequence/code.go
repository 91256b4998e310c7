package sequence

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients/wire/source"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// codeLinesMax keeps the code on the same screen as the table. The lines of decisive requests come on top.
	codeLinesMax = 8
	// statementMax is above the longest statement that the relay keeps.
	statementMax = 32 << 10
	// statementWidth fits a terminal of 100 columns.
	statementWidth = 92
)

// decisive reports whether a request was held or lost, or has done the damage.
func decisive(e rundir.Exchange) bool { return e.Request != "" && (e.Fault != "" || e.Damages) }

// codeOf lists the lines of the program that have sent the requests. A ">" marks those of decisive requests.
func codeOf(all []rundir.Exchange) (lines []string) {
	var shown []source.Line
	callers := map[source.Line]source.Line{} // of the decisive requests
	width := 0
	for _, e := range all {
		line := e.Source.Line
		if decisive(e) {
			callers[line] = e.Source.Caller
		}
		if line.File != "" && !slices.Contains(shown, line) && (decisive(e) || len(shown) < codeLinesMax) {
			shown = append(shown, line)
			width = max(width, min(len(line.Place()), maxText))
		}
	}
	for _, line := range shown {
		caller, marked := callers[line]
		mark := " "
		if marked {
			mark = ">"
		}
		lines = append(lines, fmt.Sprintf("%s %-*s  %s", mark, width, line.Place(), line.Code))
		if caller.File != "" {
			lines = append(lines, fmt.Sprintf("      called from %s  %s", caller.Place(), caller.Code))
		}
	}
	return lines
}

// statementsOf returns the decisive requests that the diagram has shortened.
func statementsOf(all []rundir.Exchange) (lines []string) {
	seen := map[string]bool{"": true}
	for _, e := range all {
		if decisive(e) && !seen[e.Whole] {
			seen[e.Whole] = true
			lines = append(lines, fmt.Sprintf("%s's request at %.3f s in full:", e.Client, e.At.Seconds()))
			whole := render.Document{render.Paragraph(plain.Clip(e.Whole, statementMax))}
			lines = append(lines, whole.Lines(render.Screen{Width: statementWidth})...)
		}
	}
	return lines
}
