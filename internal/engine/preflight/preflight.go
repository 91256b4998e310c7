// Package preflight finds out by experiment what a built-in system would tell faultline about itself: which workloads
// the client has, what a partition does to the data, how long a fail-over and a restart take, and what a cluster costs.
//
// These experiments need faults, so they get nodes of their own, or come after a run. They cannot use up the trigger
// of a bug, or cause an anomaly in the run. Package runner has the experiments without faults, which each run performs.
package preflight

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/leaders"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/survival"
	"github.com/faultline-dev/faultline/rundir"
)

// A Plan says which experiments to perform.
type Plan struct {
	Partitions, Restart bool
	// Failover is the longest wait for a fail-over, or 0 for no measurement.
	Failover time.Duration
	// Thorough takes the time that a plain run of a quick store does not have.
	Thorough bool
	// Workloads are those that the client offers. The experiments leave out those that the server lacks.
	Workloads []string
	// Sharing has a job for each workload of a client program, if several may get one cluster.
	Sharing []job.Job
}

// ForRun returns the experiments on which the verdict or the schedule of one run depends.
func ForRun(j job.Job) Plan {
	if !j.HasOwnCluster() || j.Examined() != nil {
		return Plan{}
	}
	system, _ := j.System()
	p := Plan{Partitions: j.DependsOnLinks()}
	if p.Partitions || leaders.Visible(system) { // a run with only kills does not wait for a second cluster
		p.Failover = j.FailoverLimit()
	}
	return p
}

// Any reports whether there is an experiment.
func (p Plan) Any() bool {
	return p.Partitions || p.Restart || p.Failover > 0 || p.Workloads != nil || p.Sharing != nil
}

// Run performs the experiments on new nodes of a job. If it returns an error, the nodes did not come up. The
// results then have the experiments so far, and the outcome has the folder with the nodes' logs.
func Run(ctx context.Context, s runner.Session, j job.Job, p Plan) (*spec.Examined, runner.Outcome, error) {
	x := newExperiments(s, j, p)
	o, err := s.Examine(ctx, j, x)
	return x.results(j.Alone(), o), o, err
}

func newExperiments(s runner.Session, j job.Job, p Plan) *experiments {
	system, _ := j.System()
	p.Partitions = p.Partitions && survival.Covers(system.Survives, survival.Partition)
	p.Restart = p.Restart && survival.Covers(system.Survives, survival.Kill)
	x := &experiments{plan: p, log: func(string, ...any) {}}
	if s.Log != nil {
		x.log = func(format string, args ...any) { s.Log(fmt.Sprintf(format, args...)) }
	}
	return x
}

// results returns what the experiments have shown on nodes of their own.
func (x *experiments) results(j job.Job, o runner.Outcome) *spec.Examined {
	if x.found == nil {
		x.found = o.Preflight.Clone()
	}
	x.found.Anomalies = anomaliesOf(o.Results)
	record := j.Record()
	_, values := j.System()
	return &spec.Examined{
		Preflight: *x.found, Workload: record.Workload, Nodes: len(record.Nodes), Options: values,
		HidesLeader: x.hidesLeader, Sharing: x.sharing,
	}
}

// anomaliesOf returns one anomaly of each name that the system does not document.
func anomaliesOf(r rundir.Results) (all []rundir.PreflightAnomaly) {
	for _, a := range r.Anomalies {
		isKnown := slices.ContainsFunc(all, func(other rundir.PreflightAnomaly) bool { return other.Name == a.Name })
		if isKnown || a.Class == anomaly.Documented {
			continue
		}
		found := rundir.PreflightAnomaly{Name: a.Name, Explain: a.Explain}
		for _, f := range r.Faults {
			if a.Time == 0 || f.Start <= a.Time { // a line in a log has no time
				found.Fault = f.Fault
			}
		}
		all = append(all, found)
	}
	return all
}
