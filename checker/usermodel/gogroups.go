package usermodel

import (
	"context"

	"github.com/anishathalye/porcupine"
)

// This file lets a workload ask a GoModel which operations it still needs.

// Groups returns the operations of each part of the model. It returns none if the model fails, which Check reports.
func (m *GoModel) Groups(ops []porcupine.Operation) (groups [][]porcupine.Operation) {
	parts, _ := m.partition(ops)
	for _, part := range parts {
		groups = append(groups, part.Operations)
	}
	return groups
}

// DependsOnState reports whether the model refuses the output of an operation in some state. It tries the initial state,
// and the one after that operation, in which a generator of IDs must not give the same output again.
func (m *GoModel) DependsOnState(input, output any) bool {
	step := m.Step
	if step == nil {
		step = func(state, input, output any) (bool, any) {
			return m.StepContext(context.Background(), state, input, output)
		}
	}
	isLegal, next := step(m.Init(), input, output)
	if isLegal {
		isLegal, _ = step(next, input, output)
	}
	return !isLegal
}
