package runner

import (
	"cmp"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/build"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file writes Workload.Record before a run begins.

// describe adds to a record what the reports say about its origin. A workload with a verdict also gets the folder.
func (s Session) describe(w *Workload, j job.Job, folder *rundir.Folder) {
	if !w.Unchecked {
		w.Folder, w.Reproduce = folder, s.reproduce(j, folder)
	}
	r := &w.Record
	r.Started, r.Argv, r.About = time.Now().UTC(), j.HideInArguments(os.Args[1:]), j.About()
	r.Suite = s.Suite
	r.Faultline.Version, r.Faultline.Commit = build.Version()
	r.Faultline.Go, r.Host = runtime.Version(), rundir.Host{OS: runtime.GOOS, Arch: runtime.GOARCH, CPUs: runtime.NumCPU()}
}

// noteSetup records what to count in the logs of nodes with this setup.
func (w *Workload) noteSetup(setup clients.Setup) {
	if setup.System.Logs.Paths != nil {
		for _, p := range setup.System.Logs.Paths(setup) {
			w.Record.Paths = append(w.Record.Paths, rundir.Path(p))
		}
	}
	if setup.System.Logs.Roles != nil {
		for _, role := range setup.System.Logs.Roles(setup) {
			w.Record.Roles = append(w.Record.Roles, rundir.Role(role))
		}
	}
}

// reproduce returns the command that repeats the run of a job.
func (s Session) reproduce(j job.Job, folder *rundir.Folder) string {
	return j.Reproduce(cmp.Or(s.Program, "faultline"), folder.Path)
}

// recordOfSeveral returns test.json for the folder that holds those of several workloads.
func (s Session) recordOfSeveral(j job.Job, folder *rundir.Folder) rundir.Test {
	whole := Workload{Record: j.Record()}
	s.describe(&whole, j, folder)
	whole.Record.About = rundir.About{}
	return whole.Record
}

// recordOnShared returns the record of a job on nodes that run already, and have reported their version.
func recordOnShared(j job.Job, version string) rundir.Test {
	r := j.Record()
	r.Version, r.About.Risks = version, j.About().Risks
	return r
}

// completeRecord adds the settings that are needed to check the run again later.
func (w *Workload) completeRecord(nodes []string, plan nemesis.Plan) {
	r := &w.Record
	r.System, r.Workload = w.System.Name, w.Instance.Name
	if len(nodes) > 0 { // some clusters have names only once they are running
		r.Nodes = nodes
	}
	r.LogFailure, r.LogHarmless = w.System.Logs.Failure, w.System.Logs.Harmless
	r.Model, r.Promise = w.Instance.Model, w.Instance.Promise
	if r.Coverage.Kinds == nil {
		r.Coverage.Kinds = w.Instance.Sometimes
	}
	r.Coverage.Declared = w.Instance.Declared
	if r.Coverage.Faults == nil {
		r.Coverage.Faults = requested(r.Nemesis, plan)
	}
}

// requested returns the given fault names, plus the names of any other faults in the schedule.
func requested(named []string, plan nemesis.Plan) []string {
	all := slices.Clone(named)
	for _, s := range plan.Steps {
		if !slices.ContainsFunc(all, func(n string) bool { return n == s.Fault || n == s.Spec().String() }) {
			all = append(all, s.Fault)
		}
	}
	return all
}
