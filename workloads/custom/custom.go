// Package custom implements the workload of a client program that draws its own operations, and judges them itself.
package custom

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Workload returns the definition of this workload. Its Check starts no program, so it gives no verdict; each run
// has its own.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: declared.Workload,
		Doc:  "the operations that a client program draws; checks them with the program's own model or function",
		Options: []options.Option{{
			Name: "ops-per-key", Kind: options.Int, Default: "100", Min: "10", Max: "100000", Vary: []string{"30", "300"},
			Doc: "number of operations on a key before a new key replaces it, if the program's keys are independent",
		}},
		New:   build,
		Alone: "faultline cannot tell which data its operations use",
		Check: func(_ checker.Promise, b checker.Budget) []checker.Checker {
			return []checker.Checker{usermodel.New(declared.Program{}, b)}
		},
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	client, ok := p.Opened.(declared.Client)
	if !ok {
		return nil, errors.New("the workload custom needs a client program that brings its own operations")
	}
	program := client.Program()
	ops := &deck{program: program, batch: program.First}
	w := &workloads.Instance{
		Main:      ops.source().Main(p),
		Perform:   perform,
		Pure:      func(op history.Event) bool { return program.OnlyReads(op.F) },
		Sometimes: kindsOf(program.First.Ops),
		Declared:  &coverage.Declared{Reads: slices.Concat(program.Reads, program.Final), Final: len(program.Final) > 0},
	}
	w.Check = func(_ checker.Promise, b checker.Budget) []checker.Checker {
		judged := program
		if err := ops.failure(); err != nil {
			judged.Start = func(context.Context) (declared.Process, error) { return nil, err }
		}
		return []checker.Checker{usermodel.New(judged, b)}
	}
	if len(program.Final) > 0 {
		w.Final = func(keys []string) generator.Generator { return finalReads(keys, program.Declaration) }
	}
	if len(program.Final) > 0 && program.Check == declared.ByModel {
		w.ReadBack = workloads.ReadKey(program.Final[0])
	}
	return w, nil
}

// kindsOf returns the names of the operations that the program has drawn.
func kindsOf(ops []declared.Op) []string {
	kinds := map[string]bool{}
	for _, op := range ops {
		kinds[op.F] = true
	}
	return slices.Sorted(maps.Keys(kinds))
}

// finalReads reads each key at each node. A function may allow nodes to lag, so they get time to agree.
func finalReads(keys []string, d declared.Declaration) generator.Generator {
	var reads []history.Event
	for _, key := range keys {
		for _, f := range d.Final {
			reads = append(reads, history.Event{F: f, Key: key})
		}
	}
	if d.Check == declared.ByModel {
		return workloads.Everywhere(reads, nil)
	}
	return workloads.Agreeing(reads)
}

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	c, ok := client.(declared.Client)
	if !ok {
		return history.Reply{}, history.Definite(errors.New("custom: the client has no operations of its own"))
	}
	result, server, err := c.Perform(workloads.Stall(ctx), op.F, op.Key, op.Value)
	return history.Reply{Value: result, Node: server}, err
}
