package orders

import (
	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
)

// A fallback is Porcupine's search as a runner. Porcupine tries calls in the order of their invocations, and keeps the
// states of a nondeterministic model together. A few legal orders are found sooner that way.
//
// If Porcupine finds no order, it has visited all that a sweep visits. So the sweep ends soon too, and has a witness.
type fallback struct {
	Problem

	runner *runner
	// isOver makes the model refuse all steps, which ends the search.
	isOver bool
}

// byPorcupine gives the whole problem to Porcupine. The verdict is valid or unknown.
func (p Problem) byPorcupine(r *runner) Result {
	f := &fallback{Problem: p, runner: r}
	if int64(len(p.Spans))*f.stepBytes() > r.race.bytes { // too little even if Porcupine never goes back
		return Result{Err: ErrMemory}
	}
	m := porcupine.Model{Init: func() any { return p.Init }, Step: f.step, Equal: f.equal, Hash: f.hash}
	if !porcupine.CheckOperations(m, operationsOf(p.Spans)) {
		return Result{Err: errNoProof}
	}
	return Result{Verdict: checker.Valid, IsByPorcupine: true}
}

func (f *fallback) stepBytes() int64 {
	return int64(len(f.Spans)/bitsPerByte + entryBytes + stateBytes)
}

// survive ends the search if the model panics, since nobody else could recover in Porcupine's goroutine.
func (f *fallback) survive() { f.isOver = recover() != nil || f.isOver }

// step treats optional calls as Search.Check does.
func (f *fallback) step(state, input, _ any) (legal bool, next any) {
	defer f.survive()
	f.isOver = f.isOver || f.runner.proceed() != nil
	call, isCall := input.(int)
	if f.isOver || !isCall || state == (ended{}) {
		return !f.isOver, ended{}
	}
	next, legal = f.Step(state, call, nil)
	f.runner.credit -= stepWork * f.weight(state)
	if !legal || f.Spans[call].Optional() && f.equal(state, next) {
		return false, state
	}
	const bytesPerWork = 16 // Porcupine copies and hashes a bit for each call
	f.runner.credit -= int(f.stepBytes() / bytesPerWork)
	f.isOver = f.isOver || f.runner.uses(f.runner.bytes+f.stepBytes()) != nil
	return true, next
}

// weight is the work for a state, relative to a simple one. A nondeterministic model compares all pairs in its set.
func (f *fallback) weight(state any) int {
	size := max(1, len(f.alternatives(state)))
	return size * size
}

func (f *fallback) equal(a, b any) bool {
	defer f.survive()
	if a == (ended{}) || b == (ended{}) {
		return a == b
	}
	f.runner.credit -= equalWork * f.weight(a)
	return f.Equality()(a, b)
}

func (f *fallback) hash(state any) uint64 {
	defer f.survive()
	if f.Hash == nil || state == (ended{}) {
		return 0
	}
	return f.Hash(state)
}
