package lists_test

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/lists"
)

func TestMedians(t *testing.T) {
	for _, c := range []struct {
		values       []int
		lower, upper int
	}{{nil, 0, 0}, {[]int{7}, 7, 7}, {[]int{3, 1, 2}, 2, 2}, {[]int{4, 1, 3, 2}, 2, 3}} {
		lower, upper := lists.LowerMedian(c.values), lists.Median(c.values)
		if lower != c.lower || upper != c.upper {
			t.Errorf("%v: got %d and %d, want %d and %d", c.values, lower, upper, c.lower, c.upper)
		}
	}
}

func TestAppendNew(t *testing.T) {
	if got := lists.AppendNew([]int{2, 1}, 1, 3, 3, 2, 0); !slices.Equal(got, []int{2, 1, 3, 0}) {
		t.Errorf("got %v", got)
	}
}
