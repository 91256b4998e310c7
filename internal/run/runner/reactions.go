package runner

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/run/probes/leaders"
)

// reactions implements nemesis.Reactions.
type reactions struct {
	roles leaders.Source
	teams []*team
}

// Leaders implements nemesis.Reactions.
func (r reactions) Leaders(ctx context.Context, skip ...string) (nodes []string) {
	for node, role := range r.roles.Ask(ctx, skip...) {
		if len(role.Groups) > 0 {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// ServedBy implements nemesis.Reactions.
func (r reactions) ServedBy(node string) (sum int) {
	for _, t := range r.teams {
		sum += t.servedBy(node)
	}
	return sum
}

// EndAt implements nemesis.Reactions.
func (r reactions) EndAt(at time.Duration) {
	for _, t := range r.teams {
		t.workUntil(at)
	}
}
