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

// AllowsAtFirst reports whether an operation can have an output in the model's initial state.
func (m *GoModel) AllowsAtFirst(input, output any) (isLegal bool) {
	if m.Step == nil {
		isLegal, _ = m.StepContext(context.Background(), m.Init(), input, output)
		return isLegal
	}
	isLegal, _ = m.Step(m.Init(), input, output)
	return isLegal
}
