package counters_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/counters"
)

func TestHistories(t *testing.T) {
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		if command != "check" {
			return nil
		}
		return counters.New(counters.Options{})
	})
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, counters.New(counters.Options{}), func(i int64) (f string, in, out any) {
		if i%2 == 0 {
			return counters.Add, int64(1), nil
		}
		return counters.Read, nil, (i + 1) / 2
	})
}
