package zookeeper

import (
	"errors"
	"testing"
)

func TestOnlyLastingMismatchesCount(t *testing.T) {
	t.Parallel()
	gone := errors.New("gone")
	for name, c := range map[string]struct {
		counts []int // after each further transaction
		failed error
		want   int
	}{
		"none":                   {counts: []int{0}},
		"after a snapshot":       {counts: []int{2, 2}},
		"still in that snapshot": {counts: []int{2, 3, 3}},
		"restarted":              {counts: []int{5, 6, 0}},
		"no session":             {counts: []int{5}, failed: gone},
		"another tree":           {counts: []int{5, 6, 8, 10}, want: 10},
	} {
		transactions := 0
		got, err := digester{
			mismatches: func() (int, error) { return c.counts[transactions], nil },
			transact:   func() error { transactions++; return c.failed },
		}.lastingMismatches()
		if got != c.want || !errors.Is(err, c.failed) {
			t.Errorf("%s: got %d, %v; want %d, %v", name, got, err, c.want, c.failed)
		}
	}
}
