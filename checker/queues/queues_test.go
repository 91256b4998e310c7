package queues_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/queues"
)

func TestHistories(t *testing.T) {
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		if command != "check" {
			return nil
		}
		return queues.New(queues.Options{})
	})
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, queues.New(queues.Options{}), func(i int64) (f string, in, out any) {
		if i%2 == 0 {
			return queues.Enqueue, i, nil
		}
		return queues.Dequeue, nil, i - 1
	})
}
