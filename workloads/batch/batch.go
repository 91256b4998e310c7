// Package batch implements a workload of batches that are atomic but not isolated, such as
// Cassandra's logged batches. Each batch adds a new element to two tables, which must be equal in
// the end.
package batch

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/batches"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Store is the interface that clients must implement.
type Store interface {
	// Batch adds an element to the key in both tables.
	Batch(ctx context.Context, key string, element int64) error
	// Tables returns the elements of the key in each table, in any order. It may read one table
	// after the other.
	Tables(ctx context.Context, key string) ([2][]int64, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "batch",
		Doc:  "batches that add an element to two tables; checks that the tables are complete and equal in the end",
		Options: []options.Option{
			{Name: "elements", Kind: options.Int, Advanced: true, Default: "20", Min: "2", Max: "1000", Vary: []string{"2", "100"}, Doc: "number of elements added to a key before a new key replaces it"},
		},
		New: build,
		Check: func(checker.Promise, checker.Budget) []checker.Checker {
			return []checker.Checker{batches.New(), diverged.New()}
		},

		Accumulates: true,
		Replayable:  true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Store); !ok {
		return nil, fmt.Errorf("the workload batch needs a client with Batch and Tables; %T lacks at least one of them", p.Opened)
	}
	elements := int64(p.Options.Int("elements"))
	return &workloads.Instance{
		Main:      generator.Keys(p.Keys, func(int) generator.Generator { return key{elements: elements} }),
		Final:     finalReads,
		Perform:   perform,
		Pure:      func(op history.Event) bool { return op.F == batches.Read },
		Sometimes: []string{batches.Add, batches.Read},
	}, nil
}

// finalReads reads every key at every node until both tables agree. It gives up shortly after the
// checker's grace period, batches.Patience.
func finalReads(keys []string) generator.Generator {
	reads := make([]history.Event, len(keys))
	for i, k := range keys {
		reads[i] = history.Event{F: batches.Read, Key: k}
	}
	return workloads.Settling(reads, batches.Patience+5*time.Second, func(value any) bool {
		tables, _ := value.([]any)
		return len(tables) != 2 || reflect.DeepEqual(tables[0], tables[1])
	})
}

// key generates the operations on one key. The elements are 1, 2, 3, and so on.
type key struct{ elements, added int64 }

// Next implements generator.Generator.
func (k key) Next(c generator.Context) (generator.Step, generator.Generator) {
	if k.added == k.elements {
		return generator.Step{}, k
	}
	op := history.Event{F: batches.Read}
	if c.Rand.IntN(4) > 0 {
		k.added++
		op.F, op.Value = batches.Add, k.added
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, k
}

// Update implements generator.Generator.
func (k key) Update(generator.Context, history.Event) generator.Generator { return k }

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, ok := client.(Store)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("batch: the client %T does not support batches", client))
	}
	switch element, ok := op.Value.(int64); {
	case op.F == batches.Add && ok:
		return history.Reply{Value: element}, s.Batch(workloads.Stall(ctx), op.Key, element)
	case op.F == batches.Read:
		tables, err := s.Tables(ctx, op.Key)
		if err != nil {
			return history.Reply{}, err
		}
		return history.Reply{Value: []any{sorted(tables[0]), sorted(tables[1])}}, nil
	}
	return history.Reply{}, history.Definite(fmt.Errorf("batch: unknown operation %s %v", op.F, op.Value))
}

func sorted(elements []int64) []any {
	list := make([]any, len(elements))
	for i, e := range slices.Sorted(slices.Values(elements)) {
		list[i] = e
	}
	return list
}
