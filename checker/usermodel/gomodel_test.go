package usermodel_test

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
)

// sums adds each input to the sum of its client, whose operations are one part. The output -1 is never legal.
var sums = usermodel.GoModel{HasUnknown: true, Model: porcupine.Model{
	Init: func() any { return 0 },
	Step: func(sum, in, out any) (bool, any) { return out != -1, sum.(int) + in.(int) },
	Partition: func(all []porcupine.Operation) (parts [][]porcupine.Operation) {
		for _, op := range all {
			if op.ClientId == len(parts) {
				parts = append(parts, nil)
			}
			parts[op.ClientId] = append(parts[op.ClientId], op)
		}
		return parts
	},
}}

// hardPart returns operations that are illegal, but only after 2^40 combinations of timeouts.
func hardPart(client int) (ops []porcupine.Operation) {
	for bit := range 40 {
		ops = append(ops, porcupine.Operation{ClientId: client, Input: 1 << bit, Output: 1, Return: usermodel.Never})
	}
	return append(ops, porcupine.Operation{ClientId: client, Input: 0, Output: -1, Call: 1, Return: 2})
}

func TestHardPartsLetAnIllegalOneBeFound(t *testing.T) {
	t.Parallel()
	const hardParts = 40
	var ops []porcupine.Operation
	for client := range hardParts {
		ops = append(ops, hardPart(client)...)
	}
	ops = append(ops, porcupine.Operation{ClientId: hardParts, Input: 0, Output: -1})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	r := sums.Check(ctx, ops, usermodel.GoOptions{})
	if r.Verdict() != checker.Invalid || ctx.Err() != nil {
		t.Errorf("got %v; want the illegal part before the time limit", r.Verdict())
	}
}

func TestAnUndecidedPartSaysWhereItsSearchIsStuck(t *testing.T) {
	t.Parallel()
	r := sums.Check(t.Context(), hardPart(0), usermodel.GoOptions{Budget: checker.Budget{Memory: 1 << 20}})
	found := r.Describe(t.Context(), serial(t, "0 take 1 1"), nil)
	const want = "the memory limit was reached. All orders that were tried got stuck at 0 → -1 of client 0, after 0 operations and with 40 timeouts open."
	if found.Verdict != checker.Unknown || !strings.Contains(found.Reason, want) {
		t.Errorf("got %v", found)
	}
}

// By its own guess at the size of a state, the search would fill gigabytes before it reached this limit.
func TestLargeStatesStayWithinTheMemoryLimit(t *testing.T) {
	type large struct {
		sum     int
		ballast []byte
	}
	const limit, ballast = 32 << 20, 32 << 10
	m := usermodel.GoModel{HasUnknown: true, Model: porcupine.Model{
		Init:  func() any { return large{} },
		Equal: func(a, b any) bool { return a.(large).sum == b.(large).sum },
		Hash:  func(state any) uint64 { return uint64(state.(large).sum) },
	}}
	synctest.Test(t, func(t *testing.T) {
		steps := 0
		m.Step = func(state, in, out any) (bool, any) {
			time.Sleep(time.Millisecond)
			steps++
			return out != -1, large{state.(large).sum + in.(int), make([]byte, ballast)}
		}
		r := m.Check(t.Context(), hardPart(0), usermodel.GoOptions{Budget: checker.Budget{Memory: limit, Time: 20 * time.Second}})
		found := r.Describe(t.Context(), serial(t, "0 take 1 1"), nil)
		if !strings.Contains(found.Reason, "the memory limit was reached") {
			t.Errorf("got %v after %d steps", found, steps)
		}
	})
}

// The slow swap has failed, and so has the same output as the one whose outcome is unknown. Only that one can succeed.
func TestAnUnknownOutcomeIsNoTwinOfASlowOperation(t *testing.T) {
	t.Parallel()
	m := usermodel.GoModel{HasUnknown: true, Returns: func(state, in any) any { return in == "swap" && state == 1 }}
	m.Init = func() any { return 0 }
	m.Step = func(state, in, out any) (bool, any) {
		switch {
		case in == "write":
			return true, 1
		case in == "read":
			return out == state, state
		case state == 1:
			return out == true, 2
		}
		return out == false, state
	}
	ops := []porcupine.Operation{
		{Input: "swap", Output: false, Return: 1000},
		{Input: "swap", Output: false, Call: 1, Return: usermodel.Never},
		{Input: "write", Call: 2, Return: 3},
	}
	for i := range int64(20) {
		ops = append(ops, porcupine.Operation{Input: "read", Output: 2, Call: 4 + 2*i, Return: 5 + 2*i})
	}
	if got := m.Check(t.Context(), ops, usermodel.GoOptions{}).Verdict(); got != checker.Valid {
		t.Errorf("got %v", got)
	}
}

// endingContext has ended, but has not yet told the contexts that are derived from it. Each context passes through that state.
type endingContext struct {
	context.Context //nolint:containedctx // it is a context itself
}

func (endingContext) Err() error { return context.DeadlineExceeded }

// A nondeterministic model refuses all steps once its context has ended.
func TestTheEndOfTheContextRefutesNothing(t *testing.T) {
	t.Parallel()
	anything := porcupine.NondeterministicModel{
		Init: func() []any { return []any{0} },
		Step: func(state, _, _ any) []any { return []any{state} },
	}
	m := usermodel.GoModel{Model: anything.ToModel()}
	r := m.Check(endingContext{t.Context()}, []porcupine.Operation{{Call: 1, Return: 2}}, usermodel.GoOptions{})
	if r.Verdict() == checker.Invalid {
		t.Error("a correct history was refuted")
	}
}

func TestWithoutPatienceNoPartBeginsAfterAnIllegalOne(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) { // its clock stands still, so no part counts as hard
		m, laterSteps := sums, 0
		m.Step = func(sum, in, out any) (bool, any) {
			laterSteps += in.(int)
			return out != -1, sum
		}
		ops := []porcupine.Operation{{ClientId: 0, Input: 0, Output: -1}, {ClientId: 1, Input: 1}}
		if got := m.Check(t.Context(), ops, usermodel.GoOptions{}).Verdict(); got != checker.Invalid || laterSteps > 0 {
			t.Errorf("got %v after %d steps in the second part", got, laterSteps)
		}
	})
}
