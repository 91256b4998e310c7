package linear_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
)

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, linear.New(linear.Options{Model: model.Register()}), checkertest.Register)
}
