package runner

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/probes/health"
	"github.com/faultline-dev/faultline/nemesis"
)

// An injector performs the faults of a run, which all histories record.
type injector struct {
	probes.Site

	schedule    nemesis.Plan
	definitions []nemesis.Fault
	workload    string // the first one
	// isShared is set if other runs use the cluster too. isExpensive is speed.Profile.Expensive.
	isShared, isExpensive bool
	keepsEvents           bool
	// linkDoubt says why no fault of the links counts, or is "". mayDoubtLater is set if experiments follow the run.
	linkDoubt     string
	mayDoubtLater bool

	health    *health.Monitor
	teams     []*team
	histories histories

	executed nemesis.Plan // the faults with their actual times
	onLinks  linkFaults

	mu     sync.Mutex
	events []history.Event // of the nemesis, if the run watches the replication
}

func newInjector(first *member, h *health.Monitor, teams []*team, all histories) *injector {
	s, t := &first.settings, first.test
	return &injector{
		Site: s.Site, schedule: s.Plan, definitions: s.Faults, workload: s.Workload.Name,
		isShared: t.sharesCluster, isExpensive: s.Speed.Expensive(), keepsEvents: t.WatchReplication,
		linkDoubt: first.learned.start.Preflight.LinkDoubt(), mayDoubtLater: t.Experiments != nil,
		health: h, teams: teams, histories: all,
	}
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
	if len(in.schedule.Steps) == 0 && in.teams[0].clientPool() == nil {
		return func() error { return nil }
	}
	env := in.faultEnv(zero, served)
	var failed error
	wait := in.Runtime.Go(func() {
		executed, err := nemesis.Run(ctx, in.Runtime, in.schedule, env)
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
	for _, h := range in.histories {
		err = errors.Join(err, h.storePlan(executed))
	}
	return err
}

// faultEnv returns what the faults of the run need. start explains the arguments.
func (in *injector) faultEnv(zero time.Duration, served func() int) nemesis.Env {
	env := nemesis.Env{
		Faults:   in.definitions,
		Cluster:  in.Cluster,
		Leader:   in.health.Leader,
		Record:   in.recorder(),
		Served:   served,
		Responds: in.health.Responds,
		Began:    zero,
		Commands: in.System.Admin.Commands,
	}
	in.addClients(&env)
	env.Reactions = reactions{in.Leaders(), in.teams}
	if in.isShared { // at its end, a schedule restores all nodes, which would revert the faults of other runs
		env.Cluster = cluster.View(in.Cluster, in.Cluster.Nodes())
	}
	env.OnNodeLinks = in.noteLinkFault
	env.Traffic, _ = in.Cluster.(cluster.Traffic)
	if in.isExpensive { // a member that joins again must start first
		env.Timeout = in.health.RecoveryLimit()
	}
	if _, ok := in.Cluster.(cluster.Orchestrator); ok {
		env.Timeout = 70 * time.Second // five attempts must outlast the kubelet's maximum back-off of 5 minutes
	}
	if in.System.Admin.Members != nil {
		if m, err := in.System.Admin.Members(in.Cluster, in.Runtime, in.Options); err == nil {
			env.Members = m // if this stays nil, membership faults fail when they start
		}
	}
	if in.System.Promises.Decisions != nil {
		env.Decisions = append([]cluster.Decision{}, in.System.Promises.Decisions(in.workload, in.Options)...)
	}
	return env
}

// recorder returns the function that adds an event of the nemesis to every history.
func (in *injector) recorder() func(history.Event) {
	lanes := make([]*history.Lane, len(in.histories))
	for i, h := range in.histories {
		lanes[i] = h.Lane()
	}
	return func(op history.Event) {
		op.Process = history.Nemesis
		for i, h := range in.histories {
			h.noteLogSizes()
			op = lanes[i].Record(op)
			in.teams[i].noteFault(op)
		}
		if in.keepsEvents {
			in.mu.Lock()
			in.events = append(in.events, op)
			in.mu.Unlock()
		}
		if x := in.teams[0].clientPool().Interceptor(); x != nil {
			x.Follow(op)
		}
	}
}

// addClients lets faults reach the workers, their programs and their requests.
func (in *injector) addClients(env *nemesis.Env) {
	var workers stalls
	for _, t := range in.teams {
		workers = append(workers, t.pausable())
		env.Programs = t.clientSource().Join(env.Programs)
	}
	env.Workers = workers
	if pool := in.teams[0].clientPool(); pool != nil {
		env.Requests = pool.Intercept(in.Cluster, in.schedule, in.histories[0].Now, in.teams[0].sharers)
	}
}

// noteLinkFault is nemesis.Env.OnNodeLinks.
func (in *injector) noteLinkFault(discount func(reason string)) {
	if in.linkDoubt != "" {
		discount(in.linkDoubt)
	} else if in.mayDoubtLater {
		in.onLinks.add(discount)
	}
}

// takeLinkFaults returns a function that discounts the faults of links so far, if the experiments have since cast doubt
// on them.
func (in *injector) takeLinkFaults() (review func(doubt string) error) {
	discounts := in.onLinks.take()
	return func(doubt string) error {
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
