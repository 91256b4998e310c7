package search

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/explain/findings"
)

func TestARunWithoutFaultsStandsForItsBugIfItRepeatsAtAll(t *testing.T) {
	showing := func(broken string) (r Result) {
		r.Case.Shown = []findings.Occurrence{{Guarantee: broken}}
		return r
	}
	tried := []Result{showing(guarantee.WithoutFaults), showing(guarantee.WithinLease)}
	shownIn := func(r Result) int { return len(r.Case.Shown) - 1 }
	for repeats, want := range map[int]string{1: guarantee.WithoutFaults, 0: guarantee.WithinLease} {
		c := newCore(t)
		c.Replays = 3
		c.Lock()
		best, _, err := c.mostReliable(&findings.Finding{Class: anomaly.Bug}, tried, shownIn, func(i, times int) ([]Result, error) {
			again := make([]Result, times)
			for n := range []int{repeats, times}[i] {
				again[n] = tried[i]
			}
			return again, nil
		})
		c.Unlock()
		if err != nil || best.Case.Shown[0].Guarantee != want {
			t.Errorf("with %d repeats: got %+v, %v; want %q", repeats, best, err, want)
		}
	}
}
