package runner

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/workloads/generator"
)

const (
	// backOff is how long a worker waits after it could not open a session or has lost it.
	// Otherwise workers would flood a dead node.
	backOff = 100 * time.Millisecond
	// failOff is how long a worker waits after a failed operation. If a failed compare-and-set
	// returned the current value, the worker does not wait.
	failOff = 10 * time.Millisecond
	// idleLeast and idleMost bound the polling interval of a worker that is waiting for other
	// workers.
	idleLeast = time.Millisecond
	idleMost  = 16 * time.Millisecond
)

// worker performs operations sequentially through one client, which is connected to one node.
// Whenever it has to replace the client, it continues under a new process ID in the history.
type worker struct {
	number  int
	node    cluster.Node
	lane    *history.Lane
	process history.Process
	client  clients.Client
	shared  *sharedClient // nil if the client is the worker's own
	staller *staller
	timeout time.Duration // of each operation
	moved   int           // how often it went to the next node
	settled bool          // it moves no more
}

// addWorkers adds workers until there are at least n. They are spread over the nodes.
func (t *team) addWorkers(n int) {
	nodes := cluster.Serving(t.Cluster)
	for i := len(t.workers); i < n; i++ {
		w := &worker{number: i, node: nodes[i%len(nodes)], lane: t.recording.Lane(), shared: t.sharedBy(i)}
		t.renew(w)
		t.workers = append(t.workers, w)
	}
	t.sites = min(len(nodes), len(t.workers))
}

// renew closes a worker's client, and gives the worker a new process ID. With 10 clients, the
// processes of worker 3 are 3, 13, 23 and so on. An extra worker of the final phase shares such a
// series.
func (t *team) renew(w *worker) {
	w.close()
	series := w.number % t.concurrency
	w.process = history.Process(series + t.concurrency*int(t.processes[series].Add(1)-1))
}

// CloseSessions implements Clients.
func (t *team) CloseSessions() {
	for _, w := range t.workers {
		w.close()
	}
	for _, c := range t.shared {
		c.close()
	}
}

// opTimeout returns the usual time limit of an operation.
func (t *team) opTimeout() time.Duration { return max(t.OpTimeout, t.workload.OpTimeout) }

func (w *worker) close() {
	if w.client != nil && w.shared == nil {
		_ = w.client.Close() // all its operations have ended, so an error does not matter
	}
	w.client = nil
}

// work lets all workers perform operations until the generator has no more operations or ctx is
// done.
func (t *team) work(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var waits []func()
	for _, w := range t.workers {
		waits = append(waits, t.Runtime.Go(func() {
			if err := t.loop(ctx, w); err != nil {
				t.recording.AddProblem(err.Error())
				cancel()
			}
		}))
	}
	for _, wait := range waits {
		wait()
	}
}

// loop performs a worker's operations one after another. It returns an error only if the client or
// the workload has panicked.
func (t *team) loop(ctx context.Context, w *worker) error {
	idle := idleLeast
	w.staller, w.timeout = t.staller(ctx, w), t.opTimeout()
	ctx = w.staller.ctx // one context for all waits is faster in the simulator
	site, sites := w.number%t.sites, t.sites
	if t.onlyAt != nil {
		site, sites = slices.Index(t.onlyAt, w.node.Name), len(t.onlyAt)
	}
	for ctx.Err() == nil && site >= 0 && !t.clients.IsBroken() {
		c := generator.Context{
			Now: t.recording.Now(), Worker: w.number, Workers: len(t.workers),
			Node: site, Nodes: sites, Process: w.process,
		}
		step := t.source.next(c)
		switch step.Kind {
		case generator.Done:
			return nil
		case generator.Wait:
			pause := step.At - c.Now
			switch {
			case pause <= 0:
				pause, idle = idle, min(2*idle, idleMost)
			case step.Early:
				pause = min(pause, idleMost)
			}
			_ = t.Runtime.Sleep(ctx, pause)
		case generator.Do:
			idle = idleLeast
			if step.At > c.Now && t.Runtime.Sleep(ctx, step.At-c.Now) != nil || ctx.Err() != nil {
				continue // ctx is done, which ends the loop
			}
			o := t.operate(ctx, w, c, step.Op)
			t.review(o)
			if o.panicked != nil {
				return o.panicked
			}
			if o.pause > 0 {
				_ = t.Runtime.Sleep(ctx, o.pause)
			}
		}
	}
	return nil
}

// An operation is what a worker has performed.
type operation struct {
	invoked, done history.Event
	err           error         // of the client
	panicked      error         // nil unless the client or the workload has panicked
	pause         time.Duration // how long the worker should wait before its next operation
}

// operate performs and records one operation.
func (t *team) operate(ctx context.Context, w *worker, c generator.Context, op history.Event) operation {
	err := t.open(ctx, w)
	opened := err == nil
	op.Node = w.node.Name
	op = w.lane.Record(op)
	requests := t.pool.Interceptor()
	if requests != nil {
		requests.Begin(w.number, op)
	}
	var reply history.Reply
	var panicked error
	if opened {
		reply, err, panicked = t.attempt(w, op)
	}
	done := w.lane.Record(t.completion(op, reply, err))
	if replies.IsImpossible(err) {
		w.lane.Record(violationOf(done, err))
	}
	if requests != nil {
		requests.End(w.number, done)
	}
	t.source.complete(c, done, done.Time-op.Time, err != nil && t.active.any())
	// Do not reuse the session after an unanswered request: a late reply could be mistaken for the
	// reply to the next request. Only a shared client stays, since it must cope with that itself.
	lost := history.IsSessionLost(err) || history.TypeOf(err) == history.Info || t.pool.Disconnected(w.gateway())
	if t.moves(w, lost || !opened) {
		t.move(w)
	} else if lost {
		t.renew(w)
	}
	o := operation{invoked: op, done: done, err: err, panicked: panicked}
	switch {
	case err == nil || done.Observed != nil:
	case !opened || lost && !t.required.Eager:
		o.pause = backOff
	default:
		o.pause = failOff
	}
	return o
}

// attempt performs one operation with the worker's client. If the client panics, the outcome is
// unknown.
func (t *team) attempt(w *worker, op history.Event) (reply history.Reply, err, panicked error) {
	ctx := w.staller.track(t.Runtime.WithTimeout(w.staller.ctx, w.timeout+t.workIn(op.F)))
	defer w.staller.end()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
			panicked = fmt.Errorf("panic during the operation %s of process %d: %v\n%s", op.F, op.Process, p, debug.Stack())
		}
	}()
	op.Key = t.prefix + op.Key
	w.staller.f, w.staller.key = op.F, op.Key
	reply, err = t.workload.Perform(ctx, w.client, op)
	err = t.System.Drivers.Errors.Apply(err)
	if err != nil && ctx.Err() != nil {
		// After a timeout, always close the session, since its connection may be stuck.
		err = history.SessionLost(err)
	}
	return reply, t.Secrets.Error(err), nil
}

// open opens a client if the worker has none. Its errors are marked by history.Definite, since no
// operation was sent.
func (t *team) open(ctx context.Context, w *worker) error {
	if w.client != nil {
		return nil
	}
	client, err := t.session(ctx, w)
	if err != nil {
		return history.Definite(fmt.Errorf("%s: %w", evidence.NoSession, err))
	}
	w.client = client
	return nil
}

// completion returns the event that records the end of op.
func (t *team) completion(op history.Event, reply history.Reply, err error) history.Event {
	done := op
	done.Type = history.TypeOf(err)
	done.Observed = reply.Observed
	done.Version, done.Form = reply.Version, reply.Form
	if reply.Node != op.Node {
		done.Server = reply.Node
	}
	if done.Type == history.OK || reply.Value != nil {
		done.Value = reply.Value // the reply to a failed operation can contain a value too
	}
	switch {
	case done.Type == history.OK:
		return done
	case done.Type == history.Info && t.workload.Pure != nil && t.workload.Pure(op):
		done.Type = history.Fail // the operation changes no data, so it certainly had no effect
	case done.Type == history.Info:
		done.Observed = nil
	}
	if err != nil {
		done.Error = evidence.OneLine(err)
	}
	return done
}
