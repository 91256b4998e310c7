package intercept

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/nemesis"
)

// Fault is the state of a step of the schedule.
type Fault struct {
	Step nemesis.Step
	// Fired is set from its trigger on, Started once it is injected, and Over once it has no effect any more.
	Fired, Started, Over bool
	From, To             time.Duration
}

// Active reports whether the fault has begun, and has not ended.
func (f Fault) Active() bool { return f.Fired && !f.Over }

// OfNodes reports whether the fault affects the nodes, and not one client.
func (f Fault) OfNodes() bool { return !traits.Of(f.Step.Fault).Has(traits.AtRequest) }

// A trap waits for the trigger of a step.
type trap struct {
	Fault

	armed bool
	seen  int            // matching events so far
	entry *Entry         // the one at which it has sprung
	key   string         // of that worker's latest operation
	catch *gateway.Catch // nil at a holder
	undo  func() error   // reverts the action; nil if there is none in effect
	taken bool           // the action decides what becomes of the message

	// isEager is set if any later event will do as well, since the first may get no reply, or may spring another trap.
	isEager bool

	set, sprung, continued, ending, reverted signal
}

func newTrap(s nemesis.Step) *trap {
	t := &trap{Fault: Fault{Step: s}}
	for _, s := range []*signal{&t.set, &t.sprung, &t.continued, &t.ending, &t.reverted} {
		s.fired = make(chan struct{})
	}
	return t
}

// A signal is something that happens once.
type signal struct {
	once  sync.Once
	fired chan struct{}
}

func (s *signal) fire() { s.once.Do(func() { close(s.fired) }) }

func (s *signal) wait(ctx context.Context) error {
	select {
	case <-s.fired:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// counts counts a request or push if it matches, and reports whether it is the awaited one.
func (t *trap) counts(e *Entry) bool {
	if !t.armed {
		return false
	}
	when := t.Step.When
	name := cmp.Or(when.Request, when.Reply)
	if e.Kind == wire.Push {
		name = when.Reply
	}
	// Older schedules name the requests of etcd's JSON gateway like those of an unknown protocol.
	matchesAll := name == nemesis.AnyRequest || name == wire.Unnamed
	named := matchesAll || name != "" && strings.EqualFold(commonName(name), commonName(e.Name))
	if !named || cmp.Or(when.Op, e.Op) != e.Op {
		return false
	}
	e.matched = append(e.matched, t)
	if when.Request != "" && callsUnknownScript(e) { // the fault waits for the request that will run the script
		t.seen++
		return false
	}
	return t.due()
}

func (t *trap) due() bool {
	t.seen++
	return t.isEager || t.seen == max(1, t.Step.When.Count)
}

// trap returns the trap of a step of the schedule.
func (x *Interceptor) trap(id string) *trap {
	return x.traps[slices.IndexFunc(x.traps, func(t *trap) bool { return t.Step.ID == id })]
}

// Await implements nemesis.Requests.
func (x *Interceptor) Await(ctx context.Context, id string, _ nemesis.Trigger) (node, message string, err error) {
	t := x.trap(id)
	x.mu.Lock()
	t.armed = true
	x.mu.Unlock()
	t.set.fire()
	if err := t.sprung.wait(ctx); err != nil {
		return "", "", err
	}
	return t.entry.Node, t.entry.Text, nil
}

// Continue implements nemesis.Requests.
func (x *Interceptor) Continue(id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.trap(id)
	t.armed = false
	if t.catch != nil && !t.taken {
		t.catch.Deliver()
	}
	t.continued.fire()
}

// AwaitEnd implements nemesis.Requests.
func (x *Interceptor) AwaitEnd(ctx context.Context, id string, _ nemesis.Trigger) error {
	return x.trap(id).ending.wait(ctx)
}

// Finish tells a step of a scenario that the event in its "until" has happened.
func (x *Interceptor) Finish(id string) { x.trap(id).ending.fire() }

// Ready waits until all steps with a trigger at a client wait for it.
func (x *Interceptor) Ready(ctx context.Context) error {
	for _, t := range x.traps {
		if t.Step.When.AtClient() && t.set.wait(ctx) != nil {
			return ctx.Err()
		}
	}
	return nil
}

// Faults returns the state of each step.
func (x *Interceptor) Faults() []Fault {
	x.mu.Lock()
	defer x.mu.Unlock()
	all := make([]Fault, len(x.traps))
	for i, t := range x.traps {
		all[i] = t.Fault
	}
	return all
}

// Follow gets each event that the schedule adds to the history.
func (x *Interceptor) Follow(op history.Event) {
	e, ok := evidence.Read(op)
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, t := range x.traps {
		if !ok || t.Step.ID != e.ID {
			continue
		}
		note := fmt.Sprintf("%s of %s", op.F, strings.Join(e.Targets, ", "))
		switch {
		case e.Phase == evidence.Start && op.Type == history.OK:
			t.Fired, t.Started, t.From = true, true, cmp.Or(t.From, op.Time)
		case e.Phase == evidence.Gone, e.Phase == evidence.Start && op.Type == history.Fail:
			t.Over, t.To = true, op.Time
			note += " is reverted"
		default:
			return
		}
		if t.Started && t.OfNodes() {
			x.record(&Entry{Worker: noWorker, Note: note})
		}
	}
}
