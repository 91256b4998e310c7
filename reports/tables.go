package reports

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly/checks"
	measured "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file has the tables of a run. The page shows them whole, and text and Markdown their first rows and columns.

const (
	openRows = 12  // are shown before a table is unfolded
	pageRows = 400 // are on a page at most
)

// shortened returns a table without its notes, and with only its first rows and columns.
func shortened(t render.Table, columns int) render.Document {
	short := render.Table{Head: t.Head[:columns], Overflows: t.Overflows}
	for _, row := range t.Rows[:min(len(t.Rows), openRows*2)] {
		row = slices.Clone(row[:columns])
		for i := range row {
			row[i].Notes = nil
		}
		short.Rows = append(short.Rows, row)
	}
	return render.Document{short, moreRows(len(t.Rows) - len(short.Rows))}
}

// unfolding returns the first rows of a table, and folds the others.
func unfolding(t render.Table) render.Document {
	rest, open, kept := t, min(len(t.Rows), openRows), min(len(t.Rows), pageRows)
	left := moreRows(len(t.Rows) - kept)
	t.Rows, rest.Rows = t.Rows[:open], t.Rows[open:kept]
	return render.Document{t, render.Section{Title: phrase.Thousands(kept-open) + " more", Body: render.Document{rest}, Folded: true}, left}
}

func moreRows(n int) render.Paragraph {
	if n == 0 {
		return ""
	}
	return render.Paragraph(phrase.Thousands(n) + " more are listed in " + rundir.ResultsFile + ".")
}

func verdictBadge(v checker.Verdict, text string) render.Cell {
	return render.Cell{Text: text, Tone: render.Tone(v.String()), Badge: true}
}

func softNotes(texts ...string) (notes []render.Cell) {
	for _, text := range texts {
		notes = append(notes, render.Cell{Text: text, Tone: render.Soft})
	}
	return notes
}

func faultTable(r rundir.Results) render.Table {
	t := render.Table{Head: []string{"fault", "effect", "evidence"}, Class: "faults"}
	for _, f := range r.Faults {
		effect, end := render.Cell{Text: "took effect"}, "reverted"
		if !f.Bit {
			effect = render.Cell{Text: "did not take effect", Tone: render.Unsure}
		} else if f.Relevant != nil {
			effect = render.Cell{Text: "took effect, but no result depends on it", Tone: render.Unsure}
		}
		if !f.Healed {
			end, effect.Tone = "revert not verified", render.Unsure
		}
		effect.Text += ", " + end
		measurements := render.Cell{Text: evidence(f.Evidence), Notes: softNotes(labelled("After reverting: ", evidence(f.Gone)))}
		t.Rows = append(t.Rows, []render.Cell{{Text: faultWords(f)}, effect, measurements})
	}
	return t
}

// evidenceRunes is room for some dozens of measurements.
const evidenceRunes = 2000

// evidence returns the measurements of a fault: "leader n2; sides n2|n1+n3".
func evidence(v any) string {
	var words []string
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			words = append(words, measured.Label(k)+" "+evidenceText(v[k]))
		}
	case []any:
		for _, e := range v {
			words = append(words, evidenceText(e))
		}
	default:
		return evidenceText(v)
	}
	return plain.Clip(strings.Join(words, "; "), evidenceRunes)
}

func evidenceText(v any) string {
	switch v := v.(type) {
	case string:
		return plain.Clip(v, 400)
	case map[string]any: // for example the states of nodes
		var words []string
		for _, k := range slices.Sorted(maps.Keys(v)) {
			words = append(words, k+" "+evidenceText(v[k]))
		}
		return plain.Clip(strings.Join(words, ", "), 400)
	case []any: // for example names
		words := make([]string, len(v))
		for i, x := range v {
			s, ok := x.(string)
			if !ok {
				return plain.Clip(compact(v), 400)
			}
			words[i] = s
		}
		return plain.Clip(strings.Join(words, ", "), 400)
	}
	return plain.Clip(compact(v), 400)
}

// countCells returns how many operations there were, and how they have ended.
func countCells(name string, c rundir.Count) []render.Cell {
	return render.Cells(name, phrase.Thousands(c.Total), phrase.Thousands(c.OK), phrase.Thousands(c.Fail), phrase.Thousands(c.Info), answeredShare(c))
}

func answeredShare(c rundir.Count) string {
	if c.Total <= 0 {
		return "–"
	}
	return Answered(c)
}

func countTable(subject string, counts map[string]rundir.Count) render.Table {
	t := render.Table{Head: []string{subject, "attempts", "ok", "fail", "info", "answered"}, Class: "numbers"}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Rows = append(t.Rows, countCells(name, counts[name]))
	}
	return t
}

// Availability says which operations were answered: by node, by kind, and during each fault.
func (p *pageWorkload) Availability() render.Document {
	r := p.R
	kinds := countTable("operation", r.Ops.ByF)
	kinds.Rows = append(kinds.Rows, countCells("all", r.Ops.Count))
	d := render.Document{countTable("node", r.Availability.Nodes), kinds}
	if n := r.Ops.Rejected; n > 0 {
		d = append(d, render.Paragraph("Of the failed operations, "+phrase.Thousands(n)+" are conflicts between clients, "+
			"such as a lock that was taken or a compare-and-set that found another value. They count as answered."))
	}
	errors := render.Table{Head: []string{"most frequent errors", "operations", "first", "last"}, Class: "numbers"}
	if p.Untimed {
		errors.Head = errors.Head[:2]
	}
	for _, e := range p.errors {
		errors.Rows = append(errors.Rows, render.Cells(e.Text, phrase.Thousands(e.Count), e.First(), e.Last())[:len(errors.Head)])
	}
	return append(d, unfolding(recoveryTable(r)), errors)
}

func recoveryTable(r rundir.Results) render.Table {
	t := render.Table{Class: "numbers", Head: []string{
		"during", "from", "attempts", "answered", "p50", "p99", "longest time without an answer", "recovery time (all nodes)",
	}}
	for _, f := range r.Availability.Faults {
		share, median, slowest, recovery := answeredShare(f.During), "–", "–", "not seen"
		if f.Latency.P99 > 0 {
			median, slowest = short(f.Latency.P50), short(f.Latency.P99)
		}
		if f.Recovery >= 0 {
			recovery = short(f.Recovery)
		}
		t.Rows = append(t.Rows, render.Cells(f.Fault, clock(f.Start), phrase.Thousands(f.During.Total), share, median, slowest, short(f.Outage), recovery))
	}
	return t
}

func checkTable(r rundir.Results) render.Table {
	t := render.Table{Head: []string{"check", "verdict", "engine and time", "remarks", "operations"}}
	for _, c := range shownChecks(r) {
		if r.Verdict == checker.Invalid && c.Checker == "power" {
			c.Reason = "" // an anomaly needs no more coverage
		}
		remarks := render.Cell{Text: checks.Doc(c.Checker)}
		if c.Reason != "" {
			remarks = render.Cell{Text: c.Reason, Notes: softNotes(remarks.Text)}
		}
		for _, name := range slices.Sorted(maps.Keys(c.Figures)) {
			f := readableFigure(name, c.Figures[name])
			remarks.Notes = append(remarks.Notes, softNotes(f.Name+": "+f.Value)...)
		}
		work := render.Cell{Text: strings.TrimPrefix(c.Engine+", "+short(c.Duration), ", "), Whole: true}
		badge := verdictBadge(c.Verdict, c.Verdict.String())
		t.Rows = append(t.Rows, []render.Cell{{Text: checks.Title(c.Checker)}, badge, work, remarks, {Text: phrase.Thousands(c.Ops)}})
	}
	return t
}

// Checks says what each checker has found, and which rules of coverage the run has met.
func (p *pageWorkload) Checks() render.Document {
	coverage := render.Table{Head: []string{"required", "measured", "met"}}
	for _, rule := range p.R.Power.Rules {
		met := render.Cell{Text: "✓ yes"}
		if !rule.Met {
			met = render.Cell{Text: "✗ no", Tone: render.Bad}
		}
		coverage.Rows = append(coverage.Rows, append(render.Cells(rule.Rule, rule.Got), met))
	}
	return render.Document{checkTable(p.R), render.Section{Title: "test coverage", Body: render.Document{coverage}}}
}

// modelTable has the verdict on each model in each scope. Its last column explains the model, and why it was violated.
// events returns the links to the operations that prove that.
func modelTable(r rundir.Results, events func(ops []int) []eventLink) render.Table {
	broken, columns := rungAnomalies(r), modelColumns(r)
	t := render.Table{Head: []string{"model"}, Class: "ladder"}
	for _, c := range columns {
		t.Head = append(t.Head, c.scope)
	}
	t.Head = append(t.Head, "meaning")
	explained := map[string]string{} // the first model of each witness
	for _, name := range modelNames(columns) {
		row := render.Cells(name)
		for _, c := range columns {
			row = append(row, verdictBadge(c.verdicts[name], c.text(name)))
		}
		why := render.Cell{Text: upper(broken[name].Explain), Tone: render.Bad}
		if above := explained[why.Text]; above != "" {
			why.Text = "The same witness as for " + above + "."
		} else if why.Text != "" {
			explained[why.Text] = name
			for i, e := range events(broken[name].Ops) {
				if i == 0 {
					why.Notes = render.Cells("Events:")
				}
				why.Notes = append(why.Notes, render.Cell{Text: strconv.Itoa(e.Index), Link: labelled("#", e.Anchor)})
			}
		}
		t.Rows = append(t.Rows, append(row, render.Cell{Text: rungWords[name], Notes: []render.Cell{why}}))
	}
	return t
}

// staleness returns the facts below the table of models.
func (p *pageWorkload) staleness() []fact {
	facts := factList(endFacts(p.R))
	facts.add("Available side", tradeoff.AvailableSide(p.src.History, p.R))
	for _, c := range p.R.Checks {
		for _, name := range slices.Sorted(maps.Keys(c.Figures)) {
			if strings.HasPrefix(name, "stale") {
				facts = append(facts, readableFigure(name, c.Figures[name]))
			}
		}
	}
	return facts
}

// rungWords describes each consistency model and isolation level.
var rungWords = map[string]string{ //nolint:gochecknoglobals // a table
	"linearizable":                      "each operation takes effect at one moment between call and return",
	"sequential":                        "one order of all operations explains the results and keeps the order of each client's operations",
	"causal":                            "a client that sees a write also sees everything that the write depends on",
	"pram":                              "all clients see the writes of one client in the order of their invocation",
	"writes-follow-reads":               "a write takes effect after all writes that its client has read",
	"read-your-writes":                  "a client sees its own writes",
	"monotonic-reads":                   "a client never reads older data than it has read before",
	"monotonic-writes":                  "a client's writes take effect in the order of their invocation",
	"eventual":                          "in the end, all clients read the same data; whether writes were lost is a separate question",
	"strict-serializable":               "the results are the same as if transactions ran one after the other, in real-time order",
	"strong-snapshot-isolation":         "snapshot isolation, and each transaction sees all transactions that returned before it began",
	"strong-session-serializable":       "the results are the same as if transactions ran one after the other, with each client's transactions in order",
	"strong-session-snapshot-isolation": "snapshot isolation, and each client sees its own earlier transactions",
	"serializable":                      "the results are the same as if transactions ran one after the other",
	"snapshot-isolation":                "a transaction reads one snapshot, and no other transaction writes its keys between the snapshot and its commit",
	"parallel-snapshot-isolation":       "like snapshot isolation, but clients may see independent transactions in different orders",
	"read-atomic":                       "a transaction sees either all writes of another transaction or none",
	"read-committed":                    "a transaction reads only final values of committed transactions",
	"read-uncommitted":                  "writes of different transactions do not interleave",
	"transactional-causal":              "read atomic, and a transaction sees everything that its client or the transactions it read from had seen",
	"strong-session-read-atomic":        "read atomic, and each client sees its own earlier transactions",
	"monotonic-read-committed":          "read committed, each client's transactions take effect in order, and a transaction's reads never go back in time",
}
