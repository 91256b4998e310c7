package reports

import (
	"strings"

	measured "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// powerCutWords says which file system the live power cuts of a run with an anomaly need. Otherwise it returns "".
func powerCutWords(r rundir.Results) string {
	if len(r.Anomalies) == 0 {
		return ""
	}
	return measured.PowerCutSentence(r.PowerCutsNeed())
}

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
