package endtoend_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/register"
)

// TestSeedsChooseNewWorkloads checks that simulated runs use a new workload with the settings that it
// declares, and that a workload without a simulated system changes no run.
func TestSeedsChooseNewWorkloads(t *testing.T) {
	t.Parallel()
	draw := func(more ...workloads.Workload) (chosen []string) {
		lab := testlab.Lab()
		lab.Workloads = append(lab.Workloads, more...)
		for seed := range uint64(100) {
			test, err := lab.Resolve(faultline.Test{On: "sim"}.WithSeed(seed))
			if err != nil {
				t.Fatal(err)
			}
			chosen = append(chosen, fmt.Sprint(test.Workload, " ", test.CheckTimeout))
		}
		return chosen
	}
	w := register.Workload()
	w.Name, w.SweepTimeout = "mine", 7*time.Second
	if got := draw(w); !slices.Contains(got, "mine 7s") || slices.Contains(got, "cache-aside 5s") {
		t.Errorf("want mine, but not cache-aside; got %q", got)
	}
	w.New = func(workloads.Params) (*workloads.Instance, error) { return nil, errors.ErrUnsupported }
	if got, want := draw(w), draw(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
