// Package scenariorun performs the scripts of package scenario as runs: alone, or many at a time on a shared cluster.
package scenariorun

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/intercept/culprit"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Observations are what a scenario shows besides its history.
type Observations struct {
	scenario.Outcome

	// Messages are the requests of client A, and the pushes to it, at which a fault could have been injected.
	Messages []intercept.Entry
	// Decided has the request of each decision.
	Decided []intercept.Entry
	// Executed has the requests of all clients of a lock that the servers have answered.
	Executed []intercept.Entry
	// Broken is set if a client did not work even before the first fault.
	Broken error
}

// procedure plays the scenario that the run's schedule names. It implements runner.Procedure.
type procedure struct {
	options  RunOptions
	observed Observations
}

// Procedure returns the procedure that plays the plan's scenario. It returns an error if the workload has no such
// scenario.
func Procedure(w *workloads.Instance, plan nemesis.Plan) (runner.Procedure, error) {
	if _, err := scenario.Find(w, plan); err != nil {
		return nil, badinput.Errorf("--plan: %w", err)
	}
	return &procedure{}, nil
}

// Requirements implements runner.Procedure.
func (*procedure) Requirements(w *workloads.Instance) runner.Requirements {
	used, most := scenario.Workers(w)
	return runner.Requirements{Workers: most, Reserves: most - used}
}

// Perform implements runner.Procedure.
func (p *procedure) Perform(_, ctx context.Context, r *runner.Handle) error {
	s, err := scenario.Find(r.Workload, r.Plan)
	if err != nil {
		return err
	}
	r.Clients.Begin(r.Concurrency)
	ctx, cancel := r.Runtime.WithTimeout(ctx, r.Plan.Time)
	defer cancel()
	run := &scriptedRun{
		Script: r.Script, nemesis: r.Nemesis, awaitNodes: r.Nodes.Await, expectErrors: r.Clients.ExpectErrors,
		faults: r.History.Lane(), sharedFault: p.options.SharedFault, pool: r.Requests,
	}
	setup := scenario.Setup{Run: run, Workload: r.Workload, ShortTimeouts: p.options.ShortTimeouts}
	p.observed.Outcome, err = s.Play(ctx, setup)
	if errors.Is(err, scenario.ErrBroken) {
		p.observed.Broken = r.Secrets.Error(err)
	}
	err = errors.Join(err, r.Nemesis.Await())
	r.Requests.StopIntercepting()
	interrupted := errors.Is(ctx.Err(), context.Canceled) // the runner records this problem itself
	if err != nil && !interrupted {
		r.History.AddProblem(r.Secrets.Hide(err.Error()))
	}
	if run.requests == nil || r.Folder == nil {
		return nil
	}
	seen := p.observed.Outcome
	outcome := rundir.ScenarioOutcome{
		Renews: seen.Renews, Alone: s.Alone, Stale: seen.Stale, StillStale: seen.StillStale,
		Answered: run.requests.Answered(), Delays: seen.Delays, Overslept: seen.Overslept, DeadWaiter: seen.DeadWaiter,
	}
	if seen.Stuck && !p.options.ShortTimeouts {
		outcome.Leftovers = culprit.Trace(keysOfLock(ctx, &r.Site, r.Prefix), run.requests.Executed(), cleaner(r))
	}
	r.Run.NoteScenario(outcome)
	return p.keepTranscript(r, run.requests)
}

// cleaner returns a function that removes secrets and the run's key prefix from a text.
func cleaner(r *runner.Handle) func(string) string {
	return func(text string) string {
		return r.Secrets.Hide(strings.ReplaceAll(text, r.Prefix+scenario.Key, scenario.Key))
	}
}

// inspectionLimit is how long the nodes may take to list their keys.
const inspectionLimit = 10 * time.Second

// keysOfLock returns the keys on the servers whose names contain that of the scenario's lock.
func keysOfLock(ctx context.Context, site *probes.Site, prefix string) (all []clients.StoredKey) {
	if site.System.State.Keys == nil {
		return nil
	}
	ctx, cancel := site.Runtime.WithTimeout(ctx, inspectionLimit)
	defer cancel()
	isOfLock := func(name string) bool { return culprit.Belongs(name, prefix+scenario.Key) }
	for _, n := range cluster.Serving(site.Cluster) {
		keys, _ := site.System.State.Keys(ctx, site.Target(n), isOfLock) // they only explain a finding
		for _, key := range keys {
			for i, value := range key.Values {
				key.Values[i] = site.Secrets.Hide(value)
			}
			if !slices.ContainsFunc(all, func(k clients.StoredKey) bool { return k.Name == key.Name }) {
				all = append(all, key)
			}
		}
	}
	return all
}

// keepTranscript notes the messages of client A, and stores those of all clients in the run's folder.
func (p *procedure) keepTranscript(r *runner.Handle, requests *intercept.Interceptor) error {
	clean := cleaner(r)
	if traits.OfWorkload(r.Workload.Name).Locks {
		for _, e := range requests.Executed() {
			e.Text, e.Reply = clean(e.Text), clean(e.Reply)
			p.observed.Executed = append(p.observed.Executed, e)
		}
	}
	for _, m := range requests.Watched() {
		m.Text = clean(m.Text)
		p.observed.Messages = append(p.observed.Messages, m)
	}
	for _, m := range requests.Decided() {
		m.Text = clean(m.Text)
		p.observed.Decided = append(p.observed.Decided, m)
	}
	for _, steps := range p.observed.Explored.Steps {
		for i := range steps {
			steps[i].Request = clean(steps[i].Request)
		}
	}
	return r.Folder.WriteExchanges(requests.Exchanges(scenario.Key, clean))
}

// scriptedRun implements scenario.Run.
type scriptedRun struct {
	runner.Script

	nemesis      runner.Nemesis
	pool         *intercept.Pool
	awaitNodes   func(context.Context) error
	expectErrors func()
	faults       *history.Lane
	sharedFault  *SharedFault           // may be nil
	requests     *intercept.Interceptor // nil before Start
}

// Start implements scenario.Run.
func (r *scriptedRun) Start(ctx context.Context) *intercept.Interceptor {
	if r.sharedFault != nil {
		r.sharedFault.clientsReady.wait(ctx, clientsReadyLimit)
	}
	r.nemesis.Start(ctx)
	r.requests = r.pool.Interceptor()
	return r.requests
}

// Detain implements scenario.Run. The history shows no fault, so the pause must be brief.
func (r *scriptedRun) Detain(worker int) (resume func()) { return r.pool.Detain(worker) }

// SetLatency implements scenario.Run.
func (r *scriptedRun) SetLatency(worker int, oneWay time.Duration) {
	r.pool.Gateway(worker).SetLatency(oneWay)
}

// Unique implements scenario.Run.
func (r *scriptedRun) Unique() int64 { return r.pool.Unique() }

// RecordFault implements scenario.Run.
func (r *scriptedRun) RecordFault(e history.Event) {
	r.expectErrors()
	r.faults.Record(e)
}

// Settle implements scenario.Run.
func (r *scriptedRun) Settle(ctx context.Context) error {
	if r.sharedFault != nil {
		r.sharedFault.probing.Lock()
		defer r.sharedFault.probing.Unlock()
	}
	return r.awaitNodes(ctx)
}
