package reports

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/rundir"
)

// TextOptions are the options of Text.
type TextOptions struct {
	// Color enables colours. Set it only for a terminal that supports them, and not if the
	// environment variable NO_COLOR is set.
	Color bool
	// Width is the number of columns; 0 means unlimited.
	Width int
	// Anomalies is the maximum number of anomalies described in full; 0 means 3.
	Anomalies int
	// Folder is the path of the run to print; "" for none.
	Folder string
	// Brief shortens the text of a valid run to a few lines, and adds the path of the HTML report.
	Brief bool
}

const (
	textAnomalies = 3
	textFaults    = 12
	textWidth     = 95 // maximum line width of sentences
)

type texter struct {
	bytes.Buffer
	o TextOptions
}

// Text writes the report of a run for the terminal. If h is nil, the report does not show the
// operations that prove an anomaly.
func Text(w io.Writer, r rundir.Results, h *history.History, o TextOptions) error {
	if o.Anomalies == 0 {
		o.Anomalies = textAnomalies
	}
	t := &texter{o: o}
	if o.Brief && r.Verdict == checker.Valid && r.Error == "" {
		t.brief(r, h)
	} else {
		t.full(r, h)
	}
	if o.Brief && o.Folder != "" {
		t.printf("report:    %s\n", plain.Clean(filepath.Join(o.Folder, rundir.IndexFile)))
	}
	if o.Color {
		w = plain.Raw(w)
	}
	_, err := io.WriteString(w, plain.NoCommands(t.String()))
	return err
}

func (t *texter) full(r rundir.Results, h *history.History) {
	t.verdict(r, h)
	t.story(r, h)
	t.requests(r)
	t.crashState(r.CrashState)
	t.anomalies(r, h)
	t.faults(r)
	t.paths(r)
	t.checks(r)
	t.ladder(r)
	t.end(r)
}

// ANSI style codes for paint.
const (
	bold   = "1"
	dim    = "2"
	red    = "1;31"
	green  = "1;32"
	yellow = "1;33"
)

func (t *texter) paint(code, s string) string {
	if !t.o.Color || code == "" {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func (t *texter) printf(format string, args ...any) { fmt.Fprintf(t, format, args...) }

// headline writes the verdict and its sentence.
func (t *texter) headline(r rundir.Results) {
	color := map[checker.Verdict]string{checker.Valid: green, checker.Invalid: red, checker.Unknown: yellow}[r.Verdict]
	word := strings.ToUpper(r.Verdict.String())
	if r.Error != "" {
		word = "NOT TESTED"
	}
	sentence := plain.Clean(Sentence(r))
	if t.o.Width > 0 {
		first := utf8.RuneCountInString(word) + 2 // the first line is shorter, since it begins with the verdict
		lines := phrase.Wrap(strings.Repeat("_", first-1)+" "+sentence, t.o.Width-1)
		lines[0] = strings.TrimPrefix(lines[0], strings.Repeat("_", first-1)+" ")
		sentence = strings.Join(lines, "\n")
	}
	t.printf("%s  %s\n", t.paint(color, word), sentence)
}

func (t *texter) verdict(r rundir.Results, h *history.History) {
	t.headline(r)
	for _, line := range headLines(r) {
		t.paragraph("", "", line)
	}
	if settings := settingWords(r); settings != "" {
		t.paragraph("", dim, "Settings: "+settings+".")
	}
	if r.Ops.Total > 0 {
		t.line("", dim, operationCounts(r))
	}
	if never := notExercised(r); never != "" {
		t.paragraph("", "", "Not exercised: "+never)
	}
	if r.Bug != "" {
		t.paragraph("", "", "Planted bug "+bugWords(r))
	}
	for _, w := range r.Warnings {
		t.line("  ", "", "warning: "+w)
	}
	stuck := r.Totals[locks.StuckLock].Count > 0 // then no longer run would add successes
	if r.Verdict != checker.Valid && r.Error == "" && !stuck {
		for _, m := range r.Power.Missing {
			t.line("  ", "", "missing: "+m)
		}
	}
	if r.Verdict != checker.Invalid || r.Error != "" {
		t.reading(r, h)
	}
}

// reading writes the explanations of the verdict as paragraphs.
func (t *texter) reading(r rundir.Results, h *history.History) {
	facts := reading(r, h)
	if len(facts) > 0 {
		t.printf("\n")
	}
	for _, f := range facts {
		for i, line := range phrase.Wrap(plain.Clean(f.Name+": "+f.Value), t.columns()-3) {
			if name := f.Name + ":"; i == 0 && strings.HasPrefix(line, name) {
				line = t.paint(bold, name) + strings.TrimPrefix(line, name)
			}
			t.printf("   %s\n", line)
		}
	}
}

// maxEdges is the maximum number of dependencies that are printed for an anomaly.
const maxEdges = 20

func (t *texter) anomalies(r rundir.Results, h *history.History) {
	explained := false // whether the text has explained the numbers of processes
	for i, a := range r.Anomalies {
		if i >= t.o.Anomalies {
			t.printf("\n%s\n", t.paint(dim, "and "+moreText(len(r.Anomalies)-i)+" in "+rundir.ResultsFile))
			return
		}
		t.printf("\n%d. %s\n", i+1, t.paint(red, plain.Clean(headingOn(a))))
		start := t.Len()
		t.paragraph("   ", "", upper(a.Explain))
		for _, command := range a.Commands { // not wrapped, so that they can be pasted
			t.printf("       %s\n", plain.Clean(command))
		}
		for _, e := range a.Edges[:min(len(a.Edges), maxEdges)] {
			t.paragraph("   ", "", "- "+e.Explain)
		}
		if n := len(a.Edges) - maxEdges; n > 0 {
			t.paragraph("   ", "", fmt.Sprintf("- and %d more in %s", n, rundir.ResultsFile))
		}
		w := newWitness(h, a, i+1)
		t.witness(&w, r.Faults)
		explain := func() {
			if who := renamed(t.String()[start:], r.Concurrency); who != "" && !explained {
				explained = true
				t.paragraph("   ", dim, who)
			}
		}
		explain()
		if i == 0 {
			t.reading(r, h)
			explain()
		}
	}
}

// paragraph writes s in lines that fit the terminal. If s is "", it writes nothing.
func (t *texter) paragraph(indent, code, s string) {
	if s == "" {
		return
	}
	for _, line := range phrase.Wrap(plain.Clean(s), t.columns()-3) {
		t.printf("%s%s\n", indent, t.paint(code, line))
	}
}

// line writes s as a paragraph on a terminal, and otherwise as one line.
func (t *texter) line(indent, code, s string) {
	if t.o.Width > 0 {
		t.paragraph(indent, code, s)
		return
	}
	t.printf("%s%s\n", indent, t.paint(code, plain.Clean(s)))
}

// columns returns the width at which paragraphs are wrapped.
func (t *texter) columns() int {
	if t.o.Width > 0 {
		return max(20, min(textWidth, t.o.Width-1))
	}
	return textWidth
}

func at(node string) string {
	if node == "" {
		return ""
	}
	return " at " + node
}

// faultName returns the name of a fault, with its maintenance task if it has one: "admin:compact".
func faultName(f rundir.Fault) string {
	if f.Task == "" {
		return f.Fault
	}
	return f.Fault + ":" + f.Task
}

// faultWords formats a fault: "partition of n1 (2.1 s – 4.3 s)".
func faultWords(f rundir.Fault) string {
	s := faultName(f)
	if len(f.Targets) > 0 {
		s += " of " + strings.Join(f.Targets, ", ")
	}
	end := "?"
	if f.End > 0 {
		end = clock(f.End)
	}
	return s + " (" + clock(f.Start) + " – " + end + ")"
}

func (t *texter) faults(r rundir.Results) {
	if len(r.Faults) == 0 {
		return
	}
	t.printf("\n%s\n", t.paint(bold, "faults"))
	for i, f := range r.Faults {
		if i == textFaults {
			t.printf("  %s\n", t.paint(dim, "and "+phrase.Thousands(len(r.Faults)-i)+" more"))
			return
		}
		bit, healed := "took effect", "reverted"
		if !f.Bit {
			bit = t.paint(yellow, "did not take effect")
		} else if f.Relevant != nil {
			bit = t.paint(yellow, "took effect, but no result depends on it")
		}
		if !f.Healed {
			healed = t.paint(yellow, "revert not verified")
		}
		t.printf("  %s  %s, %s\n", plain.Clean(faultWords(f)), bit, healed)
	}
}

func (t *texter) checks(r rundir.Results) {
	if len(r.Checks) == 0 {
		return
	}
	t.printf("\n%s\n", t.paint(bold, "checks"))
	var names []string
	for _, c := range r.Checks {
		names = append(names, plain.Clean(c.Checker))
	}
	width := widest(names)
	for i, c := range shownChecks(r) {
		t.printf("  %s  %-7s  %s\n", pad(names[i], width), c.Verdict, t.paint(dim, plain.Clean(checkWords(c))))
	}
}

func checkWords(c rundir.Check) string {
	var parts []string
	if c.Engine != "" {
		parts = append(parts, c.Engine)
	}
	parts = append(parts, phrase.Plural(c.Ops, "operation"), short(c.Duration))
	if c.Reason != "" {
		parts = append(parts, c.Reason)
	}
	return strings.Join(parts, ", ")
}

func (t *texter) ladder(r rundir.Results) {
	columns := modelColumns(r)
	if len(columns) == 0 {
		return
	}
	names := modelNames(columns)
	width := max(20, widest(names)+1)
	cells := func(of func(modelColumn) string) string {
		var line strings.Builder
		for _, c := range columns {
			line.WriteString(pad(of(c), len(c.scope)+2))
		}
		return strings.TrimRight(line.String(), " ")
	}
	t.printf("\n%s %s\n", t.paint(bold, pad("consistency", width+2)), cells(func(c modelColumn) string { return c.scope }))
	for _, name := range names {
		t.printf("  %s %s\n", pad(plain.Clean(name), width), cells(func(c modelColumn) string { return c.text(name) }))
	}
	for _, f := range endFacts(r) {
		t.printf("  %s %s\n", pad(strings.ToLower(f.Name), width), f.Value)
	}
}

// ladderNames returns the names of all consistency models, followed by those of all isolation
// levels. Both lists begin with the strongest.
func ladderNames() []string {
	levels := txn.Levels()
	slices.Reverse(levels)
	return append(consistency.Names(), levels...)
}

// rungs returns the names of the consistency models and isolation levels in l, beginning with the
// strongest. Unknown names come last.
func rungs(l map[string]checker.Verdict) []string {
	var names []string
	for _, n := range ladderNames() {
		if _, ok := l[n]; ok {
			names = append(names, n)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(l)) {
		if !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names
}

func (t *texter) end(r rundir.Results) {
	t.printf("\n")
	if t.o.Folder != "" {
		t.printf("folder:    %s\n", plain.Clean(t.o.Folder))
	}
	if r.Reproduce != "" {
		t.printf("reproduce: %s\n", plain.Clean(r.Reproduce))
	}
}

func widest(s []string) int {
	n := 0
	for _, x := range s {
		n = max(n, utf8.RuneCountInString(x))
	}
	return n
}

func pad(s string, width int) string {
	return s + strings.Repeat(" ", max(0, width-utf8.RuneCountInString(s)))
}
