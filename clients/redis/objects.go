package redis

import (
	"context"
	"fmt"
	"math"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/internal/forms"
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
	if c.renews {
		text, err := c.style.Encode(value)
		if err != nil {
			return history.Reply{}, err
		}
		if steps := stepsOfSet(key, text, ttl, c.style.Pick); steps != nil {
			return c.setInSteps(ctx, key, steps)
		}
	}
	var expiry []any
	switch {
	case ttl <= 0:
	case ttl%time.Second == 0:
		expiry = []any{"EX", int64(ttl / time.Second)}
	default:
		expiry = []any{"PX", max(1, ttl.Milliseconds())}
	}
	return c.store(ctx, "SET", key, value, math.MaxInt, expiry...)
}

// change performs one write and waits until enough replicas have it (option "wait").
func (c *Client) change(ctx context.Context, key string, f command) (history.Reply, error) {
	return c.perform(ctx, c.writer(), key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		if err := f(ctx, rdb, r); err != nil {
			return err
		}
		return c.acknowledged(ctx, rdb)
	})
}

// update performs a command that writes, and ignores its result.
func (c *Client) update(ctx context.Context, name, key string, args ...any) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		_, err := c.send(ctx, rdb, r, name, key, args...)
		return err
	})
}

// store is like update for a command whose first argument is a value, padded to at most limit bytes.
func (c *Client) store(ctx context.Context, name, key string, value any, limit int, args ...any) (history.Reply, error) {
	text, err := c.style.EncodeUpTo(value, limit)
	if err != nil {
		return history.Reply{}, err
	}
	return c.update(ctx, name, key, append([]any{text}, args...)...)
}

// query performs a command that reads values, over the given connection.
func (c *Client) query(ctx context.Context, own *conn, name, key string, args ...any) (history.Reply, error) {
	return c.perform(ctx, own, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		result, err := c.send(ctx, rdb, r, name, key, args...)
		if err == nil {
			r.Value, err = decoded(name, result)
		}
		return err
	})
}

// decoded converts the result of a command that reads values. Only LRANGE and SMEMBERS return lists.
func decoded(name string, result any) (any, error) {
	wantsList := name == "LRANGE" || name == "SMEMBERS"
	_, isText := result.(string)
	list, isList := result.([]any)
	switch {
	case wantsList && isList && len(list) == 0:
		return list, nil
	case wantsList && isList, !wantsList && (isText || result == nil):
		return valueOf(result), nil
	}
	return nil, fmt.Errorf("%s returned an unexpected %T", name, result)
}

// AddElement adds an element to a set.
func (c *Client) AddElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.store(ctx, "SADD", key, e, forms.InCollection)
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.store(ctx, "SREM", key, e, forms.InCollection)
}

// HasElement returns whether an element is in a set.
func (c *Client) HasElement(ctx context.Context, key string, e any) (history.Reply, error) {
	text, err := c.style.EncodeUpTo(e, forms.InCollection)
	if err != nil {
		return history.Reply{}, err
	}
	return c.perform(ctx, c.read, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		result, err := c.send(ctx, rdb, r, "SISMEMBER", key, text)
		if _, isInt := result.(int64); err == nil && !isInt {
			err = fmt.Errorf("SISMEMBER returned an unexpected %T", result)
		}
		r.Value = result == int64(1)
		return err
	})
}

// Elements returns all elements of a set.
func (c *Client) Elements(ctx context.Context, key string) (history.Reply, error) {
	return c.fetch(ctx, func(server *conn) (history.Reply, error) { return c.query(ctx, server, "SMEMBERS", key) })
}

// Increment adds n to a counter.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	return c.update(ctx, "INCRBY", key, n)
}

// Count reads a counter.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// Enqueue adds an element at the end of a list.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.store(ctx, "RPUSH", key, e, math.MaxInt)
}

// Dequeue removes and returns the first element of a list.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		result, err := c.send(ctx, rdb, r, "LPOP", key)
		if err == nil {
			r.Value, err = decoded("LPOP", result)
		}
		return err
	})
}
