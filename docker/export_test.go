package docker

import (
	"context"

	"github.com/faultline-dev/faultline/pods/agent"
)

// AskAgent sends a request to a node's agent.
func (c *Cluster) AskAgent(ctx context.Context, node string, q agent.Request) (agent.Response, error) {
	p, err := c.pod(node)
	if err != nil {
		return agent.Response{}, err
	}
	return p.Ask(ctx, q)
}
