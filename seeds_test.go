package faultline

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/base/seeds"
)

func TestSeedRanges(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]SeedRange{
		"1..1000":    {First: 1, Last: 1000},
		"0x10..17":   {First: 16, Last: 17},
		"20261224..": {First: 20261224, Last: seeds.Limit - 1},
	} {
		if r, err := ParseSeedRange(text); err != nil || r != want {
			t.Errorf("%s: got %+v, %v", text, r, err)
		}
	}
	for _, text := range []string{"", "..", "1", "..5", "2..1", "1..9007199254740992", "-1..5", "1...5"} {
		if r, err := ParseSeedRange(text); err == nil {
			t.Errorf("%s: got %+v, want an error", text, r)
		}
	}
}

// TestShardsOfSeeds checks that each seed belongs to exactly one shard.
func TestShardsOfSeeds(t *testing.T) {
	t.Parallel()
	all := SeedRange{First: 5, Last: 15}
	var got []uint64
	for i := 1; i <= 4; i++ {
		got = append(got, slices.Collect(all.Shard(i, 4).all())...)
	}
	if want := []uint64{5, 9, 13, 6, 10, 14, 7, 11, 15, 8, 12}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	over := SeedRange{First: 1, Last: 10, Until: time.Now().Add(-time.Second)}
	if late := slices.Collect(over.all()); late != nil {
		t.Errorf("%v began after the end", late)
	}
}
