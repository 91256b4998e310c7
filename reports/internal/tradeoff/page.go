package tradeoff

import (
	_ "embed" // the template and its style
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports/render"
)

//go:embed assets/picture.html.tmpl
var pictureTemplate string

//go:embed assets/picture.css
var style string

// Style returns the style sheet of the picture. It adds to that of the reports.
func Style() string { return style }

// maxDrawn is the maximum number of configurations in a picture.
const maxDrawn = 40

// member is a configuration with some words about it.
type member struct {
	chip
	Text string
}

// HTML returns the summary, the limits of its runs and the drawings as sections of a page. They need no script.
func (p *Picture) HTML(limits render.Document) (template.HTML, error) {
	drawn := *p
	drawn.configs = p.configs[:min(len(p.configs), maxDrawn)]
	t, err := template.New("picture").Funcs(template.FuncMap{
		"area": func(s string) template.CSS { return template.CSS(s) }, //nolint:gosec // numbers from place.Area
	}).Parse(pictureTemplate)
	if err != nil {
		return "", fmt.Errorf("the picture's template: %w", err)
	}
	var b strings.Builder
	err = t.Execute(&b, map[string]any{
		"Summary": drawn.Summary().page().HTML(), "Limits": limits.HTML(),
		"Lattice": drawn.lattice(), "Scatter": drawn.scatter(), "Lanes": drawn.lanes(),
		"ByClient": p.byClient, "Scope": "for each " + p.scope(), "Left": len(p.configs) - len(drawn.configs),
		"Differing": drawn.differing(),
	})
	return template.HTML(render.JoinUnits(b.String())), err //nolint:gosec // the template has escaped it
}

// page returns the summary with the links to its evidence. Each name has its colour in the drawings.
func (s Summary) page() render.Document {
	t := render.Table{Head: append([]string{"configuration"}, s.Header...), Class: "summary"}
	for _, r := range s.Rows {
		name := render.Cell{Text: r.Name, Link: r.Link, Heading: true, Tone: render.Tone(fmt.Sprint("c", r.Color))}
		t.Rows = append(t.Rows, append([]render.Cell{name}, r.Cells...))
	}
	return render.Document{t, Paragraphs(s.Notes)}
}

// differing returns the configurations whose strongest models by connection are not those by client.
func (p *Picture) differing() (all []member) {
	for _, c := range p.configs {
		if p.byClient && !slices.Equal(c.byConnection.Strongest, c.byClient.Strongest) {
			all = append(all, member{c.chip(p.witness(c).Section("ladder")), c.modelWords(c.byConnection)})
		}
	}
	return all
}
