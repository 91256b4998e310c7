package usermodels

import (
	"reflect"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

func TestPorcupineRejectsOnlyWrongHistories(t *testing.T) {
	for _, subject := range All() {
		t.Run(subject.Name, func(t *testing.T) {
			for seed := range uint64(10) {
				shape := Shape{Operations: 300, Clients: 4, Seed: seed}
				if subject.UnknownOutput != nil && seed%2 == 1 {
					shape.Unknown = 0.01
				}
				expectVerdict(t, subject, shape, porcupine.Ok)
				shape.Wrong = true
				expectVerdict(t, subject, shape, porcupine.Illegal)
			}
		})
	}
}

// Timeouts or other orders may explain a bug, but mostly they do not.
func TestBugsMakeHistoriesWrong(t *testing.T) {
	for _, subject := range All() {
		for _, bug := range []Bug{StaleAnswer, LostWrites} {
			isWrong := false
			for seed := uint64(0); seed < 10 && !isWrong; seed++ {
				isWrong = !porcupine.CheckOperations(subject.Model, subject.History(Shape{Operations: 300, Clients: 3, Bug: bug, Seed: seed}))
			}
			if !isWrong {
				t.Errorf("%s: the bug %q has left all histories linearizable", subject.Name, bug)
			}
		}
	}
}

func expectVerdict(t *testing.T, subject Subject, shape Shape, want porcupine.CheckResult) {
	t.Helper()
	history := subject.History(shape)
	if len(history) != shape.Operations {
		t.Errorf("%+v: the history has %d operations", shape, len(history))
	}
	if got := porcupine.CheckOperationsTimeout(subject.Model, history, 30*time.Second); got != want {
		t.Errorf("%+v: Porcupine says %s, want %s", shape, got, want)
	}
	if !reflect.DeepEqual(history, subject.History(shape)) {
		t.Errorf("%+v: the same shape gave two different histories, or the model changed the history", shape)
	}
}
