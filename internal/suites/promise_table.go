package suites

import (
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/reports/render"
)

// The cells of the table of promises.
const (
	notTested = "-"
	tested    = "yes"
	testedLed = "yes+"
	failed    = "FAIL"
	known     = "KNOWN"
)

const (
	promisesLegend = "yes: the promise held across this event. " +
		"yes+: it also held when the node that had received the data became the leader. -: not tested."
	failedLegend = " FAIL: a run broke the promise, and this event occurred in that run's story or case."
	knownLegend  = " KNOWN: a known bug that the suite allows has broken the promise across this event."
	timesLegend  = " A number says how often the event occurred while the promise was being tested. " +
		"A bug with a narrow window can survive a few tries."
)

// A promiseTable says across which ways a suite has tested each promise.
type promiseTable struct {
	Ways   []string
	Rows   []promiseRow
	Legend string
}

type promiseRow struct {
	promise
	State State
	// Folder is that of the first run that has broken the promise, or "".
	Folder string
	Cells  []promiseCell
}

// A promiseCell has the folder of a run if that has broken the promise across the cell's way.
type promiseCell struct {
	Text, Folder string
	// Times is how often the promise has held across the way, or 0 if the runs do not tell.
	Times int
}

// Failed reports whether the cell is red.
func (c promiseCell) Failed() bool { return c.Text == failed }

// promiseTable returns nil for a suite without promises.
func (m Summary) promiseTable() *promiseTable {
	if len(m.Suite.promises) == 0 {
		return nil
	}
	t := &promiseTable{Ways: way.All(), Legend: promisesLegend}
	t.Ways = slices.DeleteFunc(t.Ways, func(name string) bool {
		isRare := name == way.Interrupt || name == way.Migration // most suites have neither interrupts nor shards
		return isRare && !m.asksFor(name)
	})
	for _, p := range m.Suite.promises {
		t.Rows = append(t.Rows, m.rowOf(p, t.Ways))
	}
	if slices.ContainsFunc(t.Rows, func(row promiseRow) bool { return slices.ContainsFunc(row.Cells, promiseCell.Failed) }) {
		t.Legend += failedLegend
	}
	if slices.ContainsFunc(m.Cases, func(c CaseSummary) bool { return c.State == Known }) {
		t.Legend += knownLegend
	}
	return t
}

func (m Summary) rowOf(p promise, columns []string) promiseRow {
	state, ways := m.resultOf(p)
	row := promiseRow{promise: p, State: state}
	for _, name := range columns {
		row.Cells = append(row.Cells, cellOf(name, ways))
	}
	mark := func(text string, breaking func(CaseSummary, promise) (Outcome, bool)) {
		for _, c := range slices.Backward(m.Cases) { // the first case gets the last word
			o, isBroken := breaking(c, p)
			if !isBroken {
				continue
			}
			row.Folder = o.Folder
			for _, name := range c.failedWays(p, o) {
				if i := slices.Index(columns, name); i >= 0 {
					row.Cells[i] = promiseCell{Text: text, Folder: o.Folder}
				}
			}
		}
	}
	mark(known, CaseSummary.excusing)
	mark(failed, CaseSummary.breaking)
	return row
}

func (e Expect) tests(p promise) bool {
	return slices.ContainsFunc(e.duties, func(d duty) bool { return p.is(d.promise) })
}

// breaking returns the first run of a case that has broken a promise. A case that passes all the same, as with
// "expect: any", counts only for the promises that it tests, since it may try unsafe settings on purpose.
func (c CaseSummary) breaking(p promise) (_ Outcome, found bool) {
	i := slices.IndexFunc(c.Runs, func(o Outcome) bool { return slices.ContainsFunc(c.Expect.broken(o.Results), p.is) })
	if i < 0 || c.State != Unexpected && !c.Expect.tests(p) {
		return Outcome{}, false
	}
	return c.Runs[i], true
}

// excusing returns the first run of a Known case in which a known bug has broken a promise.
func (c CaseSummary) excusing(p promise) (_ Outcome, found bool) {
	if c.State != Known {
		return Outcome{}, false
	}
	c.Expect.KnownBugs = ""
	if !c.Expect.Any {
		c.State = Unexpected // so the promise counts even if the case is not meant to test it
	}
	return c.breaking(p)
}

// failedWays returns the ways of a failed case's story. If the case is meant to test some of them for the promise,
// it returns only these. If the story has none, it returns all that the case is meant to test, or else those of
// the run o, so that a broken promise does not keep a row of green cells.
func (c CaseSummary) failedWays(p promise, o Outcome) []string {
	var meant []string
	for _, d := range c.Expect.duties {
		if p.is(d.promise) {
			meant = d.ways
		}
	}
	var told []string
	if c.Failure != nil {
		told = c.Failure.Ways
	}
	both := slices.DeleteFunc(slices.Clone(told), func(name string) bool { return !slices.Contains(meant, name) })
	switch {
	case len(both) > 0:
		return both
	case len(told) > 0:
		return told
	case len(meant) > 0:
		return meant
	}
	return o.Results.Occurred
}

func (m Summary) asksFor(name string) bool {
	return slices.ContainsFunc(m.Cases, func(c CaseSummary) bool {
		return slices.ContainsFunc(c.Expect.duties, func(d duty) bool { return slices.Contains(d.ways, name) })
	})
}

// resultOf returns the state of a promise, and the ways of the runs in which it has held. A promise passes only if all
// its cases do, and some run has kept it. A run with a known bug does not show that it holds.
func (m Summary) resultOf(p promise) (_ State, ways []way.Tested) {
	var states []State
	isShown := false
	for _, c := range m.Cases {
		_, isBroken := c.breaking(p)
		_, isExcused := c.excusing(p)
		switch {
		case isBroken:
			c.State = Unexpected
		case isExcused:
		case !c.Expect.tests(p):
			continue
		case c.State == Known: // its bug has broken another promise
			c.State = Expected
		case c.State == Unexpected:
			c.State = Undecided
		}
		states = append(states, c.State)
		for _, o := range c.Runs {
			if c.State.Allowed() && o.State == Expected && o.valid() {
				ways = append(ways, p.waysIn(o.Results)...)
			}
			isShown = isShown || o.valid() || c.Expect.tolerates(o.Results)
		}
	}
	if states == nil {
		return Skipped, nil
	}
	state := Conclude("", states...).State
	if state == Expected && !isShown {
		state = Undecided
	}
	return state, ways
}

func cellOf(name string, ways []way.Tested) promiseCell {
	cell := promiseCell{Text: notTested}
	for _, w := range ways {
		if w.Way != name {
			continue
		}
		cell.Times += w.Times
		if w.Led && name != way.Election {
			cell.Text = testedLed
		} else if cell.Text == notTested {
			cell.Text = tested
		}
	}
	return cell
}

// document returns the table with its legend. t may be nil. A terminal has no room for the texts of the promises and
// for counts. page returns the address of a run's report.
func (t *promiseTable) document(isShort bool, page func(folder string) string) render.Document {
	if t == nil {
		return nil
	}
	table := render.Table{Head: slices.Concat([]string{"result", "promise"}, t.Ways), Overflows: true, Class: "promises"}
	for _, row := range t.Rows {
		cells := []render.Cell{{Text: row.State.Label(), Tone: row.State.Tone(), Badge: true, Link: page(row.Folder)}, {Text: row.Name}}
		if !isShort {
			cells[1] = render.Cell{Text: row.Name + ": " + row.Text, Link: row.Source}
		}
		for _, c := range row.Cells {
			cell := render.Cell{Text: c.Text, Tone: map[string]render.Tone{failed: render.Bad, known: render.Known}[c.Text], Link: page(c.Folder)}
			if c.Times > 0 && !isShort {
				cell.Notes = []render.Cell{{Text: strconv.Itoa(c.Times) + "×", Tone: render.Soft}}
			}
			cells = append(cells, cell)
		}
		table.Rows = append(table.Rows, cells)
	}
	if isShort {
		return render.Document{render.Gap{}, table, render.Paragraph(t.Legend)}
	}
	return render.Document{table, render.Paragraph(t.Legend + timesLegend)}
}
