package reports

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/choice"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Limits on the histories that a comparison reads for its timelines.
const (
	timelineRuns = 10        // for each column
	timelineOps  = 3_000_000 // in total
	timelineTime = 20 * time.Second
)

// Subject returns what a group's runs must share with others to be compared with them: "register",
// or "register, simulated", since simulated time is not real time.
func (g Group) Subject() string {
	if len(g.Runs) == 0 {
		return ""
	}
	s := cmp.Or(g.Runs[0].Workload, "histories")
	if g.Runs[0].On == "sim" {
		s += ", simulated"
	}
	return s
}

// Compare compares groups of runs by verdict, consistency models, anomalies per thousand
// operations, availability during each fault, and staleness. Only groups with the same Subject are
// compared in sentences and drawings, and shown in the same table. Caches and strategies of cache-aside share one.
// A run with several workloads counts as a run of each.
func Compare(given []Group) Comparison {
	var subjects []string
	var limits render.Statements
	var groups []Group
	cited := &witnesses{}
	for _, g := range given {
		if g.Pages != nil {
			g.witnesses = cited
		}
		limits, groups = append(limits, g.limits()...), append(groups, g.byWorkload()...)
	}
	by := map[string][]Group{}
	for _, g := range groups {
		g.Name = strings.TrimPrefix(g.Name, g.Subject()+": ")
		s := familyAmong(groups, g)
		if by[s] == nil {
			subjects = append(subjects, s)
		}
		by[s] = append(by[s], g)
	}
	left := comparer{timelineOps, time.Now().Add(timelineTime), harmedRuns(groups)}
	if len(subjects) <= 1 {
		c := left.compare(groups)
		c.witnesses, c.Limits = cited, limits.Grouped()
		return c
	}
	c := table(groups)
	c.witnesses, c.Limits = cited, limits.Grouped()
	c.Title = phrase.Plural(len(subjects), "separate comparison")
	c.Conclusion = "Only runs of the same workload are compared, and simulated runs only with each other."
	for _, s := range subjects {
		part := left.compare(by[s])
		part.Title = checker.Short("Workload " + s + ". " + part.Title)
		if s == "histories" {
			part.Title = "Histories from files"
		}
		c.parts, c.Summary = append(c.parts, part), append(c.Summary, part.Summary...)
		c.Situations = append(c.Situations, part.Situations...)
	}
	return c
}

// optional returns an item of a list that may be missing, or "".
func optional(texts []string, i int) string {
	if i >= len(texts) {
		return ""
	}
	return texts[i]
}

// limits returns those of the group's runs. An attempt that was repeated is no run of its own.
func (g Group) limits() (all render.Statements) {
	for i, last := range tradeoff.LastAttempts(g.Runs) {
		if i == last {
			all = append(all, Limits(g.Runs[i], optional(g.Folders, i)).About(checker.Short(g.Name))...)
		}
	}
	for i := range all {
		all[i].Text = plain.Clip(all[i].Text, citedRunes)
	}
	return all
}

// byWorkload returns a group for each workload of the runs, and counts their damage.
func (g Group) byWorkload() (all []Group) {
	var workloads []string
	if len(g.Runs) > 0 {
		workloads = strings.Split(g.Runs[0].Workload, ",")
	}
	for _, name := range workloads[:min(len(workloads), workloadsMax)] {
		own := g
		if len(workloads) > 1 {
			own = g.ofWorkload(name)
		}
		for _, r := range own.Runs {
			own.damage = append(own.damage, r.DamageCounts())
		}
		all = append(all, own)
	}
	return all
}

// ofWorkload returns one of the several workloads of the group's runs. Without its folder, a run has only its summary.
func (g Group) ofWorkload(name string) Group {
	own := g
	own.Runs, own.Folders, own.Row = nil, nil, cmp.Or(g.Row, g.Name)
	for i, whole := range g.Runs {
		r, path := summaryOf(whole, name), ""
		if folder, err := (&rundir.Folder{Path: optional(g.Folders, i)}).OpenFor(name); err == nil && optional(g.Folders, i) != "" {
			if stored, err := folder.Results(); err == nil {
				r, path = stored, folder.Path
			}
		}
		r.Reproduce = whole.Reproduce
		own.Runs, own.Folders = append(own.Runs, r), append(own.Folders, path)
	}
	own.Name = own.Subject() + ": " + g.Name
	return own
}

// A comparer compares the groups of one subject after the other.
type comparer struct {
	// ops and deadline say what it may still spend on reading histories.
	ops      int
	deadline time.Time
	harmed   []*rundir.Results
}

// compare compares groups that have the same subject.
func (b *comparer) compare(groups []Group) Comparison {
	configs := make([]tradeoff.Config, len(groups))
	var candidates []choice.Candidate
	for i, g := range groups {
		configs[i].Name = checker.Short(g.Name)
		for k := range g.Runs {
			r := g.run(k)
			var h *history.History
			if k < timelineRuns {
				h = b.history(optional(g.Folders, k), r.Results)
			}
			r.Timeline = tradeoff.Measure(h, r.Results)
			r.Elsewhere = slices.ContainsFunc(b.harmed, func(other *rundir.Results) bool { return isOtherWorkload(&r.Results, other) })
			configs[i].Runs = append(configs[i].Runs, r)
			candidates = withRun(candidates, g, choice.Observe(r, h), optional(g.Folders, k))
		}
	}
	situations := choice.New(candidates) // its witnesses come first, since a page has room for only so many
	c := table(groups)
	c.Title, c.Conclusion = checker.Short(comparisonTitle(groups)), checker.Short(conclusion(groups))
	c.picture, c.choice = tradeoff.New(configs), situations
	c.Answer, c.Summary = c.picture.Answer(), c.summaryRows()
	if c.choice != nil {
		c.Answer, c.Situations = c.choice.Answer, c.situationRows(groups[0].family())
	}
	return c
}

// history returns nil if the run's history cannot be read within the budget. The picture then
// says that the run was not measured.
func (b *comparer) history(path string, r rundir.Results) *history.History {
	if path == "" || r.Ops.Total > b.ops {
		return nil
	}
	folder, err := rundir.Open(path)
	if err != nil {
		return nil
	}
	folder.Deadline = b.deadline
	h, err := folder.History()
	if err != nil {
		return nil
	}
	b.ops -= h.Len()
	return h
}

// run returns one of the group's runs with the address of its page.
func (g Group) run(i int) tradeoff.Run {
	r := tradeoff.Run{Results: g.Runs[i], Page: optional(g.Pages, i)}
	if g.witnesses != nil {
		r.Cite = func(a rundir.Anomaly) string { return g.witnesses.cite(g, i, a) }
		r.Violations = func() map[string]checker.Anomaly { return rungAnomalies(g.Runs[i]) }
	}
	return r
}

// highest returns the first of the group's runs for which a cell is worst: invalid before unknown, or
// else with the highest value times sign.
func (g Group) highest(of func(Group) Cell, sign float64) tradeoff.Run {
	best, most := 0, 0.0
	for i := range g.Runs {
		c := of(g.only(i))
		v := sign*c.value + float64(slices.Index([]string{"unknown", "invalid"}, c.Verdict))
		if i == 0 || c.Text != "" && v > most {
			best, most = i, v
		}
	}
	return g.run(best)
}

// linked returns a measure's cell for a group, with links to the run that contributes most to it.
func (m measure) linked(g Group, section string) Cell {
	c := m.of(g)
	if c.Text == "" || len(g.Runs) == 0 || g.Pages == nil {
		return c
	}
	sign := 1.0
	if higherIsBetter(m.name) || section == succeededDuring {
		sign = -1
	}
	r := g.highest(m.of, sign)
	anchors := map[string]string{"Verdict": "", byConnection: "ladder", byClient: "ladder", anomalyRates: "", "Figures": "checks"}
	anchor, ok := anchors[section]
	if !ok {
		anchor = "availability"
	}
	c.Link = r.Section(anchor)
	switch {
	case section == anomalyRates && c.value > 0:
		c.Witness = r.DamageWitness(m.name)
	case c.Verdict == checker.Invalid.String() && anchor == "":
		c.Witness = r.Witness("")
	case c.Verdict == checker.Invalid.String():
		c.Witness = r.ModelWitness(m.name)
	}
	return c
}

// summaryRows returns Comparison.Summary for a comparison of one subject.
func (c Comparison) summaryRows() (rows []SummaryRow) {
	s := c.picture.Summary()
	for _, r := range s.Rows {
		column := slices.IndexFunc(c.Columns, func(column Column) bool { return column.Name == r.Name })
		row := SummaryRow{Name: r.Name, Subject: c.Columns[column].Subject, Cells: map[string]string{}}
		for i, cell := range r.Cells {
			row.Cells[s.Header[i]] = cell.Text
		}
		rows = append(rows, row)
	}
	return rows
}

// eachSubject returns one comparison for each subject.
func (c Comparison) eachSubject() []Comparison {
	if c.parts == nil {
		return []Comparison{c}
	}
	return c.parts
}
