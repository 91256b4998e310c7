package usermodel

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"
)

// A search tries many operations in one state, and keeps the states after them. If a model changes a state in place, or
// appends to a slice that it has not copied, these states overwrite each other, and any verdict is possible.

const (
	// trialOperations is enough for a slice to get spare capacity several times.
	trialOperations = 32
	// trialChoices is how many operations are tried in each state.
	trialChoices = 4
)

// tryModel returns an error if the model's functions are unfit for a search. It performs the first operations twice: once
// alone, and once while it also tries other operations in each state. Both must give the same states.
func (p *Part) tryModel(ctx context.Context) error {
	m := p.model
	left := slices.Clone(p.Operations[:min(len(p.Operations), trialOperations)])
	left = slices.DeleteFunc(left, func(op porcupine.Operation) bool { return op.Return == Never })
	alone, among := m.Init(), m.Init()
	if !m.looksEqual(alone, among) { // there is nothing to compare, as with a function in the state
		return nil
	}
	for len(left) > 0 {
		choices := left[:min(len(left), trialChoices)]
		chosen := -1
		var after any
		for i := range choices {
			if next, legal := p.try(ctx, among, &choices[i], choices[i].Output); legal && chosen < 0 {
				chosen, after = i, next
			}
		}
		if chosen < 0 {
			return nil
		}
		op := &left[chosen]
		if err := p.tryReturns(ctx, alone, op); err != nil {
			return err
		}
		isUnchanged := m.looksEqual(alone, among)
		next, legal := p.try(ctx, alone, op, op.Output)
		if isFit := isUnchanged && legal && m.looksEqual(next, after); !isFit {
			return fmt.Errorf("the model's Step changes a state that it gets, or depends on more than its arguments, as "+
				"%s shows; copy a map or a slice before you change it or append to it", m.Label(*op))
		}
		alone, among, left = next, after, slices.Delete(left, chosen, chosen+1)
	}
	return nil
}

// tryReturns returns an error if the model refuses what Returns gives for an operation that is legal in a state.
func (p *Part) tryReturns(ctx context.Context, state any, op *porcupine.Operation) error {
	if p.model.Returns == nil {
		return nil
	}
	output := p.model.Returns(state, op.Input)
	if _, legal := p.step(ctx, state, op, output); legal {
		return nil
	}
	return fmt.Errorf("in the state %s, Returns gives %s for %s, which the model's Step refuses; the real output was %s",
		Text(state), Text(output), Text(op.Input), Text(op.Output))
}

// looksEqual compares two states that were computed separately, so that == would tell their pointers apart.
func (m *GoModel) looksEqual(a, b any) bool {
	return reflect.DeepEqual(a, b) || m.Equal != nil && m.Equal(a, b)
}
