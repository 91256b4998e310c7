package suites

import (
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"time"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/lone"
	"github.com/faultline-dev/faultline/reports/rundir"
)

//go:embed assets/summary.html.tmpl
var summaryTemplate string

// runLink is the mark of one run on the page. Link is "" for a run without a folder.
type runLink struct{ Link, Label, Class, Title string }

// WriteHTML writes the summary as a self-contained HTML page: the warnings, the failures, and then all cases with
// links to their runs.
func (m Summary) WriteHTML(w io.Writer) error {
	functions := template.FuncMap{
		"class": classOf, "page": m.pageOf, "runs": m.runLinks, "notes": CaseSummary.notes, "warnings": CaseSummary.warnings,
		"drawing": m.drawingOf, "setup": m.setupLines, "promises": m.promiseTable,
		"situations": m.situationTable, "story": m.storyOf,
	}
	t, err := template.New("suite").Funcs(functions).Parse(summaryTemplate)
	if err != nil {
		return fmt.Errorf("the summary's template: %w", err)
	}
	style := template.CSS(reports.Style()) //nolint:gosec // our own file
	return t.Execute(w, map[string]any{
		"M": m, "Failed": m.failed(), "Warnings": m.warnings(), "Style": style,
		"Script": lone.Script(m.pagesDir), "Source": lone.Source(),
	})
}

// classOf returns the CSS class that gives a state its colour.
func classOf(s State) string {
	return map[State]string{Expected: "valid", ExpectedFailure: "unknown", Documented: "unknown", Known: "unknown", Unexpected: "invalid", Undecided: "unknown"}[s]
}

// pageOf returns the address of a run's report, or "" for a run without a folder.
func (m Summary) pageOf(folder string) string {
	if folder == "" {
		return ""
	}
	if m.Link != nil {
		folder = m.Link(folder)
	}
	return folder + "/" + rundir.IndexFile
}

// storyOf returns the address of a workload's row in the report of a run, or of the whole report.
func (m Summary) storyOf(folder, workload string) string {
	if workload == "" {
		return m.pageOf(folder)
	}
	return m.pageOf(folder) + "#workload-" + workload
}

func (m Summary) runLinks(c CaseSummary) (links []runLink) {
	const precision = 100 * time.Millisecond
	for _, o := range c.Runs {
		for _, t := range o.Tries {
			title := fmt.Sprintf("seed %d, %s, %s", o.Seed, t, t.Took.Round(precision))
			links = append(links, runLink{m.pageOf(t.Folder), marks()[Undecided], classOf(Undecided), title})
		}
		title := fmt.Sprintf("%s: seed %d, %s, %s", c.labelOf(o), o.Seed, o.Results.Verdict, o.Took.Round(precision))
		links = append(links, runLink{m.pageOf(o.Folder), marks()[o.State], classOf(o.State), title})
	}
	return links
}
