package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

func text(h *history.History) string {
	s := ""
	for i := range h.Len() {
		o := h.Operation(i)
		s += fmt.Sprintf("%d: p%d %v %s %v -> %v obs %v [%d, %d]\n", i, o.Process, o.Type, o.F, o.In, o.Out, o.Observed, o.Invoke, o.Return)
	}
	return s
}

func engine(h *history.History, spec model.Spec, name string) checker.Result {
	return check(context.Background(), h, Options{Model: spec, Engine: name})
}

// TestAgreeWithBrute compares every engine with brute force on small random histories of
// every model, correct and mutated.
func TestAgreeWithBrute(t *testing.T) {
	t.Parallel()
	n := 4000
	if !testing.Short() {
		n = 40000
	}
	for _, spec := range model.All() {
		t.Run(spec.Name, func(t *testing.T) {
			t.Parallel()
			counts := map[checker.Verdict]int{}
			fast := 0
			for seed := range uint64(n) {
				r := rand.New(rand.NewPCG(seed, 1))
				c := checkertest.Config{
					Model: spec.Name, Ops: 2 + r.IntN(7), Processes: 1 + r.IntN(4),
					Ties: r.IntN(2) == 0, Observe: r.IntN(2) == 0,
				}
				if r.IntN(3) == 0 {
					c.Values = 2
				}
				if r.IntN(2) == 0 {
					c.Info = 0.3
				}
				rows := checkertest.Random(r, c)
				mutated := r.IntN(4)
				for range mutated {
					checkertest.Mutate(r, rows)
				}
				if r.IntN(3) == 0 { // versions may be wrong
					for i := range rows {
						rows[i].Version = r.Int64N(6)
					}
				}
				h := checkertest.History(rows)
				want, err := checkertest.Brute(h, spec)
				if err != nil {
					t.Fatal(err)
				}
				if mutated == 0 && want != checker.Valid {
					t.Fatalf("seed %d: the simulation is wrong:\n%s", seed, text(h))
				}
				counts[want]++
				for _, name := range []string{Fast, Search, Porcupine, Auto} {
					got := engine(h, spec, name)
					if name == Fast && got.Verdict == checker.Unknown {
						continue
					}
					if name == Fast {
						fast++
					}
					if got.Verdict != want {
						t.Fatalf("seed %d: %s says %v (%s), brute force %v:\n%s", seed, name, got.Verdict, got.Reason, want, text(h))
					}
					for _, a := range got.Anomalies {
						checkWitness(t, h, a)
					}
				}
			}
			t.Logf("%v, %d by the fast engine", counts, fast)
		})
	}
}

// checkWitness requires a non-empty witness and an explanation.
func checkWitness(t *testing.T, h *history.History, a checker.Anomaly) {
	t.Helper()
	if len(a.Ops) == 0 || a.Explain == "" || a.Name == "" || strings.Contains(a.Explain, ms(history.Forever)) {
		t.Fatalf("an anomaly without evidence: %+v\n%s", a, text(h))
	}
	for i, x := range a.Ops {
		if h.At(x) < 0 || i > 0 && a.Ops[i-1] >= x {
			t.Fatalf("a bad witness %v:\n%s", a.Ops, text(h))
		}
	}
}

// TestAppendsAgreeWithPorcupine needs more operations than brute force can check, so that appends meet values that
// nobody reads.
func TestAppendsAgreeWithPorcupine(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 3))
		rows := checkertest.Random(r, checkertest.Config{
			Model: "kv", Ops: 24, Processes: 5, Values: 3 * r.IntN(2), Info: 0.1 * float64(r.IntN(2)),
		})
		for range r.IntN(2) {
			checkertest.Mutate(r, rows)
		}
		h := checkertest.History(rows)
		want, err := RunPorcupine(h, nil, model.KV(), 0)
		if got := engine(h, model.KV(), Search); err != nil || got.Verdict != want {
			t.Fatalf("seed %d: the search says %v, Porcupine %v (%v):\n%s", seed, got, want, err, text(h))
		}
	}
}
