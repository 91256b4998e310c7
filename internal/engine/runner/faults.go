package runner

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
)

// An injector performs the faults of a run, which all histories record.
type injector struct {
	*Test

	health  *health
	members members

	executed nemesis.Plan // the faults with their actual times
	onLinks  linkFaults

	mu     sync.Mutex
	events []history.Event // of the nemesis, if the run watches the replication
}

// faultsSoFar returns a history with only the events of the nemesis. It is empty unless the run watches the replication.
func (in *injector) faultsSoFar() (*history.History, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	slices.SortStableFunc(in.events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return history.Of(in.events...)
}

// plan returns the schedule as it was executed.
func (in *injector) plan() nemesis.Plan { return in.executed }

// start starts the schedule of faults in the background. Its times count from zero, a time of the
// runtime's clock. served is nemesis.Env.Served. When ctx is done, the schedule ends early.
//
// await waits until all faults are reverted. It returns an error if a fault could not be injected or reverted.
func (in *injector) start(ctx context.Context, zero time.Duration, served func() int) (await func() error) {
	if len(in.Plan.Steps) == 0 && in.members[0].team.clientPool() == nil {
		return func() error { return nil }
	}
	env := in.faultEnv(zero, served)
	var failed error
	wait := in.Runtime.Go(func() {
		executed, err := nemesis.Run(ctx, in.Runtime, in.Plan, env)
		failed = errors.Join(err, in.storePlan(executed))
	})
	return func() error {
		wait()
		return failed
	}
}

// storePlan stores the schedule as it was executed.
func (in *injector) storePlan(executed nemesis.Plan) (err error) {
	in.executed = executed
	for _, m := range in.members {
		if m.Folder != nil {
			err = errors.Join(err, m.Folder.WritePlan(executed))
		}
	}
	return err
}

// faultEnv returns what the faults of the run need. start explains the arguments.
func (in *injector) faultEnv(zero time.Duration, served func() int) nemesis.Env {
	env := nemesis.Env{
		Faults:   in.Faults,
		Cluster:  in.Cluster,
		Leader:   in.health.leader,
		Record:   in.recorder(),
		Served:   served,
		Responds: in.health.responds,
		Began:    zero,
		Commands: in.System.Commands,
	}
	in.addClients(&env)
	if in.sharesCluster { // at its end, a schedule restores all nodes, which would revert the faults of other runs
		env.Cluster = nodesOnly{in.Cluster, in.Cluster.Nodes()}
	}
	env.OnNodeLinks = in.noteLinkFault
	env.Traffic, _ = in.Cluster.(cluster.Traffic)
	if in.Speed.Expensive() { // a member that joins again must start first
		env.Timeout = in.health.settle()
	}
	if _, ok := in.Cluster.(cluster.Orchestrator); ok {
		env.Timeout = 70 * time.Second // five attempts must outlast the kubelet's maximum back-off of 5 minutes
	}
	if in.System.Members != nil {
		if m, err := in.System.Members(in.Cluster, in.Runtime, in.Options); err == nil {
			env.Members = m // if this stays nil, membership faults fail when they start
		}
	}
	if in.System.Decisions != nil {
		env.Decisions = append([]cluster.Decision{}, in.System.Decisions(in.Workload.Name, in.Options)...)
	}
	return env
}

// recorder returns the function that adds an event of the nemesis to every history.
func (in *injector) recorder() func(history.Event) {
	lanes := make([]*history.Lane, len(in.members))
	for i, m := range in.members {
		lanes[i] = m.recording.lane()
	}
	return func(op history.Event) {
		op.Process = history.Nemesis
		for i, m := range in.members {
			m.recording.noteLogSizes()
			op = lanes[i].Record(op)
			m.team.noteFault(op)
		}
		if in.WatchReplication {
			in.mu.Lock()
			in.events = append(in.events, op)
			in.mu.Unlock()
		}
		if x := in.members[0].team.clientPool().interceptor(); x != nil {
			x.Follow(op)
		}
	}
}

// addClients lets faults reach the workers, their programs and their requests.
func (in *injector) addClients(env *nemesis.Env) {
	var workers stalls
	var pools []*systemfile.Pool
	for _, m := range in.members {
		workers, pools = append(workers, m.team.pausable()), append(pools, m.team.programPool())
	}
	env.Workers = workers
	if pools[0] != nil {
		env.Programs = systemfile.Together(pools...)
	}
	if first := in.members[0].team; first.clientPool() != nil {
		env.Requests = first.intercept()
	}
}

// noteLinkFault is nemesis.Env.OnNodeLinks.
func (in *injector) noteLinkFault(discount func(reason string)) {
	if doubt := in.Record.Preflight.LinkDoubt(); doubt != "" {
		discount(doubt)
	} else if in.Experiments != nil {
		in.onLinks.add(discount)
	}
}

// takeLinkFaults returns a function that discounts the faults of links so far, if the experiments have since cast doubt
// on them.
func (in *injector) takeLinkFaults() (review func() error) {
	discounts := in.onLinks.take()
	return func() error {
		doubt := in.Record.Preflight.LinkDoubt()
		if doubt == "" || len(discounts) == 0 {
			return nil
		}
		for _, discount := range discounts {
			discount(doubt)
		}
		return in.storePlan(in.executed)
	}
}

// linkFaults are the faults that count only if the experiments show that partitions cut the data.
type linkFaults struct {
	mu        sync.Mutex
	discounts []func(reason string)
}

func (f *linkFaults) add(discount func(reason string)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.discounts = append(f.discounts, discount)
}

func (f *linkFaults) take() (discounts []func(reason string)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	discounts, f.discounts = f.discounts, nil
	return discounts
}
