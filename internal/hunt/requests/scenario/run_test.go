package scenario_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// A testRun implements scenario.Run in virtual time, with a real workload and clients in memory.
type testRun struct {
	workload *workloads.Instance
	open     func(send sender) any // returns a new client
	began    time.Time
	plan     nemesis.Plan
	requests *intercept.Interceptor // nil before Start
	reverted chan struct{}          // closed when the fault of the plan has ended
	tasks    sync.WaitGroup
	unique   atomic.Int64
	detained atomic.Bool  // the requests of client A wait
	leaks    int          // see play
	overtake atomic.Bool  // the requests of the other clients are slow
	latency  atomic.Int64 // of client A, in each direction
	restart  func()       // see play

	faultEvents atomic.Int64

	mu       sync.Mutex
	sessions map[int]session // by worker
	opened   int             // number of sessions so far
	events   []history.Event
}

type session struct {
	client  any
	process history.Process
}

// A sender takes the time of one request, and longer if a fault holds it. The client then applies the request.
type sender func(request string)

// push is no request, but a message that a client gets from its server.
const push = "message"

// Now implements workloads.Clock.
func (r *testRun) Now() time.Duration { return time.Since(r.began) }

// Sleep implements workloads.Clock.
func (r *testRun) Sleep(ctx context.Context, d time.Duration) error { return wait.Sleep(ctx, d) }

func (r *testRun) send(worker int, request string) {
	time.Sleep(time.Millisecond)
	if worker == intercept.Victim {
		time.Sleep(2 * time.Duration(r.latency.Load()))
	}
	for worker == intercept.Victim && r.detained.Load() {
		time.Sleep(time.Millisecond)
	}
	if worker != intercept.Victim && request == "SET" && r.overtake.Load() {
		time.Sleep(time.Second / 4)
	}
	message := &gateway.Passage{Message: wire.Message{Kind: wire.Request, Name: request, Text: request}}
	message.Access = wire.Access{Shape: request, ReadOnly: request == "GET"}
	if request == push {
		message.Kind = wire.Push
	}
	if r.requests == nil {
		return
	}
	catch := r.requests.See(worker, message)
	switch {
	case catch == nil:
	case len(r.plan.Steps) > 0:
		<-r.reverted
	default:
		<-catch.Decided()
		r.requests.See(worker, &gateway.Passage{Message: wire.Message{Kind: wire.Reply}, Note: message.Note})
	}
}

func (r *testRun) session(worker int) session {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sessions[worker].client == nil {
		client := r.open(func(request string) { r.send(worker, request) })
		r.sessions[worker] = session{client, history.Process(r.opened)}
		r.opened++
	}
	return r.sessions[worker]
}

func (r *testRun) record(e history.Event) history.Event {
	time.Sleep(time.Microsecond) // so that the events of one worker have different times
	r.mu.Lock()
	defer r.mu.Unlock()
	e.Index, e.Time = len(r.events), r.Now()
	r.events = append(r.events, e)
	return e
}

func (r *testRun) Do(ctx context.Context, worker int, op history.Event) (history.Event, bool) {
	op.Process, op.Type = r.session(worker).process, history.Invoke
	op = r.record(op)
	r.requests.Begin(worker, op)
	reply, err := r.Ask(ctx, worker, op)
	done := op
	done.Type = history.TypeOf(err)
	if done.Type == history.OK || reply.Value != nil {
		done.Value = reply.Value
	}
	if err != nil {
		done.Error = err.Error()
	}
	done = r.record(done)
	r.requests.End(worker, done)
	if done.Type != history.Info {
		return done, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions[worker] = session{r.sessions[worker].client, history.Process(r.opened)}
	r.opened++
	return done, true
}

func (r *testRun) Ask(ctx context.Context, worker int, op history.Event) (history.Reply, error) {
	ctx = workloads.WithStall(ctx, func(ctx context.Context) context.Context {
		if op.F == locks.Check && r.restart != nil {
			r.restart()
		}
		if op.F == locks.Update && r.requests.Holding(ctx, worker) {
			return context.WithoutCancel(ctx) // a new context tells the workload that the client was paused
		}
		return ctx
	})
	return r.workload.Perform(ctx, r.session(worker).client, op)
}

func (r *testRun) Kill(worker int) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c, ok := r.sessions[worker].client.(interface{ kill() }); ok {
		c.kill()
	}
	delete(r.sessions, worker)
	return nil
}

// A killer has the only method of intercept.Clients that the scenarios use.
type killer struct {
	intercept.Clients

	run *testRun
}

func (k killer) Kill(worker int) error { return k.run.Kill(worker) }

func (r *testRun) Start(ctx context.Context) *intercept.Interceptor {
	r.requests = intercept.New(intercept.Config{Plan: r.plan, Now: r.Now, Clients: killer{run: r}})
	for _, step := range r.plan.Steps {
		r.tasks.Go(func() { r.inject(ctx, step) })
	}
	return r.requests
}

// inject stops client A from the step's trigger until the step's end.
func (r *testRun) inject(ctx context.Context, step nemesis.Step) {
	defer close(r.reverted)
	if _, _, err := r.requests.Await(ctx, step.ID, *step.When); err != nil {
		return
	}
	announce := func(phase string) {
		value := evidence.Event{ID: step.ID, Phase: phase}.Value()
		r.requests.Follow(history.Event{Time: r.Now(), Process: history.Nemesis, Type: history.OK, Value: value})
	}
	announce(evidence.Start)
	r.requests.Continue(step.ID)
	limited, cancel := context.WithTimeout(ctx, step.For)
	defer cancel()
	_ = r.requests.AwaitEnd(limited, step.ID, *step.Until) // at its time limit, the step ends too
	_ = r.requests.Revert(ctx, step.ID)                    // nothing was injected that could fail to be reverted
	announce(evidence.Gone)
}

func (r *testRun) Detain(int) (resume func()) {
	r.detained.Store(r.leaks <= 0)
	r.overtake.Store(r.leaks > 0)
	r.leaks--
	return func() {
		r.detained.Store(false)
		r.overtake.Store(false)
	}
}

func (r *testRun) SetLatency(_ int, oneWay time.Duration) { r.latency.Store(int64(oneWay)) }

func (r *testRun) RecordFault(history.Event) { r.faultEvents.Add(1) }

func (*testRun) Settle(context.Context) error { return nil }

func (r *testRun) Unique() int64 { return r.unique.Add(1) }

// stopA returns a fault that stops client A at a trigger, until a rival has done something.
func stopA(when nemesis.Trigger, rival string) *nemesis.Step {
	step := &nemesis.Step{ID: "stop", Fault: "request", Arg: nemesis.HoldMessage, When: &when, For: 10 * time.Second}
	step.Until = &nemesis.Trigger{Rival: rival}
	if when.Holder {
		step.Arg = nemesis.PauseSender
	}
	return step
}

// A play describes a test of one scenario.
type play struct {
	workload      workloads.Workload
	open          func(sender) any
	scenario      string
	fault         *nemesis.Step // may be nil
	shortTimeouts bool
	options       map[string]string
	// leaks is how often client A overtakes the other clients although it should be detained.
	leaks int
	// restart, if set, is called when a holder is ready for a fault without an update.
	restart func()
}

// played is what a scenario has shown.
type played struct {
	scenario.Outcome

	err     error
	events  []history.Event
	faulted bool // the gate has recorded a fault
	verdict checker.Verdict
	// anomalies has the sorted names of the anomalies, separated by spaces.
	anomalies string
	took      time.Duration
}

func (p play) instance(t *testing.T) *workloads.Instance {
	t.Helper()
	values, err := options.Resolve(p.workload.Options, p.options)
	if err != nil {
		t.Fatal(err)
	}
	params := workloads.Params{Options: values, Keys: 1, Concurrency: 1, Scripted: true, Opened: p.open(nil)}
	w, err := p.workload.Make(params)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// run plays the scenario, and checks its history with the workload's checkers.
func (p play) run(t *testing.T) (got played) {
	t.Helper()
	w := p.instance(t)
	s, err := scenario.Find(w, nemesis.Plan{Scenario: p.scenario})
	if err != nil {
		t.Fatal(err)
	}
	r := &testRun{workload: w, open: p.open, plan: nemesis.Plan{Scenario: p.scenario}, sessions: map[int]session{}}
	r.leaks, r.restart = p.leaks, p.restart
	if p.fault != nil {
		r.plan.Steps = []nemesis.Step{*p.fault}
	}
	synctest.Test(t, func(t *testing.T) {
		r.began, r.reverted = time.Now(), make(chan struct{})
		ctx, cancel := context.WithTimeout(workloads.WithClock(t.Context(), r), 2*time.Minute)
		got.Outcome, got.err = s.Play(ctx, scenario.Setup{Run: r, Workload: w, ShortTimeouts: p.shortTimeouts})
		got.took = r.Now()
		cancel()
		r.tasks.Wait()
		for worker := range r.sessions {
			_ = r.Kill(worker) // it ends the renewals, and cannot fail
		}
		time.Sleep(time.Minute) // the time of a bubble stops at its end, so let all sleeping goroutines end
	})
	if p.fault != nil && !r.requests.Faults()[0].Fired {
		t.Errorf("%s: the fault was never injected", p.scenario)
	}
	got.events, got.faulted = r.events, r.faultEvents.Load() > 0
	got.verdict, got.anomalies = check(t, w, r.events, p.fault == nil)
	return got
}

func check(t *testing.T, w *workloads.Instance, events []history.Event, faultless bool) (checker.Verdict, string) {
	t.Helper()
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	verdict, names := checker.Valid, map[string]bool{}
	checkers := w.Checkers(w.Promise, checker.Budget{})
	if faultless && w.Name == "lock" {
		checkers = append(checkers, locks.Works(locks.WorkOptions{Renews: w.Promise.Renews, Permits: w.Promise.Permits}))
	}
	for _, c := range checkers {
		result := c.Check(t.Context(), h)
		verdict = checker.Merge(verdict, result.Verdict)
		for _, a := range result.Anomalies {
			names[a.Name] = true
		}
	}
	return verdict, strings.Join(slices.Sorted(maps.Keys(names)), " ")
}

// outcomes lists how the operations on the scenario's key have ended, such as "A write ok".
func (p played) outcomes() (all []string) {
	for _, e := range p.events {
		if e.Key == scenario.Key && e.Type != history.Invoke {
			// The clients warm up in the order of their workers, so their first processes have the same numbers.
			all = append(all, fmt.Sprint(intercept.Name(int(e.Process)), " ", e.F, " ", e.Type))
		}
	}
	return all
}

// shows reports whether the outcomes contain the given ones in this order. They are separated by commas.
func (p played) shows(want string) bool {
	rest := p.outcomes()
	for outcome := range strings.SplitSeq(want, ", ") {
		i := slices.Index(rest, outcome)
		if i < 0 {
			return false
		}
		rest = rest[i+1:]
	}
	return true
}

// has reports whether the checkers have found an anomaly.
func (p played) has(anomaly string) bool {
	return slices.Contains(strings.Fields(p.anomalies), anomaly)
}
