package postgres

import (
	"context"

	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/history"
)

// AddElement adds an element to a set.
func (c *Client) AddElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Exec(ctx, "INSERT INTO elements VALUES ($1, $2) ON CONFLICT DO NOTHING", key, e)
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Exec(ctx, "DELETE FROM elements WHERE k = $1 AND e = $2", key, e)
}

// HasElement returns whether an element is in a set.
func (c *Client) HasElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Query(ctx, "SELECT EXISTS (SELECT FROM elements WHERE k = $1 AND e = $2)", key, e)
}

// Elements returns all elements of a set.
func (c *Client) Elements(ctx context.Context, key string) (history.Reply, error) {
	return c.Query(ctx, "SELECT coalesce(array_agg(e), '{}') FROM elements WHERE k = $1", key)
}

// Increment adds n to a counter.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	return relational.Put(ctx, &c.Client, c.counter, key, n)
}

// Count reads a counter.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// queue executes a statement on a queue. It locks the queue until the commit, so that the elements
// are numbered in the order of the commits.
func (c *Client) queue(ctx context.Context, statement, key string, args ...any) (history.Reply, error) {
	return c.Do(ctx, true, func(ctx context.Context, tx relational.Tx) (any, error) {
		if _, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock(hashtextextended($1, 0))", key); err != nil {
			return nil, err
		}
		return tx.Get(ctx, statement, append([]any{key}, args...)...)
	})
}

// Enqueue adds an element at the end of a queue.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.queue(ctx, "INSERT INTO queues (k, e) VALUES ($1, $2) RETURNING e", key, e)
}

// Dequeue removes and returns the first element of a queue.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	return c.queue(ctx, "DELETE FROM queues WHERE k = $1 AND n = (SELECT min(n) FROM queues WHERE k = $1) RETURNING e", key)
}
