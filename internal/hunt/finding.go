package hunt

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/sequence"
)

// commandsShown is more than a finding has once its requests are shrunk.
const commandsShown = 12

func (v view) findings() (d render.Document) {
	for _, f := range v.All {
		d = append(d, v.finding(f))
	}
	return d
}

// finding describes a finding. Unless the view is full, only a bug that fails the hunt gets its evidence.
func (v view) finding(f shownFinding) render.Section {
	lead := f.Explain
	if f.Scenario != nil {
		lead = f.Scenario.Text
	}
	evidence, files := render.Document{}, render.Document{v.path("report", f.Best(), pageFile)}
	isBug := f.Class != anomaly.Documented
	if v.full || isBug && f.Fails() {
		evidence = v.evidence(f)
		for _, workload := range f.Beside {
			files = append(files, v.path(workload, f.RunBeside(workload), pageFile))
		}
		if isBug && f.Run != findings.OwnFolder && (v.full || f.Guarantee == "") {
			files = append(files, v.path("draft", f.Folder, search.DraftFile))
		}
		files = append(files, render.Command{Label: "repeat", Text: f.Command})
	}
	if v.full && isBug {
		files = append(files, render.Section{Title: "details", Folded: true, Body: v.details(f)})
	}
	return render.Section{
		Word: strings.ToUpper(f.Noun), Tone: f.tone(), ID: "finding-" + f.Number,
		Title: fmt.Sprintf("%s. %s (%s in %s)", f.Number, f.Title(), f.Anomaly, f.Workload),
		Body:  render.Document{render.Prose(sentence(lead)), evidence, render.Paragraph(f.Fix()), render.Paragraph(f.Note), f.test(), files},
	}
}

// evidence returns the requests that show a finding, and what it depends on.
func (v view) evidence(f shownFinding) (d render.Document) {
	var remarks []string
	if s := f.Scenario; s != nil {
		d = render.Document{render.Gap{}, sequence.Figure(s.Exchanges), render.Gap{}}
		switch {
		case f.Guarantee == "":
			remarks = []string{sentence(f.Explain)}
		case f.NeverRepeated():
			remarks = []string{"No replay has shown it again. It may be a narrow race, or the machine may have been too busy."}
		default:
			remarks = []string{s.Damage}
		}
	}
	commands := f.Commands
	if more := len(commands) - commandsShown; more > 0 && !v.full {
		commands = append(commands[:commandsShown:commandsShown], fmt.Sprintf("… and %d more lines in the report", more))
	}
	d = append(d, render.Code(commands))
	for _, known := range f.Known {
		remarks = append(remarks, "Known bug: "+known)
	}
	if len(f.Forms) > 1 && (v.full || f.Signature.Site != findings.Site{}) {
		remarks = append(remarks, "It has shown as: "+strings.Join(f.Forms, "; ")+".")
	}
	if len(f.With) > 0 {
		remarks = append(remarks, "The first run also shows "+strings.Join(f.With, ", ")+".")
	}
	for _, remark := range slices.Concat(remarks, f.Conditions()) {
		d = append(d, render.Prose(remark))
	}
	for _, x := range f.Variants {
		if v.full || len(x.Against) > 0 || len(x.Untested) > 0 && f.Class == anomaly.Bug { // it may have a cause of its own
			d = append(d, render.Prose("Variant "+f.Describe(x)), v.path("variant", f.Of(x), pageFile))
		}
	}
	return d
}

// details returns what a page folds away.
func (v view) details(f shownFinding) render.Document {
	d := render.Document{render.List(append(f.Measurements(), "Seen "+f.Evidence()+"."))}
	if c := f.Crash; c != nil {
		d = append(d, render.Prose(strings.Join(c.Story, " ")), render.Code(c.Operations))
		for _, folder := range c.Folders {
			d = append(d, v.path(folder.Path+" of "+folder.Node, f.Best(), folder.Archive))
		}
	}
	logs := render.Table{Class: "logs"}
	for _, l := range f.LogLines {
		logs.Rows = append(logs.Rows, []render.Cell{{Text: l.Place(), Link: v.link(f.Best(), l.File)}, {Text: l.Text}})
	}
	return append(d, render.Section{Title: f.LogHeading(), Body: render.Document{logs}})
}

// test returns the regression test of a bug in a program's own operations.
func (f shownFinding) test() render.Document {
	if f.Scenario == nil || f.Scenario.Test == "" || !f.Fails() {
		return nil
	}
	const heading = "This regression test searches only these operations again:"
	return render.Document{render.Paragraph(heading), render.Gap{}, render.Code(strings.Split(f.Scenario.Test, "\n")), render.Gap{}}
}

// path names a file of the hunt. A page has it relative to its own folder.
func (v view) path(label, folder, file string) render.Block {
	switch {
	case folder == "":
		return render.Document{}
	case v.pageDir == "":
		return render.Path{Label: label, Text: filepath.Join(folder, file)}
	}
	return render.Path{Label: label, Text: strings.TrimPrefix(v.link(folder, file), "./"), Link: v.link(folder, file)}
}

func (v view) link(folder, file string) string {
	return "./" + filepath.ToSlash(findings.Relative(v.pageDir, filepath.Join(folder, file)))
}
