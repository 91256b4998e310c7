package reports

import (
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// pageWorkload has the parts of a page that each workload has for itself.
type pageWorkload struct {
	// Name is "" if the run has no other workload. Prefix begins the workload's anchors, and is "" for the first.
	Name, Prefix string
	R            rundir.Results
	Incidents    []pageIncident
	Anomalies    []*pageAnomaly // the witnesses of all incidents
	MoreText     string
	// HasOps says whether the history has operations with times. Untimed is set if the history has no times.
	HasOps, Untimed bool
	Strips          []strip
	Latency, Rate   chart
	NodeCharts      []nodeCharts
	Objects         *objects
	Models          render.Document
	Undone          consistency.Undone
	Staleness       []fact

	errors  []*repeated
	src     Source
	colors  map[string]int
	length  time.Duration
	excerpt bool
}

// newPageWorkload describes the workload at a position of the report.
func newPageWorkload(x report, position int, colors map[string]int) *pageWorkload {
	own := x.workloads[position]
	h := own.History
	p := &pageWorkload{Name: x.nameOf(own), R: x.withOwnAnomalies(position), src: own.Source, colors: colors, excerpt: x.whole.excerpt}
	if position > 0 {
		p.Prefix = p.Name + "-"
	}
	p.Untimed = h != nil && !h.HasTimes()
	p.HasOps = h != nil && h.Len() > 0 && !p.Untimed
	p.anomalies(x.resultsFile(own))
	p.Models, p.Staleness = render.Document{modelTable(p.R, p.named)}, p.staleness()
	if h != nil {
		p.errors = clientErrors(h, pageErrors)
	}
	if p.HasOps {
		p.length = faults.Last(h)
		p.Undone = undone(p.R, h)
	}
	if p.hasTimeline() {
		p.charts()
		p.Objects = newObjects(h, p.R, p.length)
	}
	return p
}

// hasTimeline reports whether the page has the timeline and the charts.
func (p *pageWorkload) hasTimeline() bool { return p.HasOps && !p.excerpt }

// An eventLink is the number of an event. Anchor leads to it in the timeline, or is "" if there is no timeline.
type eventLink struct {
	Index  int
	Anchor string
}

// Event returns the link to an event of the workload's history.
func (p *pageWorkload) Event(index int) eventLink {
	if !p.hasTimeline() {
		return eventLink{Index: index}
	}
	return eventLink{index, p.anchor("op", index)}
}

// namedOps is the number of an anomaly's operations that a row of a table links.
const namedOps = 12

func (p *pageWorkload) named(ops []int) (links []eventLink) {
	for _, index := range ops[:min(len(ops), namedOps)] {
		links = append(links, p.Event(index))
	}
	return links
}

func (p *pageWorkload) anchor(kind string, number int) string {
	return p.Prefix + kind + "-" + strconv.Itoa(number)
}

// having returns the workloads that have something to show in a section.
func (p *page) having(has func(*pageWorkload) bool) []*pageWorkload {
	return slices.DeleteFunc(slices.Clone(p.Workloads), func(w *pageWorkload) bool { return !has(w) })
}

// WithAnomalies returns the workloads for the section "Anomalies".
func (p *page) WithAnomalies() []*pageWorkload {
	return p.having(func(w *pageWorkload) bool { return len(w.Anomalies) > 0 })
}

// WithOps returns the workloads that have a timeline and charts.
func (p *page) WithOps() []*pageWorkload {
	return p.having((*pageWorkload).hasTimeline)
}

// WithObjects returns the workloads that have locks or cache entries.
func (p *page) WithObjects() []*pageWorkload {
	return p.having(func(w *pageWorkload) bool { return w.Objects != nil })
}

// WithModels returns the workloads for the section "Consistency".
func (p *page) WithModels() []*pageWorkload {
	return p.having(func(w *pageWorkload) bool { return w.Models.HTML() != "" || len(w.Staleness) > 0 })
}

// FirstAnomalyOf returns the anchor of a workload's first anomaly, or "".
func (p *page) FirstAnomalyOf(workload string) string {
	for _, w := range p.WithAnomalies() {
		if w.R.Workload == workload {
			return w.Anomalies[0].ID
		}
	}
	return ""
}
