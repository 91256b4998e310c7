// Package ownmodel checks operations that a test has recorded itself with the test's porcupine.Model, and prepares their
// report.
package ownmodel

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
)

// A Recording is some operations with their model.
type Recording struct {
	// Faults are those that the test has injected meanwhile.
	Faults []testfaults.Fault

	model      usermodel.GoModel
	operations []porcupine.Operation
	// began is the time 0 of the operations. It is zero if their times are numbers of the user's choice.
	began time.Time
}

// OfOperations returns the recording of a user of Porcupine.
func OfOperations(model porcupine.Model, operations []porcupine.Operation) (Recording, error) {
	for i := range operations {
		if op := &operations[i]; op.Return < op.Call {
			return Recording{}, fmt.Errorf("operation %d has the Return %d, which is before its Call %d; "+
				"give an operation that has never returned the Return math.MaxInt64", i, op.Return, op.Call)
		}
	}
	return Recording{model: usermodel.GoModel{Model: model}, operations: operations}, nil
}

const recorderAdvice = "If it changes nothing, mark its error with history.Definite. " +
	"Otherwise give Return an output that the model accepts in every state."

// OfRecorder returns the operations that have, or may have, taken effect. The Metadata of each is its *history.Given.
func OfRecorder(model porcupine.Model, rec *history.Recorder) (r Recording, err error) {
	r.model = usermodel.GoModel{Model: model, HasUnknown: true, Advice: recorderAdvice}
	r.began = time.Now().Add(-rec.Elapsed())
	rec.WithGiven(func(all []*history.Given) {
		if !slices.ContainsFunc(all, func(op *history.Given) bool { return op.Type == history.OK }) {
			err = fmt.Errorf("none of the %d recorded operations succeeded", len(all))
			return
		}
		r.operations = convert(all)
	})
	return r, err
}

func convert(all []*history.Given) []porcupine.Operation {
	operations := make([]porcupine.Operation, 0, len(all))
	zeros := map[string]any{} // by the operation's name
	for _, op := range all {
		isUnknown := op.Type == history.Info
		if op.Type == history.Fail || isUnknown && (strings.EqualFold(op.F, "read") || strings.EqualFold(op.F, "get")) {
			continue
		}
		output := op.Out
		if isUnknown && output == nil {
			if _, isKnown := zeros[op.F]; !isKnown {
				zeros[op.F] = zeroOutput(all, op.F)
			}
			output = zeros[op.F]
		}
		operations = append(operations, porcupine.Operation{
			ClientId: op.Worker, Input: op.In, Output: output, Call: int64(op.Invoke), Return: int64(op.Return), Metadata: op,
		})
	}
	return operations
}

// zeroOutput returns the zero value of the type that the model expects as the output of an operation. The successful
// operations of that name show the type, or else any other ones.
func zeroOutput(all []*history.Given, name string) any {
	var example any
	for _, op := range all {
		if op.Type == history.OK && (op.F == name || example == nil) {
			example = op.Out
		}
		if op.Type == history.OK && op.F == name {
			break
		}
	}
	if example == nil {
		return nil
	}
	return reflect.Zero(reflect.TypeOf(example)).Interface()
}

// Len returns the number of operations that the model gets.
func (r Recording) Len() int { return len(r.operations) }

// memoryLimit is that of the search.
const memoryLimit = 4 << 30

// Checked is a recording with its result.
type Checked struct {
	Recording
	usermodel.GoResult
}

// Check checks whether the operations are linearizable. It ends at the first violation.
func (r Recording) Check(ctx context.Context, timeLimit time.Duration) Checked {
	if r.Len() == 0 { // Porcupine accepts an empty history too
		return Checked{Recording: r}
	}
	limits := usermodel.GoOptions{Budget: checker.Budget{Time: timeLimit, Memory: memoryLimit}}
	return Checked{r, r.model.Check(ctx, r.operations, limits)}
}
