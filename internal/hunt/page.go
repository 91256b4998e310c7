package hunt

import (
	"cmp"
	_ "embed"
	"html/template"
	"io"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt/crash"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/lone"
	"github.com/faultline-dev/faultline/reports/render"
)

//go:embed page.html.tmpl
var pageTemplate string

const pageFile = "index.html"

// WriteHTML writes a page that is to be stored in the folder dir.
func (s Summary) WriteHTML(w io.Writer, dir string) error {
	v := s.view()
	v.full, v.pageDir = true, cmp.Or(dir, ".")
	t, err := template.New("hunt").Funcs(template.FuncMap{"link": v.link}).Parse(pageTemplate + random.Page + crash.Page)
	if err != nil {
		return err
	}
	head := render.Document{v.verdict(), v.next()}
	if s.Verdict != checker.Invalid {
		head = render.Document{v.verdict(), render.List(s.Conclusion.Missing), v.next()}
	}
	return t.Execute(w, map[string]any{
		"S": s, "Head": head.HTML(), "Body": render.Document{v.tables(), v.findings(), v.examples(), v.reach()}.HTML(),
		"Style": template.CSS(reports.Style()), "Script": lone.Script(dir), "Source": lone.Source(), //nolint:gosec // our own file
	})
}
