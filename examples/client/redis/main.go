// A lock on Redis. Replace Acquire and Release by your own code; faultline.go documents them.
package main

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

func main() {
	var db redis.UniversalClient
	faultline.Lock{
		Connect: func(c faultline.Cluster) error {
			o := redis.UniversalOptions{Addrs: c.Addresses[:1], IsClusterMode: c.Options["mode"] == "cluster"}
			if c.Master != "" {
				o.Addrs, o.MasterName = c.Sentinels, c.Master
			}
			db = redis.NewUniversalClient(&o)
			return nil
		},
		Acquire: func(ctx context.Context, r faultline.Request) (bool, error) {
			return db.SetNX(ctx, r.Key, r.Owner, r.TTL).Result()
		},
		Release: func(ctx context.Context, r faultline.Request) error {
			const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"
			return db.Eval(ctx, script, []string{r.Key}, r.Owner).Err()
		},
	}.Serve()
}
