package scenariorun

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// RunOptions say how a scenario uses a shared cluster.
type RunOptions struct {
	// Clients is required. No other run may use the pool at the same time.
	Clients *Pool
	// SharedFault is required if the schedule has faults of nodes.
	SharedFault *SharedFault
	// ShortTimeouts is explained at scenario.Setup.
	ShortTimeouts bool
}

// Played is the outcome of a scenario.
type Played struct {
	runner.Outcome
	Observations

	// Startup is how long the client programs took to start.
	Startup time.Duration
	// HandshakeAnswers is how many answers the longest handshake of the programs has had.
	HandshakeAnswers int
}

// Play performs a job whose schedule names a scenario, and stores the run in a new folder in runs. The job may differ
// from that of the cluster only in its schedule. The run has its own keys, and its folder has no logs of nodes.
//
// After an error, or if ctx is canceled, the caller should remove Played.Folder.
func (c *Cluster) Play(ctx context.Context, j job.Job, runs string, o RunOptions) (Played, error) {
	number := c.runs.Add(1)
	plan, _ := j.Plan()
	name, _, _ := strings.Cut(plan.Scenario, ";")
	folder, err := rundir.CreateNamed(runs, fmt.Sprintf("scenario-%d-%s", number, name))
	if err != nil {
		return Played{}, err
	}
	played := Played{Outcome: runner.Outcome{Folder: folder.Path}}
	p := &procedure{options: o}
	t, err := c.NewTest(j, p, folder)
	if err != nil {
		return played, err
	}
	t.Prefix, t.Workloads[0].Clients = fmt.Sprintf("%ss%d-", t.Prefix, number), o.Clients.Pool
	t.Workloads[0].Record.Coverage.ShortHolds = name != coverage.RestartScenario
	if o.SharedFault != nil {
		t.Faults = o.SharedFault.replaceNodeFaults(t.Faults)
	}
	played.Startup = c.startPrograms(ctx, o.Clients)
	played.Results, err = c.Run(ctx, t)
	played.Observations, played.HandshakeAnswers = p.observed, o.Clients.HandshakeAnswers()
	return played, err
}
