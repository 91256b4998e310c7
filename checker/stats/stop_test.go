package stats_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/stats"
)

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, stats.New(), checkertest.Register)
}
