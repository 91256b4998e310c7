package job

import (
	"cmp"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

const (
	// denseTime limits the default duration of a dense run. It goes on if it has not had enough partitions by then.
	denseTime = 20 * time.Second
	// slowdown is how much longer than in turns a dense run may then take, as on a busy machine.
	slowdown = 3
	// denseRate is the default limit on operations per second. Clients without a limit would take the processors from
	// the servers and so delay each election, and Redis would answer more than can be checked in the time of a run.
	denseRate = 1500
	// slowestFailover is the longest fail-over with which five fit into a run of the usual length.
	slowestFailover = 5 * time.Second
)

// isDense reports whether the job gets a dense schedule. That needs partitions without any choice of the user, and
// servers that faultline has configured and started. A simulated seed keeps its schedule.
func (s setting) isDense(specs []nemesis.Spec, ofFaults map[string]string) bool {
	lacksDense := func(w workloads.Workload) bool { return !traits.OfWorkload(w.Name).Dense }
	switch {
	case s.own.String("plan") != spec.DensePlan, s.test.Interval > 0, len(ofFaults) > 0:
		return false
	case len(specs) != 1, specs[0].String() != "partition", len(s.nodes) < RoundsNeed:
		return false
	case s.on.Simulated, s.on.Addressed, s.on.Adopted, s.on.Remote != nil, s.test.Target != "":
		return false
	case s.driver != nil, s.system.File.Path != "", s.system.Config.Deployment != nil:
		return false
	case s.system.Leader.Prompt == nil, slices.ContainsFunc(s.workloads(), lacksDense):
		return false
	}
	isQuick := s.system.Leader.Failover == nil || s.system.Leader.Failover(s.sysOpts) <= slowestFailover
	return isQuick && s.system.Leader.Prompt(s.sysOpts)
}

// densely returns the dense schedule in the place of the one in turns that r asks for.
func (s setting) densely(p schedule, r nemesis.Request, isTimeGiven bool) schedule {
	pace := nemesis.Pace{Failover: r.Failover, Lease: r.Lease, Resets: s.on.Images}
	if !isTimeGiven {
		pace.Longest = slowdown * p.time
		p.time = min(p.time, denseTime)
	}
	p.plan = nemesis.DensePlan(r.Seed, p.time, r.Nodes, pace)
	return p
}

// withDenseDefaults returns t with the rate of a dense run, and the values that the options of the run and its workloads have there.
func (j Job) withDenseDefaults(t spec.Test) spec.Test {
	t = t.Clone()
	t.Rate = cmp.Or(t.Rate, denseRate)
	for _, o := range spec.RunOptions() {
		if o.Dense != "" {
			t.Options[o.Name] = cmp.Or(t.Options[o.Name], o.Dense)
		}
	}
	if j.workers < 2*len(j.nodes) { // these options give one client of each node a task of its own
		return t
	}
	for _, w := range j.workloads() {
		for _, o := range w.Options {
			name := o.Name
			if j.others != nil {
				name = spec.Qualified(w.Name, o.Name)
			}
			given := cmp.Or(t.Options[o.Name], t.Options[spec.Qualified(w.Name, o.Name)])
			if o.Dense != "" && given == "" {
				t.Options[name] = o.Dense
			}
		}
	}
	return t
}

// shortWait returns the value that replaces the default of a system's option in the job's schedule, or "".
func (j Job) shortWait(o options.Option) string {
	if j.plan.Pace != nil {
		return cmp.Or(o.Dense, o.Rounds)
	}
	return o.Rounds
}
