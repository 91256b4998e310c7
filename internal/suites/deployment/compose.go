package deployment

import (
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/probes/health"
	"github.com/faultline-dev/faultline/options"
)

// This file adapts advice to the services of a Compose file, which may need a line in another form, or not take it at all.

// asServicesNeed returns the lines of a fix as the user must write them. etcd would not start with a flag beside its variable.
func asServicesNeed(c *clients.Compose, lines []string) (written []string) {
	if c == nil || c.Amend == nil {
		return lines
	}
	server := c.Services[slices.IndexFunc(c.Services, func(s clients.Service) bool { return !s.Backend })]
	for _, line := range lines {
		amendment, _ := c.Amend(server, line) // without one, the line stays as it is
		for name, value := range amendment.Env {
			line = name + "=" + value
		}
		written = append(written, line)
	}
	return written
}

// refusesLines reports whether the experiment j has failed because the services of a case do not take its further lines.
func refusesLines(c Case, j job.Job, failed error) bool {
	system, _ := j.System()
	hasMore := j.Test().Options[options.Config] != c.Job.Test().Options[options.Config]
	endsAtOnce := errors.Is(failed, cluster.ErrEnded) || errors.Is(failed, health.ErrExited)
	startsWithout := c.From.Ops.Total > 0
	return hasMore && (errors.Is(failed, clients.ErrUnchanged) || system.Startup.Compose != nil && endsAtOnce && startsWithout)
}
