package reports

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// maxCited keeps the page of a comparison at a few megabytes. The largest built-in suite needs about half as many.
	maxCited = 250
	// citingTime limits the reading of runs for their witnesses. Later witnesses have only their sentences.
	citingTime = time.Minute
	// citedRunes limits each text of a witness. The results may come from anywhere.
	citedRunes = 2000
)

// witnesses collects the anomalies that the cells of a comparison link to, so that its page needs no other file.
type witnesses struct {
	runs  []*citedRun
	count int
}

// A citedRun is a run with those of its anomalies that some cell links to.
type citedRun struct {
	name, folder, page string
	results            *rundir.Results
	anomalies          []rundir.Anomaly
	numbers            []int // of the anomalies, in the page
}

// cite adds an anomaly from one of a group's runs, and returns its address. It returns "" if the page is full.
func (w *witnesses) cite(g Group, run int, a rundir.Anomaly) string {
	r := &citedRun{name: checker.Short(g.Name), results: &g.Runs[run]}
	known := slices.IndexFunc(w.runs, func(other *citedRun) bool { return other.results == r.results })
	if known >= 0 {
		r = w.runs[known]
	}
	i := slices.IndexFunc(r.anomalies, func(b rundir.Anomaly) bool {
		return a.Name == b.Name && a.Workload == b.Workload && slices.Equal(a.Ops, b.Ops)
	})
	if i >= 0 {
		return fmt.Sprint("#anomaly-", r.numbers[i])
	}
	if w.count == maxCited {
		return ""
	}
	if known < 0 {
		r.page, r.folder = optional(g.Pages, run), optional(g.Folders, run)
		w.runs = append(w.runs, r)
	}
	w.count++
	r.anomalies, r.numbers = append(r.anomalies, a), append(r.numbers, w.count)
	return fmt.Sprint("#anomaly-", w.count)
}

// A witnessCard shows the cited anomalies of one run.
type witnessCard struct {
	Name, Headline, Page, Reproduce string
	Witnesses                       []shownWitness
}

type shownWitness struct {
	Proof, Story template.HTML
}

// cards reads the cited runs, and draws their witnesses as their own reports do.
func (w *witnesses) cards() (all []witnessCard, err error) {
	t, deadline := pageTemplate(), time.Now().Add(citingTime)
	for _, r := range w.runs {
		s := r.source(deadline)
		first, details := Headline(*r.results)
		card := witnessCard{Name: r.name, Headline: plain.Clip(join(first, details), citedRunes), Page: r.page}
		if len(r.results.Reproduce) <= citedRunes { // a part of a command is of no use
			card.Reproduce = r.results.Reproduce
		}
		for i, a := range r.anomalies {
			shown, err := showWitness(t, s, a, r.numbers[i])
			if err != nil {
				return nil, fmt.Errorf("a witness of %s: %w", r.name, err)
			}
			card.Witnesses = append(card.Witnesses, shown)
		}
		all = append(all, card)
	}
	return all, nil
}

// source returns as much of the run as can be read before the deadline.
func (r *citedRun) source(deadline time.Time) Source {
	var s Source
	if folder, err := rundir.Open(r.folder); r.folder != "" && err == nil && time.Now().Before(deadline) {
		folder.Deadline = deadline
		s, _ = Read(folder) // without the history, a witness still has its sentence
	}
	s.Results = *r.results
	return s
}

func showWitness(t *template.Template, s Source, a rundir.Anomaly, number int) (shown shownWitness, err error) {
	who := s.Results.Names()
	a.Name, a.Key, a.Explain = checker.Short(a.Name), checker.Short(a.Key), plain.Clip(a.Explain, citedRunes)
	if a.Workload != "" {
		s = s.workload(a.Workload)
	}
	p := &pageWorkload{src: s, R: forReaders(s.Results, s.History), colors: faultColors(s.Results.Faults)}
	w := newWitness(who, s.History, a)
	proof := p.anomaly(w, number)
	proof.Open, proof.Raw = true, nil
	if s.History == nil {
		proof.Left = "The history of this run was not read, so the operations are not shown."
	} else {
		shown.Story = render.Document{account{story: tell(s, a, nil, s.experiments())}.events()}.HTML()
	}
	var b strings.Builder
	err = t.ExecuteTemplate(&b, "anomaly", proof)
	shown.Proof = template.HTML(b.String()) //nolint:gosec // the template has escaped it
	return shown, err
}
