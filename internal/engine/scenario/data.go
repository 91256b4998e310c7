package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/engine/intercept"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// stalePatience is how long reads may disagree, beyond a promised bound, before a script gives up.
	// shortStalePatience replaces it with Setup.ShortTimeouts.
	stalePatience      = 5 * time.Second
	shortStalePatience = time.Second
	// shortLife is the time to live of a value that expires. Some caches need whole seconds.
	shortLife = time.Second
	// operationMost is how long an operation may take after the last fault.
	operationMost = 8 * time.Second
)

// A dataScript is a scenario for a cache, a register or a counter. Its fields list operations, separated by
// spaces: read, write, delete, and expiring, which writes a value with a short time to live.
type dataScript struct {
	name, doc string
	// before prepares the key: B performs these operations, and A those that begin with "a:".
	before string
	// a is what A does. B does b while a fault has stopped A, or else afterwards.
	a, b string
}

func dataScripts(workload string) []dataScript {
	const cached = "write read a:read" // B writes the key; then B and A read it, so that both have it in their caches
	caches := []dataScript{
		// name, doc, the operations before, those of A, those of B
		{"write-read", "A writes, and B reads", cached, "write", "read"},
		{"write-write", "A and B write", cached, "write", "write"},
		{"write-refill", "A writes, and B writes and reads", cached, "write", "write read"},
		{"uncached", "A writes a key that is not cached, and B reads", "write", "write", "read"},
		{"miss", "A reads a key that is not cached, and B writes", "write", "read", "write"},
		{"miss-refill", "A reads a key that is not cached, and B writes and reads", "write", "read", "write read"},
		{"absent", "A reads a key without a value, and B writes", "", "read", "write"},
		{"hit", "A reads a cached key, and B writes", cached, "read", "write"},
		// A itself writes and caches the old value. B does nothing, so only A's own write can make that value stale.
		{name: "own", doc: "A reads its own write", before: "a:write a:read", a: "write read"},
	}
	switch workload {
	case "cache-aside":
		return caches
	case "cache":
		return append(caches,
			dataScript{"delete", "A deletes, and B reads", cached, "delete", "read"},
			dataScript{"deleted", "A reads, and B deletes", "write", "read", "delete"},
			dataScript{"expiring", "A writes a value that expires, and B reads", "write", "expiring", "read"})
	case "register", "counter":
		return []dataScript{
			{"write-write", "A writes, and B reads and writes", "write", "write", "read write"},
			{"first-write", "A and B write a new key", "", "write", "read write"},
			{"read", "A reads, and B writes", "write", "read", "write"},
		}
	}
	return nil
}

func dataScenarios(workload string) (all []Scenario) {
	for _, s := range dataScripts(workload) {
		all = append(all, Scenario{Name: s.name, Doc: s.doc, Alone: s.b == "", play: s.run})
	}
	return all
}

// dataPlay is the state of a dataScript.
type dataPlay struct {
	*play

	a, b, c *client
	written atomic.Int64
}

// operation translates a word of a script for the workload. Each write has a new value.
func (d *dataPlay) operation(word, key string) history.Event {
	op := history.Event{F: word, Key: key}
	if word == "write" || word == "expiring" {
		op.Value = d.written.Add(1)
	}
	switch workload := d.Workload.Name; {
	case workload == "counter" && word == "write":
		op.F = "add"
	case workload != "cache":
	case word == "read":
		op.F = "get"
	case word == "write":
		op.F, op.Value = "set", map[string]any{"v": op.Value, "ttl_ns": int64(0)}
	case word == "expiring":
		op.F, op.Value = "set", map[string]any{"v": op.Value, "ttl_ns": int64(shortLife)}
	}
	return op
}

// do performs some operations, and reports whether all succeeded.
func (d *dataPlay) do(ctx context.Context, c *client, words string) (ok bool) {
	ok = true
	for word := range strings.FieldsSeq(words) {
		worker := c.worker
		word, own := strings.CutPrefix(word, "a:")
		if own {
			worker = d.a.worker
		}
		done, _ := d.Do(ctx, worker, d.operation(word, Key))
		ok = ok && done.Type == history.OK
	}
	return ok
}

func (d *dataPlay) warmUp(ctx context.Context, worker int, key string) error {
	defer d.written.Store(0)
	for _, word := range []string{"write", "read"} {
		if _, err := d.Ask(ctx, worker, d.operation(word, key)); err != nil {
			return err
		}
	}
	return nil
}

func (s dataScript) run(ctx context.Context, p *play) error {
	d := &dataPlay{play: p, a: p.clients[intercept.Victim], b: p.clients[1], c: p.clients[2]}
	if err := p.begin(ctx, d.warmUp); err != nil {
		return err
	}
	if !d.do(ctx, d.b, s.before) {
		return errors.New("the operations that prepare the key did not succeed")
	}
	d.requests.Watch(true)
	d.a.start(func() { d.do(ctx, d.a, s.a) })
	if !d.oppose(ctx, s.b) {
		if err := d.awaitNodes(ctx); err != nil {
			return err
		}
		d.b.start(func() {
			d.persist(ctx, s.b)
			_ = wait.Sleep(ctx, retryEvery) // for an invalidation to reach A, so that a fault can be injected into it
		})
		d.oppose(ctx, "")
	}
	d.requests.Watch(false)
	if err := errors.Join(d.awaitNodes(ctx), d.finished(ctx, 0)); err != nil {
		return err
	}
	if s.a == "expiring" {
		_ = wait.Sleep(ctx, shortLife+blockedAfter)
	}
	return d.converge(ctx)
}

// persist lets B perform operations, and once more if a restart has broken its connection.
func (d *dataPlay) persist(ctx context.Context, words string) {
	if !d.do(ctx, d.b, words) {
		d.do(ctx, d.b, words)
	}
}

// oppose lets B act during each fault that stops A for a while. It returns when all is quiet or a client
// hangs, and reports whether B has acted.
func (d *dataPlay) oppose(ctx context.Context, words string) (acted bool) {
	answered := map[string]bool{}
	for began := d.now(); wait.Sleep(ctx, tick) == nil; {
		done := d.a.idle() && d.b.idle()
		faultEnd, active := d.lastFaultEnd()
		if !active && (done || d.now() > max(began, faultEnd)+operationMost) {
			break
		}
		for _, f := range d.requests.Faults() {
			if f.Started && !f.Over && f.Step.Until != nil && !answered[f.Step.ID] {
				answered[f.Step.ID] = true
				acted = d.b.start(func() { d.do(ctx, d.b, words) }) || acted
				d.await(ctx, blockedAfter, d.b.idle)
				if rival(f) == nemesis.RivalDone {
					d.requests.Finish(f.Step.ID)
				}
			}
			if f.Started && !f.Over && f.Step.When != nil && f.Step.When.Op == nemesis.InBackground {
				d.a.start(func() { // its copy may be stale for as long as the fault lasts
					d.do(ctx, d.a, "read")
					_ = wait.Sleep(ctx, retryEvery)
				})
			}
		}
	}
	return acted
}

// converge reads at all clients until they agree, with each other and with the store behind a cache.
func (d *dataPlay) converge(ctx context.Context) error {
	patience := stalePatience
	if d.ShortTimeouts {
		patience = shortStalePatience
	}
	patience += d.Workload.Promise.Checked.Bound
	var differ time.Duration // when the first round with different values began
	for began := d.now(); ; {
		round := d.now()
		values, complete := d.readAll(ctx)
		switch {
		case complete && len(values) == 1:
			return nil
		case complete && differ == 0:
			differ = round
		case complete:
			d.outcome.Stale = round - differ
			d.outcome.StillStale = d.outcome.Stale >= patience
		case round > began+patience+operationMost:
			return errors.New("the final reads did not succeed")
		}
		if d.outcome.StillStale || wait.Sleep(ctx, retryEvery) != nil {
			return ctx.Err()
		}
	}
}

// readAll returns the distinct results of a read by each client.
func (d *dataPlay) readAll(ctx context.Context) (values map[string]bool, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, operationMost)
	defer cancel()
	values, complete = map[string]bool{}, true
	read := func(c *client, word string) {
		done, _ := d.Do(ctx, c.worker, d.operation(word, Key))
		values[fmt.Sprint(done.Value)] = true
		complete = complete && done.Type == history.OK
	}
	if d.Workload.Name == "cache-aside" {
		read(d.c, "load")
	}
	for _, c := range []*client{d.c, d.b, d.a} {
		read(c, "read")
	}
	return values, complete
}
