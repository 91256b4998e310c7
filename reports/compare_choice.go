package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/reports/internal/choice"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// family returns what the groups of one table have in common. That is their subject, except that the strategies of
// cache-aside stand beside the other caches. Only the table of caches can compare these, and it needs histories.
func (g Group) family() string {
	workload, _, _ := strings.Cut(g.Subject(), ",")
	if traits.OfWorkload(workload).Aside && len(g.Folders) > 0 {
		return "cache" + strings.TrimPrefix(g.Subject(), workload)
	}
	return g.Subject()
}

// familyAmong returns the family of a group. A variant stays with the groups that have its row and its workload, even if
// only it was simulated.
func familyAmong(groups []Group, g Group) string {
	workload := func(g Group) string { return strings.TrimSuffix(g.family(), ", simulated") }
	usual := slices.IndexFunc(groups, func(other Group) bool {
		return other.Row == g.Row && other.Variant == "" && workload(other) == workload(g)
	})
	if g.Variant != "" && usual >= 0 {
		return groups[usual].family()
	}
	return g.family()
}

// harmedRuns returns the runs whose system had stale reads or lost writes. In cache-aside, the strategy is to blame.
func harmedRuns(groups []Group) (all []*rundir.Results) {
	for _, g := range groups {
		for i, damage := range g.damage {
			if damage[reads.Stale]+damage[reads.Lost] > 0 && !traits.OfWorkload(g.Runs[i].Workload).Aside {
				all = append(all, &g.Runs[i])
			}
		}
	}
	return all
}

// isOtherWorkload reports whether two runs have tested the same build in the same modes, but with different workloads.
func isOtherWorkload(a, b *rundir.Results) bool {
	for name, value := range a.Settings {
		if cmp.Or(b.Settings[name], value) != value {
			return false
		}
	}
	build := func(r *rundir.Results) [6]string {
		return [...]string{r.System, r.Version, r.Image, r.Binary, r.Client, r.Bug}
	}
	return a.Workload != b.Workload && build(a) == build(b)
}

// withRun adds a run of a group to the candidate of that group's row.
func withRun(candidates []choice.Candidate, g Group, r choice.Run, folder string) []choice.Candidate {
	name := checker.Short(cmp.Or(g.Row, g.Name))
	if test, err := (&rundir.Folder{Path: folder}).Test(); folder != "" && err == nil {
		r.Promise = test.Promise
	}
	r.Variant = checker.Short(g.Variant)
	i := slices.IndexFunc(candidates, func(c choice.Candidate) bool { return c.Name == name })
	if i < 0 {
		return append(candidates, choice.Candidate{Name: name, Runs: []choice.Run{r}})
	}
	candidates[i].Runs = append(candidates[i].Runs, r)
	return candidates
}

// situationRows returns Comparison.Situations for a comparison of locks, or of caches.
func (c Comparison) situationRows(subject string) (rows []SummaryRow) {
	for _, r := range c.choice.Rows {
		rows = append(rows, SummaryRow{Name: r.Name, Subject: subject, Cells: c.choice.Fields(r)})
	}
	return rows
}

// WithRemarks returns the comparison with further notes below its table of locks or caches. Any other comparison is
// returned unchanged.
func (c Comparison) WithRemarks(notes []string) Comparison {
	if c.choice != nil {
		table := *c.choice
		table.Notes = slices.Concat(table.Notes, notes)
		c.choice = &table
	}
	return c
}

// question returns what Comparison.Answer answers.
func (c Comparison) question() string {
	if c.choice != nil {
		return c.choice.Question
	}
	return tradeoff.Question
}

// showsModels reports whether the summary of consistency models adds to the table of caches. That needs a row for
// each column, and models that were checked.
func (c Comparison) showsModels() bool {
	return c.choice == nil || len(c.choice.Rows) == len(c.Columns) && c.picture.HasModels()
}
