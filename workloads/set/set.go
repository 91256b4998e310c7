// Package set implements a workload of sets. Each element is added once, and some are removed.
// Clients look for single elements, or read the whole set if the system supports that.
package set

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Set is the interface that clients must implement. Elements are int64.
type Set interface {
	AddElement(ctx context.Context, key string, element any) (history.Reply, error)
	// RemoveElement removes the element if it exists.
	RemoveElement(ctx context.Context, key string, element any) (history.Reply, error)
	// HasElement reports, as a bool in Reply.Value, whether the set contains the element.
	HasElement(ctx context.Context, key string, element any) (history.Reply, error)
}

// Lister is a Set that can return all of its elements in one atomic step.
type Lister interface {
	// Elements returns all elements as a []any of int64, in any order.
	Elements(ctx context.Context, key string) (history.Reply, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "set",
		Doc:  "sets; checks that no element is lost, and that only added elements appear",
		Options: []options.Option{
			{Name: "elements", Kind: options.Int, Advanced: true, Default: "20", Min: "2", Max: "100000", Vary: []string{"2", "100"}, Doc: "number of elements added to a set before a new set replaces it"},
			{Name: "remove", Kind: options.Int, Default: "1", Min: "0", Max: "100", Vary: []string{"0", "10"}, Doc: "relative frequency of removals (additions: 4, reads: 5)"},
			workloads.LevelOption(),
		},
		New:  build,
		Data: consistency.Set,
		Check: func(p checker.Promise, b checker.Budget) []checker.Checker {
			if p.Merged {
				return []checker.Checker{sets.New(sets.Options{}), diverged.New()}
			}
			return []checker.Checker{linear.New(linear.Options{Name: "set-full", Model: model.Set(), Engine: b.Engine, Timeout: b.Time, Memory: b.Memory}), diverged.New()}
		},

		Accumulates: true,
		Replayable:  true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Set); !ok {
		return nil, fmt.Errorf("the workload set needs a client with AddElement, RemoveElement and HasElement; %T lacks at least one of them", p.Opened)
	}
	_, lists := p.Opened.(Lister)
	n, remove := p.Options.Int("elements"), p.Options.Int("remove")
	sometimes := []string{sets.Add, sets.Contains}
	if lists {
		sometimes = append(sometimes, sets.Read)
	}
	if remove > 0 {
		sometimes = append(sometimes, sets.Remove)
	}
	_, merged := p.Opened.(workloads.Merger)
	added := map[string]int64{} // the highest element of each set
	return &workloads.Instance{
		Main: generator.Keys(p.Keys, func(int) generator.Generator {
			return key{elements: int64(n), remove: remove, lists: lists}
		}),
		Observe: func(done history.Event, _ time.Duration) {
			if e, _ := done.Value.(int64); done.F == sets.Add {
				added[done.Key] = max(added[done.Key], e)
			}
		},
		Final:     func(keys []string) generator.Generator { return finalReads(keys, added, lists) },
		Promise:   checker.Promise{Merged: merged},
		Perform:   perform,
		ReadBack:  lookUp,
		Pure:      func(op history.Event) bool { return op.F == sets.Contains || op.F == sets.Read },
		Model:     "set",
		Sometimes: sometimes,
	}, nil
}

// finalReads reads every set at every node. If the system cannot return whole sets, finalReads
// looks up element 1 of each set at every node, and then every element at any one node.
func finalReads(keys []string, added map[string]int64, lists bool) generator.Generator {
	var each, all []history.Event
	for _, k := range keys {
		if lists {
			each = append(each, history.Event{F: sets.Read, Key: k})
			continue
		}
		each = append(each, history.Event{F: sets.Contains, Key: k, Value: int64(1)})
		for e := range added[k] {
			all = append(all, history.Event{F: sets.Contains, Key: k, Value: e + 1})
		}
	}
	return generator.Concat(workloads.Agreeing(each), workloads.Somebody(all))
}

// lookUp returns the read of the element that a write has added or removed.
func lookUp(write history.Event) history.Event {
	return history.Event{F: sets.Contains, Key: write.Key, Value: write.Value}
}

// key generates the operations on one set. The elements are 1, 2, 3, and so on.
type key struct {
	elements int64
	remove   int
	lists    bool
	added    int64   // number of elements added
	removed  []int64 // sorted
}

// Next implements generator.Generator.
func (k key) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: sets.Contains}
	switch n := c.Rand.IntN(9 + k.remove); {
	case n < 4 || k.added == 0:
		if k.added == k.elements {
			return generator.Step{}, k
		}
		k.added++
		op.F, op.Value = sets.Add, k.added
	case n == 4 && k.lists:
		op.F = sets.Read
	case n < 9:
		op.Value = 1 + c.Rand.Int64N(k.added)
	default:
		e := 1 + c.Rand.Int64N(k.added)
		op.F, op.Value = sets.Remove, e
		if i, found := slices.BinarySearch(k.removed, e); found {
			op.F = sets.Contains // each element is removed only once
		} else {
			k.removed = slices.Insert(slices.Clone(k.removed), i, e)
		}
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, k
}

// Update implements generator.Generator.
func (k key) Update(generator.Context, history.Event) generator.Generator { return k }

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, ok := client.(Set)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("set: the client %T does not support sets", client))
	}
	switch op.F {
	case sets.Add:
		ctx = workloads.Stall(ctx) // pause:clients may delay the operation here
		r, err := s.AddElement(ctx, op.Key, op.Value)
		r.Value = op.Value
		return r, err
	case sets.Remove:
		r, err := s.RemoveElement(ctx, op.Key, op.Value)
		r.Value = op.Value
		return r, err
	case sets.Contains:
		return s.HasElement(ctx, op.Key, op.Value)
	case sets.Read:
		l, ok := client.(Lister)
		if !ok {
			return history.Reply{}, history.Definite(fmt.Errorf("set: the client %T cannot list a set's elements", client))
		}
		r, err := l.Elements(ctx, op.Key)
		if list, ok := r.Value.([]any); ok {
			slices.SortFunc(list, func(a, b any) int {
				x, _ := a.(int64)
				y, _ := b.(int64)
				return int(x - y)
			})
		}
		return r, err
	}
	return history.Reply{}, history.Definite(fmt.Errorf("set: unknown operation %q", op.F))
}
