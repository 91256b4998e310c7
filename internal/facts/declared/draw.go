package declared

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
)

// An Op is an operation that a program has drawn.
type Op struct {
	F        string
	Argument any
}

// A Batch has the operations that were drawn so far, and what the next ones depend on.
type Batch struct {
	Ops  []Op
	Seed uint64
	// Unique is the number of unique values that the operations have used.
	Unique int64
}

// opsPerCall keeps an answer within the limit of a line, unless an operation has more than 4 KiB.
const opsPerCall = 250

// NamePattern matches the name of an operation or an anomaly.
var NamePattern = regexp.MustCompile(`^\pL[\pL\d_.-]{0,59}$`)

// More returns the batch with at least `count` further operations. They depend only on the seed.
func (b Batch) More(ctx context.Context, p Process, count int) (Batch, error) {
	for wanted := len(b.Ops) + count; len(b.Ops) < wanted; {
		seed := rand.New(rand.NewPCG(b.Seed, uint64(len(b.Ops)))).Int64N(math.MaxInt32) //nolint:gosec // must repeat
		text, err := p.Call(ctx, CallDraw, map[string]int64{"seed": seed, "count": opsPerCall, "unique": b.Unique})
		if err != nil {
			return b, fmt.Errorf("cannot draw operations: %w", err)
		}
		var answer struct {
			Operations [][]json.RawMessage `json:"operations"`
			Unique     int64               `json:"unique"`
		}
		if json.Unmarshal(text, &answer) != nil || len(answer.Operations) == 0 {
			return b, fmt.Errorf(`the answer to %s is %.100s; expected {"operations": [["append", 1], …], "unique": 1}`,
				CallDraw, text)
		}
		for _, pair := range answer.Operations {
			op, ok := opOf(pair)
			if !ok {
				return b, fmt.Errorf(`the generator has returned %.100s; expected a name and an argument, like ["append", 1]`,
					pair)
			}
			b.Ops = append(b.Ops, op)
		}
		b.Unique = answer.Unique
	}
	return b, nil
}

func opOf(pair []json.RawMessage) (op Op, ok bool) {
	if len(pair) != 2 || json.Unmarshal(pair[0], &op.F) != nil || !NamePattern.MatchString(op.F) {
		return op, false
	}
	var err error
	op.Argument, err = Value(pair[1])
	return op, err == nil
}
