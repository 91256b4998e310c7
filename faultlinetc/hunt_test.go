package faultlinetc

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/reports/render"
)

func TestAHuntIsRewordedBeforeItIsWrapped(t *testing.T) {
	const advice = `If it is only slow, raise --opt timeout; omit --nodes. Declare @faultline.recovery, or "recovery" in the other helpers.`
	const want = `If it is only slow, raise Options["timeout"]. Declare Operations.Recovery.`
	for _, block := range []render.Block{
		render.Paragraph(advice),
		render.Advice{Text: advice},
		render.Table{Rows: [][]render.Cell{{{Notes: render.Cells(advice)}}}},
	} {
		for width := 25; width < 60; width++ {
			text := render.Document{block}.Text(render.Screen{Width: width, Reword: inGoTerms})
			if got := strings.Join(strings.Fields(text), " "); got != want {
				t.Fatalf("%T in %d columns: %q", block, width, got)
			}
		}
	}
}
