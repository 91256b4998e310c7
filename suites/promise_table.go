package suites

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/way"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/rundir"
)

// The cells of the table of promises.
const (
	notTested = "-"
	tested    = "yes"
	testedLed = "yes+"
)

const promisesLegend = "yes: a case has tested the promise across this way, and has passed. " +
	"yes+: the node that had received the state was also read after it had won an election. -: not tested."

// A promiseTable says across which ways a suite has tested each promise.
type promiseTable struct {
	Ways   []string
	Rows   []promiseRow
	Legend string
}

type promiseRow struct {
	promise
	State State
	Cells []string
}

// promiseTable returns nil for a suite without promises.
func (m Summary) promiseTable() *promiseTable {
	if len(m.Suite.promises) == 0 {
		return nil
	}
	t := &promiseTable{Ways: way.All(), Legend: promisesLegend}
	if !m.asksFor(way.Migration) { // most systems have no shards
		t.Ways = slices.DeleteFunc(t.Ways, func(name string) bool { return name == way.Migration })
	}
	for _, p := range m.Suite.promises {
		state, ways := m.resultOf(p)
		row := promiseRow{promise: p, State: state}
		for _, name := range t.Ways {
			row.Cells = append(row.Cells, cellOf(name, ways))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func (m Summary) asksFor(name string) bool {
	return slices.ContainsFunc(m.Cases, func(c CaseSummary) bool {
		return slices.ContainsFunc(c.Expect.duties, func(d duty) bool { return slices.Contains(d.ways, name) })
	})
}

// resultOf returns the state of a promise, and the ways of the runs in which it has held. A promise passes only if
// all its cases do. A run with a known bug does not show that it holds.
func (m Summary) resultOf(p promise) (_ State, ways []rundir.Way) {
	var states []State
	for _, c := range m.Cases {
		breaks := func(o Outcome) bool { return slices.ContainsFunc(c.Expect.broken(o.Results), p.is) }
		broken := c.State == Unexpected && slices.ContainsFunc(c.Runs, breaks)
		if !broken && !slices.ContainsFunc(c.Expect.duties, func(d duty) bool { return p.is(d.promise) }) {
			continue
		}
		if !broken && c.State == Unexpected {
			c.State = Undecided
		}
		states = append(states, c.State)
		for _, o := range c.Runs {
			if c.State == Expected && o.State == Expected && o.valid() {
				ways = append(ways, p.waysIn(o.Results)...)
			}
		}
	}
	if states == nil {
		return Skipped, nil
	}
	return Conclude("", states...).State, ways
}

func cellOf(name string, ways []rundir.Way) string {
	led := slices.Contains(ways, rundir.Way{Way: name, Led: true})
	switch {
	case led && name != way.Election:
		return testedLed
	case led || slices.Contains(ways, rundir.Way{Way: name}):
		return tested
	}
	return notTested
}

func (t *promiseTable) writeText(b *bytes.Buffer) {
	if t == nil {
		return
	}
	columns := tabwriter.NewWriter(b, 0, 0, 1, ' ', 0)
	fmt.Fprintf(columns, "\n\t promise\t%s\n", strings.Join(t.Ways, "\t"))
	for _, row := range t.Rows {
		fmt.Fprintf(columns, "%s\t %s\t%s\n", row.State.Label(), plain.Clean(row.Name), strings.Join(row.Cells, "\t"))
	}
	_ = columns.Flush() // a buffer takes everything
	fmt.Fprintln(b, strings.Join(phrase.Wrap(t.Legend, textWidth), "\n"))
}

func (t *promiseTable) writeMarkdown(b *bytes.Buffer) {
	if t == nil {
		return
	}
	fmt.Fprintf(b, "| result | promise | %s |\n", strings.Join(t.Ways, " | "))
	fmt.Fprintf(b, "|---|---|%s\n", strings.Repeat("---|", len(t.Ways)))
	for _, row := range t.Rows {
		fmt.Fprintf(b, "| %s | %s | %s |\n", markedLabel(row.State), plain.Markdown(row.Text), strings.Join(row.Cells, " | "))
	}
	fmt.Fprintf(b, "\n%s\n\n", t.Legend)
}
