package linear

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Models made by model.New give the same verdicts as the bundled ones.
func TestOwnModels(t *testing.T) {
	own := map[string]model.Spec{
		"register": model.New("my register", any(nil), func(value any, op history.Operation) (any, bool) {
			switch op.F {
			case "write":
				return op.In, true
			case "delete":
				return nil, true
			}
			return value, op.Returned(value)
		}),
		"counter": model.New("my counter", 0, func(n int, op history.Operation) (int, bool) {
			if op.F == "add" {
				return n + op.Int(), true
			}
			return n, op.Returned(n) || n == 0 && op.Returned(nil)
		}),
	}
	for name, spec := range own {
		bundled, err := model.Named(name)
		if err != nil {
			t.Fatal(err)
		}
		verdicts := map[checker.Verdict]int{}
		r := rand.New(rand.NewPCG(1, 1))
		for range 300 {
			rows := checkertest.Random(r, checkertest.Config{Model: name, Ops: 12, Processes: 3, Ties: r.IntN(2) == 0, Info: 0.1})
			checkertest.Mutate(r, rows)
			h := checkertest.History(rows)
			got, want := Check(t.Context(), h, spec), Check(t.Context(), h, bundled)
			if got.Verdict != want.Verdict {
				t.Fatalf("%s: %v, the bundled model says %v:\n%s", spec.Name, got, want, text(h))
			}
			verdicts[got.Verdict]++
		}
		if verdicts[checker.Valid] < 10 || verdicts[checker.Invalid] < 10 {
			t.Errorf("%s: too few of one kind: %v", name, verdicts)
		}
	}
}

func TestAnEmptyStateIsShownInQuotes(t *testing.T) {
	text := model.New("text", "", func(state string, op history.Operation) (string, bool) { return state, op.Returned(state) })
	rec := history.NewRecorder()
	rec.Invoke(0, "read", "k", nil).Return("x", nil)
	if r := Check(t.Context(), rec.History(), text); !strings.Contains(r.String(), `does not allow in the state "".`) {
		t.Errorf("got %v", r)
	}
}

func TestTheWitnessOfAnOwnModelHasTheResultTheStateAndFewOperations(t *testing.T) {
	bucket := model.New("bucket", 20, func(left int, op history.Operation) (int, bool) {
		if op.F == "refill" {
			return 20, true
		}
		return left - 1, op.Returned(left - 1)
	})
	synctest.Test(t, func(t *testing.T) {
		rec := history.NewRecorder()
		rec.Invoke(5, "refill", "k", nil).Return(nil, errors.New("timeout"))
		for range 50 {
			rec.Invoke(5, "take", "k", 1).Return(19, nil)
			time.Sleep(time.Millisecond)
			rec.Invoke(5, "refill", "k", nil).Return(nil, nil)
		}
		rec.Invoke(5, "take", "k", 1).Return(7, nil)
		r := Check(t.Context(), rec.History(), bucket)
		const want = "client 5 did take 1 and got 7 at 0.050 s, which the model does not allow in the state 20."
		if r.Verdict != checker.Invalid || !strings.HasPrefix(r.Anomalies[0].Explain, want) || len(r.Anomalies[0].Ops) != 2 {
			t.Errorf("got %v with %v", r, r.Anomalies)
		}
	})
}

func TestAnUndecidedOwnModelSaysWhereItsSearchIsStuck(t *testing.T) {
	sum := model.New("sum", 0, func(sum int, op history.Operation) (int, bool) {
		if op.F == "add" {
			return sum + op.Int(), true
		}
		return sum, op.Returned(sum)
	})
	rec := history.NewRecorder()
	for bit := range 30 { // each combination of these timeouts gives another sum
		rec.Invoke(bit+1, "add", "k", 1<<bit).Return(nil, errors.New("timeout"))
	}
	rec.Invoke(0, "read", "k", nil).Return(-1, nil)
	r := New(Options{Model: sum, Memory: 1 << 20}).Check(t.Context(), rec.History())
	facts := []string{"the memory limit", "got stuck at read of ", "with 30 timeouts open", "mark the errors that have no effect"}
	for _, want := range facts {
		if r.Verdict != checker.Unknown || !strings.Contains(r.Reason, want) {
			t.Errorf("got %v; want %q", r, want)
		}
	}
}
