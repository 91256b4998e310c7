package bundled

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// CachePromise implements cache.Cache. Keys expire exactly on time, as measured by the node that
// orders the commands. A node that lags does not learn that time, so a local read can return an expired value.
func (*Client) CachePromise(o options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return true, o.String("reads") != "local", clockBound + 2*tick, clockBound
}

// tick is the maximum interval at which a node checks whether keys have expired.
const tick = 10 * time.Millisecond

// Set sets a key that expires after ttl; 0 means never.
func (c *Client) Set(ctx context.Context, key string, v any, ttl time.Duration) (history.Reply, error) {
	a, err := c.do(ctx, "write", request{Key: key, Value: v, TTL: ttl})
	return history.Reply{Version: a.Version}, err
}

// Get reads a key. The option "reads" selects the read consistency.
func (c *Client) Get(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// Delete removes a key.
func (c *Client) Delete(ctx context.Context, key string) (history.Reply, error) {
	a, err := c.do(ctx, "delete", request{Key: key})
	if !a.OK {
		a.Version = 0 // nothing was deleted, so the version belongs to an earlier change
	}
	return history.Reply{Version: a.Version}, err
}
