package hunt

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// limitLines is the room for limits in the text of the command. It keeps the hunt's end on one screen.
const limitLines = 20

// Brief returns the text of the command, which counts the limits for which it has no room.
func (s Summary) Brief(screen render.Screen) render.Document {
	where := "The summary has all."
	if s.Folder == "" {
		where = "--html writes a page with all."
	}
	s.Limits = s.Limits.Within(limitLines, screen, where)
	return s.view().text(screen)
}

// Text returns the summary with all its limits.
func (s Summary) Text(screen render.Screen) string { return s.view().text(screen).Text(screen) }

// WriteText writes the summary with all its limits, for the log of a test.
func (s Summary) WriteText(w io.Writer) error {
	return s.view().text(render.Log()).WriteText(w, render.Log())
}

func (v view) text(screen render.Screen) render.Document {
	d := render.Document{v.verdict(), v.tables(), v.findings(), v.examples(), v.reach(), render.Gap{}}
	if len(v.All) > 0 && !screen.Piped { // the first line may have scrolled away
		d = append(d, v.verdict())
	}
	d = append(d, v.next())
	if v.Folder != "" {
		d = append(d, render.Path{Label: "summary", Text: filepath.Join(v.Folder, pageFile)})
	}
	return d
}

// WriteJUnit writes JUnit XML with a test case for the search, and one for each finding. It has a failure if the
// verdict is invalid, and otherwise an error if it is unknown.
func (s Summary) WriteJUnit(w io.Writer) error {
	const class = "faultline.hunt"
	v := s.view()
	v.full = true
	whole := render.TestCase{Name: "search", Class: class, Took: s.Took, Message: s.Headline(), Type: s.Verdict.String()}
	whole.Body, whole.Out = render.Document{render.List(s.Conclusion.Missing)}, render.Document{v.tables(), v.examples(), v.reach(), render.List(s.Reach())}
	switch {
	case s.Verdict == checker.Unknown:
		whole.Problem = render.Error
	case s.Verdict == checker.Invalid && !slices.ContainsFunc(v.All, shownFinding.Fails):
		whole.Problem = render.Failure
	}
	suite := render.TestSuite{Name: "hunt " + s.Subject, Took: s.Took, Cases: []render.TestCase{whole}}
	for _, f := range v.All {
		c := render.TestCase{Name: f.Workload + " " + f.Anomaly, Class: class, Out: render.Document{v.finding(f)}}
		if f.Fails() {
			c.Problem, c.Message, c.Type, c.Body, c.Out = render.Failure, f.Explain, checker.Invalid.String(), c.Out, nil
		}
		suite.Cases = append(suite.Cases, c)
	}
	return render.WriteJUnit(w, "faultline", suite)
}

func (v view) verdict() render.Verdict {
	return render.Verdict{Word: strings.ToUpper(v.Word()), Tone: render.Tone(v.Verdict.String()), Text: v.Headline() + "."}
}

// tables returns a row for each finding, and one for each situation of a client program.
func (v view) tables() render.Document {
	found := render.Table{Head: []string{"#", "what goes wrong", "needs", "class", "repeats"}, Class: "overview"}
	for _, f := range v.All {
		row := render.Cells(f.Number, f.What(), f.Requires(), f.Noun, f.Repeats())
		row[1].Link, row[3].Badge, row[3].Tone = "#finding-"+f.Number, true, f.tone()
		if f.Reference != "" {
			row[3].Notes = []render.Cell{{Text: f.Reference, Link: citation.Issue(f.Signature.Bug)}}
		}
		found.Rows = append(found.Rows, row)
	}
	var promise render.Paragraph
	if v.Program != nil {
		promise = render.Paragraph("The checked promise is " + v.Program.Promise + ".")
	}
	return render.Document{
		render.Section{Title: "findings", Body: render.Document{found}},
		render.Section{Title: "where the program is safe", Body: render.Document{promise, v.situations()}},
	}
}

func (v view) situations() render.Table {
	t := render.Table{Class: "overview"}
	tones := map[verdict.Answer]render.Tone{verdict.Safe: render.Good, verdict.Bug: render.Bad, verdict.Limitation: render.Unsure}
	given := map[string]bool{"": true} // a bug can show in several situations
	for _, row := range v.shownRows() {
		detail, fix := v.causesOf(row)
		cells := render.Cells(row.Name, string(row.Answer), cmp.Or(detail, row.Detail))
		cells[0].Whole, cells[1].Badge, cells[1].Tone = true, true, tones[row.Answer]
		if !given[fix] {
			given[fix], cells[2].Notes = true, []render.Cell{{Text: "Fix: " + fix, Tone: render.Soft}}
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}

// causesOf names the findings in a situation, and returns the fix of the worst one.
func (v view) causesOf(row verdict.RowAnswer) (causes, fix string) {
	var names []string
	for _, f := range v.All {
		if slices.Contains(row.Findings, f.Folder) {
			if names == nil {
				fix = f.shortFix()
			}
			names = append(names, fmt.Sprintf("%s (#%s)", f.Title(), f.Number))
		}
	}
	return strings.Join(names, ", "), fix
}

// examples describes the kept runs that are no findings.
func (v view) examples() (d render.Document) {
	for _, section := range v.sections() {
		for _, e := range section.Examples {
			d = append(d, render.Section{Title: e.Heading, Body: render.Document{render.Prose(e.Text), v.path("run", e.Folder, pageFile)}})
		}
	}
	return d
}

// reach says how much the hunt has tested, and what limits its verdict.
func (v view) reach() render.Document {
	var body render.Document
	for _, section := range v.sections() {
		body = append(body, render.Paragraph(section.Work))
	}
	return render.Document{v.coverage(), render.Section{Title: "what was tested, and what not", Body: append(body, v.Limits)}}
}

// next says what to do about the findings that fail the hunt, and after an interruption.
func (v view) next() (steps render.Document) {
	fails := func(class anomaly.Class) bool {
		return slices.ContainsFunc(v.All, func(f shownFinding) bool { return f.Fails() && f.Class == class })
	}
	add := func(text, flags string) { steps = append(steps, render.Advice{Text: text, Flags: flags}) }
	known := "--known " + shell.Join(filepath.Join(cmp.Or(v.Folder, "HUNT"), findings.KnownFile))
	switch {
	case fails(anomaly.Bug) && v.Client != "":
		add("Each bug has a command that repeats it. To check a fix, hunt again.", "")
	case fails(anomaly.Bug):
		add("Each bug comes with the draft of a report for the maintainers.", "")
		add("To fail only for other bugs, add", known)
	case fails(anomaly.Documented):
		add("A design limitation is no bug in your code: all code of this design fails in that situation.", "")
		add("To accept that, add", known)
		add("For CI, commit a copy of that file beside your code.", "")
	}
	if fails(anomaly.KnownBug) {
		if slices.ContainsFunc(v.All, func(f shownFinding) bool { return f.Fails() && f.Fixed != "" }) {
			add("An upgrade avoids the known bugs that have a fix.", "")
		}
		add("To fail only for bugs that are not known, add", "--ignore-known-bugs")
	}
	if v.Interrupted && v.Folder != "" {
		add("--resume continues the hunt.", "")
	}
	return steps
}
