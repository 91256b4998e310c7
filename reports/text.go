package reports

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly/checks"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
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
	// Report is the path of the HTML report to print. The default is the report in Folder.
	Report string
	// Brief shortens the text to one screen, and that of a valid run to a few lines.
	Brief bool
}

const (
	textAnomalies = 3
	textFaults    = 12
	textWidth     = 95 // maximum line width of sentences
)

type texter struct {
	bytes.Buffer
	report

	o TextOptions
}

// Text is like WriteText for a run of which the caller has the results. It reads the other files from o.Folder. If h
// is nil, the report does not show the operations that prove an anomaly.
func Text(w io.Writer, r rundir.Results, h *history.History, o TextOptions) error {
	s := Source{Results: r, History: h, Dir: o.Folder}
	if folder := (&rundir.Folder{Path: o.Folder}); o.Folder != "" {
		if test, err := folder.Test(); err == nil {
			s.Test = &test
		}
		_ = s.readWorkloads(folder) // the text shows what could be read
	}
	return WriteText(w, s, o)
}

// WriteText writes the report of a run for the terminal.
func WriteText(w io.Writer, s Source, o TextOptions) error {
	if o.Anomalies == 0 {
		o.Anomalies = textAnomalies
	}
	t := &texter{report: newReport(s), o: o}
	if o.Brief {
		t.brief()
	} else {
		t.full()
	}
	if o.Color {
		w = plain.Raw(w)
	}
	_, err := io.WriteString(w, plain.NoCommands(t.String()))
	return err
}

func (t *texter) full() {
	r := t.workloads[0].r
	t.verdict()
	t.rounds(r)
	t.story(t.account.story)
	t.paragraph("", "", t.account.story.OtherFaults())
	t.paragraph("", "", t.account.shared)
	t.paragraph("", "", labelled(nodesDiffer+": ", t.account.divergence))
	t.paragraph("", "", labelled(possibleConsequences+": ", t.account.consequenceWords()))
	t.experiments(t.account.experiments)
	t.requests(r)
	t.crashState(r.CrashState)
	t.powerCuts(r)
	if rows := t.capture(t.workloadRows); rows != nil {
		t.printf("\n%s\n%s\n", t.paint(bold, "workloads"), strings.Join(rows, "\n"))
	}
	t.anomalies()
	t.faults(r)
	t.paths(r)
	for _, w := range t.workloads {
		t.checks(w)
		t.ladder(w)
	}
	t.end()
}

// workloadRows writes a line with the verdict of each workload.
func (t *texter) workloadRows() {
	rows := workloadRows(t.whole.r)
	var names []string
	for _, row := range rows {
		names = append(names, row.Workload)
	}
	width := widest(names)
	for _, row := range rows {
		word := pad(strings.ToUpper(row.Verdict.String()), len("UNKNOWN"))
		head := fmt.Sprintf("  %s  %s  ", pad(row.Workload, width), t.paint(colorOf(row.Verdict), word))
		t.hang(head, width+len(word)+len("      "), row.Detail)
	}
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

func (t *texter) verdict() {
	r, lead := t.whole.r, t.lead()
	t.headline(r, "")
	for _, line := range t.headLines() {
		t.paragraph("", "", line)
	}
	if settings := t.settings(); settings != "" {
		t.paragraph("", dim, "Settings: "+settings+".")
	}
	if r.Ops.Total > 0 {
		t.line("", dim, operationCounts(r))
	}
	t.paragraph("", "", labelled("Planted bug ", bugWords(r)))
	for _, remark := range t.qualifications() {
		if remark.listed {
			t.line("  ", "", remark.text)
		} else {
			t.paragraph("", "", remark.text)
		}
	}
	for _, m := range missing(lead.r) {
		t.line("  ", "", "missing: "+m)
	}
	if r.Verdict != checker.Invalid || r.Error != "" {
		t.reading(lead.r, lead.History)
	}
}

// missing returns what an unknown verdict lacks.
func missing(r rundir.Results) []string {
	if r.Verdict != checker.Unknown || r.Error != "" {
		return nil
	}
	return r.Power.Missing
}

// reading writes the explanations of the verdict as paragraphs.
func (t *texter) reading(r rundir.Results, h *history.History) {
	facts := reading(r, h)
	if len(facts) > 0 {
		t.printf("\n")
	}
	for _, f := range facts {
		for i, line := range wrap(plain.Clean(f.Name+": "+f.Value), t.columns()-3) {
			if name := f.Name + ":"; i == 0 && strings.HasPrefix(line, name) {
				line = t.paint(bold, name) + strings.TrimPrefix(line, name)
			}
			t.printf("   %s\n", line)
		}
	}
}

// maxEdges is the maximum number of dependencies that are printed for an anomaly.
const maxEdges = 20

// anomalies describes the first anomalies of each workload.
func (t *texter) anomalies() {
	count := 0
	for i, w := range t.workloads {
		r := t.withOwnAnomalies(i)
		described := t.described(r)
		for _, a := range described {
			count++
			t.printf("\n%d. %s\n", count, t.paint(red, plain.Clean(headingOn(a)+labelled(" in ", t.nameOf(w)))))
			explanation := upper(a.Explain)
			if count == 1 { // the anomaly of the story
				explanation = cmp.Or(t.account.explanation(), explanation)
			}
			t.paragraph("   ", "", explanation)
			t.proof(r, a, w.History)
			if count == 1 {
				t.reading(r, w.History)
			}
		}
		if more := len(r.Anomalies) - len(described); more > 0 {
			t.printf("\n%s\n", t.paint(dim, "and "+moreText(more)+" in "+t.resultsFile(w)))
		}
	}
}

// described returns the anomalies to describe. A terminal gets only one of each kind, since the others are nearly the same.
func (t *texter) described(r rundir.Results) (all []rundir.Anomaly) {
	for _, i := range leadFirst(r) {
		a := r.Anomalies[i]
		isRepeated := t.o.Width > 0 && slices.ContainsFunc(all, func(b rundir.Anomaly) bool { return b.Name == a.Name })
		if len(all) < t.o.Anomalies && !isRepeated {
			all = append(all, a)
		}
	}
	return all
}

// proof writes the commands, the dependencies and the operations that prove an anomaly.
func (t *texter) proof(r rundir.Results, a rundir.Anomaly, h *history.History) {
	for _, command := range a.Commands { // not wrapped, so that they can be pasted
		t.printf("       %s\n", plain.Clean(command))
	}
	for _, e := range a.Edges[:min(len(a.Edges), maxEdges)] {
		t.paragraph("   ", "", "- "+e.Explain)
	}
	if n := len(a.Edges) - maxEdges; n > 0 {
		t.paragraph("   ", "", fmt.Sprintf("- and %d more in %s", n, rundir.ResultsFile))
	}
	w := newWitness(actorsOf(r), h, a, 1)
	t.witness(&w, r.Faults)
}

// paragraph writes s in lines that fit the terminal. If s is "", it writes nothing.
func (t *texter) paragraph(indent, code, s string) {
	if s == "" {
		return
	}
	for _, line := range wrap(plain.Clean(s), t.columns()-3) {
		t.printf("%s%s\n", indent, t.paint(code, line))
	}
}

// wrap breaks a text into lines, but not between a number and its unit.
func wrap(text string, width int) []string {
	const glue = "\x00" // plain.Clean has removed it from the text
	lines := phrase.Wrap(unit().ReplaceAllString(text, "${1}"+glue+"${2}"), width)
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], glue, " ")
	}
	return lines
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

func (t *texter) checks(w shown) {
	r := w.r
	if len(r.Checks) == 0 {
		return
	}
	t.printf("\n%s\n", t.paint(bold, t.titled("checks", w)))
	var names []string
	for _, c := range shownChecks(r) {
		names = append(names, plain.Clean(checks.Title(c.Checker)))
	}
	width := widest(names)
	for i, c := range shownChecks(r) {
		if r.Verdict == checker.Invalid && c.Checker == "power" {
			c.Reason = "" // an anomaly needs no more coverage
		}
		words := checkWords(c)
		if t.o.Width > 0 {
			words = join(checks.Doc(c.Checker), labelled("– ", c.Reason))
		}
		head := fmt.Sprintf("  %s  %-7s  ", pad(names[i], width), c.Verdict)
		t.hang(head, utf8.RuneCountInString(head), words)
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

func (t *texter) ladder(w shown) {
	r, title := w.r, t.titled("consistency", w)
	columns := modelColumns(r)
	if len(columns) == 0 {
		return
	}
	names := modelNames(columns)
	width := max(20, widest(names)+1, len(title)-2)
	cells := func(of func(modelColumn) string) string {
		var line strings.Builder
		for _, c := range columns {
			line.WriteString(pad(of(c), len(c.scope)+2))
		}
		return strings.TrimRight(line.String(), " ")
	}
	t.printf("\n%s %s\n", t.paint(bold, pad(title, width+2)), cells(func(c modelColumn) string { return c.scope }))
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
