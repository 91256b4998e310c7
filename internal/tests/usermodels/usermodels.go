// Package usermodels holds Porcupine models in the styles that Go teams write, and generates histories for them.
// They are benchmarks for a linearizability search, and were written without knowledge of faultline's search.
package usermodels

import (
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

// Subject is a model, together with a simulated service that obeys the model.
type Subject struct {
	Name  string
	Model porcupine.Model
	// Default is a shape that Porcupine decides within seconds, both with and without Wrong.
	Default Shape
	// UnknownOutput is the output of an operation that timed out. It is nil if the model has no such output.
	UnknownOutput any

	// request chooses a client's next input. The id is positive and unique in the history. The operation last is the
	// client's previous one, and is empty at first and after a timeout.
	request func(r *rand.Rand, id int, last porcupine.Operation) any
	// serve starts a correct sequential implementation, which maps each input to its output.
	serve func() func(input any) any
	// corrupt returns an output for op that no linearization allows, or nil if op is unsuitable.
	// The operations in earlier returned before op was called, and the newest comes first.
	corrupt func(op porcupine.Operation, earlier []porcupine.Operation) any
}

// Shape describes a history.
type Shape struct {
	Operations, Clients int
	// Unknown is the share of the operations that time out, in bursts. Half of those take effect.
	Unknown float64
	// Wrong changes one output, between 30 % and 95 % of the history, so that the history is not linearizable.
	Wrong bool
	// Bug, if set, makes the service itself fail once.
	Bug  Bug
	Seed uint64
}

// HeldBack is how many subjects at the end of All were never used to tune the search.
const HeldBack = 3

// All returns all subjects.
func All() []Subject {
	return []Subject{etcd(), keyValue(), stream(), tokenBucket(), queue(), bank(), counters(), register(), leaseLock(), memberSet(), fileTree()}
}

// defaultShape returns the shape of the benchmarks. Subjects differ only in how many clients Porcupine can afford.
func defaultShape(clients int) Shape {
	return Shape{Operations: 10_000, Clients: clients, Seed: 1}
}

// partitionBy returns a Partition function that groups the operations by a key of their input.
func partitionBy[Input any](key func(Input) string) func([]porcupine.Operation) [][]porcupine.Operation {
	return func(history []porcupine.Operation) [][]porcupine.Operation {
		var parts [][]porcupine.Operation
		indexes := map[string]int{}
		for _, op := range history {
			name := key(op.Input.(Input))
			index, found := indexes[name]
			if !found {
				index = len(parts)
				indexes[name] = index
				parts = append(parts, nil)
			}
			parts[index] = append(parts[index], op)
		}
		return parts
	}
}
