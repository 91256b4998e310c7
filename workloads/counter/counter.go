// Package counter implements a workload of counters that are incremented, decremented and read.
package counter

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Counter is the interface that clients must implement.
type Counter interface {
	// Increment adds n in one atomic step. n may be negative.
	Increment(ctx context.Context, key string, n int64) (history.Reply, error)
	// Count returns the value of the counter as an int64, or nil if it was never changed.
	Count(ctx context.Context, key string) (history.Reply, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "counter",
		Doc:  "counters; checks that every read returns a possible sum of the additions so far",
		Options: []options.Option{
			{Name: "ops-per-key", Kind: options.Int, Advanced: true, Default: "200", Min: "10", Max: "1000000", Vary: []string{"10", "1000"}, Doc: "number of operations on a counter before a new counter replaces it"},
			{Name: "decrements", Kind: options.Bool, Default: "true", Vary: []string{"false"}, Doc: "whether some additions are negative"},
			workloads.LevelOption(),
		},
		New:  build,
		Data: consistency.Counter,
		Check: func(p checker.Promise, b checker.Budget) []checker.Checker {
			if p.Merged {
				return []checker.Checker{counters.New(counters.Options{}), diverged.New()}
			}
			return []checker.Checker{linear.New(linear.Options{Name: "counter-bounds", Model: model.Counter(), Engine: b.Engine, Timeout: b.Time, Memory: b.Memory}), diverged.New()}
		},
		SweepTimeout: 250 * time.Millisecond, // many additions with unknown outcome make the check slow

		Replayable: true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Counter); !ok {
		return nil, fmt.Errorf("the workload counter needs a client with Increment and Count; %T lacks at least one of them", p.Opened)
	}
	n, down := p.Options.Int("ops-per-key"), p.Options.Bool("decrements")
	op := func(c generator.Context) history.Event {
		switch x := c.Rand.IntN(4); {
		case x < 2:
			return history.Event{F: counters.Read}
		case x == 2 && down && c.Rand.IntN(2) == 0:
			return history.Event{F: counters.Add, Value: -1 - c.Rand.Int64N(5)}
		}
		return history.Event{F: counters.Add, Value: 1 + c.Rand.Int64N(5)}
	}
	_, merged := p.Opened.(workloads.Merger)
	return &workloads.Instance{
		Main: generator.Keys(p.Keys, func(int) generator.Generator {
			if p.Level.Scope != "" {
				return generator.Limit(n, &powers{op: op})
			}
			return generator.Limit(n, generator.Func(op))
		}),
		Final:     finalReads,
		ReadBack:  workloads.ReadKey(counters.Read),
		Promise:   checker.Promise{Merged: merged},
		Perform:   perform,
		Pure:      func(op history.Event) bool { return op.F == counters.Read },
		Model:     "counter",
		Sometimes: []string{counters.Add, counters.Read},
	}, nil
}

// powers generates the operations on one counter for a level that depends on sessions. It adds 1, 2,
// 4 and so on, with the signs that op chooses. So each read shows which adds it has seen.
type powers struct {
	op   func(generator.Context) history.Event
	adds int
}

// maxPowers keeps all sums within 32 bits.
const maxPowers = 30

// Next implements generator.Generator.
func (p *powers) Next(c generator.Context) (generator.Step, generator.Generator) {
	if p.adds == maxPowers {
		return generator.Step{}, p
	}
	op := p.op(c)
	if n, ok := op.Value.(int64); ok {
		op.Value = min(max(n, -1), 1) << p.adds
		p = &powers{p.op, p.adds + 1}
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, p
}

// Update implements generator.Generator.
func (p *powers) Update(generator.Context, history.Event) generator.Generator { return p }

// finalReads reads every counter at every node until all return the same value.
func finalReads(keys []string) generator.Generator {
	reads := make([]history.Event, len(keys))
	for i, k := range keys {
		reads[i] = history.Event{F: counters.Read, Key: k}
	}
	return workloads.Agreeing(reads)
}

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, ok := client.(Counter)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("counter: the client %T does not support counters", client))
	}
	switch op.F {
	case counters.Add:
		n, ok := op.Value.(int64)
		if !ok {
			return history.Reply{}, history.Definite(fmt.Errorf("counter: an addition needs an integer, not %v", op.Value))
		}
		ctx = workloads.Stall(ctx) // pause:clients may delay the operation here
		r, err := s.Increment(ctx, op.Key, n)
		r.Value = op.Value
		return r, err
	case counters.Read:
		return s.Count(ctx, op.Key)
	}
	return history.Reply{}, history.Definite(fmt.Errorf("counter: unknown operation %q", op.F))
}
