package runner

import (
	"math"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/machineload"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// measureLoad measures the machine's scheduling delays until end is called, which returns them. A simulation does
// not depend on the machine, so it has none.
func (t *Test) measureLoad(hasRate bool) (end func() *rundir.Load) {
	if _, isSimulated := t.Cluster.(cluster.Runtime); isSimulated {
		return func() *rundir.Load { return nil }
	}
	measured := machineload.Measure(hasRate)
	percent := func(share float64) int { return int(math.Round(100 * share)) }
	return func() *rundir.Load {
		delays := measured()
		return &rundir.Load{
			Overloaded:     delays.Overloaded,
			WaitingPercent: percent(delays.Waiting),
			StalledPercent: percent(delays.Stalled),
		}
	}
}
