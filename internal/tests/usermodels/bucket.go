package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

// bucketCapacity is small enough that the bucket is often full and often empty.
const bucketCapacity = 20

type bucketInput struct {
	Refill bool // otherwise the client takes tokens
	Tokens int
}

type bucketOutput struct {
	Allowed, Unknown bool
	Remaining        int // only a take returns it
}

// tokenBucket is a rate limiter whose state is the number of tokens. The same few states recur all the time.
func tokenBucket() Subject {
	return Subject{
		Name: "bucket", Default: defaultShape(8), UnknownOutput: bucketOutput{Unknown: true},
		Model: porcupine.Model{
			Init: func() any { return bucketCapacity },
			Step: stepBucket,
			DescribeOperation: func(input, output any) string {
				in := input.(bucketInput)
				if in.Refill {
					return fmt.Sprintf("refill(%d)", in.Tokens)
				}
				return fmt.Sprintf("take(%d) -> %+v", in.Tokens, output)
			},
		},
		request: requestBucket, serve: serveBucket, corrupt: overdrawBucket,
	}
}

func stepBucket(state, input, output any) (bool, any) {
	tokens, in, out := state.(int), input.(bucketInput), output.(bucketOutput)
	if in.Refill {
		return true, min(tokens+in.Tokens, bucketCapacity)
	}
	allowed := tokens >= in.Tokens
	if allowed {
		tokens -= in.Tokens
	}
	return out.Unknown || out.Allowed == allowed && out.Remaining == tokens, tokens
}

func requestBucket(r *rand.Rand, _ int, _ porcupine.Operation) any {
	if r.IntN(4) == 0 {
		return bucketInput{Refill: true, Tokens: 5}
	}
	return bucketInput{Tokens: 1 + r.IntN(3)}
}

func serveBucket() func(any) any {
	used := 0
	return func(input any) any {
		in := input.(bucketInput)
		if in.Refill {
			used = max(0, used-in.Tokens)
			return bucketOutput{}
		}
		if used+in.Tokens > bucketCapacity {
			return bucketOutput{Remaining: bucketCapacity - used}
		}
		used += in.Tokens
		return bucketOutput{Allowed: true, Remaining: bucketCapacity - used}
	}
}

// overdrawBucket allows a take that was denied, as a limiter would that checks and subtracts in two steps.
// A stale count would not do, because another order of the operations often explains it.
func overdrawBucket(op porcupine.Operation, _ []porcupine.Operation) any {
	in, out := op.Input.(bucketInput), op.Output.(bucketOutput)
	if in.Refill || out.Allowed {
		return nil
	}
	return bucketOutput{Allowed: true, Remaining: out.Remaining - in.Tokens}
}
