// Package queue implements a workload of first-in, first-out queues. Each element is enqueued once.
// At the end, all queues are emptied.
package queue

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Queue is the interface that clients must implement. Elements are int64.
type Queue interface {
	Enqueue(ctx context.Context, key string, element any) (history.Reply, error)
	// Dequeue removes and returns the oldest element, or nil if the queue is empty.
	Dequeue(ctx context.Context, key string) (history.Reply, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "queue",
		Doc:  "first-in-first-out queues; checks that no element is lost, repeated, out of order or invented",
		Options: []options.Option{
			{Name: "ops-per-key", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Vary: []string{"10", "500"}, Doc: "number of operations on a queue before a new queue replaces it; 0 means no limit"},
			levelOption(),
		},
		New:     build,
		Check:   check,
		Ignores: []string{"reads"},

		Replayable: true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Queue); !ok {
		return nil, fmt.Errorf("the workload queue needs a client with Enqueue and Dequeue; %T lacks at least one of them", p.Opened)
	}
	level, err := levelOf(p)
	if err != nil {
		return nil, err
	}
	final := drain
	if level.Weak() || level.Until != "" {
		final = func(keys []string) generator.Generator { return workloads.Later(redeliverWithin, drain(keys)) }
	}
	n := p.Options.Int("ops-per-key")
	return &workloads.Instance{
		Promise: checker.Promise{Checked: level, Documented: p.Documented},
		Main: generator.Keys(p.Keys, func(int) generator.Generator {
			if n > 0 {
				return generator.Limit(n, key{next: 1})
			}
			return key{next: 1}
		}),
		Final:     final,
		Perform:   perform,
		Model:     "queue",
		Sometimes: []string{queues.Enqueue, queues.Dequeue},
	}, nil
}

// redeliverWithin is how long a queue with a weak level gets to offer all elements again before it is emptied.
// Replicas get the same time to converge.
const redeliverWithin = 5 * time.Second

// longest is the approximate maximum length of a queue. Long queues would take too long to empty.
const longest = 20

// key generates the operations on one queue. It lets the queue grow and then empties it,
// repeatedly. The queue must become empty, because only then can the checker notice lost elements.
type key struct {
	next    int64
	held    int // approximate number of elements in the queue
	shrinks bool
}

// Next implements generator.Generator.
func (k key) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: queues.Dequeue}
	if enqueue := c.Rand.IntN(20) < 13; enqueue != k.shrinks {
		op = history.Event{F: queues.Enqueue, Value: k.next}
		k.next++
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, k
}

// Update implements generator.Generator.
func (k key) Update(_ generator.Context, ev history.Event) generator.Generator {
	switch {
	case ev.Type != history.OK:
	case ev.F == queues.Enqueue:
		k.held++
		k.shrinks = k.shrinks || k.held >= longest
	case ev.Value == nil:
		k.held, k.shrinks = 0, false
	default:
		k.held--
	}
	return k
}

// drain dequeues elements from every queue at every node, until the node reports that the queue is
// empty.
func drain(keys []string) generator.Generator {
	all := make([]history.Event, len(keys))
	for i, k := range keys {
		all[i] = history.Event{F: queues.Dequeue, Key: k}
	}
	return workloads.Everywhere(all, func(done history.Event) bool { return done.Value == nil })
}

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	q, ok := client.(Queue)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("queue: the client %T does not support queues", client))
	}
	switch op.F {
	case queues.Enqueue:
		ctx = workloads.Stall(ctx) // pause:clients may delay the operation here
		r, err := q.Enqueue(ctx, op.Key, op.Value)
		r.Value = op.Value
		return r, err
	case queues.Dequeue:
		return q.Dequeue(ctx, op.Key)
	}
	return history.Reply{}, history.Definite(fmt.Errorf("queue: unknown operation %q", op.F))
}
