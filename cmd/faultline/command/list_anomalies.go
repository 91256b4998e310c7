package command

import (
	"fmt"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/anomaly/guide"
	"github.com/faultline-dev/faultline/reports/render"
)

func anomalyEntries() []entry {
	var es []entry
	guides := guide.All()
	for _, name := range anomaly.Names() {
		es = append(es, entry{Name: name, Doc: anomaly.Of(name).Promise, Guide: guides[name]})
	}
	return es
}

// guideOf returns the example, the usual causes and the next step of an anomaly.
func guideOf(g *guide.Entry) render.Document {
	d := render.Document{render.Gap{}, render.Paragraph("Example. " + guide.HowToRead)}
	for i, step := range g.Example {
		d = append(d, hanging(fmt.Sprintf("  %d. ", i+1), step))
	}
	for _, part := range [][2]string{{"What is wrong", g.Why}, {"Usual causes", g.Causes}, {"Next step", g.Next}} {
		d = append(d, render.Section{Title: part[0], Body: render.Document{render.Paragraph(part[1])}})
	}
	return d
}
