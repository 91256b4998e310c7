package redis

import (
	"context"
	"errors"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// CachePromise implements cache.Cache: keys expire neither early nor late, by the server's
// real-time clock.
func (*Client) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return true, true, clockBound, clockBound
}

// clockBound is the tolerated difference between the servers' real-time clocks. It matters when a
// replica becomes primary, since replicas store the expiry as an absolute time.
const clockBound = 50 * time.Millisecond

// Set sets a key that expires after ttl; 0 means never.
func (c *Client) Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		text, err := clients.Encode(value)
		if err != nil {
			return err
		}
		return rdb.Set(ctx, key, text, max(ttl, 0)).Err()
	})
}

// Get reads a key from the primary or from a replica, depending on the option "reads".
func (c *Client) Get(ctx context.Context, key string) (history.Reply, error) { return c.Read(ctx, key) }

// Delete removes a key.
func (c *Client) Delete(ctx context.Context, key string) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error { return rdb.Del(ctx, key).Err() })
}

// change performs one write and waits until enough replicas have it (option "wait").
func (c *Client) change(ctx context.Context, key string, f command) (history.Reply, error) {
	return c.perform(ctx, c.write, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		if err := f(ctx, rdb, r); err != nil {
			return err
		}
		return c.acknowledged(ctx, rdb)
	})
}

// AddElement adds an element to a set.
func (c *Client) AddElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		return rdb.SAdd(ctx, key, e).Err()
	})
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		return rdb.SRem(ctx, key, e).Err()
	})
}

// HasElement returns whether an element is in a set.
func (c *Client) HasElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.perform(ctx, c.read, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		has, err := rdb.SIsMember(ctx, key, e).Result()
		r.Value = has
		return err
	})
}

// Elements returns all elements of a set.
func (c *Client) Elements(ctx context.Context, key string) (history.Reply, error) {
	return c.perform(ctx, c.read, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		texts, err := rdb.SMembers(ctx, key).Result()
		if err != nil {
			return err
		}
		list := make([]any, len(texts))
		for i, t := range texts {
			list[i] = clients.Decode(t)
		}
		r.Value = list
		return nil
	})
}

// Increment adds n to a counter.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		return rdb.IncrBy(ctx, key, n).Err()
	})
}

// Count reads a counter.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// Enqueue adds an element at the end of a list.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		return rdb.RPush(ctx, key, e).Err()
	})
}

// Dequeue removes and returns the first element of a list.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		text, err := rdb.LPop(ctx, key).Result()
		if errors.Is(err, driver.Nil) {
			return nil
		}
		if err == nil {
			r.Value = clients.Decode(text)
		}
		return err
	})
}
