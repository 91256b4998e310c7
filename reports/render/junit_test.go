package render_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/junittest"
	"github.com/faultline-dev/faultline/reports/render"
)

func TestJUnitKeepsToTheRules(t *testing.T) {
	t.Parallel()
	s := render.TestSuite{Name: "s", Took: 1500, Properties: [][2]string{{"a", "<b>"}}, Cases: []render.TestCase{
		{Name: "passes"},
		{Name: "fails", Problem: render.Failure, Message: "m", Type: "t", Body: render.Document{render.Paragraph("]]> &")}, Out: render.Document{render.Paragraph("out")}},
		{Name: "breaks", Problem: render.Error},
	}}
	var b bytes.Buffer
	if err := render.WriteJUnit(&b, "", s, render.TestSuite{Name: "empty"}); err != nil {
		t.Fatal(err)
	}
	if err := junittest.Check(b.Bytes()); err != nil {
		t.Errorf("%v in\n%s", err, &b)
	}
	for was, is := range map[string]string{
		`tests="3"`: `tests="4"`, `failures="1"`: `failures="one"`, `<testcase name="passes"`: `<testcase title="passes"`,
		`<property name="a" value`: `<property value`, "<system-out>out&#xA;</system-out>": "<output>out</output>", "</testsuites>": "</testsuites><x/>",
		`<error message="" type=""></error>`: "", `time="0.000"`: `time="0 s"`,
	} {
		bad := strings.Replace(b.String(), was, is, 1)
		if bad == b.String() {
			t.Errorf("there is no %s in\n%s", was, &b)
		}
		if junittest.Check([]byte(bad)) == nil {
			t.Errorf("with %s instead of %s it passes", is, was)
		}
	}
}
