package runner

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/leaders"
	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// MeasureFailover starts the nodes of a job, and finds how long a fail-over may take. It returns 0 if the job needs
// no measurement, and if there was no fail-over. The job can run either way, so failures are only logged.
func (s Session) MeasureFailover(ctx context.Context, j job.Job) time.Duration {
	limit := j.FailoverLimit()
	if limit == 0 {
		return 0
	}
	s.log("measuring how long a fail-over takes, so that faults can outlast it")
	m, err := s.measureFailover(ctx, j, limit)
	system, _ := j.System()
	advice := func(value string) string {
		if system.File == "" {
			return fmt.Sprintf("set the option %s=%s", spec.FailoverOption, strings.Replace(value, "never", "0s", 1))
		}
		return fmt.Sprintf("write \"failover: %s\" in %s", value, system.File)
	}
	switch {
	case ctx.Err() != nil:
		return 0
	case err == nil:
		s.log("a fail-over from %s took %v, and others may take %v", m.Leader, m.Took, m.Longest())
		s.log("to skip this measurement, %s", advice(m.Longest().String()))
		return m.Longest()
	}
	reason, _, _ := strings.Cut(err.Error(), "\n") // if the nodes do not start, the run reports the details
	s.log("saw no fail-over, so faults keep their default length: %s", reason)
	s.log("to skip this measurement, %s, or give the duration of a fail-over there", advice("never"))
	return 0
}

func (s Session) measureFailover(ctx context.Context, j job.Job, limit time.Duration) (leaders.Measurement, error) {
	c, err := s.StartCluster(ctx, j)
	if err != nil {
		return leaders.Measurement{}, err
	}
	r := c.owner
	m, err := r.leaderSource().Measure(ctx, limit)
	if _, running := r.Cluster.(clients.Existing); running { // the run will use the same nodes
		if m.Took > 0 {
			r.leaderSource().AwaitRejoin(ctx, m)
			_, _ = r.ready(ctx, r.settle(), false) // the run reports nodes that do not respond
		}
		cleaning, cancel := r.Runtime.WithTimeout(context.WithoutCancel(ctx), r.Limits.Down)
		defer cancel()
		r.clean(cleaning)
	}
	return m, clients.Conceal(r.secrets, errors.Join(err, c.Close(ctx)))
}

func (s Session) log(format string, args ...any) {
	if s.Log != nil {
		s.Log(fmt.Sprintf(format, args...))
	}
}

func (r *run) leaderSource() leaders.Source {
	return leaders.Source{System: r.System, Options: r.Options, Cluster: r.Cluster, Runtime: r.Runtime}
}

// watchLeadersEvery is the pause between two questions for the leaders during a run. A new leader usually stays
// until the next fault, which is seconds away.
const watchLeadersEvery = time.Second

// watchLeaders counts fail-overs until stop is called, which stores their number in the run's record.
func (r *run) watchLeaders(ctx context.Context) (stop func()) {
	if !r.WatchLeaders {
		return func() {}
	}
	source, tracker := r.leaderSource(), leaders.NewTracker()
	watching, end := context.WithCancel(ctx)
	wait := r.Runtime.Go(func() {
		tracker.See(source.Ask(watching, ""))
		for r.Runtime.Sleep(watching, watchLeadersEvery) == nil {
			tracker.See(source.Ask(watching, ""))
		}
	})
	return func() {
		end()
		wait()
		tracker.See(source.Ask(ctx))
		failovers, known := tracker.Failovers()
		if known {
			r.Record.Failovers = &failovers
		}
	}
}
