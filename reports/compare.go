package reports

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/choice"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Group is a column of a comparison: one run, or several runs with the same configuration.
type Group struct {
	Name string
	Runs []rundir.Results
	// Folders and Pages are optional, and parallel to Runs. Compare reads the history in each run's
	// folder for its timelines and witnesses. A page is the address of a run's report, or "" if it has none.
	// Without Pages, no cell has a link.
	Folders, Pages []string
	// Row is optional. In the table of locks or of caches, the groups with the same Row share one row, each with
	// its own faults.
	Row string
	// Variant is optional. It says how the group differs from the others of its row, as in "with default timers". The
	// row's cells show its results separately.
	Variant string

	witnesses *witnesses       // of the comparison; nil without Pages
	damage    []map[string]int // parallel to Runs, and set by byWorkload
}

// Comparison is a table that compares runs.
type Comparison struct {
	// Title names the systems that are compared.
	Title string `json:"title"`
	// Conclusion describes in a few sentences how the columns differ; "" if they do not.
	Conclusion string    `json:"conclusion,omitempty"`
	Columns    []Column  `json:"columns"`
	Sections   []Section `json:"sections"`
	// Summary has one row for each column, from the safest to the least safe of each subject.
	Summary []SummaryRow `json:"summary,omitempty"`
	// Answer says in a few sentences which columns stayed available in partitions, and at what cost.
	// It is nil if no run has a partition, or if the columns have several subjects. For locks and for caches, it
	// says which one to choose.
	Answer []string `json:"answer,omitempty"`
	// Situations has a row for each lock and each cache, with what happened to it in each situation.
	Situations []SummaryRow `json:"situations,omitempty"`
	// Limits has what limits the verdicts of the runs, with the names of their columns.
	Limits render.Statements `json:"limits,omitempty"`
	// Notes are shown in the head of the HTML page.
	Notes []string `json:"-"`
	// Cases is the end of the page of a suite. It has the anchor "cases", and may have scripts.
	Cases template.HTML `json:"-"`
	// Dir is the folder for which the HTML page is written. Anywhere else, its links to other files become text.
	Dir string `json:"-"`

	witnesses *witnesses
	picture   *tradeoff.Picture
	choice    *choice.Table // nil unless the subject is locks or caches
	parts     []Comparison  // one for each subject, if there are several
}

// SummaryRow says what a configuration promises, and what its runs have shown.
type SummaryRow struct {
	// Name and Subject are those of the configuration's Column.
	Name    string `json:"name"`
	Subject string `json:"subject,omitempty"`
	// Cells has the texts by the name of their column, such as "strongest model".
	Cells map[string]string `json:"cells"`
}

// Column is the header of a column.
type Column struct {
	Name string `json:"name"`
	Link string `json:"link,omitempty"`
	Runs int    `json:"runs"`
	// Subject is Group.Subject. Only columns with the same subject are comparable.
	Subject string `json:"subject,omitempty"`
}

// Section is a titled group of rows.
type Section struct {
	Title string `json:"title"`
	// Label, if set, is shown instead of Title.
	Label string `json:"label,omitempty"`
	Rows  []Row  `json:"rows"`
}

// Row contains the values of one metric, such as the longest outage, for all columns.
type Row struct {
	Name string `json:"name"`
	// Label, if set, is shown instead of Name.
	Label string `json:"label,omitempty"`
	Cells []Cell `json:"cells"`

	measured bool // it is a metric, and so not shown if no column has a value
	repeats  bool // another row shows the same
}

// Cell is the value of a metric for one group.
type Cell struct {
	Text string `json:"text"` // "" if the group has no value
	// Verdict is "valid", "invalid" or "unknown" if the cell shows a verdict, and otherwise "".
	Verdict string `json:"verdict,omitempty"`
	// Label, if set, is shown instead of Text.
	Label string `json:"label,omitempty"`
	// Link is the address of the run with the worst value, and Witness that of its anomaly.
	Link    string `json:"link,omitempty"`
	Witness string `json:"witness,omitempty"`

	value float64 // the value as a number, if Verdict is ""
}

// Titles of sections.
const (
	byConnection    = "Consistency"
	byClient        = "Consistency " + eachClient
	anomalyRates    = "Anomalies per 1,000 operations"
	succeededDuring = "Succeeded during"
)

// table returns the columns and sections of a comparison.
func table(groups []Group) Comparison {
	var c Comparison
	for _, g := range groups {
		column := Column{Name: checker.Short(g.Name), Link: optional(g.Pages, 0), Runs: len(g.verdicts()), Subject: checker.Short(g.Subject())}
		c.Columns = append(c.Columns, column)
	}
	add := func(title string, rows []measure) { c.Sections = append(c.Sections, section(title, groups, rows)...) }
	add("Verdict", []measure{
		{name: "verdict", of: verdictCell},
		{name: "runs", of: func(g Group) Cell { return countCell(len(g.verdicts())) }},
		{name: "operations", label: "operations in a run", of: func(g Group) Cell { return countCell(g.ops().Total / max(1, len(g.Runs))) }},
		{name: "succeeded", label: "answered", of: func(g Group) Cell { return shareCell(g.calm().ops()) }},
		{name: "outage", label: "longest outage", of: outageCell},
	})
	add(byClient, ladderRows(groups, checker.PerClient))
	add(byConnection, ladderRows(groups, checker.PerConnection))
	add(anomalyRates, anomalyRows(groups))
	add(succeededDuring, faultRows(groups, func(g Group, fault string) Cell {
		var n rundir.Count
		for _, f := range g.during(fault) {
			n = n.Plus(f.During)
		}
		return shareCell(n)
	}))
	add(silenceDuring, faultRows(groups, longestCell(func(f rundir.FaultAvailability) time.Duration { return f.Outage })))
	add("Longest time until all nodes respond after", faultRows(groups, longestCell(func(f rundir.FaultAvailability) time.Duration { return f.Recovery })))
	add("Slowest median latency during", latencyRows(groups, func(l rundir.Latency) time.Duration { return l.P50 }))
	add("Highest 99th percentile of latency during", latencyRows(groups, func(l rundir.Latency) time.Duration { return l.P99 }))
	add("Figures", figureRows(groups))
	return c
}

// silenceDuring is the released title of a section. Unlike an outage, its times include those without a majority.
const silenceDuring = "Longest outage during"

func countCell(n int) Cell { return Cell{Text: phrase.Thousands(n), value: float64(n)} }

func outageCell(g Group) Cell {
	if d := g.outage(); d >= 0 {
		return Cell{Text: outageLength(d), value: float64(d)}
	}
	return Cell{}
}

// maxRows is the maximum number of rows in a section.
const maxRows = 300

type measure struct {
	name, label string
	repeats     bool
	of          func(Group) Cell
}

// section returns a section with the given rows, or none if there are no rows.
func section(title string, groups []Group, rows []measure) []Section {
	s := Section{Title: title}
	switch title {
	case byConnection:
		s.Label = title + " " + eachConnection
	case "Figures":
		s.Label = "Other figures"
	case silenceDuring:
		s.Label = "Longest time without an answer during"
	}
	for i, m := range rows {
		if i == maxRows {
			s.Rows = append(s.Rows, Row{Name: "and " + phrase.Thousands(len(rows)-i) + " more", Cells: make([]Cell, len(groups))})
			break
		}
		r := Row{Name: checker.Short(m.name), measured: true, repeats: m.repeats} // one long name would widen every row of a text table
		if m.label != m.name {
			r.Label = checker.Short(m.label)
		}
		for _, g := range groups {
			r.Cells = append(r.Cells, m.linked(g, title))
		}
		s.Rows = append(s.Rows, r)
	}
	if len(s.Rows) == 0 {
		return nil
	}
	return []Section{s}
}

// calm returns the group without the runs in which the machine was overloaded. Latencies and availability come
// only from these runs.
func (g Group) calm() Group {
	overloaded := func(r rundir.Results) bool { return r.Overloaded() }
	if !slices.ContainsFunc(g.Runs, overloaded) {
		return g
	}
	return Group{Name: g.Name, Runs: slices.DeleteFunc(slices.Clone(g.Runs), overloaded)}
}

func (g Group) ops() rundir.Count {
	var n rundir.Count
	for _, r := range g.Runs {
		n = n.Plus(r.Ops.Count)
	}
	return n
}

// eachRun returns a group for each run, with its attempts. A run that was repeated because of the machine's load has
// several.
func (g Group) eachRun() (all []Group) {
	attempts := map[int][]int{}
	for i, last := range tradeoff.LastAttempts(g.Runs) {
		attempts[last] = append(attempts[last], i)
		if i == last {
			all = append(all, g.only(attempts[i]...))
		}
	}
	return all
}

// only returns a group with the runs at some positions.
func (g Group) only(positions ...int) (some Group) {
	for _, i := range positions {
		some.Runs, some.damage = append(some.Runs, g.Runs[i]), append(some.damage, g.damage[i])
	}
	return some
}

// verdicts returns the verdict of each run: that of its last attempt, unless an earlier one has found an anomaly.
func (g Group) verdicts() (all []checker.Verdict) {
	violated := map[int]bool{}
	for i, last := range tradeoff.LastAttempts(g.Runs) {
		violated[last] = violated[last] || g.Runs[i].Verdict == checker.Invalid
		switch {
		case i != last:
		case violated[i]:
			all = append(all, checker.Invalid)
		default:
			all = append(all, g.Runs[i].Verdict)
		}
	}
	return all
}

func (g Group) verdict() checker.Verdict {
	v := checker.Unknown
	for i, own := range g.verdicts() {
		if i == 0 {
			v = own
		}
		v = checker.Merge(v, own)
	}
	return v
}

func (g Group) during(fault string) []rundir.FaultAvailability {
	var all []rundir.FaultAvailability
	for _, r := range g.calm().Runs {
		for _, f := range r.Availability.Faults {
			if kindOfFault(f.Fault) == fault {
				all = append(all, f)
			}
		}
	}
	return all
}

// kindOfFault returns the part before the colon: "partition" for "partition:one".
func kindOfFault(s string) string {
	kind, _, _ := strings.Cut(s, ":")
	return kind
}

func verdictCell(g Group) Cell {
	v := g.verdict()
	text := v.String()
	if runs := len(g.verdicts()); runs > 1 {
		text += fmt.Sprintf(" in %d of %d", g.count(v), runs)
	}
	return Cell{Text: text, Verdict: v.String()}
}

func shareCell(n rundir.Count) Cell {
	if n.Total == 0 {
		return Cell{}
	}
	return Cell{Text: percent(n.Answered()), value: n.Answered()}
}

// ladderRows returns a row for each model that was checked in a scope.
func ladderRows(groups []Group, scope string) []measure {
	all := map[string]checker.Verdict{}
	for _, g := range groups {
		for _, name := range verdict.CheckedModels(g.Runs, scope) {
			all[name] = checker.Unknown
		}
	}
	var rows []measure
	for _, name := range rungs(all) {
		rows = append(rows, measure{name: name, of: func(g Group) Cell {
			claim := verdict.ModelClaim(g.Runs, name, scope)
			if !claim.Checked() {
				return Cell{}
			}
			cell := Cell{Text: claim.Verdict.String(), Verdict: claim.Verdict.String()}
			if claim.Verdict == checker.Unknown {
				cell.Label = claim.String()
			}
			return cell
		}})
	}
	return rows
}

// anomalyRows returns a row for each kind of damage. JSON and gates also have the checkers' other names for it.
func anomalyRows(groups []Group) (rows []measure) {
	damaged, others := damageNames(groups...), map[string]checker.Total{}
	for _, g := range groups {
		for _, r := range g.Runs {
			maps.Copy(others, r.Count())
		}
	}
	for _, name := range damaged {
		delete(others, name)
		rows = append(rows, measure{name: name, of: func(g Group) Cell { return g.frequencyCell(g.anomalies(name)) }})
	}
	for _, name := range slices.SortedFunc(maps.Keys(others), anomaly.Compare) {
		rows = append(rows, measure{name: name, repeats: true, of: func(g Group) Cell {
			return g.frequencyCell(g.frequencyOf(func(run int) int { return g.Runs[run].Totals[name].Count }))
		}})
	}
	return rows
}

func (g Group) frequencyCell(f frequency) Cell {
	if f.sum == 0 {
		return Cell{Text: "0"}
	}
	count := phrase.Thousands(f.most) + cmp.Or(g.ifSeveralRuns(), " in total")
	return Cell{Text: fmt.Sprintf("%s (%s)", digits(f.perThousand), count), value: f.perThousand}
}

// ifSeveralRuns returns the words that follow the count of the run that had the most, or "" for a single run.
func (g Group) ifSeveralRuns() string {
	if len(g.verdicts()) > 1 {
		return " in the worst run"
	}
	return ""
}

// A frequency says how often the worst run of a group had some anomaly.
type frequency struct {
	most        int
	perThousand float64 // operations
	sum         int     // of all runs, only for tests of significance
}

func (g Group) anomalies(name string) frequency {
	return g.frequencyOf(func(run int) int { return g.damage[run][name] })
}

func (g Group) frequencyOf(count func(run int) int) (f frequency) {
	for i, r := range g.Runs {
		n := count(i)
		f.sum += n
		if n > f.most {
			f.most, f.perThousand = n, 1000*float64(n)/float64(max(1, r.Ops.Total))
		}
	}
	return f
}

// faultRows returns a row for each kind of fault in the runs.
func faultRows(groups []Group, of func(Group, string) Cell) []measure {
	kinds := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Runs {
			for _, f := range r.Availability.Faults {
				kinds[kindOfFault(f.Fault)] = true
			}
		}
	}
	var rows []measure
	for _, fault := range slices.Sorted(maps.Keys(kinds)) {
		rows = append(rows, measure{name: fault, of: func(g Group) Cell { return of(g, fault) }})
	}
	return rows
}

// latencyRows returns one row of latencies for the whole run and one for each kind of fault.
func latencyRows(groups []Group, of func(rundir.Latency) time.Duration) []measure {
	whole := measure{name: "the whole run", of: func(g Group) Cell { return latencyCell(g.latency(of)) }}
	return append([]measure{whole}, faultRows(groups, func(g Group, fault string) Cell {
		return latencyCell(longest(g.during(fault), func(f rundir.FaultAvailability) time.Duration { return of(f.Latency) }))
	})...)
}

func latencyCell(d time.Duration) Cell {
	if d <= 0 { // no operation succeeded
		return Cell{}
	}
	return Cell{Text: short(d), value: float64(d)}
}

// longest returns the longest of the items' durations, or -1 if there are none.
func longest[T any](items []T, of func(T) time.Duration) time.Duration {
	d := time.Duration(-1)
	for _, item := range items {
		d = max(d, of(item))
	}
	return d
}

// latency returns the highest latency of the group's runs, or 0 if no operation succeeded.
func (g Group) latency(of func(rundir.Latency) time.Duration) time.Duration {
	return max(0, longest(g.calm().Runs, func(r rundir.Results) time.Duration { return of(r.Availability.Latency) }))
}

func longestCell(of func(rundir.FaultAvailability) time.Duration) func(Group, string) Cell {
	return func(g Group, fault string) Cell {
		if d := longest(g.during(fault), of); d >= 0 {
			return Cell{Text: short(d), value: float64(d)}
		}
		return Cell{}
	}
}
