package linear

import (
	"math/rand/v2"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
)

// It must never find an order that brute force does not, and must find nearly all others.
func TestSparseOrdersExist(t *testing.T) {
	t.Parallel()
	for _, spec := range model.All() {
		if !abilitiesOf(spec.Name, checkertest.History(nil), 0).streams {
			continue
		}
		valid, found := 0, 0
		for seed := range uint64(3000) {
			h := mutatedHistory(spec.Name, seed)
			if !abilitiesOf(spec.Name, h, 0).streams {
				continue
			}
			want, err := checkertest.Brute(h, spec)
			if err != nil {
				t.Fatal(err)
			}
			ordered := len(orderedKeys(h, spec.New(h), 0, 1, newBudget(t.Context(), 0)))
			if want == checker.Valid {
				valid++
				found += ordered
			} else if ordered > 0 {
				t.Fatalf("%s, seed %d: found an order for an invalid history:\n%s", spec.Name, seed, text(h))
			}
		}
		if found <= valid*95/100 {
			t.Errorf("%s: found an order for only %d of %d valid histories", spec.Name, found, valid)
		}
	}
}

func mutatedHistory(model string, seed uint64) *history.History {
	r := rand.New(rand.NewPCG(seed, 2))
	rows := checkertest.Random(r, checkertest.Config{
		Model: model, Ops: 2 + r.IntN(7), Processes: 1 + r.IntN(4), Values: 2 * r.IntN(2),
		Ties: r.IntN(2) == 0, Observe: r.IntN(2) == 0, Info: 0.3 * float64(r.IntN(2)),
	})
	for range r.IntN(4) {
		checkertest.Mutate(r, rows)
	}
	return checkertest.History(rows)
}

// Each unknown write explains one read, also when it takes the place of an older one in the ring.
func TestSparseUnknownOperationsCountOnce(t *testing.T) {
	write := func(v history.Value) model.Op { return model.Op{Code: model.CodeWrite, A: v} }
	read := model.Op{Code: model.CodeRead, Pure: true, A: 4}
	for writes := range 3 * maxUnknown {
		k, now := newSparseKey(model.Register().New(nil)), int64(0)
		for round := range writes + 1 {
			now += 10
			k.add(now, now+1, write(8))
			if k.gaveUp() {
				t.Fatalf("no order for %d writes and reads", round)
			}
			if round < writes {
				k.addUnknown(now+2, write(4))
			}
			k.add(now+3, now+4, read)
		}
		k.endBurst()
		if !k.gaveUp() {
			t.Fatalf("%d writes explain %d reads", writes, writes+1)
		}
	}
}

func TestSparseKeysLeaveAnAnomalyToTheOtherEngines(t *testing.T) {
	t.Parallel()
	const keys = 2 * minSparseKeys
	for seed, anomaly := range []string{"", "stale-read", "stale-read", "stale-read"} {
		h, err := synth.History(synth.Options{
			Model: "cas-register", Ops: minStretch, Processes: 8, Keys: keys, Info: 0.01,
			Anomaly: anomaly, At: 0.7, Seed: uint64(seed),
		})
		if err != nil {
			t.Fatal(err)
		}
		spec := model.CASRegister()
		ordered := orderedKeys(h, spec.New(h), 0, keys, newBudget(t.Context(), 0))
		got, want := engine(h, spec, Auto), engine(h, spec, Fast)
		if got.Verdict != want.Verdict || len(got.Anomalies) != len(want.Anomalies) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
		if wantOrdered := keys - int(want.Figures["keys_invalid"]); len(ordered) != wantOrdered {
			t.Errorf("seed %d: found orders for %d keys, want %d", seed, len(ordered), wantOrdered)
		}
	}
}
