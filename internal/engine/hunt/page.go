package hunt

import (
	_ "embed"
	"html/template"
	"io"
	"path/filepath"

	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/sequence"
	"github.com/faultline-dev/faultline/reports"
)

//go:embed page.html.tmpl
var pageTemplate string

const pageFile = "index.html"

// WriteHTML writes a page that is to be stored in the folder dir.
func (s Summary) WriteHTML(w io.Writer, dir string) error {
	link := func(folder, file string) string {
		return "./" + filepath.ToSlash(search.Relative(dir, filepath.Join(folder, file)))
	}
	t, err := template.New("hunt").Funcs(template.FuncMap{"link": link, "diagram": sequence.HTML}).Parse(pageTemplate)
	if err != nil {
		return err
	}
	return t.Execute(w, map[string]any{"S": s.view(), "Style": template.CSS(reports.Style())}) //nolint:gosec // our own file
}
