package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

type counterInput struct {
	Key   string
	Delta int // 0 only reads the sum
}

type counterOutput struct {
	Sum     int
	Unknown bool
}

// counters is a nondeterministic model of counters, partitioned by key. An addition returns the sum.
func counters() Subject {
	model := porcupine.NondeterministicModel{
		Partition: partitionBy(func(in counterInput) string { return in.Key }),
		Init:      func() []any { return []any{0} },
		Step: func(state, input, output any) []any {
			sum := state.(int) + input.(counterInput).Delta
			switch out := output.(counterOutput); {
			case out.Unknown:
				return []any{state, sum}
			case out.Sum == sum:
				return []any{sum}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string { return fmt.Sprintf("add%+v -> %+v", input, output) },
	}
	return Subject{
		Name: "counter", Model: model.ToModel(), Default: defaultShape(8), UnknownOutput: counterOutput{Unknown: true},
		request: func(r *rand.Rand, _ int, _ porcupine.Operation) any {
			return counterInput{Key: fmt.Sprint("key", r.IntN(8)), Delta: r.IntN(5)}
		},
		serve: serveCounters, corrupt: staleCounterRead,
	}
}

func serveCounters() func(any) any {
	sums := map[string]int{}
	return func(input any) any {
		in := input.(counterInput)
		sums[in.Key] += in.Delta
		return counterOutput{Sum: sums[in.Key]}
	}
}

// staleCounterRead answers a read without an acknowledged addition.
func staleCounterRead(op porcupine.Operation, earlier []porcupine.Operation) any {
	read := op.Input.(counterInput)
	if read.Delta != 0 {
		return nil
	}
	isRead := func(other porcupine.Operation) bool { return other.Input == op.Input }
	isWrite := func(other porcupine.Operation) bool {
		return other.Input.(counterInput).Key == read.Key && !isRead(other)
	}
	return staleOutput(earlier, isRead, isWrite)
}
