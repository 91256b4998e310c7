package suites

import (
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
)

//go:embed assets/summary.html.tmpl
var summaryTemplate string

// runLink is the mark of one run on the page. Link is "" for a run without a folder.
type runLink struct {
	Link, Label string
	Class       render.Tone
	Title       string
}

// WriteHTML writes the summary as one HTML page that needs no other file. It begins with the grid or the comparison,
// goes on with the failures and all cases, and holds the reports of the runs.
func (m Summary) WriteHTML(w io.Writer) error {
	enclosed := reports.Enclose(m.enclosures())
	m.enclosed = map[reportKey]reports.Enclosed{}
	for _, e := range enclosed {
		m.enclosed[reportKey{e.Folder, e.Workload}] = e
	}
	section, err := reports.EnclosedSection(enclosed, m.pageDir)
	if err != nil {
		return err
	}
	t, err := template.New("suite").Funcs(m.pageFunctions()).Parse(summaryTemplate)
	if err != nil {
		return fmt.Errorf("the summary's template: %w", err)
	}
	style := template.CSS(reports.Style()) //nolint:gosec // our own file
	data := map[string]any{"M": m, "Style": style, "Reports": section}
	if !m.Suite.Compare {
		return t.Execute(w, data)
	}
	var cases strings.Builder
	if err := t.ExecuteTemplate(&cases, "after-comparison", data); err != nil {
		return err
	}
	c := m.comparison()
	c.Cases = template.HTML(cases.String()) //nolint:gosec // from a template
	return reports.WriteCompareHTML(w, c, reports.Baseline{})
}

func (m Summary) pageFunctions() template.FuncMap {
	return template.FuncMap{
		"class": State.Tone, "meaning": meaningOf, "notes": CaseSummary.notes, "setup": m.setupLines, "grid": m.gridPage,
		"page": m.pageOf, "runs": m.runLinks, "drawing": m.drawingOf, "telling": CaseSummary.tellingFolder,
		"situations": m.situations().HTML, "failures": m.failures(m.failed()).HTML, "limits": m.pageLimits().HTML,
		"promises":    m.promiseTable().document(false, m.pageOf).HTML,
		"cellPage":    func(c *Cell) string { return m.addressOf(c.report()) },
		"cellDrawing": func(c *Cell) string { return m.drawingIn(c.report()) },
	}
}

// pageLimits shows the limits that a terminal shows, and folds the others.
func (m Summary) pageLimits() render.Document {
	all := m.limits()
	leftOut, first := all.Within(textLimitLines, render.Screen{}, "").Split(render.LeftOut)
	if leftOut == nil {
		return render.Document{all}
	}
	return render.Document{first, render.Section{Title: "All " + phrase.Plural(len(all), "limit"), Body: render.Document{all}, Folded: true}}
}

func (m Summary) runLinks(c CaseSummary) (links []runLink) {
	const precision = 100 * time.Millisecond
	for _, o := range c.Runs {
		for _, t := range o.Tries {
			title := fmt.Sprintf("seed %d, %s, %s", o.Seed, t, t.Took.Round(precision))
			state := Undecided
			if t.Verdict == checker.Invalid {
				state = Unexpected
			}
			links = append(links, runLink{m.pageOf(t.Folder), marks()[state], state.Tone(), title})
		}
		title := fmt.Sprintf("%s: seed %d, %s, %s", c.labelOf(o), o.Seed, o.Results.Verdict, o.Took.Round(precision))
		links = append(links, runLink{m.pageOf(o.Folder), marks()[o.State], o.shown().Tone(), title})
	}
	return links
}
