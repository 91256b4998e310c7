package shards

import (
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

//go:embed assets/merged.html.tmpl
var pageTemplate string

// maxGroups is the maximum number of groups that are shown for a case.
const maxGroups = 50

// String returns the number of runs, their anomalies and the workload: "12 × stale-read (register)".
func (g Group) String() string {
	name := strings.Join(g.Anomalies, " + ")
	if name == "" {
		name = "error: " + g.Soonest[0].Problem
	}
	if g.Workload != "" {
		name += " (" + g.Workload + ")"
	}
	return checker.Short(fmt.Sprintf("%d × %s", g.Count, name))
}

// Seeds lists the seeds of the runs that failed fastest: "seed 17 after 0.8s, seed 42 after 1.1s,
// and 10 more".
func (g Group) Seeds() string {
	var seeds []string
	for _, r := range g.Soonest {
		seeds = append(seeds, fmt.Sprintf("seed %d after %v", r.Seed, r.After.Round(10*time.Millisecond)))
	}
	text := strings.Join(seeds, ", ")
	if more := g.Count - len(g.Soonest); more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}
	return text
}

// Command returns the command that repeats the first run of a group.
func (c Case) Command(g Group) string {
	t := c.Test
	t.Seed = g.Soonest[0].Seed
	command := t.Command("faultline")
	if len(command) > 4000 { // it is printed for each group
		return checker.Short(command)
	}
	return command
}

// Title returns the name of the case with its suite.
func (c Case) Title() string {
	title := c.Suite + ": " + c.Name
	if c.Canary {
		title = "canary: " + c.Name
	}
	return checker.Short(title)
}

func (c Case) shownState() suites.State {
	if c.State == suites.Expected && c.isInvalid {
		return suites.ExpectedFailure
	}
	return c.State
}

// Shown returns the groups that reports show.
func (c Case) Shown() []Group { return c.Groups[:min(len(c.Groups), maxGroups)] }

// States returns the states of all cases.
func (s Summary) States() []suites.State {
	var all []suites.State
	for _, c := range s.Cases {
		all = append(all, c.State)
	}
	return all
}

// State returns the worst state of all cases.
func (s Summary) State() suites.State { return suites.Conclude("", s.States()...).State }

// Sentence returns the result in one sentence.
func (s Summary) Sentence() string {
	failed, count := 0, map[suites.State]int{}
	var bugs []string
	for _, c := range s.Cases {
		bugs = append(bugs, c.knownBugs...)
		if count[c.shownState()]++; c.State == suites.Expected {
			continue
		}
		for _, g := range c.Groups {
			failed += g.Count
		}
	}
	text := fmt.Sprintf("%s from %s: %d failed; %d of %d cases passed",
		phrase.Plural(s.Runs, "run"), phrase.Plural(s.Results, "shard"), failed, count[suites.Expected], len(s.Cases))
	if n := count[suites.ExpectedFailure]; n > 0 {
		text += fmt.Sprintf(", %d %s", n, verdict.AsExpected)
	}
	if n := count[suites.Documented]; n > 0 {
		text += fmt.Sprintf(", %d %s", n, verdict.AsDocumented)
	}
	return strings.TrimSpace(text + ". " + suites.KnownBugsSentence(bugs))
}

// limitLines is the room for limits in the text. The result must stay on the last screen.
const limitLines = 12

func (s Summary) verdict() render.Verdict {
	return render.Verdict{Word: s.State().Label(), Tone: s.State().Tone(), Text: s.Sentence()}
}

// cases returns a row for each case, and below them the runs that have failed.
func (s Summary) cases() render.Document {
	table := render.Table{Head: []string{"result", "case"}, Unbroken: true}
	var failures render.Document
	for _, c := range s.Cases {
		state := c.shownState()
		name := render.Cell{Text: c.Title(), Notes: render.Cells(c.notes()...)}
		table.Rows = append(table.Rows, []render.Cell{state.Badge(), name})
		failures = append(failures, render.Section{Word: state.Label(), Tone: state.Tone(), Title: c.Title(), Body: c.groups()})
	}
	return render.Document{table, failures}
}

// notes says why a case has its state, and which seeds it has.
func (c Case) notes() (all []string) {
	for _, why := range c.Why {
		all = append(all, checker.Short(why))
	}
	if c.Seeds != "" {
		all = append(all, phrase.Plural(c.Runs, "run")+", seeds "+c.Seeds)
	}
	return all
}

// groups describes the runs of a case that have failed.
func (c Case) groups() (d render.Document) {
	for _, g := range c.Shown() {
		d = append(d, render.Paragraph(g.String()+": "+g.Seeds()))
		if c.State != suites.Expected {
			d = append(d, render.Command{Label: "repeat", Text: c.Command(g)})
		}
		if g.Shrunk != "" {
			d = append(d, render.Code{"smaller run: " + g.Shrunk})
		}
	}
	if more := len(c.Groups) - maxGroups; more > 0 {
		d = append(d, render.Paragraph(fmt.Sprintf("and %d more combinations of anomalies", more)))
	}
	return d
}

// limits returns those of all cases.
func (s Summary) limits() (all render.Statements) {
	for _, c := range s.Cases {
		all = append(all, c.Limits...)
	}
	return all.Grouped()
}

// Text returns the summary for a terminal or a log.
func (s Summary) Text(screen render.Screen) render.Document {
	limits := s.limits().Within(limitLines, screen, "--html writes a page with all.")
	return render.Document{s.cases(), render.Gap{}, limits, render.Gap{}, s.verdict()}
}

// WriteJUnit writes the summary as JUnit XML, with a test case for each Case.
func (s Summary) WriteJUnit(w io.Writer) error {
	var all []render.TestSuite
	index := map[string]int{}
	for _, c := range s.Cases {
		i, ok := index[c.Suite]
		if !ok {
			i = len(all)
			index[c.Suite], all = i, append(all, render.TestSuite{Name: c.Suite})
		}
		all[i].Cases, all[i].Took = append(all[i].Cases, c.junit()), all[i].Took+c.Took
	}
	return render.WriteJUnit(w, "faultline", all...)
}

func (c Case) junit() render.TestCase {
	x := render.TestCase{Name: checker.Short(c.Name), Class: "faultline." + c.Suite, Took: c.Took, Problem: c.State.Problem(), Type: string(c.State)}
	if c.Canary {
		x.Name = c.Title()
	}
	x.Body, x.Out = render.Document{render.List(c.notes()), c.groups()}, render.Document{c.Limits}
	if len(c.Why) > 0 {
		x.Message = checker.Short(c.Why[0])
	} else if len(c.Groups) > 0 {
		x.Message = c.Groups[0].String() + ": " + c.Groups[0].Seeds()
	}
	if x.Problem == render.Skipped {
		x.Message = c.State.Label() + ": " + x.Message
	}
	if x.Problem == "" { // only a problem has a body
		x.Out = append(x.Body, x.Out)
	}
	return x
}

// WriteHTML writes the summary as an HTML page that needs no other files.
func (s Summary) WriteHTML(w io.Writer) error {
	t, err := template.New("merged").Parse(pageTemplate)
	if err != nil {
		return fmt.Errorf("shards: the page's template: %w", err)
	}
	limits := render.Section{Title: "limits of this result", Body: render.Document{s.limits()}}
	return t.Execute(w, map[string]any{
		"S": s, "Head": render.Document{s.verdict()}.HTML(), "Body": render.Document{s.cases(), limits}.HTML(),
		"Operations": phrase.Plural(s.Operations, "operation"), "Style": template.CSS(reports.Style()), //nolint:gosec // our own file
	})
}
