package redis

import (
	"context"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// This file has the sets of a cache that change the time to live of an existing key, as the renewal of a lock does.
// Replicas and the append-only file then get other commands than for a SET with an expiry.

func renewOption() options.Option {
	return options.Option{
		Name: "renew-keys", Kind: options.Bool, Default: "false", Only: []string{"cache"}, Since: "6.0",
		Doc:   "whether every second set keeps an existing key, and changes its time to live with PEXPIRE or PERSIST",
		Fixed: "the workload api sends these commands",
	}
}

// renewScript sets a value and its time to live in milliseconds. A script is atomic.
const renewScript = `if not redis.call('SET', KEYS[1], ARGV[1], 'XX', 'KEEPTTL') then
  redis.call('SET', KEYS[1], ARGV[1])
end
if ARGV[2] == '0' then return redis.call('PERSIST', KEYS[1]) end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// renewsNext reports whether the next set of a cache is a renewal.
func (c *Client) renewsNext() bool { return c.renews && c.sets.Add(1)%2 == 0 }

func (c *Client) renew(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	text, err := c.style.Encode(value)
	if err != nil {
		return history.Reply{}, err
	}
	milliseconds := (ttl + time.Millisecond - 1).Milliseconds()
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		r.Form = inScript
		return scriptError(rdb.Do(ctx, "EVAL", renewScript, 1, key, text, milliseconds).Err())
	})
}
