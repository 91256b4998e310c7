package bulk_test

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/bulk"
	"github.com/faultline-dev/faultline/cluster"
)

func TestTheTaskNeedsItsOption(t *testing.T) {
	if err := bulk.Task(nil).Check(map[string]string{"bulk": bulk.Option().Default}, 3); err == nil {
		t.Error("the fault admin would write keys by default")
	}
}

func TestTheTaskSucceedsOnlyIfTheServerHasAllKeys(t *testing.T) {
	for missing := range 2 {
		task := bulk.Task(func(_ context.Context, _ clients.Target, _, _ string, n int) (int, error) { return n - missing, nil })
		_, err := task.Run(t.Context(), cluster.Attempt{
			Options: map[string]string{"bulk": "500"}, Rand: rand.New(rand.NewPCG(1, 1)), Announce: func(map[string]any) {},
		})
		if (err == nil) != (missing == 0) {
			t.Errorf("%d keys are missing: %v", missing, err)
		}
	}
}
