package bundled

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// The lock recipes. A lock ends when its lease expires. With recipe=fenced, clients also send the
// lock's fencing token when they write the guarded data. This data is stored under the same key as
// the lock.
const (
	recipeLease  = "lease"
	recipeFenced = "fenced"
)

// RecipeOption returns the option that selects the lock recipe.
func RecipeOption() options.Option {
	return clients.Recipe("lease relies on the lease alone, fenced also sends the lock's fencing token with every write",
		recipeFenced, recipeLease)
}

// clockBound is the tolerated difference between the nodes' clocks. The node that handles a command
// measures leases and TTLs with its own clock.
const clockBound = 50 * time.Millisecond

// LockPromise implements lock.Locker.
func (*Client) LockPromise(o options.Values) (promise string, clocks time.Duration) {
	if o.String("recipe") == recipeLease {
		return "exclusion-within-lease", clockBound
	}
	return "fenced-data", clockBound
}

// Fencing implements lock.Fencer. Every grant has a token.
func (c *Client) Fencing(options.Values) (any, error) { return c, nil }

// Acquire tries to take the key's lock for ttl.
func (c *Client) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	a, err := c.do(ctx, "acquire", request{Key: key, Owner: owner, Lease: ttl})
	if err != nil {
		return history.Reply{}, err
	}
	if !a.OK {
		return history.Reply{}, history.Definite(fmt.Errorf("the lock %s is held by %s", key, a.Owner))
	}
	return history.Reply{Value: map[string]any{"owner": owner, "token": a.Token, "lease_ns": int64(a.Lease)}}, nil
}

// Release releases the key's lock.
func (c *Client) Release(ctx context.Context, key, owner string, _ int64) (history.Reply, error) {
	a, err := c.do(ctx, "release", request{Key: key, Owner: owner})
	if err == nil && !a.OK {
		err = history.Definite(fmt.Errorf("the lock %s is not held by %s, but by %q", key, owner, a.Owner))
		return history.Reply{Observed: &history.Seen{Value: a.Owner}}, err
	}
	return history.Reply{}, err
}

// Load reads the data that the key's lock guards.
func (c *Client) Load(ctx context.Context, key string) (history.Reply, error) {
	a, err := c.do(ctx, "read", request{Key: key, Reads: "linearizable"})
	return history.Reply{Value: a.Value.any, Version: a.Version}, err
}

// Store writes the data that the key's lock guards.
func (c *Client) Store(ctx context.Context, key string, v any, _ string, token int64) (history.Reply, error) {
	q := request{Key: key, Value: v}
	if c.fenced {
		q.Token = token
	}
	a, err := c.do(ctx, "update", q)
	if err == nil && !a.OK {
		err = history.Definite(fmt.Errorf("fencing token %d is older than %d", token, a.Token))
		return history.Reply{Observed: &history.Seen{Value: a.Token}}, err
	}
	return history.Reply{Version: a.Version}, err
}
