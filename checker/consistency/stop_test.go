package consistency_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/consistency"
)

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, consistency.New(consistency.Options{}), checkertest.Register)
}
