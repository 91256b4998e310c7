package deployment

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Cell is one answer in the table of a deployment.
type Cell struct {
	Text string
	Bad  bool
	// Workload has the story of a bad cell, or is "" if the whole run has it.
	Workload string
}

// Columns returns the headings of the cells of a row.
func Columns() []string { return []string{"lost", "reads", "locks", "rejoined", "outage"} }

// Legend explains the table.
const Legend = "Lost writes had been acknowledged. Outdated reads return old or missing values. Rejoined says whether all " +
	"nodes came back and caught up. The outage is the longest time without a successful write; “until it is back” means that " +
	"only the return of the lost node ended it. ? means that the run could not tell."

// Texts of cells.
const (
	kept      = "ok"
	undecided = "?"
	absent    = "-"
)

func (j *judgement) cells() []Cell {
	outage := Cell{Text: j.row.Outage.String(), Bad: j.row.Has(conffile.LongOutage) || j.row.Has(conffile.NoFailover)}
	switch {
	case !j.row.IsMeasured && !outage.Bad:
		outage.Text = undecided
	case j.row.Has(conffile.NoFailover) && j.row.Outage.Ending == "":
		outage.Text = string(conffile.NoFailover)
	}
	reads := j.cellOf("register")
	if cached := j.cellOf("cache"); !reads.Bad && (cached.Bad || cached.Text == undecided || reads.Text == absent) {
		reads = cached
	}
	return []Cell{j.lossCell(), reads, j.cellOf("lock"), j.rejoinedCell(), outage}
}

func (j *judgement) lossCell() Cell {
	c := j.cellOf("set")
	switch loss := j.row.Loss; {
	case loss.Writes > 0:
		c.Text = loss.String()
	case c.Bad: // no write is gone, but a read has missed one
		c.Text = "none, but " + c.Text
	case c.Text == kept:
		c.Text = "nothing"
	}
	return c
}

// String returns a text such as "20 s of writes".
func (l Loss) String() string {
	if l.HasOldest {
		return "even old data"
	}
	return seconds(l.Time) + " of writes"
}

func resultOf(r rundir.Results, workload string) (_ rundir.WorkloadResult, found bool) {
	i := slices.IndexFunc(r.Workloads, func(w rundir.WorkloadResult) bool { return w.Workload == workload })
	if i < 0 {
		return rundir.WorkloadResult{}, false
	}
	return r.Workloads[i], true
}

// cellOf says what one workload has lost.
func (j *judgement) cellOf(workload string) Cell {
	r := j.results
	own, ran := resultOf(r, workload)
	var names []string
	for _, class := range own.Classes {
		if damageOf(class.Anomaly) == conffile.LostData {
			names = append(names, class.Anomaly)
		}
	}
	hasOtherCause := func(e rundir.Explanation) bool { return slices.Contains(names, e.Anomaly) && !isLeaseEnd(e) }
	isWithinLease := func(a rundir.Anomaly) bool { return a.Workload == workload && a.Cause != guarantee.LeaseEnd }
	switch {
	case !ran:
		return Cell{Text: absent}
	case names == nil && j.gaps[workload] != "":
		return Cell{Text: undecided}
	case names == nil:
		return Cell{Text: kept}
	case !slices.ContainsFunc(r.Explanations, hasOtherCause) && !slices.ContainsFunc(r.Anomalies, isWithinLease):
		return Cell{Text: "lease ended"}
	}
	return Cell{Text: lossWords(names), Bad: j.row.Has(conffile.LostData), Workload: workload}
}

// lossWords names the worst of some anomalies in one or two words.
func lossWords(names []string) string {
	hasSymptomOf := func(example string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return anomaly.Symptom(name) == anomaly.Symptom(example) })
	}
	switch {
	case slices.Contains(names, "double-hold"):
		return "two holders"
	case slices.Contains(names, locks.LostUpdate):
		return "lost update"
	case hasSymptomOf("lost"), hasSymptomOf("stale-read"):
		return "outdated"
	}
	return slices.MinFunc(names, anomaly.Compare)
}

func (j *judgement) rejoinedCell() Cell {
	switch {
	case j.row.Has(conffile.LostRedundancy), j.results.Totals[diverged.Diverged].Count > 0: // as when a node founds a cluster of its own
		return Cell{Text: "no", Bad: true}
	case j.results.Error != "", j.late != nil, len(j.gaps) == len(j.results.Workloads): // as when a node was late
		return Cell{Text: undecided}
	case j.results.Nodes == 1:
		return Cell{Text: absent}
	}
	return Cell{Text: "yes"}
}
