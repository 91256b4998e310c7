package faultline

import (
	"cmp"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/seeds"
)

// SeedRange selects seeds for Lab.Sweep.
type SeedRange struct {
	First, Last uint64
	// Step is the distance between two seeds; 0 means 1.
	Step uint64
	// Until is the time after which no further run starts. The zero time means no limit.
	Until time.Time
}

// ParseSeedRange parses a range such as "1..1000", which includes both ends. "1.." has no upper end.
func ParseSeedRange(s string) (SeedRange, error) {
	first, last, ok := strings.Cut(s, "..")
	r := SeedRange{Last: seeds.Limit - 1}
	var err error
	if r.First, err = ParseSeed(first); err == nil && last != "" {
		r.Last, err = ParseSeed(last)
	}
	if !ok || err != nil || r.Last < r.First {
		return SeedRange{}, fmt.Errorf("%s: expected a range like 1..1000", s)
	}
	return r, nil
}

// Endless reports whether the range has no upper end.
func (r SeedRange) Endless() bool { return r.Last >= seeds.Limit-1 }

// String returns the first and the last seed in the form that ParseSeedRange accepts.
func (r SeedRange) String() string {
	last := ""
	if !r.Endless() {
		last = strconv.FormatUint(r.Last, 10)
	}
	return strconv.FormatUint(r.First, 10) + ".." + last
}

// Shard returns every n-th seed of the range, beginning with the i-th seed.
func (r SeedRange) Shard(i, n int) SeedRange {
	step := cmp.Or(r.Step, 1)
	r.First += uint64(i-1) * step //nolint:gosec // not negative
	r.Step = uint64(n) * step     //nolint:gosec // as above
	return r
}

// all returns the seeds of the range. It stops at the time r.Until.
func (r SeedRange) all() iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for seed := r.First; seed <= r.Last && (r.Until.IsZero() || time.Now().Before(r.Until)); seed += cmp.Or(r.Step, 1) {
			if !yield(seed) {
				return
			}
		}
	}
}
