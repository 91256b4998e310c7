package suites

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// A situationTable says what a deployment has lost in each situation.
type situationTable struct {
	Columns []string
	Rows    []situationRow
	Legend  string
	// Accept says how to accept the new risks. It is "" if there are none.
	Accept string

	known deployment.Known
}

type situationRow struct {
	Name  string
	State State
	Cells []deployment.Cell
	// Untested says why there are no cells.
	Untested string
	Folder   string
	// Causes describe what has happened in the run. Advice and Evidence are the result of the experiments.
	Causes, Evidence []string
	Advice           string

	isImpossible bool
	measured     deployment.Row
}

// Label returns that of the row's state.
func (r situationRow) Label() string { return r.State.Label() }

// Notes returns what stands below the table about a row.
func (r situationRow) Notes() []string {
	notes := slices.Clone(r.Causes)
	if r.Advice != "" {
		notes = append(notes, r.Advice)
	}
	return append(notes, r.Evidence...)
}

// allNotes is like Notes, but begins with the reason why a row has no cells.
func (r situationRow) allNotes() []string {
	if r.Untested == "" {
		return r.Notes()
	}
	return slices.Insert(r.Notes(), 0, r.Untested)
}

// situationTable returns nil unless the suite tests a deployment.
func (m Summary) situationTable() *situationTable {
	if m.Suite.survey == nil {
		return nil
	}
	t := &situationTable{Columns: deployment.Columns(), Legend: deployment.Legend, known: m.Suite.survey.known}
	for _, situation := range m.Suite.survey.situations {
		i := slices.IndexFunc(m.Cases, func(c CaseSummary) bool { return c.Name == situation.Name })
		switch {
		case situation.Impossible != "":
			t.Rows = append(t.Rows, situationRow{Name: situation.Name, State: Skipped, Untested: "Not tested: " + situation.Impossible + ".", isImpossible: true})
		case i >= 0: // --case or --shard may have left it out
			t.Rows = append(t.Rows, m.Cases[i].situationRow())
		}
	}
	if m.State() == Unexpected && deployment.Accepting(m.seenRisks()...) != nil {
		t.Accept = "To accept these risks, copy " + cmp.Or(m.knownFile, deployment.KnownFile) + ", and name the copy with --known."
	}
	return t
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
		row.Cells, row.Causes = o.row.Cells, c.riskNotes()
	}
	if text, err := (&rundir.Folder{Path: o.Folder}).Read(experiments.File); err == nil && o.Folder != "" {
		found, _ := experiments.Decode(text) // this process has written it
		row.Advice, row.Evidence = found.Advice, found.Sentences
	} else if c.State == Unexpected {
		row.Advice = cmp.Or(c.Expect.acceptance.situation.Untried(c.freshRisks()), "No setting was tried, since --shrink left no time for it.")
	}
	if c.State == Undecided {
		row.Causes = append(row.Causes, c.Failure.Sentence+" "+c.Failure.Advice)
	}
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
			if !slices.Contains(notes, flaw.Text) {
				notes = append(notes, flaw.Text)
			}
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
	t := m.situationTable()
	if t == nil {
		return nil
	}
	table := render.Table{Head: slices.Concat([]string{"", "situation"}, t.Columns), Overflows: true, Class: "situations"}
	var sections render.Document
	for _, r := range t.Rows {
		cells := []render.Cell{r.State.Badge(), {Text: r.Name, Link: m.pageOf(r.Folder)}}
		for i := range t.Columns {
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
		notes := r.Notes()
		if r.isImpossible {
			notes = []string{r.Untested}
		}
		body := paragraphs(notes)
		if body != nil && r.State != Expected {
			body = append(body, reportPath(r.Folder, m.pageOf(r.Folder)))
		}
		sections = append(sections, render.Section{Word: r.Label(), Tone: r.State.Tone(), Title: r.Name, Body: body})
	}
	return render.Document{table, render.Paragraph(t.Legend), sections, render.Gap{}, render.Paragraph(t.Accept)}
}
