package runner

import (
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports/live"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxNamed is the most workloads whose names are part of a folder's name.
const maxNamed = 3

// WorkloadLabel returns the part of a folder's name that stands for the job's workloads.
func WorkloadLabel(j job.Job) string {
	if n := len(j.Members()); j.Several() && n > maxNamed {
		return fmt.Sprint(n, "_workloads")
	}
	return j.Test().Workload
}

// combine returns the results of a job from those of its workloads. It stores them if the job has several verdicts.
func (s Session) combine(j job.Job, t Test, results []Result, folder *rundir.Folder) (rundir.Results, error) {
	if !j.Several() {
		own := slices.IndexFunc(t.Workloads, func(w Workload) bool { return !w.Unchecked })
		return results[own].Results, nil
	}
	var all []rundir.Results
	for _, r := range results {
		all = append(all, r.Results)
	}
	switch {
	case all[0].Workload == "": // the run has not begun
		return rundir.Results{}, nil
	case folder == nil:
		return judge.Combine(j.Record(), all), nil
	}
	return storeCombined(folder, all, s.reproduce(j, folder))
}

// assignFolders writes the files of a job, and gives each workload with a verdict its folder. If the job has several
// verdicts, these folders are inside that of the run.
func (s Session) assignFolders(j job.Job, all []Workload, folder *rundir.Folder) error {
	if err := j.WriteFiles(folder); err != nil {
		return err
	}
	if !j.Several() {
		for i := range all {
			s.describe(&all[i], j, folder)
		}
		return nil
	}
	if err := folder.WriteTest(s.recordOfSeveral(j, folder)); err != nil {
		return err
	}
	for i, m := range j.Members() {
		own, err := folder.CreateFor(m.Test().Workload)
		if err != nil {
			return err
		}
		s.describe(&all[i], m, own)
		if err := m.WriteFiles(own); err != nil {
			return err
		}
	}
	return nil
}

// showingFolder returns a progress that names the folder of the whole run. progress may be nil.
func showingFolder(progress func(live.Snapshot), folder *rundir.Folder) func(live.Snapshot) {
	if progress == nil {
		return nil
	}
	return func(s live.Snapshot) {
		s.Folder = folder.Path
		progress(s)
	}
}

// storeCombined completes the folder of a run from those of its workloads.
func storeCombined(folder *rundir.Folder, all []rundir.Results, reproduce string) (rundir.Results, error) {
	if len(all) == 1 { // the workload's folder is that of the run
		return all[0], nil
	}
	t, err := folder.Test()
	if err != nil {
		return rundir.Results{}, err
	}
	first, err := folder.OpenFor(all[0].Workload)
	if err != nil {
		return rundir.Results{}, err
	}
	if recorded, err := first.Test(); err == nil { // otherwise the results of that workload have the error
		t.Version, t.Nodes, t.Started, t.Calls = recorded.Version, recorded.Nodes, recorded.Started, recorded.Calls
		t.Time = recorded.Time
	}
	if plan, missing := first.Plan(); missing == nil { // a run without faults has none
		err = folder.WritePlan(plan)
	}
	results := judge.Combine(t, all)
	results.Reproduce = reproduce
	return results, errors.Join(err, folder.WriteTest(t), folder.WriteResults(results))
}
