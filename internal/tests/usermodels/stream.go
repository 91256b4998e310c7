package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

type streamInput struct {
	Records   []uint64 // the hashes of the records to append; a read has none
	MatchTail *int     // if set, the append succeeds only at this position
}

type streamOutput struct {
	Tail              int
	Digest            uint64 // only reads return it
	Rejected, Unknown bool
}

// streamState stands for all records by their number and a digest, so its size is constant.
type streamState struct {
	Tail   int
	Digest uint64
}

func (s streamState) appended(records []uint64) streamState {
	const fnvPrime = 1099511628211
	for _, record := range records {
		s.Tail++
		s.Digest = (s.Digest ^ record) * fnvPrime
	}
	return s
}

// stream is a log with conditional appends. An append that timed out leads to two possible states.
// It is inspired by the nondeterministic model of s2-streamstore/s2-verification.
func stream() Subject {
	model := porcupine.NondeterministicModel{
		Init:  func() []any { return []any{streamState{}} },
		Step:  stepStream,
		Equal: func(a, b any) bool { return a.(streamState) == b.(streamState) },
		DescribeOperation: func(input, output any) string {
			if records := input.(streamInput).Records; len(records) > 0 {
				return fmt.Sprintf("append(%x) -> %+v", records, output)
			}
			return fmt.Sprintf("read() -> %+v", output)
		},
	}
	return Subject{
		Name: "stream", Model: model.ToModel(), Default: defaultShape(7), UnknownOutput: streamOutput{Unknown: true},
		request: requestStream, serve: serveStream, corrupt: staleStreamRead,
	}
}

func stepStream(state, input, output any) []any {
	old, in, out := state.(streamState), input.(streamInput), output.(streamOutput)
	switch {
	case len(in.Records) == 0:
		if out.Unknown || out.Tail == old.Tail && out.Digest == old.Digest {
			return []any{old}
		}
	case in.MatchTail != nil && *in.MatchTail != old.Tail:
		if out.Unknown || out.Rejected {
			return []any{old}
		}
	case out.Unknown:
		return []any{old, old.appended(in.Records)}
	case !out.Rejected && out.Tail == old.Tail+len(in.Records):
		return []any{old.appended(in.Records)}
	}
	return nil
}

func requestStream(r *rand.Rand, _ int, last porcupine.Operation) any {
	var in streamInput
	if r.IntN(2) == 0 {
		return in
	}
	for range 1 + r.IntN(4) {
		in.Records = append(in.Records, r.Uint64())
	}
	if seen, ok := last.Output.(streamOutput); ok && !seen.Rejected && r.IntN(3) == 0 {
		in.MatchTail = &seen.Tail
	}
	return in
}

func serveStream() func(any) any {
	var log streamState
	return func(input any) any {
		in := input.(streamInput)
		if len(in.Records) == 0 {
			return streamOutput{Tail: log.Tail, Digest: log.Digest}
		}
		if in.MatchTail != nil && *in.MatchTail != log.Tail {
			return streamOutput{Rejected: true}
		}
		log = log.appended(in.Records)
		return streamOutput{Tail: log.Tail}
	}
}

// staleStreamRead answers a read without the records of an acknowledged append.
func staleStreamRead(op porcupine.Operation, earlier []porcupine.Operation) any {
	isRead := func(other porcupine.Operation) bool { return len(other.Input.(streamInput).Records) == 0 }
	isWrite := func(other porcupine.Operation) bool { return !isRead(other) && !other.Output.(streamOutput).Rejected }
	if !isRead(op) {
		return nil
	}
	return staleOutput(earlier, isRead, isWrite)
}
