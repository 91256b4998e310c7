package relational

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Errors of operations on locks.
var (
	ErrHeld    = errors.New("another client holds the lock")
	ErrNotHeld = errors.New("the client no longer holds the lock")
)

// LockPromise implements lock.Locker: a client that has lost the lock can no longer write the data
// that the lock guards.
func (*Client) LockPromise(options.Values) (promise string, clocks time.Duration) {
	return "fenced-data", 0
}

// Load implements lock.Locker. Each lock guards the register of the same name. Load reads it from
// the primary, since a standby may be stale.
func (c *Client) Load(ctx context.Context, key string) (history.Reply, error) {
	return c.Do(ctx, true, func(ctx context.Context, tx Tx) (any, error) { return tx.Get(ctx, c.SQL.Read, key) })
}
