// Package durability implements a workload for a server that acknowledges writes before they are on
// disk, such as Redis. A crash may lose its last writes, but no earlier one, and none that it has
// confirmed to be on disk.
package durability

import (
	"context"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/checker"
	check "github.com/faultline-dev/faultline/checker/durability"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Store is the interface that clients must implement. All clients use the same server, and a client's
// session ends when this server restarts.
type Store interface {
	// DurabilityPromise returns an error if the system promises no durability with these options.
	DurabilityPromise(options.Values) error
	// Boot returns a short text that changes whenever the server starts. alwaysSyncs is true if each
	// write is on disk when it is acknowledged. Boot is called before every operation, so it should ask
	// the server only once.
	Boot(ctx context.Context) (id string, alwaysSyncs bool, err error)
	// AppendElement adds an element at the end of a list.
	AppendElement(ctx context.Context, key string, element int64) (history.Reply, error)
	// ReadList returns the elements of a list, as a []any of int64.
	ReadList(ctx context.Context, key string) (history.Reply, error)
	// AwaitSync reports whether the server has confirmed that all writes of this client are on disk. It
	// waits for that, but returns false before the deadline of ctx. If the server cannot confirm
	// writes, the error is errors.ErrUnsupported.
	AwaitSync(ctx context.Context) (bool, error)
}

// powerCut is the fault without which this workload tests nothing.
const powerCut = "disk:lose-unsynced"

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "durability",
		Doc:  "appends to lists while the power fails; checks that only the last writes are lost, and none that the server confirmed to be on disk",
		Options: []options.Option{
			{Name: "elements", Kind: options.Int, Advanced: true, Default: "100", Min: "1", Max: "10000", Vary: []string{"20", "500"}, Doc: "number of elements appended to a list before a new list replaces it"},
			{Name: "confirm", Kind: options.Int, Advanced: true, Default: "50", Min: "1", Max: "100", Vary: []string{"10", "100"}, Doc: "percentage of appends after which every second client waits until its writes are on disk"},
		},
		New:         build,
		Check:       func(checker.Promise, checker.Budget) []checker.Checker { return []checker.Checker{check.New()} },
		Nemesis:     powerCut,
		Brief:       []string{powerCut, "disk:torn", "kill"},
		Alone:       "it needs a single node, and cuts its power so often that other clients could not work",
		Ignores:     []string{"reads"},
		Conformance: map[string]string{"nemesis": powerCut, "time": "8s"},

		Accumulates: true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	s, ok := p.Opened.(Store)
	if !ok {
		return nil, fmt.Errorf("the workload durability needs a client with DurabilityPromise, Boot, AppendElement, ReadList and AwaitSync; %T lacks at least one of them", p.Opened)
	}
	if err := s.DurabilityPromise(p.System); err != nil {
		return nil, err
	}
	elements := int64(p.Options.Int("elements"))
	return &workloads.Instance{
		Main: &confirming{
			lists:   generator.Keys(p.Keys, func(int) generator.Generator { return list{elements: elements} }),
			percent: p.Options.Int("confirm"),
		},
		Final:     finalReads,
		Perform:   perform,
		Pure:      func(op history.Event) bool { return op.F != check.Append },
		Sometimes: []string{check.Append, check.Read},
	}, nil
}

func finalReads(keys []string) generator.Generator {
	reads := make([]history.Event, len(keys))
	for i, k := range keys {
		reads[i] = history.Event{F: check.Read, Key: k}
	}
	return workloads.Everywhere(reads, nil)
}

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	s, ok := client.(Store)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("durability: the client %T does not support this workload", client))
	}
	boot, alwaysSyncs, err := s.Boot(ctx)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	var r history.Reply
	result := map[string]any{check.Boot: boot}
	switch element, isInt := op.Value.(int64); {
	case op.F == check.Append && isInt:
		r, err = s.AppendElement(workloads.Stall(ctx), op.Key, element)
		if alwaysSyncs {
			result[check.Synced] = true
		}
	case op.F == check.Read:
		r, err = s.ReadList(ctx, op.Key)
		elements, _ := r.Value.([]any)
		result[check.Elements] = append([]any{}, elements...)
	case op.F == check.Sync:
		if result[check.Synced], err = s.AwaitSync(ctx); errors.Is(err, errors.ErrUnsupported) {
			result, err = map[string]any{check.Supported: false}, nil
		}
	default:
		err = history.Definite(fmt.Errorf("durability: unknown operation %s %v", op.F, op.Value))
	}
	if r.Value = nil; err == nil {
		r.Value = result
	}
	return r, err
}
