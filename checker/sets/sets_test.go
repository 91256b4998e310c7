package sets_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/sets"
)

func TestHistories(t *testing.T) {
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		if command != "check" {
			return nil
		}
		return sets.New(sets.Options{})
	})
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, sets.New(sets.Options{}), func(i int64) (f string, in, out any) {
		if i%2 == 0 {
			return sets.Add, i, nil
		}
		return sets.Contains, i - 1, true
	})
}
