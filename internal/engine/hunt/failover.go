package hunt

import (
	"cmp"
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// measureFailover measures once for all runs how long a fail-over of a user's system takes. It returns 0 if that is
// known, not needed, or cannot be measured. t has what all runs share, and faults are those that the user has named.
func (h *hunt) measureFailover(ctx context.Context, lab search.Lab, t spec.Test, faults string) time.Duration {
	if t.Client != "" || h.options.Stage == StageCrashes { // such hunts do not test the servers' fail-overs
		return 0
	}
	t.Nemesis = cmp.Or(faults, search.Partition)
	names := []string{t.Workload}
	for _, w := range lab.Parts.Workloads {
		names = append(names, w.Name)
	}
	for _, t.Workload = range names { // any workload of the system will do, since no client works
		j, err := job.Resolve(lab.Parts, t)
		if err == nil {
			return lab.Session.MeasureFailover(ctx, j)
		}
	}
	return 0
}
