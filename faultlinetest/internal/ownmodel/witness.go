package ownmodel

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/plain"
)

// shownBefore is the number of operations that a witness shows before the contradiction.
const shownBefore = 5

// witness describes the end of the longest valid order, the state after it, and the operation that cannot follow.
// It also returns when that operation returned.
func (s *search) witness(info porcupine.LinearizationInfo) (string, time.Duration) {
	order := s.longestOrder(info)
	stuck := s.firstOutside(order)
	state, obstacle := s.replay(order, stuck)
	lines := []string{fmt.Sprintf("The longest valid order has %d of %d operations.", len(order), len(s.ops))}
	recent := len(order) - shownBefore
	for i, index := range order {
		switch {
		case i == obstacle:
			lines = append(lines, s.line(s.ops[index])+"  ← since this one, the last operation is impossible")
		case i >= recent:
			lines = append(lines, s.line(s.ops[index]))
		case i == recent-1:
			lines = append(lines, "  …")
		}
	}
	lines = append(lines, s.line(s.ops[stuck])+"  ← cannot come next")
	lines = append(lines, "The model's state before it: "+s.describeState(state))
	return strings.Join(lines, "\n"), time.Duration(s.ops[stuck].Return)
}

// longestOrder returns the indexes of the operations in the longest valid order.
func (s *search) longestOrder(info porcupine.LinearizationInfo) (indexes []int) {
	var longest []porcupine.Operation
	for _, order := range info.PartialLinearizationsOperations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	for _, op := range longest {
		index, _ := op.Input.(int)
		indexes = append(indexes, index)
	}
	return indexes
}

// firstOutside returns the operation outside an order that returned first. It blocks all that were invoked later.
func (s *search) firstOutside(order []int) int {
	ordered := make([]bool, len(s.ops))
	for _, index := range order {
		ordered[index] = true
	}
	first := slices.Index(ordered, false)
	for i, op := range s.ops {
		if !ordered[i] && op.Return <= s.ops[first].Return {
			first = i
		}
	}
	return first
}

// replay returns the state after an order. It also returns the last position before which the operation `stuck`
// would have been legal, or -1. For a lock with two holders, that position has the first holder's acquire.
func (s *search) replay(order []int, stuck int) (state any, obstacle int) {
	ctx := context.Background()
	state, obstacle = s.model.Init(), -1
	for i, index := range order {
		legal, _ := s.step(ctx, state, stuck, nil)
		if legal {
			obstacle = i
		}
		s.abort = "" // the model may panic in a state in which the search has not tried this operation
		_, state = s.step(ctx, state, index, nil)
	}
	return state, obstacle
}

// maxStateRunes limits the description of a state, which may be a large map.
const maxStateRunes = 300

func (s *search) describeState(state any) string {
	text := fmt.Sprintf("%+v", state)
	if s.model.DescribeState != nil {
		text = s.model.DescribeState(state)
	}
	return plain.Clip(text, maxStateRunes)
}

func (s *search) line(op porcupine.Operation) string {
	returned := "?"
	if op.Return != never {
		returned = checker.At(time.Duration(op.Return))
	}
	return fmt.Sprintf("  process %d  %s  %s – %s", op.ClientId, s.describe(op), checker.At(time.Duration(op.Call)), returned)
}

func (s *search) describe(op porcupine.Operation) string {
	text := fmt.Sprintf("%+v → %+v", op.Input, op.Output)
	if s.model.DescribeOperation != nil {
		text = s.model.DescribeOperation(op.Input, op.Output)
	}
	if op.Return == never {
		text += " (outcome unknown)"
	}
	return text
}
