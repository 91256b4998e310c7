package judge

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/safeguards"
	"github.com/faultline-dev/faultline/internal/facts/way"
	"github.com/faultline-dev/faultline/rundir"
)

func TestOnlyAnIdleSafeguardMakesAPartitionUntested(t *testing.T) {
	e := evidenceOf(t, "1 n1 write k 1; 2-4 partition n2; 3 n2 read! k 1; 3.5 n1 write k 2; 3.7 n1 read k 2")
	e.Test.Check.Timeout = time.Minute
	for name, c := range map[string]struct {
		check  rundir.Check
		tested bool
	}{
		"another checker":     {rundir.Check{Checker: "linear"}, true},
		"an idle safeguard":   {rundir.Check{Checker: safeguards.Name}, false},
		"one that had to act": {rundir.Check{Checker: safeguards.Name, Figures: map[string]float64{safeguards.Tested: 1}}, true},
	} {
		found := testedWays(t.Context(), e, nil, []rundir.Check{c.check})
		tested := slices.ContainsFunc(found, func(w rundir.Way) bool { return w.Way == way.Partition })
		if tested != c.tested {
			t.Errorf("%s: %v", name, found)
		}
	}
}
