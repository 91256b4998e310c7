package reports

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// This file has the upgrades of results.json that need the other files of the run. Package rundir has done all others.

// upgrade adds to the results of a run that has just been read what its release has not recorded.
func (s *Source) upgrade(f *rundir.Folder) {
	s.readExamples(f)
	s.addOldOutages()
	s.countConflicts()
	if len(s.Results.Workloads) > 0 { // older releases have not noted this in the sum
		s.Results.NoteOtherRules()
	}
}

// readExamples takes the anomalies of a run with several workloads from their folders. Older releases have kept only
// the three most serious ones of each, among which the lead may be missing. They have not summed up the damage either.
func (s *Source) readExamples(f *rundir.Folder) {
	var all []rundir.Anomaly
	workloads := slices.Clone(s.Results.Workloads)
	for i, w := range listedWorkloads(s.Results) {
		folder, err := f.OpenFor(w.Workload)
		if err != nil {
			return
		}
		own, err := folder.Results()
		if err != nil {
			return
		}
		all = append(all, verdict.Examples(own)...)
		workloads[i].Damage = own.Violations()
	}
	if all != nil {
		slices.SortStableFunc(all, func(a, b rundir.Anomaly) int { return anomaly.CompareClasses(a.Class, b.Class) })
		s.Results.Anomalies, s.Results.Workloads = all, workloads
		s.Results.SumDamage()
	}
}

// measuringTime limits the search for outages in a run of an earlier release.
const measuringTime = 10 * time.Second

// addOldOutages measures the outages of a run whose release did not.
func (s *Source) addOldOutages() {
	if s.Results.HasOutages() || s.Test == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), measuringTime)
	defer cancel()
	if s.History != nil {
		s.Results.Outages = s.Test.MeasureOutages(ctx, s.History)
	}
	for _, w := range s.Workloads { // each has been upgraded
		s.Results.Outages = s.Results.Outages.Merge(w.Results.Outages, w.Results.Workload)
	}
}

// countConflicts corrects the counts of older results, which took some conflicts for operations without an answer.
func (s *Source) countConflicts() {
	r := &s.Results
	if s.History == nil || r.Ops.Fail == r.Ops.Rejected {
		return
	}
	ops := rundir.CountOps(s.History)
	if ops.Total == r.Ops.Total && ops.Rejected > r.Ops.Rejected {
		r.Ops, r.Availability = ops, rundir.Measure(s.History, r.Faults)
	}
}
