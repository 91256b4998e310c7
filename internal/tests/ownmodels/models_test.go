package ownmodels_test

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// manyAnomalies are more than fit into the line of an ordinary answer.
const manyAnomalies = 20_000

type (
	seats  struct{ sold, room int }
	hidden struct {
		Sold []int
		room int
	}
	pile struct{ Cards []int64 }
)

func (p pile) String() string { return fmt.Sprint("a pile of ", len(p.Cards)) }

// goModels returns the models of conformanceCases, and those of the other tests. These may have arguments.
func goModels(arguments []string) map[string]interface{ Serve() } {
	type op = faultline.Op
	counted := 0
	return map[string]interface{ Serve() }{
		"swap": faultline.Workload[string]{Initial: "null", Step: func(held string, op op) (string, any) {
			if op.F != "swapIt" {
				panic(op.F)
			}
			return string(op.Argument), faultline.JSON(held)
		}},
		"successor": faultline.Workload[int]{Step: func(_ int, op op) (int, any) {
			var n big.Int
			op.Argument.Decode(&n)
			return 0, n.Add(&n, big.NewInt(1))
		}},
		"rising": faultline.Workload[int64]{Step: func(top int64, op op) (int64, any) {
			if op.Type == "ok" && op.Result.Int() > top {
				return op.Result.Int(), op.Result
			}
			return top, "a higher number"
		}},
		"recent": faultline.Workload[[]string]{Step: func(used []string, op op) ([]string, any) {
			if op.F == "oldest" {
				return used, used[0]
			}
			name := op.Argument.String()
			return append(slices.DeleteFunc(used, func(other string) bool { return other == name }), name), nil
		}},
		"pile": faultline.Workload[pile]{Step: func(p pile, op op) (pile, any) {
			if op.F == "lay" {
				return pile{append(p.Cards, op.Argument.Int())}, nil
			}
			return pile{p.Cards[:len(p.Cards)-1]}, p.Cards[len(p.Cards)-1]
		}},
		"seats": faultline.Workload[seats]{Initial: seats{room: 1}, Step: func(s seats, _ op) (seats, any) {
			s.sold++
			return s, s.sold <= s.room
		}},
		"hidden": faultline.Workload[hidden]{Initial: hidden{room: 1}, Step: func(s hidden, _ op) (hidden, any) {
			return s, len(s.Sold) < s.room
		}},
		"room": faultline.Workload[map[int64]struct{}]{
			Initial: map[int64]struct{}{},
			Step: func(room map[int64]struct{}, op op) (map[int64]struct{}, any) {
				if op.F == "who" {
					return room, room
				}
				room[op.Argument.Int()] = struct{}{}
				return room, nil
			},
		},
		"line": faultline.Workload[[]string]{Final: []string{"serve"}, Step: func(line []string, op op) ([]string, any) {
			switch {
			case op.F == "join":
				return append(line, op.Argument.String()), nil
			case len(line) == 0:
				return line, nil
			}
			return line[1:], line[0]
		}},
		"twins": faultline.Workload[map[string]*pile]{Step: func(piles map[string]*pile, op op) (map[string]*pile, any) {
			if op.F == "push" {
				piles["b"].Cards = append(piles["b"].Cards, 0)
				return piles, len(piles["a"].Cards)
			}
			piles = map[string]*pile{"a": {}, "b": {}}
			if op.F == "join" {
				piles["b"] = piles["a"]
			}
			return piles, nil
		}},
		"natural": faultline.Workload[int]{Step: func(int, op) (int, any) {
			return 0, map[string]any{"list": [1]int8{5}, "number": float32(0.3), "word": "ok"}
		}},
		"slips": faultline.Workload[int]{Step: func(_ int, op op) (int, any) {
			switch op.F {
			case "opaque":
				return 0, seats{room: 1}
			case "none":
				return 0, []int(nil)
			case "skip":
				var s seats
				op.Argument.Decode(&s)
				return 0, s.sold
			case "count":
				counted++
				return 0, counted
			case "round":
				var value any
				op.Argument.Decode(&value)
				return 0, value
			}
			panic("out of tickets")
		}},
		"unique": faultline.Workload[int]{Check: func(history []op) (found []faultline.Anomaly) {
			a, b := history[0], history[1]
			for i := 0; i < manyAnomalies && (bytes.Equal(a.Result, b.Result) || a.Argument.String() == "4"); i++ {
				explain := fmt.Sprintf("copy %d of %s", i, a.Result)
				found = append(found, faultline.Anomaly{Name: "same-id", Explain: explain, Ops: history})
			}
			return found
		}},
		"mailbox": mailbox(arguments),
	}
}

// mailbox is a model whose three operations can have any names. See mailboxStep.
func mailbox(names []string) faultline.Workload[string] {
	step := func(held string, op faultline.Op) (string, any) {
		next, result := mailboxStep(held, slices.Index(names, op.F), string(op.Argument))
		return next, faultline.JSON(result)
	}
	return faultline.Workload[string]{ByKey: true, Initial: "null", Step: step}
}

// mailboxStep performs the first, second or third kind of operation. The state and the values are JSON.
func mailboxStep(held string, kind int, argument string) (next, result string) {
	switch kind {
	case 0:
		return argument, held
	case 1:
		return held, held
	case 2:
		return held, fmt.Sprint(held == argument)
	}
	panic("the operation has lost its name")
}
