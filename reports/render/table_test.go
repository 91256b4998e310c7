package render_test

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/reports/render"
)

func TestAWideTableHasAnotherFormInText(t *testing.T) {
	t.Parallel()
	wide := render.Table{Rows: [][]render.Cell{{{Text: "times", Heading: true}}, {{Text: "etcd", Heading: true}, {Text: "3 ms", Bar: 40}}}}
	d := render.Document{render.Wide{Block: wide, Narrow: render.Paragraph("short")}}
	if text := d.Text(render.Log()); text != "short\n" {
		t.Errorf("the text is %q", text)
	}
	for _, want := range []string{`<th colspan="100">times</th>`, "<th>etcd</th>", `<i style="width:40%"></i></td>`} {
		if !strings.Contains(string(d.HTML()), want) {
			t.Errorf("%s is missing in %s", want, d.HTML())
		}
	}
}
