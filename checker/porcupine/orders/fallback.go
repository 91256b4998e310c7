package orders

import (
	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
)

// byPorcupine gives the whole problem to Porcupine, which tries calls in another order and keeps sets of states together.
// The verdict is valid or unknown. If Porcupine finds no order, it has visited all that a sweep visits, so a sweep ends too.
func (p Problem) byPorcupine(r *runner) Result {
	const bytesPerWork = 16 // with each legal step, Porcupine copies and hashes a bit for each call
	stepBytes := int64(len(p.Spans)/bitsPerByte + entryBytes + stateBytes)
	if int64(len(p.Spans))*stepBytes > r.race.bytes { // too little even if Porcupine never goes back
		return Result{Err: ErrMemory}
	}
	isOver := false                                           // it makes the model refuse all steps, which ends the search
	survive := func() { isOver = recover() != nil || isOver } // nobody else could recover in Porcupine's goroutine
	spend := func(work int, state any) {
		size := max(1, len(p.alternatives(state)))
		r.credit -= work * size * size // a nondeterministic model compares all pairs in its set
	}
	m := porcupine.Model{Init: func() any { return p.Init }}
	m.Equal = func(a, b any) bool {
		defer survive()
		if spend(equalWork, a); a == (ended{}) || b == (ended{}) {
			return a == b
		}
		return p.Equality()(a, b)
	}
	m.Hash = func(state any) uint64 {
		defer survive()
		if p.Hash == nil || state == (ended{}) {
			return 0
		}
		return p.Hash(state)
	}
	m.Step = func(state, input, _ any) (bool, any) { // it treats optional calls as Search.Check does
		defer survive()
		call, isCall := input.(int)
		if isOver = isOver || r.proceed() != nil; isOver || !isCall || state == (ended{}) {
			return !isOver, ended{}
		}
		next, legal := p.Step(state, call, nil)
		if spend(stepWork, state); !legal || p.Spans[call].Optional() && m.Equal(state, next) {
			return false, state
		}
		r.credit -= int(stepBytes / bytesPerWork)
		isOver = isOver || r.uses(r.bytes+stepBytes) != nil
		return true, next
	}
	if _, ops := (Search{Spans: p.Spans}).question(nil); !porcupine.CheckOperations(m, ops) {
		return Result{Err: errNoVerdict}
	}
	return Result{Verdict: checker.Valid, IsByPorcupine: true}
}
