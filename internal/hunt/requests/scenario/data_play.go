package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

const (
	// stalePatience is how long reads may disagree, beyond a promised bound, before a scenario gives up.
	// shortStalePatience replaces it with Setup.ShortTimeouts.
	stalePatience      = 5 * time.Second
	shortStalePatience = time.Second
	// shortLife is the time to live of a value that expires. Some caches need whole seconds.
	shortLife = time.Second
	// operationMost is how long an operation may take after the last fault.
	operationMost = 8 * time.Second
)

// usual tells the gate when a client waits for the other one. No operation of a cache needs more than a few requests
// of one kind, or a tenth of a second. The habits are not measured, so that a replay decides as its search has.
func usual() gate.Habits { return gate.Habits{Duration: 100 * time.Millisecond, AnyCount: 6} }

// errMissed says why a scenario has not tested its schedule.
var errMissed = errors.New("the clients did not send the request that this schedule holds back or interrupts")

// dataPlay is the state of a dataScenario.
type dataPlay struct {
	*play
	dataScenario

	a, b, c *client
	written atomic.Int64
}

func (s dataScenario) run(ctx context.Context, p *play) error {
	d := &dataPlay{play: p, dataScenario: s, a: p.clients[interleave.A], b: p.clients[interleave.B], c: p.clients[2]}
	if err := p.begin(ctx, d.warmUp); err != nil {
		return err
	}
	if !d.do(ctx, d.b, s.before) {
		return errors.New("the operations that prepare the key did not succeed")
	}
	d.requests.Watch(true)
	err := d.interleave(ctx)
	d.requests.Watch(false)
	if err != nil {
		return err
	}
	if s.ofA == "expiring" {
		_ = wait.Sleep(ctx, shortLife+blockedAfter)
	}
	if err := d.converge(ctx); err != nil {
		return err
	}
	if d.outcome.Missed {
		return errMissed
	}
	return nil
}

// interleave lets A and B perform their operations under the run's decisions, or else under its triggers.
func (d *dataPlay) interleave(ctx context.Context) error {
	g := d.requests.NewGate(d.RecordFault)
	if g == nil {
		return d.followTriggers(ctx)
	}
	limited, cancel := context.WithTimeout(ctx, operationMost)
	defer cancel()
	var killErr error
	setup := gate.Setup{KillsAnywhere: true}
	for worker, words := range []string{d.ofA, d.ofB} {
		if words == "" {
			continue
		}
		setup.Clients = append(setup.Clients, gate.Client{
			Perform: func() bool { return !d.do(limited, d.clients[worker], words) },
			Kill:    func() { killErr = errors.Join(killErr, d.requests.Kill(worker)) },
			Usual:   usual(),
		})
	}
	d.outcome.Explored = g.Play(limited, setup, d.schedule)
	if limited.Err() != nil {
		return errors.New("an operation never returned")
	}
	d.outcome.Missed = !d.outcome.Explored.Followed
	if len(d.schedule) == 0 {
		_ = wait.Sleep(ctx, retryEvery) // for an invalidation to reach A, so that a search learns of it
	}
	return killErr
}

// operation translates a word of a scenario for the workload. Each write has a new value.
func (d *dataPlay) operation(word, key string) history.Event {
	op := history.Event{F: word, Key: key}
	if word == "write" || word == "expiring" {
		op.Value = d.written.Add(1)
	}
	switch workload := traits.OfWorkload(d.Workload.Name); {
	case workload.Counts && word == "write":
		op.F = "add"
	case !workload.Expires:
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
		values, failed := d.readAll(ctx)
		switch complete := failed == nil; {
		case complete && len(values) == 1:
			return nil
		case complete && differ == 0:
			differ = round
		case complete:
			d.outcome.Stale = round - differ
			d.outcome.StillStale = d.outcome.Stale >= patience
		case round > began+patience+operationMost:
			return fmt.Errorf("the final reads did not succeed: %w", failed)
		}
		if d.outcome.StillStale || wait.Sleep(ctx, retryEvery) != nil {
			return ctx.Err()
		}
	}
}

// readAll returns the distinct results of a read by each client, and the error of a read that has failed.
func (d *dataPlay) readAll(ctx context.Context) (values map[string]bool, failed error) {
	ctx, cancel := context.WithTimeout(ctx, operationMost)
	defer cancel()
	values = map[string]bool{}
	read := func(c *client, word string) {
		done, _ := d.Do(ctx, c.worker, d.operation(word, Key))
		values[fmt.Sprint(done.Value)] = true
		if done.Type != history.OK {
			failed = errors.New(done.Error)
		}
	}
	if traits.OfWorkload(d.Workload.Name).Aside {
		read(d.c, "load")
	}
	for _, c := range []*client{d.c, d.b, d.a} {
		read(c, "read")
	}
	return values, failed
}
