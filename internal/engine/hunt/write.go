package hunt

import (
	"bytes"
	_ "embed" // the page's template
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/junit"
	"github.com/faultline-dev/faultline/reports/plain"
)

//go:embed page.html.tmpl
var pageTemplate string

const pageFile = "index.html"

// store writes the summary into the hunt's folder, as a page and as JSON.
func (s Summary) store() error {
	var page bytes.Buffer
	text, err := json.MarshalIndent(s, "", "  ")
	if err := errors.Join(err, s.WriteHTML(&page, s.Folder)); err != nil {
		return err
	}
	for name, content := range map[string][]byte{pageFile: page.Bytes(), "hunt.json": text, knownFile: s.knownEntries()} {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.Folder, name), content, 0o644))
	}
	return err
}

// WriteHTML writes a page that is to be stored in the folder dir.
func (s Summary) WriteHTML(w io.Writer, dir string) error {
	link := func(folder, file string) string {
		return "./" + filepath.ToSlash(relative(dir, filepath.Join(folder, file)))
	}
	t, err := template.New("hunt").Funcs(template.FuncMap{"link": link}).Parse(pageTemplate)
	if err != nil {
		return err
	}
	return t.Execute(w, map[string]any{"S": s, "Style": template.CSS(reports.Style())}) //nolint:gosec // our own file
}

// WriteText writes the summary for a terminal.
func (s Summary) WriteText(w io.Writer) error {
	verdict := s.Verdict.String()
	if s.Verdict == checker.Valid && len(s.Findings) > 0 { // the system is not correct
		verdict = statusAccepted
	}
	lines := []string{strings.ToUpper(verdict) + "  " + s.Headline() + "."}
	if s.Program != nil {
		lines = append(lines, s.proofLines()...)
	}
	for i, f := range s.OfRuns() {
		lines = append(append(lines, ""), f.lines(i+1)...)
	}
	for _, e := range s.Excused {
		lines = append(lines, "", "Documented: "+e.Headline()+".")
		lines = append(lines, paragraph(e.Text)...)
		if e.Evidence != "" {
			lines = append(lines, "   In the first of these runs, "+e.Evidence+".")
		}
		lines = append(lines, "   run: "+e.Folder)
	}
	lines = append(lines, s.Crashes.exampleLines()...)
	if p := s.Program; p != nil {
		lines = append(lines, "", "The program promises "+p.Promise+". It guarantees:")
		for _, line := range p.Table() {
			lines = append(lines, "   "+line)
		}
	}
	if lines = append(append(lines, ""), s.Reach()...); s.Folder != "" {
		lines = append(lines, "summary: "+filepath.Join(s.Folder, pageFile))
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, plain.Clean(line)); err != nil {
			return err
		}
	}
	return nil
}

// lines describes a finding for a terminal. An accepted one gets only its signature and its note.
func (f Finding) lines(number int) []string {
	lines := []string{fmt.Sprintf("%d. %s (%s), %s: %s", number, f.Anomaly, f.Workload, f.Status, f.Evidence())}
	if f.Status == statusAccepted {
		return slices.Concat(lines, paragraph(f.Facts()[0]), paragraph(f.Note), []string{"   run: " + f.Best()})
	}
	lines = append(lines, paragraph(f.Explain)...)
	for _, command := range f.Commands {
		lines = append(lines, "       "+plain.Clean(command))
	}
	var texts []string
	if len(f.With) > 0 {
		texts = append(texts, "The first run also shows "+strings.Join(f.With, ", ")+".")
	}
	if f.Crash != nil {
		texts = append(texts, strings.Join(f.Crash.Story, " "))
	}
	texts = append(texts, f.Facts()...)
	for _, known := range f.Known {
		texts = append(texts, "Known bug: "+known)
	}
	for _, v := range f.Variants {
		texts = append(texts, "Variant "+f.describe(v))
	}
	for _, text := range texts {
		lines = append(lines, paragraph(text)...)
	}
	if len(f.LogLines) > 0 {
		lines = append(lines, "   "+f.LogHeading()+":")
	}
	for _, text := range f.logTexts() {
		lines = append(lines, "     "+text)
	}
	for _, line := range f.crashLines(f.Best()) {
		lines = append(lines, "   data:   "+line)
	}
	return append(lines, "   draft:  "+filepath.Join(f.Folder, draftFile), "   repeat: "+f.Command)
}

// textWidth is the width of paragraphs, as in the report of a run.
const textWidth = 92

// paragraph breaks a text into indented lines.
func paragraph(text string) []string {
	lines := phrase.Wrap(text, textWidth)
	for i := range lines {
		lines[i] = "   " + lines[i]
	}
	return lines
}

// WriteJUnit writes JUnit XML with a test case for the search, and one for each finding. It fails unless
// the finding is accepted.
func (s Summary) WriteJUnit(w io.Writer) error {
	const class = "faultline.hunt"
	suite := junit.Suite{Name: plain.Clean("hunt " + s.Subject), Time: junit.Seconds(s.Searched)}
	search := junit.Case{Name: "search", Class: class, Time: suite.Time, Out: plain.Lines(strings.Join(s.Reach(), "\n"))}
	if s.Verdict == checker.Unknown {
		search.Error = &junit.Problem{Message: "no run was valid", Type: unknown}
	}
	if s.Verdict == checker.Invalid && len(s.Findings) == s.count(statusAccepted) {
		search.Failure = &junit.Problem{Message: plain.Clean(s.Headline()), Type: invalid}
	}
	suite.Add(search)
	for _, f := range s.Findings {
		c := junit.Case{Name: plain.Clean(f.Workload + " " + f.Anomaly), Class: class}
		text := plain.Lines(strings.Join(slices.Concat([]string{f.Evidence()}, f.Facts(), []string{f.Command}), "\n"))
		if f.Status == statusAccepted {
			c.Out = "accepted; " + text
		} else {
			c.Failure = &junit.Problem{Message: plain.Clean(f.Explain), Type: invalid, Text: text}
		}
		suite.Add(c)
	}
	return junit.Write(w, "faultline", []junit.Suite{suite})
}
