package shards

import (
	"bytes"
	"cmp"
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/junit"
	"github.com/faultline-dev/faultline/reports/plain"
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
		name = "not tested: " + g.Soonest[0].Problem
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

// Label returns the word that people see for the result of the case.
func (c Case) Label() string { return c.shownState().Label() }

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
		reports.Plural(s.Runs, "run"), reports.Plural(s.Results, "shard"), failed, count[suites.Expected], len(s.Cases))
	if n := count[suites.ExpectedFailure]; n > 0 {
		text += fmt.Sprintf(", %d %s", n, verdict.AsExpected)
	}
	if n := count[suites.Documented]; n > 0 {
		text += fmt.Sprintf(", %d %s", n, verdict.AsDocumented)
	}
	return strings.TrimSpace(text + ". " + suites.KnownBugsSentence(bugs))
}

// WriteText writes the summary for the terminal.
func (s Summary) WriteText(w io.Writer) error {
	var b bytes.Buffer
	line := func(text string) { fmt.Fprintf(&b, "            %s\n", plain.Clean(text)) }
	for _, c := range s.Cases {
		fmt.Fprintf(&b, "%-10s  %s\n", c.Label(), plain.Clean(c.Title()))
		if c.Seeds != "" {
			line(fmt.Sprintf("%s, seeds %s", reports.Plural(c.Runs, "run"), c.Seeds))
		}
		for _, why := range c.Why {
			line(checker.Short(why))
		}
		for _, g := range c.Shown() {
			line(g.String() + ": " + g.Seeds())
			if c.State != suites.Expected {
				line("  " + c.Command(g))
			}
			if g.Shrunk != "" {
				line("  smaller run: " + g.Shrunk)
			}
		}
		if more := len(c.Groups) - maxGroups; more > 0 {
			line(fmt.Sprintf("and %d more combinations of anomalies", more))
		}
	}
	fmt.Fprintln(&b, plain.Clean(s.Sentence()))
	_, err := w.Write(b.Bytes())
	return err
}

// WriteJUnit writes the summary as JUnit XML, with a test case for each Case.
func (s Summary) WriteJUnit(w io.Writer) error {
	var all []junit.Suite
	index := map[string]int{}
	for _, c := range s.Cases {
		i, ok := index[c.Suite]
		if !ok {
			i = len(all)
			index[c.Suite], all = i, append(all, junit.Suite{Name: plain.Clean(c.Suite)})
		}
		all[i].Add(c.junit())
	}
	return junit.Write(w, "faultline", all)
}

func (c Case) junit() junit.Case {
	name := c.Name
	if c.Canary {
		name = "canary: " + name
	}
	x := junit.Case{Name: plain.Clean(checker.Short(name)), Class: "faultline." + plain.Clean(c.Suite), Time: junit.Seconds(c.Took)}
	var text strings.Builder
	for _, why := range c.Why {
		fmt.Fprintln(&text, plain.Clean(checker.Short(why)))
	}
	for _, g := range c.Shown() {
		fmt.Fprintf(&text, "%s: %s\n%s\n", plain.Clean(g.String()), g.Seeds(), plain.Clean(c.Command(g)))
	}
	first, _, _ := strings.Cut(text.String(), "\n")
	problem := &junit.Problem{Message: first, Type: string(c.State), Text: text.String()}
	switch c.State {
	case suites.Documented, suites.Known:
		problem.Message = c.State.Label() + ": " + first
		x.Skipped = problem
	case suites.Unexpected:
		x.Failure = problem
	case suites.Undecided, suites.Untested, suites.Skipped:
		x.Error = problem
	case suites.Expected, suites.ExpectedFailure, suites.Waiting, suites.Running:
		x.Out = text.String()
	}
	return x
}

// WriteHTML writes the summary as an HTML page that needs no other files.
func (s Summary) WriteHTML(w io.Writer) error {
	t, err := template.New("merged").Parse(pageTemplate)
	if err != nil {
		return fmt.Errorf("shards: the page's template: %w", err)
	}
	class := map[suites.State]string{suites.Expected: "valid", suites.Unexpected: "invalid"}
	return t.Execute(w, map[string]any{
		"S": s, "Operations": reports.Plural(s.Operations, "operation"), "Style": template.CSS(reports.Style()), //nolint:gosec // our own file
		"Class": func(state suites.State) string { return cmp.Or(class[state], "unknown") },
	})
}
