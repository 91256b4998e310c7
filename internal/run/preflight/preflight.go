// Package preflight finds out by experiment what a built-in system would tell faultline about itself: which workloads
// the client has, what a partition does to the data, how long a fail-over and a restart take, and what a cluster costs.
//
// These experiments need faults, so they get nodes of their own, or come after a run. They cannot use up the trigger
// of a bug, or cause an anomaly in the run. Package startup has the experiments without faults, which each run performs.
//
//   - Partition: every link between the nodes is cut. A node that still answers a read at once has its own copy.
//   - Fail-over: the leader is cut off until the others take over.
//   - Restart: the likely leader is killed and started again.
//   - Members: the last node leaves the cluster and joins it again.
//   - Workloads: a program declares its operations, and a server with a built-in client gets each command once.
//   - Cost: the memory and processor time of the nodes say how many clusters fit on the machine.
//   - Reuse: if a start is expensive, two ranges of keys must hold different data, so that runs can share a cluster.
//
// A hunt, a range of seeds and the doctor perform all of them. A plain run performs only the first two, and only if its
// faults or its level depend on them. On separate nodes the checkers also judge the probes, and an anomaly among them
// counts for a run that has the same kind of fault and no anomaly of its own.
package preflight

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// Run performs the experiments on new nodes of a job. If it returns an error, the nodes did not come up. The
// results then have the experiments so far, and the outcome has the folder with the nodes' logs.
func Run(ctx context.Context, s runner.Session, j job.Job, p Plan) (*spec.Examined, runner.Outcome, error) {
	x := newExperiments(s, j, p)
	o, err := s.Examine(ctx, j, x)
	return x.results(j.Members()[0].Only(), o), o, err
}

func newExperiments(s runner.Session, j job.Job, p Plan) *experiments {
	x := &experiments{plan: p.allowedBy(j), log: func(string, ...any) {}}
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
	e := &spec.Examined{
		Preflight: *x.found, Workload: record.Workload, Nodes: len(record.Nodes), Options: values,
		HidesLeader: x.hidesLeader, ShowsLeader: x.showsLeader, Sharing: x.sharing,
		Processor: x.processor, Reusing: x.reusing,
	}
	if x.run != nil {
		e.Operations = x.run.Speed.Operations
	}
	return e
}
