package workloads

import (
	"reflect"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
)

// Limits for the final operations, which run after all faults are reverted.
const (
	// An operation is abandoned once it has failed finalTries times in a row and failingFor has
	// elapsed.
	finalTries = 20
	failingFor = 5 * time.Second
	// silentFor is how long a node may go without a successful operation before it is skipped.
	silentFor = 10 * time.Second
	// AgreeWithin is how long reads are retried if nodes disagree. The pauses double from
	// agreePause to maxAgreePause.
	AgreeWithin   = 10 * time.Second
	agreePause    = 100 * time.Millisecond
	maxAgreePause = time.Second
)

// Somebody returns a generator that performs each of the given operations on any free worker, and
// repeats it until it succeeds. Operations that fail for too long are skipped.
func Somebody(ops []history.Event) generator.Generator { return shared{ops: ops} }

// shared is a queue of operations that several workers share.
type shared struct {
	ops     []history.Event
	enough  func(history.Event) bool // if set, an operation is repeated until this returns true
	first   int                      // index of the operation with which to start
	next    int                      // number of operations that were started
	busy    []task                   // by worker: the operation in progress
	redo    []task                   // operations to repeat
	open    int                      // number of operations in progress
	started bool
	heard   time.Duration // time of the last success; before the first success, the start time
}

// task tracks the retries of one operation. n is the operation's 1-based index, or 0 for none.
// `failed` counts consecutive failures, and `since` is the time of the first one.
type task struct {
	n, failed int
	since     time.Duration
}

// Next implements generator.Generator.
func (s shared) Next(c generator.Context) (generator.Step, generator.Generator) {
	step := take(&s, c)
	return step, s
}

// take returns the next step and changes s. First, all operations are started once. After that, free
// workers retry those that failed or that s.enough rejected.
func take(s *shared, c generator.Context) generator.Step {
	if !s.started {
		s.started, s.heard = true, c.Now
	}
	var t task
	switch {
	case c.Now-s.heard >= silentFor:
		return generator.Step{}
	case s.next < len(s.ops):
		t.n = 1 + (s.first+s.next)%len(s.ops)
		s.next++
	case len(s.redo) > 0:
		t, s.redo = s.redo[0], s.redo[1:]
	default:
		return generator.Step{}
	}
	s.open++
	s.busy = slices.Clone(s.busy)
	for len(s.busy) <= c.Worker {
		s.busy = append(s.busy, task{})
	}
	s.busy[c.Worker] = t
	return generator.Step{Kind: generator.Do, Op: s.ops[t.n-1], At: c.Now}
}

// Update implements generator.Generator.
func (s shared) Update(c generator.Context, ev history.Event) generator.Generator {
	s, _ = s.completed(c, ev)
	return s
}

// completed is like Update, but also returns the index of the operation that ev completes, or -1.
func (s shared) completed(c generator.Context, ev history.Event) (shared, int) {
	if ev.Type == history.Invoke || c.Worker >= len(s.busy) || s.busy[c.Worker].n == 0 {
		return s, -1
	}
	t := s.busy[c.Worker]
	s.busy = slices.Clone(s.busy)
	s.busy[c.Worker] = task{}
	s.open--
	var again bool
	if ev.Type == history.OK {
		s.heard, t.failed = c.Now, 0
		again = s.enough != nil && !s.enough(ev)
	} else {
		if t.failed++; t.failed == 1 {
			t.since = c.Now
		}
		again = t.failed < finalTries || c.Now-t.since < failingFor
	}
	if again {
		s.redo = append(slices.Clip(s.redo), t)
	}
	return s, t.n - 1
}

// distributed reports whether every operation has been handed to a worker.
func (s shared) distributed() bool { return s.next == len(s.ops) && len(s.redo) == 0 }

// finished reports whether all operations are complete or skipped.
func (s shared) finished(now time.Duration) bool {
	return s.open == 0 && (s.distributed() || s.started && now-s.heard >= silentFor)
}

// Everywhere returns a generator that performs all given operations at every node. It repeats an
// operation until it succeeds and the function `enough` returns true for its result. If `enough` is
// nil, any successful result is sufficient. Each node's operations are divided among its workers.
// Operations that fail for too long at a node are skipped there.
func Everywhere(ops []history.Event, enough func(history.Event) bool) generator.Generator {
	return everywhere{ops: ops, enough: enough}
}

type everywhere struct {
	ops    []history.Event
	enough func(history.Event) bool
	nodes  []*shared
}

// place returns the index of the worker's node and the node count. If c.Nodes is 0, each worker
// counts as a node.
func place(c generator.Context) (node, nodes int) {
	if c.Nodes == 0 {
		return c.Worker, c.Workers
	}
	return c.Node, c.Nodes
}

// own returns a mutable copy of e, and the index of the worker's node.
func (e everywhere) own(c generator.Context) (everywhere, int) {
	node, n := place(c)
	nodes := make([]*shared, max(n, len(e.nodes)))
	for i := copy(nodes, e.nodes); i < len(nodes); i++ { // each node starts with a different operation, to avoid conflicts
		nodes[i] = &shared{ops: e.ops, enough: e.enough, first: i * len(e.ops) / len(nodes)}
	}
	e.nodes = nodes
	return e, node
}

// Next implements generator.Generator.
func (e everywhere) Next(c generator.Context) (generator.Step, generator.Generator) {
	e, node := e.own(c)
	s := *e.nodes[node]
	e.nodes[node] = &s
	return take(&s, c), e
}

// Update implements generator.Generator.
func (e everywhere) Update(c generator.Context, ev history.Event) generator.Generator {
	e, _ = e.completed(c, ev)
	return e
}

func (e everywhere) completed(c generator.Context, ev history.Event) (everywhere, int) {
	if ev.Type == history.Invoke {
		return e, -1
	}
	e, node := e.own(c)
	s, op := e.nodes[node].completed(c, ev)
	e.nodes[node] = &s
	return e, op
}

func (e everywhere) finished(now time.Duration) bool {
	return len(e.ops) == 0 || len(e.nodes) > 0 && !slices.ContainsFunc(e.nodes, func(s *shared) bool { return !s.finished(now) })
}

// Agreeing returns a generator that performs reads at every node after the last write. If nodes
// return different values for a key, it reads this key again at all nodes, for at most AgreeWithin.
// This gives lagging nodes time to catch up.
func Agreeing(reads []history.Event) generator.Generator {
	return Settling(reads, AgreeWithin, func(any) bool { return true })
}

// Settling is like Agreeing, but also rereads a key until the callback `settled` accepts every
// node's value. It gives up after the duration `within`.
func Settling(reads []history.Event, within time.Duration, settled func(value any) bool) generator.Generator {
	return agreeing{within: within, settled: settled, round: everywhere{ops: reads}, pause: agreePause}
}

type agreeing struct {
	within  time.Duration
	settled func(value any) bool

	round  everywhere
	shown  *answer
	from   time.Duration // when the round begins
	pause  time.Duration // pause before the next round
	ended  time.Duration // when the last operation completed
	giveUp time.Duration // when to stop reading again; 0 in the first round
	over   bool          // the nodes agree, or it is too late to read again
}

// answer is one node's result for one read. Answers form a linked list through `before`.
type answer struct {
	read   int
	value  any
	before *answer
}

// Next implements generator.Generator.
func (a agreeing) Next(c generator.Context) (generator.Step, generator.Generator) {
	if a.over {
		return generator.Step{}, a
	}
	if node, _ := place(c); node < len(a.round.nodes) && a.round.nodes[node].distributed() && !a.round.finished(c.Now) {
		return generator.Step{Kind: generator.Wait}, a // fast path: avoids copying the round
	}
	step, next := a.round.Next(c)
	if step.Kind == generator.Do {
		step.At = max(step.At, a.from)
		a.round, _ = next.(everywhere)
		return step, a
	}
	if !a.round.finished(c.Now) {
		return generator.Step{Kind: generator.Wait}, a
	}
	open := a.disagreed()
	if len(open) == 0 || a.giveUp > 0 && a.ended >= a.giveUp {
		a.over = true
		return generator.Step{}, a
	}
	again := agreeing{
		within: a.within, settled: a.settled,
		round: everywhere{ops: open}, from: a.ended + a.pause, pause: min(2*a.pause, maxAgreePause), giveUp: a.giveUp,
	}
	if again.giveUp == 0 {
		again.giveUp = a.ended + a.within
	}
	return again.Next(c)
}

// disagreed returns the reads to retry: either the nodes returned different values, or a.settled
// rejected a value.
func (a agreeing) disagreed() []history.Event {
	first, differ := make([]*answer, len(a.round.ops)), make([]bool, len(a.round.ops))
	for x := a.shown; x != nil; x = x.before {
		if first[x.read] == nil {
			first[x.read] = x
		}
		differ[x.read] = differ[x.read] || !a.settled(x.value) || x != first[x.read] && !same(x.value, first[x.read].value)
	}
	var open []history.Event
	for i, d := range differ {
		if d {
			open = append(open, a.round.ops[i])
		}
	}
	return open
}

// same is like reflect.DeepEqual, but faster for common values.
func same(a, b any) bool {
	switch x := a.(type) {
	case nil, int64, string:
		return a == b
	case []any:
		y, ok := b.([]any)
		return ok && slices.EqualFunc(x, y, same)
	}
	return reflect.DeepEqual(a, b)
}

// Update implements generator.Generator.
func (a agreeing) Update(c generator.Context, ev history.Event) generator.Generator {
	round, read := a.round.completed(c, ev)
	if a.round = round; read < 0 {
		return a
	}
	a.ended = c.Now
	if ev.Type == history.OK {
		a.shown = &answer{read, ev.Value, a.shown}
	}
	return a
}
