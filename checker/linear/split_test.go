package linear

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/synth"
)

func TestStretchesSortLikeAStableSort(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		distinct := 1 + r.IntN(5)
		keys := make([]int32, r.IntN(30))
		want, got := make([]int32, len(keys)), make([]int32, len(keys))
		for i := range keys {
			keys[i], want[i] = r.Int32N(int32(distinct)), int32(i) //nolint:gosec // small
		}
		slices.SortStableFunc(want, func(a, b int32) int { return int(keys[a] - keys[b]) })
		for _, s := range stretchesOf(keys, distinct, 1+r.IntN(4)) {
			s.sort(keys, got)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("keys %v: got %v, want %v", keys, got, want)
		}
	}
}

// The histories are long enough for several stretches.
func TestWorkersAgreeOnManyKeys(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) { // the stale read is not always in the first key
		anomaly, want := "stale-read", checker.Invalid
		if seed == 0 {
			anomaly, want = "", checker.Valid
		}
		h, err := synth.History(synth.Options{
			Model: "cas-register", Ops: 2*minStretch + 1, Processes: 8, Keys: 7, Info: 0.01, Anomaly: anomaly, At: 0.7, Seed: seed,
		})
		if err != nil {
			t.Fatal(err)
		}
		alone := check(t.Context(), h, Options{Model: model.ExcludingRegister(), Workers: 1})
		for _, engine := range []string{Auto, Search} {
			got := check(t.Context(), h, Options{Model: model.ExcludingRegister(), Engine: engine})
			if got.Verdict != want || !maps.Equal(got.Totals, alone.Totals) {
				t.Errorf("%s: got %v with %v, want %v with %v", engine, got.Verdict, got.Totals, want, alone.Totals)
			}
		}
	}
}
