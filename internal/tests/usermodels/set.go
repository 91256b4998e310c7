package usermodels

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/anishathalye/porcupine"
)

type setInput struct {
	Op     string // add, remove or list
	Member int
}

type setOutput struct {
	Members []int // sorted
	Unknown bool
}

// memberSet is a set of unique members, kept as a sorted slice. It is inspired by the set in Porcupine's own tests.
func memberSet() Subject {
	return Subject{
		Name: "set", Default: defaultShape(7), UnknownOutput: setOutput{Unknown: true},
		Model: porcupine.Model{
			Init:              func() any { return []int{} },
			Step:              stepSet,
			Equal:             func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
			DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
		},
		request: requestSet, serve: serveSet, corrupt: staleList,
	}
}

func stepSet(state, input, output any) (bool, any) {
	members, in, out := state.([]int), input.(setInput), output.(setOutput)
	index, found := slices.BinarySearch(members, in.Member)
	switch {
	case in.Op == "list":
		return out.Unknown || slices.Equal(members, out.Members), state
	case in.Op == "add" && !found:
		return true, slices.Insert(slices.Clone(members), index, in.Member)
	case in.Op == "remove" && found:
		return true, slices.Delete(slices.Clone(members), index, index+1)
	default:
		return true, state
	}
}

func requestSet(r *rand.Rand, id int, last porcupine.Operation) any {
	const wanted = 30 // clients remove members above this size, which keeps the set bounded
	if seen, _ := last.Output.(setOutput); len(seen.Members) > wanted {
		return setInput{Op: "remove", Member: seen.Members[r.IntN(len(seen.Members))]}
	}
	if r.IntN(5) < 2 {
		return setInput{Op: "add", Member: id}
	}
	return setInput{Op: "list"}
}

func serveSet() func(any) any {
	members := map[int]bool{}
	return func(input any) any {
		switch in := input.(setInput); in.Op {
		case "add":
			members[in.Member] = true
		case "remove":
			delete(members, in.Member)
		default:
			return setOutput{Members: slices.Sorted(maps.Keys(members))}
		}
		return setOutput{}
	}
}

// staleList answers a list with an older list, which has a member that has since been removed for good.
func staleList(op porcupine.Operation, earlier []porcupine.Operation) any {
	index := slices.IndexFunc(earlier, func(other porcupine.Operation) bool { return other.Input.(setInput).Op == "remove" })
	if op.Input.(setInput).Op != "list" || index < 0 {
		return nil
	}
	for _, other := range earlier {
		if slices.Contains(other.Output.(setOutput).Members, earlier[index].Input.(setInput).Member) {
			return other.Output
		}
	}
	return nil
}
