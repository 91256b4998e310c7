package objects

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// This file finds the operations that read all data in the end. Only the model's Partition knows what an input works
// on, since a user may derive many keys from one Draw.Key, or name them in any other way.

const (
	// batchDraws is the least number of inputs that are drawn between two calls of Partition.
	batchDraws = 256
	// The draws for a key end after this many batches without progress. That finds a read that is one of a thousand inputs.
	idleBatches = 80
	// A part of the model may have several things to read, such as the fields of a hash. So a key gets up to readsPerKey
	// different reads, and an object without keys up to readsWithoutKeys.
	readsPerKey, readsWithoutKeys = 16, 1000
	// callsPerKey is for a key of which no performed operation has shown the state. The first call may show nothing.
	callsPerKey = 3
)

// final is workloads.Instance.Final.
func (o *Object) final([]string) generator.Generator {
	if o.Reads == nil { // these may change the state, so they are not repeated
		return generator.Ops(o.finalOperations()...)
	}
	return workloads.Everywhere(o.finalOperations(), nil)
}

func (o *Object) finalOperations() (all []history.Event) {
	if o.callers.succeeded.Load() == 0 {
		return nil
	}
	f := finder{Object: o, random: rand.New(rand.NewPCG(0, 0)), patience: idleBatches}
	keys, performed := o.journal.byKey()
	for _, key := range keys {
		inputs := f.readsOf(key, performed[key])
		for o.Reads == nil && len(inputs) < callsPerKey {
			inputs = append(inputs, f.draw(key))
		}
		all = append(all, o.distinctInvocations(inputs, key)...)
	}
	return all
}

// A finder draws the final operations of a run.
type finder struct {
	*Object

	random   *rand.Rand
	patience int // see idleBatches
}

// draw returns the input of any client, since only some may read.
func (f *finder) draw(key string) any {
	return f.inputs.draw(f.random, f.random.IntN(f.workers), key)
}

// readsOf returns different reads for one Draw.Key, and at least one for each part that its operations have changed.
func (f *finder) readsOf(key string, performed []values) (reads []any) {
	isRead, most := f.readTest(performed), readsPerKey
	if !f.inputs.haveKeys {
		most = readsWithoutKeys
	}
	var unread, candidates []porcupine.Operation
	for _, v := range performed {
		if f.Reads == nil || !f.Reads(v.input) {
			unread = append(unread, porcupine.Operation{Input: v.input, Output: v.output})
		}
	}
	seen := map[string]bool{}
	for idle := 0; idle < f.patience; idle++ {
		candidates = candidates[:0]
		for range max(batchDraws, 2*len(unread)) {
			if input := f.draw(key); isRead(input) && !seen[identity(input)] {
				seen[identity(input)] = true
				candidates = append(candidates, porcupine.Operation{Input: input, Output: f.NoOutput})
			}
		}
		if len(candidates) == 0 && (len(unread) == 0 || f.Reads == nil) {
			return reads
		}
		var needed, others []any
		needed, others, unread = f.cover(candidates, unread)
		reads = append(reads, needed...)
		reads = append(reads, others[:min(len(others), max(0, most-len(reads)))]...)
		if len(unread) == 0 && len(reads) >= most {
			return reads
		}
		if len(needed) > 0 {
			idle = 0
		}
	}
	if len(unread) > 0 { // the run cannot pass any more, so the other keys need not take as long
		f.patience = 1
	}
	return reads
}

// identity tells inputs apart, even if their method String does not.
func identity(input any) string { return fmt.Sprintf("%#v", input) }

// readTest returns Reads. Without that, an input counts as a read if it has shown the state of its key before.
func (o *Object) readTest(performed []values) func(input any) bool {
	if o.Reads != nil {
		return o.Reads
	}
	telling := map[string]bool{}
	for _, v := range performed {
		if v.isOK && o.showsState(v.input, v.output) {
			telling[identity(v.input)] = true
		}
	}
	return func(input any) bool { return telling[identity(input)] }
}

// showsState reports whether the result of an operation could show that data were lost before it.
func (o *Object) showsState(input, output any) (shows bool) {
	defer func() { _ = recover() }() // the check reports a model that panics
	return o.model().DependsOnState(input, output)
}

// cover returns one of the reads for each part of the model that has some of the writes, and the other reads. unread
// has one write of each part without a read.
func (o *Object) cover(reads, writes []porcupine.Operation) (needed, others []any, unread []porcupine.Operation) {
	all := slices.Concat(reads, writes)
	for i := range all { // a Partition may build new operations, but keeps their times
		all[i].Call, all[i].Return = int64(i), int64(i)+1
	}
	isRead := func(op porcupine.Operation) bool { return op.Call < int64(len(reads)) }
	isNeeded := map[int64]bool{}
	for _, part := range o.model().Groups(all) {
		read := slices.IndexFunc(part, isRead)
		switch {
		case read < 0:
			unread = append(unread, all[part[0].Call])
		case slices.ContainsFunc(part, func(op porcupine.Operation) bool { return !isRead(op) }):
			isNeeded[part[read].Call] = true
		}
	}
	for i, op := range reads {
		if isNeeded[int64(i)] {
			needed = append(needed, op.Input)
		} else {
			others = append(others, op.Input)
		}
	}
	return needed, others, unread
}
