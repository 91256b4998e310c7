package clientprogram

import (
	"context"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// LocalRead is the operation that reads a register in the copy of the session's node, without asking another node.
const LocalRead = "local-read"

// ReadsLocally reports whether the client has the operation local-read.
func (c *Client) ReadsLocally() bool { return c.has(LocalRead) && !c.unlearned }

// LocalRead returns the value that the session's node itself has for a register.
func (c *Client) LocalRead(ctx context.Context, key string) (history.Reply, error) {
	return c.get(clients.WithFinal(ctx), LocalRead, key, nil)
}
