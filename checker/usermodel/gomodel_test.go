package usermodel_test

import (
	"context"
	"strings"
	"testing"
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
