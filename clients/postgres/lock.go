package postgres

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
)

// A lock is an advisory lock of PostgreSQL. The server releases it when the session ends. The lock
// guards the data in a register. Only the session that took the lock writes this data, so a client
// that has lost the lock can no longer write.

// Acquire tries to take the lock. It ignores the time to live: the lock is held until the session
// ends or releases it.
func (c *Client) Acquire(ctx context.Context, key, owner string, _ time.Duration) (history.Reply, error) {
	taken, err := c.lock(ctx, "SELECT pg_try_advisory_lock(hashtextextended($1, 0))", key)
	if err == nil && !taken {
		err = history.Definite(relational.ErrHeld)
	}
	return history.Reply{Value: map[string]any{"owner": owner}}, err
}

// Release releases the lock if the session still holds it.
func (c *Client) Release(ctx context.Context, key, _ string, _ int64) (r history.Reply, err error) {
	held, err := c.lock(ctx, "SELECT pg_advisory_unlock(hashtextextended($1, 0))", key)
	if err == nil && !held {
		r.Observed, err = &history.Seen{}, history.Definite(relational.ErrNotHeld)
	}
	return r, err
}

// lock executes a statement that takes or releases a lock. done is true if the lock was taken or
// released.
func (c *Client) lock(ctx context.Context, statement, key string) (done bool, err error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	err = c.writes.alone(ctx, func() error {
		if err := c.writes.endChain(ctx); err != nil {
			return history.Definite(err)
		}
		before := c.writes.Wire.Writes()
		err := c.writes.db.QueryRow(ctx, statement, key).Scan(&done)
		if c.writes.Wire.Writes() == before {
			err = history.Definite(err)
		}
		return err
	})
	return done, err
}

// Store writes the data that the lock guards.
func (c *Client) Store(ctx context.Context, key string, value any, _ string, _ int64) (history.Reply, error) {
	return c.Write(ctx, key, value)
}

// Lost implements lock.Watcher: it reports whether the session has ended, which releases the lock.
func (c *Client) Lost(string, string, int64) (ago time.Duration, lost bool) {
	return c.writes.Wire.LostFor()
}
