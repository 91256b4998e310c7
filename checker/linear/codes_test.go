package linear

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestCodesAreSelectedAsByALoop(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for length := range int32(300) {
		wanted := uint8(rng.UintN(128))
		var codes []uint8
		var want []int32
		for i := range length {
			codes = append(codes, uint8(rng.UintN(128)&rng.UintN(128)))
			if codes[i]&wanted != 0 {
				want = append(want, i)
			}
		}
		got := slices.Collect(withCode(codes, wanted))
		if count := countCodes(codes, wanted); !slices.Equal(got, want) || count != len(want) {
			t.Fatalf("%b in %b: got %v and the count %d, want %v", wanted, codes, got, count, want)
		}
	}
}
