package lock

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// operations generates the operations of all workers. Each worker holds at most one lock.
type operations struct {
	keys    int
	ttl     time.Duration
	hold    time.Duration // maximum time that a worker holds a lock
	updates int
	readers bool      // half of the acquires are for reading
	aims    bool      // workers prefer the locks of paused holders
	next    int64     // the next value to write
	workers []*holder // nil for a worker that has done nothing

	longHolders int      // of each node; see handover.go
	blocked     []string // keys of the locks that lost sessions may still hold
}

// stage describes what a worker is doing.
type stage uint8

const (
	idle stage = iota
	acquiring
	holding
	leaving // it will release the lock next
)

// holder is the state of a worker, with the lock that it holds or wants.
type holder struct {
	stage    stage
	process  history.Process
	attempts int // number of acquires by this process
	shared   bool
	key      string
	owner    any
	token    any
	until    any           // when the lease ends, by the worker's clock; nil without a lease
	since    time.Duration // when it got the lock
	after    time.Duration // when the worker continues
	end      time.Duration // when it will release the lock
	busy     time.Duration // when its update or release in progress began, or 0
	left     int           // number of updates that it will still make
	tries    int           // number of releases that it has tried
}

func (l operations) of(worker int) holder {
	if worker < len(l.workers) && l.workers[worker] != nil {
		return *l.workers[worker]
	}
	return holder{}
}

func (l operations) with(worker int, h holder) operations {
	l.workers = slices.Clone(l.workers)
	for len(l.workers) <= worker {
		l.workers = append(l.workers, nil)
	}
	l.workers[worker] = &h
	return l
}

// Next implements generator.Generator.
func (l operations) Next(c generator.Context) (generator.Step, generator.Generator) {
	h := l.of(c.Worker)
	if h.process != c.Process {
		// The worker has a new process ID, so its old session has ended and it no longer holds a
		// lock.
		if h.stage != idle {
			l = l.withBlocked(h.key)
		}
		h = holder{process: c.Process, after: h.after}
	}
	if c.Now < h.after && (h.stage == idle || h.stage == holding) {
		return generator.Step{Kind: generator.Wait, At: h.after}, l
	}
	if h.stage != idle {
		h.busy = c.Now
	}
	switch h.stage {
	case idle:
		h, op := l.acquire(c, h)
		return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, l.with(c.Worker, h)
	case holding:
		until, leased := h.until.(int64)
		isOver := l.isLongHolder(c) && c.Now >= h.end
		if h.left > 0 && !isOver && (!leased || c.Now < time.Duration(until)) {
			h.left--
			value := map[string]any{"owner": h.owner, "token": h.token, "write": l.next}
			if leased {
				value["until_ns"] = until
			}
			l.next++
			return underLock(c, locks.Update, h.key, value), l.with(c.Worker, h)
		}
		if l.isLongHolder(c) && c.Now < h.end {
			h.left, h.after, h.busy = 0, h.end, 0
			return generator.Step{Kind: generator.Wait, At: h.end}, l.with(c.Worker, h)
		}
		h.stage = leaving
	case acquiring, leaving:
	}
	h.tries++
	return underLock(c, locks.Release, h.key, h.marked(map[string]any{"owner": h.owner, "token": h.token})), l.with(c.Worker, h)
}

// underLock returns an operation that the worker performs while it holds the lock. The rate limit
// does not delay this operation, because the lease could end in the meantime.
func underLock(c generator.Context, f, key string, value map[string]any) generator.Step {
	return generator.Step{Kind: generator.Do, Op: history.Event{F: f, Key: key, Value: value}, At: c.Now, Urgent: true}
}

// acquire returns an operation that tries to acquire a random lock.
func (l operations) acquire(c generator.Context, h holder) (holder, history.Event) {
	h.attempts++
	h.stage, h.tries = acquiring, 0
	h.key = l.chooseKey(c)
	for _, other := range l.workers {
		if l.aims && other != nil && other.busy > 0 && c.Now > other.busy+l.ttl && c.Rand.IntN(2) == 0 {
			h.key = other.key // a pause tests nothing unless a rival wants this lock
		}
	}
	h.owner = fmt.Sprintf("p%d.%d", c.Process, h.attempts)
	h.shared = l.readers && c.Rand.IntN(2) == 0
	return h, history.Event{F: locks.Acquire, Key: h.key, Value: h.marked(map[string]any{"owner": h.owner, "ttl_ns": int64(l.ttl)})}
}

// marked returns the value of an operation, with the mark of a reader if h is one.
func (h holder) marked(value map[string]any) map[string]any {
	if h.shared {
		value[locks.Shared] = true
	}
	return value
}

// Update implements generator.Generator.
func (l operations) Update(c generator.Context, e history.Event) generator.Generator {
	h := l.of(c.Worker)
	if e.Type == history.Invoke || e.Process != h.process || e.Key != h.key {
		return l
	}
	h.busy = 0
	if e.Type == history.Info {
		l = l.withBlocked(h.key)
	}
	switch e.F {
	case locks.Acquire:
		h = l.acquired(c, h, e)
		if e.Type == history.OK {
			l = l.withFreed(h.key)
		}
	case locks.Update:
		v, _ := e.Value.(map[string]any)
		switch {
		case v["lost_ns"] != nil || e.Type == history.Fail && e.Observed != nil:
			h.stage = leaving // the worker has lost the lock
		case v["cut_off"] != nil && c.Now < h.since+l.ttl*3/2:
			h.left, h.after = max(1, h.left), c.Now+l.ttl/10
		case h.left == 0:
			h.after = h.end
		case l.isLongHolder(c):
			h.after = min(h.end, c.Now+l.ttl/updatesPerLease)
		default:
			h.after = min(h.end, c.Now+l.part(c, h.end-c.Now))
		}
	case locks.Release:
		if e.Type == history.OK || e.Observed != nil || h.tries >= maxReleases {
			h.stage, h.after = idle, c.Now+l.part(c, l.hold/8)
		}
	}
	return l.with(c.Worker, h)
}

// maxReleases is the maximum number of times that a worker tries to release a lock.
const maxReleases = 3

// acquired decides what a worker does after an acquire has returned.
func (l operations) acquired(c generator.Context, h holder, e history.Event) holder {
	v, _ := e.Value.(map[string]any)
	if e.Type != history.OK {
		// Another worker holds the lock: try again when it may be free.
		rivals := max(1, c.Workers/max(1, l.keys))
		h.stage, h.after = idle, c.Now+l.hold/16+l.part(c, l.hold/6*time.Duration(rivals))
		return h
	}
	h.stage, h.left, h.since = holding, l.updates, c.Now
	if h.shared {
		h.left = 0
	}
	if v["owner"] != nil {
		h.owner = v["owner"]
	}
	h.token, h.until = v["token"], v["until_ns"]
	if l.isLongHolder(c) {
		return l.keeping(c, h)
	}
	// Half of the time, hold the lock only briefly, so that it changes hands more often.
	longest := l.hold
	if c.Rand.IntN(2) == 0 {
		longest /= 8
	}
	h.end = c.Now + l.part(c, longest)
	h.after = c.Now + l.part(c, h.end-c.Now)
	return h
}

// part returns a random duration between 0 and d.
func (operations) part(c generator.Context, d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(c.Rand.Int64N(int64(d) + 1))
}

// repeat implements workloads.Instance.Repeat. It skips an update or release unless the process
// holds that lock in the replay. It replaces the recorded owner, token and lease with the newly
// granted ones.
func repeat(op history.Event, done iter.Seq[history.Event]) (history.Event, bool) {
	recorded, ok := op.Value.(map[string]any)
	if !ok || op.F == locks.Acquire {
		return op, ok
	}
	for e := range done {
		switch {
		case e.Process != op.Process:
		case e.F == locks.Release && (op.F == locks.Update || e.Type == history.OK):
			return op, false
		case e.F == locks.Acquire:
			granted, _ := e.Value.(map[string]any)
			value := maps.Clone(recorded)
			for _, field := range []string{"owner", "token", "until_ns"} {
				if value[field] != nil && granted[field] != nil {
					value[field] = granted[field]
				}
			}
			op.Value = value
			return op, e.Type == history.OK && e.Key == op.Key
		}
	}
	return op, false
}
