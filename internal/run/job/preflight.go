package job

import (
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history/traits/survival"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Store returns the system with the client through which experiments reach the store, and the driver of that client
// if it is a program. The system has no File if there are no experiments.
func (j Job) Store() (clients.System, *clientprogram.Driver) {
	switch {
	case j.system.File.Path == "", j.on.Simulated:
	case j.test.Client == "":
		return j.system, j.driver
	case j.ownClient.Drivers.Probe != nil: // the program of --client is under test itself, but the file has a built-in client
		return j.ownClient, nil
	}
	return clients.System{}, nil
}

// Examined returns what the preflight has shown, or nil.
func (j Job) Examined() *spec.Examined { return j.parts.Examined }

// WithExamined returns the job with the results of a preflight. Its schedule stays.
func (j Job) WithExamined(e *spec.Examined) Job {
	j.parts.Examined = e
	return j
}

// Following returns the job with a schedule that follows from the results of a preflight. A replay keeps its schedule.
func (j Job) Following(e *spec.Examined) (Job, error) {
	j = j.WithExamined(e)
	switch {
	case e.Failover > 0:
		return j.WithFailover(e.Failover)
	case !j.repeated && (e.Sharing != nil || e.HidesLeader && j.test.Plan == ""):
		return Resolve(j.parts, j.given)
	}
	return j, marked(j.checkSharing(e))
}

// preflight returns those results of the preflight that hold for this job. It is nil unless the job has experiments.
func (j Job) preflight() *rundir.Preflight {
	e := j.parts.Examined
	if store, _ := j.Store(); store.File.Path == "" && (e == nil || e.LinkDoubt() == "") {
		return nil
	}
	if e == nil {
		return &rundir.Preflight{}
	}
	p := e.Clone()
	if e.Workload != j.workload.Name {
		p.Anomalies = nil
	}
	// Other operations or options may take another way through the nodes.
	if _, values := j.System(); e.Workload != j.workload.Name || !maps.Equal(e.Options, values) || e.Nodes != len(j.nodes) {
		p.OwnCopies = nil
		p.Forget(rundir.ExperimentReplicas)
	}
	return p
}

// StartsInOrder reports whether each node must wait for the ones before it.
func (j Job) StartsInOrder() bool {
	return j.inOrder || j.system.Startup.InOrder || j.parts.Examined != nil && j.parts.Examined.InOrder
}

// StartedInOrder returns the job with nodes that start one after the other.
func (j Job) StartedInOrder() Job {
	j.inOrder = true
	return j
}

// Only returns the job of a member, without the other workloads.
func (j Job) Only() Job {
	j.beside, j.others, j.listed = nil, nil, nil
	return j
}

// HasOwnCluster reports whether experiments with faults can get nodes that serve no other purpose.
func (j Job) HasOwnCluster() bool {
	return j.on.Remote == nil && j.on.Creates == "" && (!j.on.Addressed && !j.on.Shared || j.on.Adopted)
}

// DependsOnLinks reports whether the verdict depends on what a partition does to the data: the job has faults of
// the network, or checks that the nodes' copies converge.
func (j Job) DependsOnLinks() bool {
	if j.system.File.Path == "" || j.on.Simulated || len(j.serving()) < 2 || j.plan.NeedsRequests() || j.crash != nil {
		return false
	}
	if store, _ := j.Store(); store.File.Path == "" { // only the program of --client can show that local nodes use the proxies
		return j.on.Name == "local" && j.HasLinkFaults()
	}
	w, err := j.Workload()
	converges := err == nil && w.Data != "" && w.Promise.Checked.Model == consistency.Eventual
	return converges || j.HasLinkFaults()
}

// HasLinkFaults reports whether the schedule can have a fault of the network.
func (j Job) HasLinkFaults() bool {
	return slices.ContainsFunc(j.plan.Possible(), func(s nemesis.Step) bool {
		return survival.Is(s.Fault, survival.Partition)
	})
}

// Unsurvived returns an error if the job has a fault that its system is not built to survive.
func (j Job) Unsurvived() error {
	for _, s := range j.plan.Possible() {
		if !survival.Covers(j.system.Promises.Survives, s.Fault) {
			return fmt.Errorf("%s says that %s is not built to survive the fault %s", j.system.File.Path, j.system.Name, s.Fault)
		}
	}
	return nil
}
