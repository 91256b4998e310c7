package runner

import (
	"cmp"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/spec/speed"
	"github.com/faultline-dev/faultline/internal/run/startup"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Settings say how one workload is tested. They are fixed once the nodes have started.
type Settings struct {
	probes.Site

	Workload *workloads.Instance
	// Test and Workload explain the fields from here to Running.
	Plan    nemesis.Plan
	Faults  []nemesis.Fault
	Speed   speed.Profile
	Folder  *rundir.Folder
	Prefix  string
	Driver  *clientprogram.Driver
	Running bool

	// rundir.Test explains the fields from here to Risks.
	On          string
	Concurrency int
	Keys        int
	Rate        float64
	Promise     checker.Promise
	Coverage    coverage.Options
	Risks       []rundir.Risk
	// rundir.About explains these fields.
	Needed int
	Voters []string

	// ProbeFailure says why Nodes.Service is nil although there are probes for the workload. It is usually nil.
	ProbeFailure error
}

// learned is what becomes known about a workload until its nodes have started. Before that, it has what the Test says.
type learned struct {
	start   startup.Findings
	servers serverReport

	procedure Procedure
	required  Requirements // of the procedure
	workers   int
	// isExperiment is set if the experiments have taken the place of the test's own procedure.
	isExperiment bool
}

// unstarted returns what is known about a workload before the nodes start.
func unstarted(t *Test, w *Workload) learned {
	return learned{
		start:   startup.Findings{Speed: t.Speed, Preflight: w.Record.Preflight},
		servers: plannedReport(w), workers: w.Record.Concurrency,
	}
}

// follow adopts a procedure with its requirements. p is nil for a random run.
func (l *learned) follow(p Procedure, w *Workload) {
	if p == nil {
		return
	}
	l.procedure, l.required = p, p.Requirements(w.Instance)
	l.workers = cmp.Or(l.required.Workers, l.workers)
	if l.required.OnePerNode {
		l.workers = len(w.Record.Serving())
	}
}

func newSettings(m *member) Settings {
	t, w, l := m.test, m.asked, m.learned
	return Settings{
		Site: newSite(t, w, l.start.Speed), Workload: l.servers.workload, Plan: t.Plan, Faults: t.Faults,
		Speed: l.start.Speed, Folder: w.Folder, Prefix: t.prefixOf(w), Driver: w.Driver, Running: t.Running,
		On: w.Record.On, Concurrency: l.workers, Keys: w.Record.Keys, Rate: w.Record.Rate,
		Promise: l.servers.promise, Coverage: l.servers.coverage, Risks: l.servers.about.Risks,
		Needed: l.servers.about.Needed, Voters: l.servers.about.Voters,
		ProbeFailure: l.start.ProbeFailure,
	}
}

// newSite returns the site of a workload whose store has the given speed.
func newSite(t *Test, w *Workload, measured speed.Profile) probes.Site {
	hidden := w.System.File.Secrets.WithPasswords(clients.AccessTo(t.Cluster).Passwords()...)
	return probes.Site{
		System: w.System.Concealing(hidden), Options: w.Options, Cluster: t.Cluster, Runtime: t.Runtime,
		OpTimeout: w.timeoutAt(measured), Secrets: hidden, Warn: t.Warn,
	}
}
