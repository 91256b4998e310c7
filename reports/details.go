package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// The most that the full text and Markdown show. The page has more.
const (
	textAnomalies = 3
	textEdges     = 20
)

// details returns the story of a run, the given statements and all evidence, for the full text and for Markdown.
func (x report) details(statements render.Statements, s render.Screen) render.Document {
	r := x.workloads[0].r
	_, statements = statements.Split(render.Explanation, render.CrashState) // their sections have the whole texts
	d := render.Document{
		roundsSection(r), x.storySection(), statements, experimentsSection(x.account.experiments),
		render.Gap{},
		render.Code(sequence.Lines(shownExchanges(r))), crashSection(r.CrashState),
		render.Section{Title: "workloads", Body: render.Document{x.workloadTable()}},
		x.anomalySections(s), folded("faults", shortened(faultTable(r), 2)), folded("exercised", factLines(pathFacts(r))),
	}
	for _, w := range x.workloads {
		models := modelTable(w.r, func([]int) []eventLink { return nil })
		checks := checkTable(w.r)
		checks.Overflows = s.Piped // so that a program finds each check in one line
		d = append(d, folded(x.titled("checks", w), shortened(checks, 4)))
		if models.Rows != nil {
			d = append(d, folded(x.titled("consistency", w), shortened(models, len(models.Head)-1), factLines(endFacts(w.r))))
		}
	}
	return d
}

// folded returns a section that Markdown shows only on demand.
func folded(title string, body ...render.Block) render.Section {
	return render.Section{Title: title, Body: body, Folded: true}
}

func factLines(facts []fact) (d render.Document) {
	for _, f := range facts {
		d = append(d, render.Paragraph(f.Name+": "+f.Value))
	}
	return d
}

func (x report) storySection() render.Section {
	return render.Section{Title: "what happened", Body: render.Document{x.account.events()}}
}

// workloadTable has the verdict of each workload of a run that has several.
func (x report) workloadTable() (t render.Table) {
	for _, row := range workloadRows(x.whole.r) {
		word := verdictBadge(row.Verdict, strings.ToUpper(row.Verdict.String()))
		t.Rows = append(t.Rows, []render.Cell{{Text: row.Workload}, word, {Text: row.Detail}})
	}
	if x.whole.r.Error != "" {
		return render.Table{}
	}
	return t
}

// anomalySections describes the first anomalies of each workload. It takes one of each kind, since the others are
// nearly the same.
func (x report) anomalySections(s render.Screen) (d render.Document) {
	count := 0
	for i, w := range x.workloads {
		r := x.withOwnAnomalies(i)
		var described []string
		for _, position := range leadFirst(r) {
			a := r.Anomalies[position]
			if len(described) == textAnomalies || slices.Contains(described, a.Name) {
				continue
			}
			described, count = append(described, a.Name), count+1
			explanation := cmp.Or(upper(a.Explain), "The results do not describe it.")
			if count == 1 && x.account.explanation() != "" { // the anomaly of the story
				explanation = upper(x.account.explanation())
			}
			title := fmt.Sprintf("%d. %s%s", count, headingOn(a), labelled(" in ", x.nameOf(w)))
			d = append(d, render.Section{Title: title, Body: render.Document{render.Paragraph(explanation), proof(r, a, w.History, s)}})
		}
		if more := len(r.Anomalies) - len(described); more > 0 {
			d = append(d, render.Paragraph("and "+moreText(more)+" in "+x.resultsFile(w)))
		}
	}
	return d
}

// proof returns the commands, the dependencies and the operations that prove an anomaly.
func proof(r rundir.Results, a rundir.Anomaly, h *history.History, s render.Screen) render.Document {
	var edges render.List
	for _, e := range a.Edges[:min(len(a.Edges), textEdges)] {
		edges = append(edges, e.Explain)
	}
	if n := len(a.Edges) - textEdges; n > 0 {
		edges = append(edges, fmt.Sprintf("and %d more in %s", n, rundir.ResultsFile))
	}
	w := newWitness(r.Names(), h, a)
	return render.Document{render.Code(a.Commands), edges, w.bars(r.Faults, s)}
}

func at(node string) string { return labelled(" at ", node) }

// faultName returns the name of a fault, with its maintenance task if it has one: "admin:compact".
func faultName(f rundir.Fault) string { return f.Fault + labelled(":", f.Task) }

// faultWords formats a fault: "partition of n1 (2.1 s – 4.3 s)".
func faultWords(f rundir.Fault) string {
	end := "?"
	if f.End > 0 {
		end = clock(f.End)
	}
	return faultName(f) + labelled(" of ", strings.Join(f.Targets, ", ")) + " (" + clock(f.Start) + " – " + end + ")"
}

// rungs returns the names of the consistency models and isolation levels in l, beginning with the
// strongest. Unknown names come last.
func rungs(l map[string]checker.Verdict) []string {
	var names []string
	for _, n := range slices.Concat(verdict.Models(), slices.Sorted(maps.Keys(l))) {
		if _, ok := l[n]; ok && !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names
}
