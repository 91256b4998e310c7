package reports

import (
	"io"
	"path/filepath"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
)

// TextOptions are the options of Text.
type TextOptions struct {
	// Color enables colours. Set it only for a terminal that supports them, and not if the
	// environment variable NO_COLOR is set.
	Color bool
	// Width is the number of columns of a terminal, or 0 for a pipe or a file.
	Width int
	// Folder is the path of the run to print; "" for none.
	Folder string
	// Report is the path of the HTML report to print. The default is the report in Folder.
	Report string
	// Brief shortens the text to one screen, and that of a valid run to a few lines.
	Brief bool
}

// Screen returns how the options want text to be written.
func (o TextOptions) Screen() render.Screen {
	s := render.Log()
	if o.Width > 0 {
		s = render.Screen{Width: o.Width}
	}
	s.Color = o.Color
	return s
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

// WriteText writes the report of a run for a terminal or a log. It ends with the verdict, which so cannot scroll away.
func WriteText(w io.Writer, s Source, o TextOptions) error {
	x, screen := newReport(s), o.Screen()
	if o.Report == "" && o.Folder != "" {
		o.Report = filepath.Join(o.Folder, rundir.IndexFile)
	}
	if o.Brief {
		return x.brief(o.Report, screen).WriteText(w, screen)
	}
	v := x.verdict()
	next, others := x.beside(v).Split(render.NextStep)
	outage, others := others.Split(render.Outage)
	ending := render.Ending{
		render.Path{Label: "folder", Text: o.Folder},
		render.Path{Label: "report", Text: o.Report},
		render.Command{Label: "reproduce", Text: x.whole.r.Reproduce},
		next, outage, v,
	}
	return render.Document{x.details(others, screen), render.Gap{}, ending}.WriteText(w, screen)
}

// verdict returns the headline of a run.
func (x report) verdict() render.Verdict {
	r := x.whole.r
	v := render.Verdict{Word: strings.ToUpper(r.Verdict.String()), Tone: render.Tone(r.Verdict.String())}
	if r.Error != "" {
		v.Word, v.Tone = "ERROR", render.Soft
	}
	v.Text, v.Details = Headline(r)
	return v
}

// beside returns the statements that neither a headline nor the table of workloads has said.
func (x report) beside(v render.Verdict) render.Statements {
	return x.statements().Beside(render.Document{v, x.workloadTable()}.Text(render.Screen{}))
}

const (
	// briefLines is the most that a brief text takes. With the two lines that describe the test before it starts,
	// a run takes 30 lines.
	briefLines = 28
	// validLines is the same for a valid run, which then fills half of a terminal with 24 rows.
	validLines = 10
	// commandLines is the most that the command takes from these lines. The command for a case of a suite can have
	// ten, and would leave no room for the story.
	commandLines = 3
	// statementLines are left for the statements of a run after a long headline, and for its limits after a long story.
	statementLines = 4
)

// brief returns as much as fits on one screen.
func (x report) brief(reportPath string, s render.Screen) render.Document {
	r, lead := x.whole.r, x.lead().r
	height := func(blocks ...render.Block) int { return len(render.Document(blocks).Lines(s)) }
	v := x.verdict()
	v.Details = join(v.Details, promiseWords(lead))
	last, all := x.beside(v).Split(render.Outage, render.NextStep)
	porcupine, all := all.Split(render.Porcupine)
	_, all = all.Details()
	ending := render.Ending{v, last}
	for i, statement := range all {
		if len(statement.Evidence) > 0 { // it stays even if its statement does not fit
			ending = append(ending, render.Path{Label: "source", Text: statement.Evidence[0].Address})
			all[i].Evidence = nil
		}
	}
	ending = append(ending, render.Path{Label: "report", Text: reportPath})
	room, command := validLines, render.Command{}
	if r.Verdict != checker.Valid {
		room = briefLines
	}
	if r.Verdict != checker.Valid && r.Reproduce != x.account.experiments.Command {
		command = render.Command{Label: "reproduce", Text: r.Reproduce}
	}
	room -= height(porcupine) + 1 + height(ending) + min(height(render.Ending{command}), commandLines)
	reserved := min(height(all.Limits()), statementLines) // the story matters more than the other statements
	told := render.Tail{Block: x.told(s), Most: room - reserved - 1}
	if height(told) == 0 && len(lead.Anomalies) > 0 { // the explanation introduces the operations that prove it
		var explanation render.Statements
		explanation, all = all.Split(render.Explanation)
		told.Block = render.Document{explanation, proof(lead, x.account.lead, x.lead().History, s)}
	}
	if height(told) > 0 {
		room -= height(told) + 1
	} else {
		reserved = statementLines
	}
	return render.Document{
		told,
		render.Gap{},
		all.Within(max(room, reserved), s, "--verbose prints them."), porcupine,
		render.Gap{},
		x.workloadTable(), experimentsSection(x.account.experiments),
		render.Gap{},
		append(ending, command),
	}
}

// told returns the shortest evidence for the worst anomaly: its requests, its story or its rounds.
func (x report) told(s render.Screen) render.Document {
	r := x.lead().r
	if r.Verdict != checker.Invalid || len(r.Anomalies) == 0 {
		return nil
	}
	for _, b := range []render.Block{render.Code(sequence.Lines(shownExchanges(r))), x.storySection(), roundsSection(r)} {
		if d := (render.Document{b}); d.Lines(s) != nil {
			return d
		}
	}
	return nil
}
