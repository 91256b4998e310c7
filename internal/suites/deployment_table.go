package suites

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// A situationRow says what a deployment has lost in one situation.
type situationRow struct {
	Name  string
	State State
	Cells []deployment.Cell
	// Untested says why a case has no cells. The table leaves it out, since it shows the state.
	Untested string
	Folder   string
	// Notes stand below the table. They say what has happened in the run, and what the experiments have shown.
	Notes []string

	measured deployment.Row
}

// situationRows returns nil unless the suite tests a deployment.
func (m Summary) situationRows() (rows []situationRow) {
	if m.Suite.survey == nil {
		return nil
	}
	for _, situation := range m.Suite.survey.situations {
		i := slices.IndexFunc(m.Cases, func(c CaseSummary) bool { return c.Name == situation.Name })
		switch {
		case situation.Impossible != "":
			rows = append(rows, situationRow{Name: situation.Name, State: Skipped, Notes: []string{"Not tested: " + situation.Impossible + "."}})
		case i >= 0: // --case or --shard may have left it out
			rows = append(rows, m.Cases[i].situationRow())
		}
	}
	return rows
}

func (c CaseSummary) situationRow() situationRow {
	row := situationRow{Name: c.Name, State: c.State}
	if c.State == Skipped {
		row.Untested = c.Result()
		return row
	}
	o := c.Runs[0]
	row.Folder, row.measured = o.Folder, o.row
	if c.State == Untested {
		row.Untested = c.Result()
	} else {
		row.Cells, row.Notes = o.row.Cells, c.riskNotes()
	}
	if c.State == Undecided {
		row.Notes = append(row.Notes, c.Failure.Sentence+" "+c.Failure.Advice)
	}
	var found experiments.Summary
	if text, err := (&rundir.Folder{Path: o.Folder}).Read(experiments.File); err == nil && o.Folder != "" {
		found, _ = experiments.Decode(text) // this process has written it
	} else if c.State == Unexpected {
		found.Advice = cmp.Or(c.Expect.acceptance.situation.Untried(c.freshRisks()), "No setting was tried, since --shrink left no time for it.")
	}
	if found.Advice != "" {
		row.Notes = append(row.Notes, found.Advice)
	}
	row.Notes = append(row.Notes, found.Sentences...)
	return row
}

// freshRisks returns those that the operator has not accepted, also if they are only suspected.
func (c CaseSummary) freshRisks() []deployment.Risk {
	row := c.Runs[0].row
	return c.Expect.acceptance.known.New(slices.Concat(row.Risks, row.Suspected)...)
}

// riskNotes says what has happened in a situation. If it has new risks, the accepted ones are left out.
func (c CaseSummary) riskNotes() (notes []string) {
	o, risks := c.Runs[0], c.freshRisks()
	if c.State.Allowed() {
		risks = o.row.Risks
	}
	for _, risk := range risks {
		notes = append(notes, risk.Note)
		for _, flaw := range risk.Flaws {
			notes = lists.AppendNew(notes, flaw.Text)
		}
		if exceeded := c.Expect.acceptance.known.Exceeded(risk); exceeded != "" && !c.State.Allowed() {
			notes = append(notes, exceeded)
		}
	}
	notes = slices.Concat(o.row.Notes, notes)
	switch first := slices.IndexFunc(o.Tries, Try.lackedFailover); {
	case first < 0:
	case o.row.Has(conffile.NoFailover):
		notes = append(notes, "Two runs had this result, so a split vote is an unlikely cause.")
	default:
		notes = append(notes, "This is the second run. In the first, "+o.Tries[first].Why+".")
	}
	return notes
}

// seenRisks returns the risks of all runs.
func (m Summary) seenRisks() (all []deployment.Risk) {
	for _, c := range m.Cases {
		for _, o := range c.Runs {
			if o.State != Skipped { // an interruption cuts its faults short
				all = append(all, o.row.Risks...)
			}
		}
	}
	return all
}

// situations returns the table of a deployment and the notes below it, or nil for another suite.
func (m Summary) situations() render.Document {
	if m.Suite.survey == nil {
		return nil
	}
	columns := deployment.Columns()
	table := render.Table{Head: slices.Concat([]string{"result", "situation"}, columns), Overflows: true, Class: "situations"}
	var sections render.Document
	for _, r := range m.situationRows() {
		cells := []render.Cell{r.State.Badge(), {Text: r.Name, Link: m.pageOf(r.Folder)}}
		for i := range columns {
			switch {
			case r.Cells == nil:
				cells = append(cells, render.Cell{Text: "-"})
			case r.Cells[i].Bad:
				cells = append(cells, render.Cell{Text: r.Cells[i].Text, Tone: render.Bad, Link: m.storyOf(r.Folder, r.Cells[i].Workload)})
			default:
				cells = append(cells, render.Cell{Text: r.Cells[i].Text})
			}
		}
		table.Rows = append(table.Rows, cells)
		body := paragraphs(r.Notes)
		if body != nil && r.State != Expected {
			body = append(body, reportPath(r.Folder, m.pageOf(r.Folder)))
		}
		sections = append(sections, render.Section{Word: r.State.Label(), Tone: r.State.Tone(), Title: r.Name, Body: body})
	}
	accept := ""
	if m.State() == Unexpected && deployment.Accepting(m.seenRisks()...) != nil {
		accept = "To accept these risks, copy " + cmp.Or(m.knownFile, deployment.KnownFile) + ", and name the copy with --known."
	}
	differences := render.Section{Title: "Warning: the test differs from your deployment", Body: paragraphs(m.Suite.survey.differences())}
	return render.Document{table, render.Paragraph(deployment.Legend), differences, sections, render.Gap{}, render.Paragraph(accept)}
}
