package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

type kvInput struct {
	Op         string // get, put or append
	Key, Value string
}

type kvOutput struct {
	Value   string
	Unknown bool
}

// keyValue is a store of strings, partitioned by key. It is inspired by the key-value labs of MIT 6.5840.
func keyValue() Subject {
	return Subject{
		Name: "kv", Default: defaultShape(8), UnknownOutput: kvOutput{Unknown: true},
		Model: porcupine.Model{
			Partition: partitionBy(func(in kvInput) string { return in.Key }),
			Init:      func() any { return "" },
			Step:      stepKeyValue,
			DescribeOperation: func(input, output any) string {
				in := input.(kvInput)
				return fmt.Sprintf("%s(%q, %q) -> %+v", in.Op, in.Key, in.Value, output)
			},
		},
		request: requestKeyValue, serve: serveKeyValue, corrupt: staleKeyValueGet,
	}
}

func stepKeyValue(state, input, output any) (bool, any) {
	value, in, out := state.(string), input.(kvInput), output.(kvOutput)
	switch in.Op {
	case "put":
		return true, in.Value
	case "append":
		return true, value + in.Value
	default:
		return out.Unknown || out.Value == value, state
	}
}

func requestKeyValue(r *rand.Rand, id int, _ porcupine.Operation) any {
	key := fmt.Sprint("key", r.IntN(4))
	switch choice := r.IntN(10); {
	case choice < 5:
		return kvInput{Op: "get", Key: key}
	case choice < 9:
		return kvInput{Op: "append", Key: key, Value: fmt.Sprintf("[%d]", id)}
	default:
		return kvInput{Op: "put", Key: key, Value: fmt.Sprintf("[%d]", id)}
	}
}

func serveKeyValue() func(any) any {
	values := map[string]string{}
	return func(input any) any {
		switch in := input.(kvInput); in.Op {
		case "put":
			values[in.Key] = in.Value
		case "append":
			values[in.Key] += in.Value
		default:
			return kvOutput{Value: values[in.Key]}
		}
		return kvOutput{}
	}
}

// staleKeyValueGet answers a get with an old value, as a deposed leader would.
func staleKeyValueGet(op porcupine.Operation, earlier []porcupine.Operation) any {
	get := op.Input.(kvInput)
	if get.Op != "get" {
		return nil
	}
	isRead := func(other porcupine.Operation) bool { return other.Input == op.Input }
	isWrite := func(other porcupine.Operation) bool {
		in := other.Input.(kvInput)
		return in.Key == get.Key && in.Op != "get"
	}
	return staleOutput(earlier, isRead, isWrite)
}
