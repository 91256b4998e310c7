package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

type registerInput struct {
	Op              string // read, write, or swap, which writes only if the register has the expected value
	Value, Expected int
}

type registerOutput struct {
	Value            int
	Swapped, Unknown bool
}

// register is one register with compare-and-set, so it has no partitions. Each value is written once.
func register() Subject {
	return Subject{
		Name: "register", Default: defaultShape(6), UnknownOutput: registerOutput{Unknown: true},
		Model: porcupine.Model{
			Init: func() any { return 0 },
			Step: func(state, input, output any) (bool, any) {
				next, expected := applyToRegister(state.(int), input.(registerInput))
				return output.(registerOutput).Unknown || output == expected, next
			},
			DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
		},
		request: requestRegister, serve: serveRegister, corrupt: staleRegisterRead,
	}
}

func applyToRegister(value int, in registerInput) (next int, out registerOutput) {
	switch {
	case in.Op == "read":
		return value, registerOutput{Value: value}
	case in.Op == "swap" && value != in.Expected:
		return value, registerOutput{}
	}
	return in.Value, registerOutput{Swapped: in.Op == "swap"}
}

func requestRegister(r *rand.Rand, id int, last porcupine.Operation) any {
	if previous, _ := last.Input.(registerInput); previous.Op == "read" && r.IntN(3) == 0 {
		return registerInput{Op: "swap", Value: id, Expected: last.Output.(registerOutput).Value}
	}
	if r.IntN(3) == 0 {
		return registerInput{Op: "write", Value: id}
	}
	return registerInput{Op: "read"}
}

func serveRegister() func(any) any {
	value := 0
	return func(input any) any {
		var out registerOutput
		value, out = applyToRegister(value, input.(registerInput))
		return out
	}
}

// staleRegisterRead answers a read with a value that an acknowledged write has replaced.
func staleRegisterRead(op porcupine.Operation, earlier []porcupine.Operation) any {
	isRead := func(other porcupine.Operation) bool { return other.Input.(registerInput).Op == "read" }
	isWrite := func(other porcupine.Operation) bool { return other.Input.(registerInput).Op == "write" }
	if !isRead(op) {
		return nil
	}
	return staleOutput(earlier, isRead, isWrite)
}
