package history_test

import (
	"math/rand/v2"
	"testing"

	"github.com/faultline-dev/faultline/history/internal/guess"
)

func TestDatesDoNotDependOnEarlierOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	var parser guess.DateParser
	for range 5000 {
		text := pick("2026-03-01T23:59:59", "2026-03-01T23:59:58", "2026-03-01 23:59:59", "2126-03-01T23:59:59") +
			pick("", ".", ".5", ".000000001", ".9999999999", ",25") + pick("Z", "+01:00", "", "x", "Z m=+1")
		want, valid := new(guess.DateParser).Parse(text)
		if got, ok := parser.ParseBytes([]byte(text)); ok != valid || !got.Equal(want) {
			t.Fatalf("%s: got %v, %v; want %v, %v", text, got, ok, want, valid)
		}
	}
}
