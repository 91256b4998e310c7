package redis

import (
	"context"
	"errors"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Fencing implements lock.Fencer.
func (c *Client) Fencing(o options.Values) (any, error) {
	if o.String("recipe") == redlock {
		return nil, errors.New("recipe=redlock has no fencing token, since its servers share no counter; use recipe=setnx")
	}
	return fencingLock{c}, nil
}

// A fencingLock is a lock whose token is a counter on the same server. A fail-over or a crash can set the counter back.
type fencingLock struct{ *Client }

// lockAndCount is a Lua script that takes a lock and returns the next token, or 0 if the lock is held.
const lockAndCount = `if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('INCR', KEYS[2]) end
return 0`

func tokenKey(key string) string { return "{" + key + "}:token" }

func (l fencingLock) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	var token int64
	r, err := l.perform(ctx, l.write, lockKey(key), func(ctx context.Context, rdb *driver.Client, _ *history.Reply) (err error) {
		token, err = rdb.Eval(ctx, lockAndCount, []string{lockKey(key), tokenKey(key)}, owner, milliseconds(ttl)).Int64()
		if err != nil || token == 0 {
			return err
		}
		return l.acknowledged(ctx, rdb)
	})
	if err != nil {
		return r, err
	}
	if token == 0 {
		return r, history.Definite(errHeld)
	}
	r.Value = map[string]any{"owner": owner, "token": token, "lease_ns": int64(ttl)}
	return r, nil
}
