package reports

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// This file presents every run as a list of workloads, so that each output has one way to show a run.

// workloadsMax limits the workloads of a results.json from elsewhere.
const workloadsMax = 100

// A report is what all outputs know about a run.
type report struct {
	// whole has the verdict and the sums of all workloads.
	whole shown
	// workloads is never empty, and begins with the workload that has decided the verdict. Each of them has also
	// recorded the faults and the nodes, which they share.
	workloads []shown
	// account is the zero value for a run without anomalies.
	account account
}

// shown is a run or one of its workloads. r has its results as readers see them.
type shown struct {
	Source

	r rundir.Results
}

func newShown(s Source) shown { return shown{s, forReaders(s.Results, s.History)} }

func newReport(s Source) report {
	x := report{whole: newShown(s)}
	if len(s.Results.Anomalies) > 0 {
		x.account = accountOf(s)
	}
	for _, w := range listedWorkloads(s.Results) {
		x.workloads = append(x.workloads, newShown(s.workload(w.Workload)))
	}
	if x.workloads == nil {
		x.workloads = []shown{x.whole}
	}
	told := x.account.lead.Workload
	slices.SortStableFunc(x.workloads, func(a, b shown) int {
		if told != "" && (a.r.Workload == told || b.r.Workload == told) {
			return lists.TrueFirst(a.r.Workload == told, b.r.Workload == told)
		}
		return lists.TrueFirst(a.r.Verdict == s.Results.Verdict, b.r.Verdict == s.Results.Verdict)
	})
	return x
}

// lead returns the results that explain the verdict. These are the first workload's, unless no workload is to blame,
// as for a replay that has not repeated its anomaly.
func (x report) lead() shown {
	if first := x.workloads[0]; first.r.Verdict == x.whole.r.Verdict && first.r.Error == x.whole.r.Error {
		return first
	}
	return x.whole
}

// settings returns the modes of the system, and the options that the user gave for any workload.
func (x report) settings() string {
	r := x.whole.r
	r.Settings = x.workloads[0].r.Settings
	return settingWords(r)
}

// nameOf returns the name that tells a workload from the others, or "" if there are no others.
func (x report) nameOf(w shown) string {
	if len(x.workloads) == 1 {
		return ""
	}
	return shortName(w.r.Workload)
}

// titled adds the name of a workload to the title of a section: "checks of lock".
func (x report) titled(title string, w shown) string { return title + labelled(" of ", x.nameOf(w)) }

// resultsFile returns the path of the file that has all results of a workload, relative to the run's folder.
func (x report) resultsFile(w shown) string {
	if x.nameOf(w) == "" {
		return rundir.ResultsFile
	}
	return rundir.WorkloadDir(w.r.Workload) + "/" + rundir.ResultsFile
}

// isRepeated reports whether a workload before the given one has the same anomaly. Each workload reports the anomalies
// of the servers, such as a panic.
func (x report) isRepeated(workload int, a rundir.Anomaly) bool {
	same := func(b rundir.Anomaly) bool { return len(b.Ops) == 0 && b.Name == a.Name && b.Explain == a.Explain }
	has := func(w shown) bool { return slices.ContainsFunc(w.r.Anomalies, same) }
	return len(a.Ops) == 0 && slices.ContainsFunc(x.workloads[:workload], has)
}

// withOwnAnomalies returns the results of a workload without the anomalies that it repeats.
func (x report) withOwnAnomalies(workload int) rundir.Results {
	r := x.workloads[workload].r
	r.Anomalies = slices.DeleteFunc(slices.Clone(r.Anomalies), func(a rundir.Anomaly) bool { return x.isRepeated(workload, a) })
	return r
}

func listedWorkloads(r rundir.Results) []rundir.WorkloadResult {
	return r.Workloads[:min(len(r.Workloads), workloadsMax)]
}

// readWorkloads reads the folder of each workload that the results list. A missing folder only shortens the reports.
func (s *Source) readWorkloads(f *rundir.Folder) (err error) {
	for _, w := range listedWorkloads(s.Results) {
		folder, missing := f.OpenFor(w.Workload)
		if missing != nil || slices.ContainsFunc(s.Workloads, hasWorkload(w.Workload)) {
			continue
		}
		r, unread := folder.Results()
		if unread != nil || r.Workload != w.Workload || len(r.Workloads) > 0 {
			r = summaryOf(s.Results, w.Workload)
		}
		own, damaged := readBeside(folder, r)
		own.upgrade(folder)
		if own.Dir != "" {
			s.Workloads = append(s.Workloads, own)
		}
		if !errors.Is(unread, fs.ErrNotExist) {
			damaged = errors.Join(unread, damaged)
		}
		err = errors.Join(err, damaged)
	}
	return err
}

func hasWorkload(name string) func(Source) bool {
	return func(s Source) bool { return s.Results.Workload == name }
}

// workload returns the run of a workload that the results list. If its folder was not read, it has no history.
func (s *Source) workload(name string) Source {
	if i := slices.IndexFunc(s.Workloads, hasWorkload(name)); i >= 0 {
		return s.Workloads[i]
	}
	return Source{Results: summaryOf(s.Results, name)}
}

// summaryOf returns what the results of a whole run say about one of its workloads.
func summaryOf(whole rundir.Results, workload string) rundir.Results {
	r := whole
	r.Workload, r.Workloads, r.Porcupine, r.Outages = workload, nil, nil, nil
	r.Anomalies = slices.DeleteFunc(slices.Clone(r.Anomalies), func(a rundir.Anomaly) bool { return a.Workload != workload })
	for _, w := range whole.Workloads {
		if w.Workload == workload {
			r.Verdict, r.Reason, r.Totals, r.Classes = w.Verdict, w.Reason, w.Totals, w.Classes
			r.Damage = w.Damage
			r.Ops = rundir.Ops{Count: w.Ops}
		}
	}
	return r
}

// A workloadRow is the verdict of one workload, with its reason.
type workloadRow struct {
	Workload, Detail string
	Verdict          checker.Verdict
}

// workloadRows returns nil for a run with one workload, whose row would only repeat the headline.
func workloadRows(r rundir.Results) (rows []workloadRow) {
	for _, w := range listedWorkloads(r) {
		own := rundir.Results{Workload: w.Workload, Verdict: w.Verdict, Totals: w.Totals, Damage: w.Damage, Classes: w.Classes, Bug: r.Bug}
		row := workloadRow{Workload: plain.Clean(w.Workload), Verdict: w.Verdict}
		switch w.Verdict {
		case checker.Valid:
			row.Detail = "No anomaly in " + phrase.Plural(w.Ops.Total, "operation") + "."
		case checker.Invalid:
			row.Detail = join(upper(anomalyWords(own))+".", verdict.Blame(own))
		case checker.Unknown:
			row.Detail = upper(strings.TrimSuffix(w.Reason, ".")) + "."
		}
		row.Detail = plain.Clean(row.Detail)
		rows = append(rows, row)
	}
	return rows
}

// whoShowsIt names the workload with the anomaly of the headline, and the other invalid ones.
func whoShowsIt(r rundir.Results) string {
	var invalid []string
	for _, row := range workloadRows(r) {
		if row.Verdict == checker.Invalid {
			invalid = append(invalid, row.Workload)
		}
	}
	lead := verdict.LeadAnomaly(r)
	all := phrase.Plural(len(r.Workloads), "workload")
	others := lists.Lacking([]string{lead.Workload}, invalid)
	switch {
	case len(lead.Ops) == 0:
		return fmt.Sprintf("There are anomalies in %d of %s: %s.", len(invalid), all, phrase.List(invalid))
	case len(others) == 0:
		return fmt.Sprintf("Of %s, only %s shows that.", all, plain.Clean(lead.Workload))
	}
	return fmt.Sprintf("The workload %s shows that. The anomalies of %s may follow from it.", plain.Clean(lead.Workload), phrase.List(others))
}
