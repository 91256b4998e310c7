package reports

import (
	"strings"

	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// crashSection says on which data folders the nodes were started. c may be nil.
func crashSection(c *rundir.CrashState) render.Section {
	if c == nil {
		return render.Section{}
	}
	body := render.Document{render.Paragraph(strings.Join(c.Story, " ")), render.Code(c.Operations)}
	for _, f := range c.Folders {
		body = append(body, render.Paragraph(f.Archive+" has "+f.Path+" of "+f.Node+"."))
	}
	return render.Section{Title: "crash state", Body: body}
}
