package render_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/reports/render"
)

func TestATallyStaysSmallAndCountsAll(t *testing.T) {
	var halves [2]render.Tally
	for run := range 200 {
		halves[run%2] = halves[run%2].With(render.TallyOf(render.Statements{
			{Kind: render.Overload, Rank: render.Limit, Text: fmt.Sprintf("The load was %d.", run)},
			{Kind: render.Warning, Rank: render.Limit, Text: "No fault hit n2.", Of: []string{"lock"}},
			{Kind: render.Untested, Rank: render.Limit, Text: "no snapshot was sent."},
			{Kind: render.Work, Rank: render.Useful, Text: "7 operations."},
		}))
	}
	got := render.Document{halves[0].With(halves[1]).Statements().Grouped()}.Text(render.Screen{})
	const want = `The load was 0. [1 run]
The load was 2. [1 run]
The load was 4. [1 run]
The runs had 197 more limits of this kind (overload), whose texts were not kept.
Warning: No fault hit n2. [200 runs (lock)]
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestProseShowsCommandsAsCode(t *testing.T) {
	page := string(render.Document{render.Prose("Send `get <b>` now."), render.Prose("It read `<i>.")}.HTML())
	if !strings.Contains(page, "Send <code>get &lt;b&gt;</code> now.") || !strings.Contains(page, "It read `&lt;i&gt;.") {
		t.Error(page)
	}
}

func TestHangingTextStaysBesideItsHead(t *testing.T) {
	d := render.Document{render.Hanging{Head: "  run  ", Paragraph: "starts a cluster and checks it"}}
	if got := d.Text(render.Screen{Width: 25}); got != "  run  starts a cluster\n       and checks it\n" {
		t.Errorf("got %q", got)
	}
}
