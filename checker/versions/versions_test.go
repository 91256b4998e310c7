package versions_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/versions"
	"github.com/faultline-dev/faultline/history"
)

// The command of a case names the promise: "store" or "key".
func TestHistories(t *testing.T) {
	t.Parallel()
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		return versions.New(history.Sequence(command))
	})
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, versions.New(history.PerKey), checkertest.Register)
}
