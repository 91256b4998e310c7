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

// The lock recipes. A lock is a key that expires and contains the owner's name. The recipe setnx
// creates this key on the primary; redlock creates it on a majority of independent masters. The
// data that the lock guards is another key. Redlock stores this data on the first master.
const (
	setnx   = "setnx"
	redlock = "redlock"
)

func recipeOption() options.Option {
	return clients.Recipe("setnx locks a key on the primary (SET NX PX); redlock locks it on a majority of independent masters (needs mode=independent)",
		setnx, redlock)
}

// LocksExpire implements lock.Expirer.
func (*Client) LocksExpire() {}

// LockPromise implements lock.Locker. Users of both recipes expect that two clients never hold the
// lock at the same time. Only a fencingLock has fencing tokens.
func (*Client) LockPromise(options.Values) (promise string, clocks time.Duration) {
	return "exclusion", 0
}

// removeOwn is a Lua script that deletes a key if it has the given value, and returns the number of
// deleted keys.
const removeOwn = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

var (
	errHeld = errors.New("another client holds the lock")
	errGone = errors.New("the lock is no longer held")
)

// lockKey and dataKey return the keys of a lock and its data. Because of the braces, a Redis
// cluster stores both keys in the same slot.
func lockKey(key string) string { return "{" + key + "}:lock" }
func dataKey(key string) string { return "{" + key + "}:data" }

// Acquire tries to take the lock for ttl.
func (c *Client) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	if c.masters != nil {
		return c.masters.acquire(ctx, key, owner, ttl)
	}
	taken := false
	r, err := c.perform(ctx, c.write, lockKey(key), func(ctx context.Context, rdb *driver.Client, r *history.Reply) (err error) {
		if taken, err = c.createLock(ctx, rdb, r, lockKey(key), owner, ttl); err != nil || !taken {
			return err
		}
		return c.acknowledged(ctx, rdb)
	})
	if err == nil && !taken {
		err = history.Definite(errHeld)
	}
	r.Value = map[string]any{"owner": owner, "lease_ns": int64(ttl)}
	return r, err
}

// createLock creates the key of a lock unless it exists. Only the option check-replies gives this command other forms.
func (c *Client) createLock(ctx context.Context, rdb *driver.Client, r *history.Reply, key, owner string, ttl time.Duration) (bool, error) {
	if !c.checksReplies || ttl <= 0 {
		return rdb.SetNX(ctx, key, owner, ttl).Result()
	}
	created, err := c.send(ctx, rdb, r, "SET", key, owner, "NX", "PX", milliseconds(ttl))
	return created != nil, err
}

// Release releases the lock if the owner still holds it.
func (c *Client) Release(ctx context.Context, key, owner string, _ int64) (history.Reply, error) {
	if c.masters != nil {
		return c.masters.release(ctx, key, owner)
	}
	var n int64
	r, err := c.perform(ctx, c.write, lockKey(key), func(ctx context.Context, rdb *driver.Client, _ *history.Reply) (err error) {
		n, err = rdb.Eval(ctx, removeOwn, []string{lockKey(key)}, owner).Int64()
		return err
	})
	if err == nil && n == 0 {
		r.Observed, err = &history.Seen{}, history.Definite(errGone)
	}
	return r, err
}

// Load reads the data that the lock guards.
func (c *Client) Load(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, c.write, dataKey(key))
}

// Store writes the data that the lock guards.
func (c *Client) Store(ctx context.Context, key string, value any, _ string, _ int64) (history.Reply, error) {
	return c.Write(ctx, dataKey(key), value)
}
