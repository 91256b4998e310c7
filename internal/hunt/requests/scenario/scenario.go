// Package scenario says what a few clients do on one key. A run plays a scenario instead of random operations.
//
// A scenario of a cache, a counter or a register lists the operations of two clients, and package interleave lists
// the orders of their requests. A lock depends on real time, so its scenarios are scripts: faults are injected into the requests of
// client A, and the other clients act while a fault has stopped A.
//
// A lock has these scenarios. A read-write lock also has the first six with -rw (A reads), -wr and -rr.
//
//	free, again         A takes a free lock, once or twice
//	contended, refused  B has the lock
//	long, abandoned     a hold lasts for several leases; a holder has died
//	long-wait           A waits for longer than libraries usually do
//	restart             a hold lasts across a restart of the servers
//	behind              if the lock renews: a waiter ahead of A is killed
//	late-death          if the lock renews: a holder dies late, which shows renewals that add up
//	latency             if the lock renews: slow replies in a hold of 35 s, which shows renewals that fall behind
//	nested              if the lock is reentrant: A takes it again, releases it once, and must still hold it
//
// data.go lists the scenarios of caches, counters and registers.
package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Key is the key of every scenario. Clients warm up and prove that they work on others.
const Key = "k"

const (
	// tick is how often a script looks at its clients and faults.
	tick = 5 * time.Millisecond
	// retryEvery is the pause between two attempts of a client that polls.
	retryEvery = 100 * time.Millisecond
	// blockedAfter is how long an operation may take before a script assumes that it waits for another
	// client, and goes on without it.
	blockedAfter = 300 * time.Millisecond
	// warmUpMost is how long a client may need to work again after an earlier scenario.
	warmUpMost = 8 * time.Second
	// reserves is the number of clients that start only if the others are blocked or dead.
	reserves = 2
)

// A Scenario says what the clients of one workload do.
type Scenario struct {
	Name, Doc string
	// Like names similar scenarios. If an operation sends the same requests in one of them, a search need not inject
	// faults into that operation again.
	Like []string
	// Holds is set if A gets its lock at once, so that a fault can be injected while A holds the lock.
	Holds bool
	// Long is set if A keeps its lock for several leases, so that its heartbeats matter.
	Long bool
	// Again is set if A takes the lock twice. That tests whether a late request of the first hold harms the second.
	Again bool
	// Behind is set if A waits behind a waiter that was killed.
	Behind bool
	// Kills is set if the script itself kills a client, so that it tests a death even without a fault.
	Kills bool
	// Restarts is set if it is only worth playing with a restart of the servers during A's hold.
	Restarts bool
	// Alone is set if only A writes.
	Alone bool
	// Explored is set if a schedule of decisions can interleave its requests.
	Explored bool
	// Reconnects is set if a search injects faults into the handshakes of A here.
	Reconnects bool
	// Nests is set if A takes its lock again while it holds it.
	Nests bool
	// Lengthy is set if it lasts for more than half a minute. It gets no faults, and can play beside the others.
	Lengthy bool
	// Delay, if not 0, is how long a request of A's acquire can be delayed while the other clients keep the lock.
	Delay time.Duration

	play     func(context.Context, *play) error
	schedule interleave.Schedule
}

// All returns the scenarios of a workload, the most basic first. Most workloads have none.
func All(w *workloads.Instance) []Scenario {
	if traits.OfWorkload(w.Name).Locks {
		return lockScenarios(w.Promise, w.Lease)
	}
	return dataScenarios(w.Name)
}

// Text returns the field "scenario" of a plan that has decisions, such as "miss; switch at A SET 1".
func Text(name string, s interleave.Schedule) string { return fmt.Sprintf("%s; %v", name, s) }

// Find returns the scenario that a plan names, with its decisions.
func Find(w *workloads.Instance, plan nemesis.Plan) (Scenario, error) {
	name, decisions, _ := strings.Cut(plan.Scenario, ";")
	var names []string
	for _, s := range All(w) {
		if s.Name == name {
			return s.with(decisions, plan)
		}
		names = append(names, s.Name)
	}
	if names == nil {
		return Scenario{}, fmt.Errorf("scenario %q: the workload %s has none; check --workload", name, w.Name)
	}
	return Scenario{}, fmt.Errorf("unknown scenario %q; with this workload and client, expected one of %s", name, strings.Join(names, ", "))
}

func (s Scenario) with(decisions string, plan nemesis.Plan) (_ Scenario, err error) {
	s.schedule, err = interleave.ParseSchedule(decisions)
	switch {
	case err != nil || len(s.schedule) == 0:
		return s, err
	case !s.Explored:
		return s, fmt.Errorf("the scenario %s takes no decisions; give its faults as steps", s.Name)
	case slices.ContainsFunc(s.schedule, func(d interleave.Decision) bool { return d.At.Client == interleave.C }):
		return s, fmt.Errorf("the scenario %s takes decisions only for the clients A and B", s.Name)
	case len(plan.Steps) > 0:
		return s, errors.New("a scenario can have decisions or steps, but not both")
	case s.schedule.Count(interleave.Expire) > 0:
		return s, errors.New(`only a program's own operations have the decision "expire"`)
	}
	return s, nil
}

// Workers returns the number of clients that each scenario uses, and the number that it may use.
func Workers(w *workloads.Instance) (used, most int) {
	used = 2 + max(1, w.Promise.Permits)
	return used, used + reserves
}

// Run is what a script needs of a run. Operations have no time limit but that of ctx.
type Run interface {
	// Do performs and records an operation. sessionLost is set if the worker has a new session afterwards.
	Do(ctx context.Context, worker int, op history.Event) (done history.Event, sessionLost bool)
	// Ask performs an operation without recording it.
	Ask(ctx context.Context, worker int, op history.Event) (history.Reply, error)
	Kill(worker int) error
	// Detain holds back the requests of a worker until resume is called.
	Detain(worker int) (resume func())
	// SetLatency delays all that a worker sends or receives from now on.
	SetLatency(worker int, oneWay time.Duration)
	// Start starts the schedule of faults.
	Start(ctx context.Context) *intercept.Interceptor
	// RecordFault adds an event of a fault to the history.
	RecordFault(history.Event)
	// Settle waits until all nodes respond.
	Settle(ctx context.Context) error
	// Unique returns a number that these clients have not seen before.
	Unique() int64
}

// Setup is a run with its settings.
type Setup struct {
	Run

	Workload *workloads.Instance
	// ShortTimeouts shortens the wait for a lock to become free or a cache to catch up. A lock that is still taken
	// then, or a cache that is still stale, proves nothing.
	ShortTimeouts bool
}

// Outcome is what a script has seen, besides the history.
type Outcome struct {
	// Renews is set if the lock stays with its holder beyond the first lease.
	Renews bool
	// Ousted is set if the rivals got the lock before A released it.
	Ousted bool
	// DeadWaiter is set if a client has waited behind one that was killed.
	DeadWaiter bool
	// Stuck is set if no client could acquire the lock at the end.
	Stuck bool
	// StillWaits is set if A was still waiting for that stuck lock.
	StillWaits bool
	Overslept  *rundir.Overslept
	// WaitCutShort is set if A has always got the lock before the end of its long wait.
	WaitCutShort bool
	// Delays lists when the machine or a server was slow. Only the scenarios of locks without faults measure that.
	Delays []rundir.Delay
	// Explored is what the gate has seen. Missed is set if the clients did not reach all decisions.
	Explored gate.Played
	Missed   bool
	// Stale is how long reads disagreed after the last write and fault. StillStale is set if that never ended.
	Stale      time.Duration
	StillStale bool
}

// ErrBroken means that a client does not work even before the first fault.
var ErrBroken = errors.New("the client does not work")

// Play plays the scenario. ctx must have the run's clock, and a deadline. An error says why the scenario has
// not tested what it should.
func (s Scenario) Play(ctx context.Context, setup Setup) (Outcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	p := &play{Setup: setup, schedule: s.schedule, now: func() time.Duration { return workloads.Now(ctx) }}
	_, most := Workers(setup.Workload)
	for worker := range most {
		p.clients = append(p.clients, &client{worker: worker, tasks: &p.tasks})
	}
	err := s.play(ctx, p)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && !errors.Is(err, ErrBroken) {
		err = errors.New("the scenario did not end within the schedule's time")
	}
	cancel()
	p.tasks.Wait()
	return p.outcome, err
}

// play is the state that all scripts have.
type play struct {
	Setup

	schedule interleave.Schedule
	now      func() time.Duration
	requests *intercept.Interceptor // from begin on
	clients  []*client
	tasks    sync.WaitGroup
	outcome  Outcome
}

// A client does one task at a time. Only that task uses its session.
type client struct {
	worker int
	tasks  *sync.WaitGroup
	busy   atomic.Bool
}

func (c *client) String() string { return intercept.Name(c.worker) }

func (c *client) idle() bool { return !c.busy.Load() }

// start begins a task, unless the client is busy.
func (c *client) start(task func()) bool {
	if c.busy.Swap(true) {
		return false
	}
	c.tasks.Go(func() {
		defer c.busy.Store(false)
		task()
	})
	return true
}

// await waits until done returns true, but at most for the given time.
func (p *play) await(ctx context.Context, most time.Duration, done func() bool) bool {
	for end := p.now() + most; !done(); {
		if p.now() >= end || wait.Sleep(ctx, tick) != nil {
			return false
		}
	}
	return true
}

// begin lets each client work once on a key of its own, so that it has connected and loaded its scripts.
// Then it starts the faults.
func (p *play) begin(ctx context.Context, work func(ctx context.Context, worker int, key string) error) error {
	warming, cancel := context.WithTimeout(ctx, warmUpMost)
	defer cancel()
	used, _ := Workers(p.Workload)
	for worker := range used {
		var first error
		for {
			err := work(warming, worker, fmt.Sprint("warm", p.Unique()))
			if err == nil {
				break
			}
			if first == nil {
				first = err
			}
			if wait.Sleep(warming, retryEvery) != nil {
				return fmt.Errorf("%w on a new key, without any fault: %w", ErrBroken, first)
			}
		}
	}
	p.requests = p.Start(ctx)
	return p.requests.Ready(ctx)
}

// lastFaultEnd returns when the last fault ended, or now if one is active. It returns 0 if none has fired.
func (p *play) lastFaultEnd() (end time.Duration, active bool) {
	for _, f := range p.requests.Faults() {
		if f.Active() {
			return p.now(), true
		}
		if f.Fired {
			end = max(end, f.To)
		}
	}
	return end, false
}

// awaitsHandshake reports whether a fault still waits for A to open a new connection. A then repeats a failed
// operation.
func (p *play) awaitsHandshake() bool {
	return slices.ContainsFunc(p.requests.Faults(), func(f intercept.Fault) bool { return f.Step.When.AtHandshake() && !f.Fired })
}

// awaitNodes waits for the nodes, if they had a fault.
func (p *play) awaitNodes(ctx context.Context) error {
	for _, f := range p.requests.Faults() {
		if f.Fired && f.OfNodes() {
			return p.Settle(ctx)
		}
	}
	return nil
}

// finished returns an error unless all clients become idle in time.
func (p *play) finished(ctx context.Context, most time.Duration) error {
	for _, c := range p.clients {
		if !p.await(ctx, most, c.idle) {
			return fmt.Errorf("an operation of %v never returned", c)
		}
	}
	return nil
}

// rival returns what a fault waits for a rival to do, or "".
func rival(f intercept.Fault) string {
	if f.Step.Until == nil {
		return ""
	}
	return f.Step.Until.Rival
}
