package hunt

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/sequence"
	"github.com/faultline-dev/faultline/reports/plain"
)

// textWidth is the width of paragraphs, as in the report of a run.
const textWidth = 92

// WriteText writes the summary for a terminal.
func (s Summary) WriteText(w io.Writer) error {
	v := s.view()
	headline := strings.ToUpper(v.Word()) + "  " + s.Headline() + "."
	blocks := [][]string{{headline}, v.findingTable(), v.situationTable()}
	for _, f := range v.All {
		blocks = append(blocks, f.lines())
	}
	blocks = append(blocks, v.documented()...)
	var end []string
	for _, sentence := range v.Untested {
		end = append(end, phrase.Wrap(sentence, textWidth)...)
	}
	if len(v.All) > 0 { // the first line may have scrolled away
		end = append(end, "", headline)
	}
	end = append(end, v.Next...)
	if s.Folder != "" {
		end = append(end, "summary: "+filepath.Join(s.Folder, pageFile))
	}
	var lines []string
	for _, block := range append(blocks, end) {
		if len(lines) > 0 && len(block) > 0 && block[0] != "" {
			lines = append(lines, "")
		}
		lines = append(lines, block...)
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, plain.Clean(line)); err != nil {
			return err
		}
	}
	return nil
}

func (v view) findingTable() []string {
	if len(v.All) == 0 {
		return nil
	}
	rows := [][]string{{"#", "what goes wrong", "needs", "class", "repeats"}}
	for _, f := range v.All {
		rows = append(rows, []string{f.Number, f.What(), f.Requires(), f.Noun, f.Repeats()})
	}
	return table(rows)
}

func (v view) situationTable() []string {
	if len(v.Situations) == 0 || v.Program == nil {
		return nil
	}
	var rows [][]string
	for _, s := range v.Situations {
		rows = append(rows, []string{s.Name, string(s.Answer), plain.Clip(s.Detail, textWidth)})
	}
	return append([]string{"The program promises " + v.Program.Promise + "."}, table(rows)...)
}

// table aligns cells in indented columns.
func table(rows [][]string) []string {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for _, cell := range row {
			fmt.Fprint(columns, "\t", plain.Clean(strings.ReplaceAll(cell, "\t", " ")))
		}
		fmt.Fprintln(columns)
	}
	_ = columns.Flush() // a strings.Builder never fails
	var lines []string
	for line := range strings.Lines(text.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

// lines describes a finding. One that does not fail the hunt gets only its cause and its run.
func (f shownFinding) lines() []string {
	lines := []string{fmt.Sprintf("%s. %s (%s): %s; %s", f.Number, f.Anomaly, f.Workload, f.Noun, f.Evidence())}
	if f.Reference != "" {
		lines = append(lines, paragraph("Known bug: "+f.Reference+".")...)
	}
	report := "   report: " + filepath.Join(f.Best(), pageFile)
	switch {
	case f.Class == anomaly.Documented && f.Scenario != nil:
		return slices.Concat(lines, paragraph(f.Scenario.Text+"."), paragraph(f.Fix()), []string{report})
	case f.Class == anomaly.Documented:
		return slices.Concat(lines, paragraph(f.Explain), paragraph(f.Fix()), []string{report})
	case !f.Fails():
		return slices.Concat(lines, paragraph(f.Note), []string{report})
	case f.Scenario != nil:
		lines = append(lines, f.scenarioLines()...)
	default:
		lines = append(lines, f.runLines()...)
	}
	lines = append(lines, report)
	if f.Guarantee == "" {
		lines = append(lines, "   draft:  "+filepath.Join(f.Folder, search.DraftFile))
	}
	return append(lines, "   repeat: "+f.Command)
}

func (f shownFinding) scenarioLines() []string {
	lines := slices.Concat(paragraph(f.Scenario.Text+"."), []string{""}, sequence.Lines(f.Scenario.Exchanges), []string{""})
	switch {
	case f.Guarantee == "":
		lines = append(lines, paragraph(f.Explain)...)
	case f.NeverRepeated():
		lines = append(lines, paragraph("No replay has shown it again. The machine may have been too busy to renew a lease.")...)
	case f.Scenario.Request != "":
		lines = append(lines, "   The fault was at: "+f.Scenario.Request)
	}
	if len(f.Against) > 0 {
		lines = append(lines, paragraph("Other versions: "+strings.Join(search.OnOthers(f.Against), "; ")+".")...)
	}
	return append(lines, paragraph(f.Fix())...)
}

// NeverRepeated reports whether replays could have shown the finding, and none has.
func (f shownFinding) NeverRepeated() bool {
	return f.Replays.Shown == 0 && f.Replays.Tries > f.Replays.Unknown
}

func (f shownFinding) runLines() []string {
	lines := paragraph(f.Explain)
	for _, command := range f.Commands {
		lines = append(lines, "       "+command)
	}
	texts := slices.Clone(f.Known)
	if len(f.Companions) > 0 {
		texts = append(texts, "The first run also shows "+strings.Join(f.Companions, ", ")+".")
	}
	if f.Crash != nil {
		texts = append(texts, strings.Join(f.Crash.Story, " "))
	}
	texts = append(texts, f.Facts()...)
	if len(f.Forms) > 1 {
		texts = append(texts, "Forms: "+strings.Join(f.Forms, "; ")+".")
	}
	for _, v := range f.Variants {
		if len(v.Against) > 0 || len(v.Untested) > 0 && f.Class == anomaly.Bug { // it may have a cause of its own
			texts = append(texts, "Variant "+f.Describe(v))
		}
	}
	for _, text := range texts {
		lines = append(lines, paragraph(text)...)
	}
	if len(f.LogLines) > 0 {
		lines = append(lines, "   "+f.LogHeading()+":")
	}
	for _, text := range f.LogTexts() {
		lines = append(lines, "     "+text)
	}
	for _, line := range f.CrashLines(f.Best()) {
		lines = append(lines, "   data:   "+line)
	}
	return lines
}

// documented describes what the system documents, and the kept crash states that are no findings.
func (v view) documented() (blocks [][]string) {
	for _, e := range v.Excused {
		if v.Client != "" { // they are its design limitations
			break
		}
		lines := append([]string{"Documented: " + e.Headline() + "."}, paragraph(e.Text)...)
		if e.Evidence != "" {
			lines = append(lines, paragraph("In the first of these runs, "+e.Evidence+".")...)
		}
		blocks = append(blocks, append(lines, "   run: "+e.Folder))
	}
	if v.Crashes == nil {
		return blocks
	}
	for _, r := range v.Crashes.Recordings {
		for _, e := range r.Examples {
			heading := "A crash state that is " + e.Outcome + ":"
			blocks = append(blocks, slices.Concat([]string{heading}, paragraph(e.Why), []string{"   run: " + e.Folder}))
		}
	}
	return blocks
}

// paragraph breaks a text into indented lines.
func paragraph(text string) []string {
	lines := phrase.Wrap(text, textWidth)
	for i := range lines {
		lines[i] = "   " + lines[i]
	}
	return lines
}
