package random

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/runner"
)

func TestTheWaitForATurnIsNoPartOfTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		a := &attempt{stages: newStages(), turn: began.Add(5 * time.Second)}
		a.enter(runner.StageUp)
		time.Sleep(2 * time.Second)
		a.awaitTurn(t.Context())
		a.enter(runner.StageRun)
		if waited := time.Since(began); waited != 5*time.Second {
			t.Errorf("the clients began after %v, want 5s", waited)
		}
		if startup := a.before(runner.StageUp); startup != 2*time.Second {
			t.Errorf("the start took %v, want 2s", startup)
		}
	})
}

func TestAnInterruptEndsTheWaitForATurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		a := &attempt{stages: newStages(), turn: began.Add(time.Hour)}
		a.awaitTurn(ctx)
		if waited := time.Since(began); waited != time.Second {
			t.Errorf("it waited for %v, want 1s", waited)
		}
	})
}
