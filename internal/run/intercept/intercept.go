// Package intercept sees the requests of a run's clients. It knows the operation to which each belongs,
// stops those for which a step of the schedule waits, and keeps a transcript.
package intercept

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Clients controls the client of each worker.
type Clients interface {
	Gateway(worker int) *gateway.Gateway
	Pause(ctx context.Context, worker int) (resume func() error, err error)
	Kill(worker int) error
	// Cancel lets the caller of the worker's operation give up.
	Cancel(ctx context.Context, worker int) error
}

// Victim is the only worker that triggers watch in a scenario.
const Victim = 0

// Name returns A for the first worker, B for the second, and so on.
func Name(worker int) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if worker >= len(letters) {
		return strconv.Itoa(worker)
	}
	return letters[worker : worker+1]
}

// Config describes a run.
type Config struct {
	Plan    nemesis.Plan
	Clients Clients
	// Now is the clock of the history.
	Now func() time.Duration
	// Sharers, if set, returns all workers that use the gateway of a worker, or nil if that one uses it alone.
	Sharers func(worker int) []int
	// Nodes has the name of the node for each address.
	Nodes map[string]string
}

// An Interceptor serves one run. It implements nemesis.Requests.
type Interceptor struct {
	config Config

	mu       sync.Mutex
	watching bool
	latest   map[int]*operation // by worker
	traps    []*trap            // one for each step of the schedule
	counts   map[[2]string]int  // the victim's watched messages, by operation and name
	entries  []*Entry
	answered []rundir.AnsweredRequest

	// NewGate sets these.
	gate        *gate.Gate
	recordFault func(history.Event)
	decided     []*Entry
}

type operation struct {
	f, key string
	began  time.Duration
	ended  bool
}

// New returns an interceptor. In a scenario, triggers fire only after Watch.
func New(c Config) *Interceptor {
	x := &Interceptor{config: c, latest: map[int]*operation{}, counts: map[[2]string]int{}}
	x.watching = !x.scripted()
	for _, s := range c.Plan.Steps {
		t := newTrap(s)
		t.isEager = !x.scripted() && s.When.AtClient() && s.When.Count == 0
		x.traps = append(x.traps, t)
	}
	return x
}

func (x *Interceptor) scripted() bool { return x.config.Plan.Scenario != "" }

// Watch starts or ends the time in which triggers can fire.
func (x *Interceptor) Watch(on bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.watching = on
}

func (x *Interceptor) watches(worker int) bool {
	return x.watching && (worker == Victim || !x.scripted())
}

// Begin notes that a worker has invoked an operation.
func (x *Interceptor) Begin(worker int, op history.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.latest[worker] = &operation{f: op.F, key: op.Key, began: op.Time}
}

// End notes the outcome of a worker's operation. Outside of a scenario, that may end some faults.
func (x *Interceptor) End(worker int, done history.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	op := x.latest[worker]
	op.ended = true
	x.record(&Entry{Worker: worker, Op: op.f, Outcome: &done, operation: op})
	for _, t := range x.traps {
		until := t.Step.Until
		if t.entry == nil || until == nil {
			continue
		}
		rival := !x.scripted() && worker != t.entry.Worker && op.key == t.key && done.Type == history.OK
		switch {
		case until.Returned && t.entry.operation == op,
			until.Rival == nemesis.RivalDone && rival && op.began >= t.From,
			until.Rival == nemesis.RivalHolds && rival && op.f == "acquire",
			until.Rival == nemesis.RivalLeft && rival && op.f == "release" && op.began >= t.From:
			t.ending.fire()
		}
	}
}

// See is the gateway.Tap of a worker.
func (x *Interceptor) See(worker int, p *gateway.Passage) *gateway.Catch {
	x.mu.Lock()
	catch, g := x.see(worker, p), x.gate
	x.mu.Unlock()
	if g == nil {
		return catch
	}
	return x.passGate(g, worker, p) // the gate calls the interceptor with its own lock held
}

func (x *Interceptor) see(worker int, p *gateway.Passage) *gateway.Catch {
	if p.Kind == wire.Reply {
		return x.seeReply(p)
	}
	if catch := x.seeHandshake(worker, p); catch != nil {
		return catch
	}
	if p.Kind == wire.Plumbing && p.Text == "" {
		return nil
	}
	e := &Entry{Worker: worker, Op: nemesis.InBackground, Node: x.config.Nodes[p.To], Message: p.Message, owner: x}
	if op := x.latest[worker]; op != nil && !op.ended && !p.Heartbeat && p.Kind != wire.Push {
		e.Op, e.operation, e.origin = op.f, op, p.Origin
	}
	p.Note = x.record(e)
	if p.Kind == wire.Plumbing || !x.watches(worker) {
		return nil
	}
	if x.scripted() && !managesScripts(e) {
		x.counts[countedAs(e)]++
		e.Count = x.counts[countedAs(e)]
	}
	var now *trap
	for _, t := range x.traps {
		switch {
		case !t.counts(e):
		case t.Step.When.Reply != "" && p.Kind == wire.Request:
			e.awaited = t
		case now == nil:
			now = t
		}
	}
	return x.catch(now, e)
}

func (x *Interceptor) seeReply(p *gateway.Passage) *gateway.Catch {
	e, known := p.Note.(*Entry)
	if !known || e.owner != x { // an earlier run has seen the request
		return nil
	}
	e.Answered, e.AnsweredAt, e.Granted = true, x.config.Now(), e.Lease.Grants && p.Lease.Grants
	x.noteAnswer(e, p.Lease)
	if strings.HasPrefix(p.Text, missingScript) {
		x.uncount(e)
	}
	if e.arrival != nil {
		e.arrival.Reply = p.Text
	} else {
		e.Reply = p.Text
	}
	return x.catch(e.awaited, e)
}

// catch lets a trap stop a message. t may be nil.
func (x *Interceptor) catch(t *trap, e *Entry) *gateway.Catch {
	if t == nil || !t.armed {
		return nil
	}
	t.catch = gateway.NewCatch()
	x.spring(t, e)
	return t.catch
}

func (x *Interceptor) spring(t *trap, e *Entry) {
	t.armed, t.entry, t.Fired, t.From = false, e, true, x.config.Now()
	if op := x.latest[e.Worker]; op != nil {
		t.key = op.key
	}
	t.sprung.fire()
}

// Holding is called when a worker has checked its lock and is about to write. It waits until a fault at
// this point has started, and reports whether that has paused the worker.
func (x *Interceptor) Holding(ctx context.Context, worker int) (paused bool) {
	t := x.springHolder(worker)
	if t == nil || t.continued.wait(ctx) != nil || t.Step.Arg != nemesis.PauseSender {
		return false
	}
	_ = t.reverted.wait(ctx) // the pause ends with the run too
	return true
}

func (x *Interceptor) springHolder(worker int) *trap {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, t := range x.traps {
		if t.armed && t.Step.When.Holder && x.watches(worker) && t.due() {
			x.spring(t, &Entry{Worker: worker, operation: x.latest[worker]})
			return t
		}
	}
	return nil
}
