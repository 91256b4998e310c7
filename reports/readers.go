package reports

import (
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// forReaders returns a copy of the results as all reports show them: each fault has the times that the story gives
// it. h may be nil.
func forReaders(r rundir.Results, h *history.History) rundir.Results {
	if r.Verdict == checker.Invalid { // an anomaly needs no more coverage, and --online ends the run early on purpose
		r.Power.Missing = nil
	}
	r.Anomalies = slices.Clone(r.Anomalies)
	for i, a := range r.Anomalies {
		r.Anomalies[i].Called = r.DamageName(a)
	}
	if h == nil {
		return r
	}
	r.Locate(h) // results that have not come from the judge of a run may lack the nodes
	return withStoryTimes(r, h)
}

// withStoryTimes gives each fault the period in which it certainly held. The stored period also has the time that it
// took to inject and to revert the fault.
func withStoryTimes(r rundir.Results, h *history.History) rundir.Results {
	periods := story.FaultPeriods(h)
	r.Faults, r.Availability.Faults = slices.Clone(r.Faults), slices.Clone(r.Availability.Faults)
	for i := range r.Faults {
		f := &r.Faults[i]
		period, known := periods[f.ID]
		if !known {
			continue
		}
		for j, measured := range r.Availability.Faults {
			if measured.Fault == f.Fault && measured.Start == f.Start {
				r.Availability.Faults[j].Start = period.From
			}
		}
		f.Start = period.From
		if period.To != history.Forever {
			f.End = period.To
		}
	}
	return r
}
