package render_test

import (
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/reports/render"
)

const hostile = "<script>x</script> *a* | @b \x1b[31m ##[error]\n::error::c"

// everyBlock has a text in each place that takes one.
func everyBlock(text string) render.Document {
	cell := render.Cell{Text: text, Link: "javascript:x", Notes: render.Cells(text)}
	statement := render.Statement{Kind: render.Warning, Text: text, Next: text, Of: []string{text}}
	statement.Evidence = []render.Source{{Name: text, Address: "javascript:x"}}
	return render.Document{
		render.Verdict{Word: text, Text: text, Details: text},
		render.Section{Word: text, Title: text, Body: render.Document{render.Paragraph(text), render.List{text}}},
		render.Story{{Time: text, Text: text, Wrong: true}},
		render.Table{Head: []string{text, text}, Rows: [][]render.Cell{{cell, {Text: text, Badge: true}}}},
		render.Path{Label: text, Text: text, Link: "javascript:x"},
		render.Statements{statement},
	}
}

func markdown(t *testing.T, d render.Document) string {
	t.Helper()
	var b strings.Builder
	if err := d.WriteMarkdown(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTextStaysText(t *testing.T) {
	t.Parallel()
	d := everyBlock(hostile)
	for output, c := range map[string]struct {
		text      string
		forbidden []string
	}{
		"terminal": {d.Text(render.Log()), []string{"\x1b", "##[", "\n::"}},
		"Markdown": {markdown(t, d), []string{"\x1b", "<script", " *a*", "* | @", "@b", "javascript:"}},
		"page":     {string(d.HTML()), []string{"\x1b", "<script", "javascript:"}},
	} {
		for _, part := range c.forbidden {
			if strings.Contains(c.text, part) {
				t.Errorf("the %s has %q:\n%s", output, part, c.text)
			}
		}
	}
}

func TestLineBreakOfAnErrorBecomesASpace(t *testing.T) {
	t.Parallel()
	if got := (render.Document{render.Paragraph("n1 failed:\n  no space\n")}).Text(render.Screen{}); got != "n1 failed: no space\n" {
		t.Errorf("got %q", got)
	}
}

func TestEmptyBlocksWriteNothing(t *testing.T) {
	t.Parallel()
	d := render.Document{
		render.Paragraph(""),
		render.Gap{},
		render.List{},
		render.Code{},
		render.Command{Label: "a"},
		render.Path{Label: "a"},
		render.Section{Title: "a"},
		render.Story{},
		render.Table{Head: []string{"a"}},
		render.Statements{},
	}
	if got := d.Text(render.Log()) + strings.TrimSpace(markdown(t, d)) + string(d.HTML()); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestCodeCannotEndItsFence(t *testing.T) {
	t.Parallel()
	many := strings.Repeat("`", 1<<20) // a quadratic search would not end
	for command, want := range map[string]string{
		"a":           "```sh\na\n```",
		"a `b` ``c``": "```sh\na `b` ``c``\n```",
		"```\nb ````": "`````sh\n```\ufffdb ````\n`````",
		many:          many + "`sh\n" + many + "\n`" + many,
	} {
		if got := markdown(t, render.Document{render.Command{Text: command}}); got != want+"\n\n" {
			t.Errorf("got %.80q, want %.80q", got, want)
		}
	}
}

func TestTableFitsAndKeepsItsText(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		table, letters := render.Table{}, 0
		for range 1 + random.IntN(3) {
			var texts []string
			for range 3 {
				texts = append(texts, strings.Repeat(strings.Repeat("x", 1+random.IntN(40))+" ", random.IntN(4)))
			}
			table.Rows = append(table.Rows, render.Cells(texts...))
			letters += strings.Count(strings.Join(texts, ""), "x")
		}
		screen := render.Screen{Width: 30 + random.IntN(70)}
		lines := render.Document{table}.Lines(screen)
		for _, line := range lines {
			if utf8.RuneCountInString(line) >= screen.Width {
				t.Fatalf("too wide for %d columns: %q", screen.Width, line)
			}
		}
		if got := strings.Count(strings.Join(lines, ""), "x"); got != letters {
			t.Fatalf("%d of %d letters:\n%s", got, letters, strings.Join(lines, "\n"))
		}
	}
}

func TestLimitsStayOrAreCounted(t *testing.T) {
	t.Parallel()
	all := render.Statements{{Kind: render.Work, Rank: render.Important, Text: "work"}}
	for i := range 9 {
		all = append(all, render.Statement{Kind: render.Warning, Rank: render.Limit, Text: fmt.Sprint("limit ", i)})
	}
	for room := range 12 {
		text := render.Document{all.Within(room, render.Log(), "See the page.")}.Text(render.Log())
		left := 9 - strings.Count(text, "Warning: limit")
		if isCounted := strings.Contains(text, fmt.Sprintf("(warning: %d). See the page.", left)); isCounted != (left > 0) {
			t.Errorf("with %d lines, %d limits are left out:\n%s", room, left, text)
		}
		if strings.Count(text, "\n") > max(1, room) || strings.Contains(text, "work") != (room > 9) {
			t.Errorf("with %d lines:\n%s", room, text)
		}
	}
}

func TestGroupedStatementNamesItsCases(t *testing.T) {
	t.Parallel()
	one := render.Statements{{Kind: render.Untested, Text: "no snapshot."}, {Kind: render.Warning, Text: "slow."}}
	all := append(append(one.About("a"), one[:1].About("b")...), one.About("a")...)
	want := "Warning: slow. [a]\nNot exercised: no snapshot. [a; b]\n"
	if got := (render.Document{all.Grouped()}).Text(render.Log()); got != want {
		t.Errorf("got %q", got)
	}
}

func TestJUnitCountsItsCases(t *testing.T) {
	t.Parallel()
	suite := render.TestSuite{Name: hostile, Properties: [][2]string{{"a", hostile}}, Out: everyBlock(hostile)}
	for _, problem := range []render.Problem{"", render.Failure, render.Error, render.Error, render.Skipped} {
		suite.Cases = append(suite.Cases, render.TestCase{Name: hostile, Problem: problem, Message: hostile, Body: everyBlock(hostile)})
	}
	var b strings.Builder
	if err := render.WriteJUnit(&b, "", suite); err != nil {
		t.Fatal(err)
	}
	var read struct {
		Errors     []string `xml:"testsuite>testcase>error"`
		Properties []string `xml:"testsuite>properties>property"`
	}
	err := xml.Unmarshal([]byte(b.String()), &read)
	if err != nil || len(read.Errors) != 2 || len(read.Properties) != 1 || !strings.Contains(b.String(), `tests="5" failures="1" errors="2" skipped="1"`) {
		t.Errorf("%v:\n%s", err, b.String())
	}
}

func TestMarkdownMakesNoListOrFormula(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"costs $5 or $6": `costs \$5 or \$6`,
		"1. first":       `1\. first`,
		" 12) twelfth":   ` 12\) twelfth`,
		"1.":             `1\.`,
		"- minus":        `\- minus`,
		"+ plus":         `\+ plus`,
		"1.5 s":          "1.5 s",
		"-3":             "-3",
		"step 1. and 2.": "step 1. and 2.",
	} {
		if got := markdown(t, render.Document{render.Paragraph(text)}); got != want+"\n\n" {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestWholeCellStaysInOneLine(t *testing.T) {
	t.Parallel()
	const name = "the servers restart and lose data"
	row := []render.Cell{{Text: name, Whole: true}, {Text: strings.Repeat("word ", 40)}}
	if got := (render.Document{render.Table{Rows: [][]render.Cell{row}}}).Text(render.Screen{Width: 60}); !strings.HasPrefix(got, name+"  word") {
		t.Errorf("got\n%s", got)
	}
}
