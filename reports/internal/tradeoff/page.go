package tradeoff

import (
	_ "embed" // the template and its style
	"fmt"
	"html/template"
	"regexp"
	"slices"
	"strings"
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

// HTML returns the summary and the drawings as sections of a page. They need no script.
func (p *Picture) HTML() (template.HTML, error) {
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
		"Summary": drawn.Summary(), "Lattice": drawn.lattice(), "Scatter": drawn.scatter(), "Lanes": drawn.lanes(),
		"ByClient": p.byClient, "Scope": "for each " + p.scope(), "Left": len(p.configs) - len(drawn.configs),
		"Differing": drawn.differing(),
	})
	joined := regexp.MustCompile(`(\d) (s|ms|%)([ ,<])`).ReplaceAllString(b.String(), "$1\u00a0$2$3") // no line ends before a unit
	return template.HTML(joined), err                                                                 //nolint:gosec // the template has escaped it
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
