package suites

import (
	"fmt"
	"io"
	"strings"

	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
)

// maxAnnotations is how many annotations of each level GitHub shows for a step. It drops the others.
const maxAnnotations = 10

type annotation struct {
	level, title string
	body         render.Document
}

// WriteAnnotations writes the unexpected outcomes of suites as CI annotations: at most 10 errors, 10
// warnings and 10 notices. If there are more, the last one lists the rest.
func WriteAnnotations(w io.Writer, sums ...Summary) error {
	var all []annotation
	for _, m := range sums {
		all = append(all, m.annotations()...)
	}
	titles := map[string][]string{}
	for _, a := range all {
		titles[a.level] = append(titles[a.level], strings.TrimPrefix(a.title, "faultline "))
	}
	var b strings.Builder
	seen := map[string]int{}
	for _, a := range all {
		seen[a.level]++
		switch n := seen[a.level]; {
		case n > maxAnnotations:
			continue
		case n == maxAnnotations && len(titles[a.level]) > n:
			rest := titles[a.level][n-1:]
			a.title, a.body = fmt.Sprintf("faultline: %d more %ss", len(rest), a.level), render.Document{render.Code(rest)}
		}
		b.WriteString(render.Annotation(a.level, a.title, a.body))
	}
	_, err := io.WriteString(plain.Raw(w), b.String())
	return err
}

func (m Summary) annotations() (all []annotation) {
	for _, c := range m.Cases {
		level := map[State]string{Unexpected: "error", Untested: "error", Skipped: "warning", Undecided: "warning", Known: "warning"}[c.State]
		if level != "" {
			sentence, rest := c.problem()
			all = append(all, annotation{level, "faultline " + m.Suite.Name + ": " + c.Name, render.Document{render.Paragraph(sentence), rest}})
		}
	}
	result := render.Document{render.Paragraph(m.State().Label() + " " + m.Sentence()), m.shortLimits()}
	return append(all, annotation{"notice", "faultline " + m.Suite.Name, result})
}
