// Vouchers on Redis, with a bug. Replace the operations by those of your application; faultline.go documents them.
package main

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

func main() {
	var db *redis.Client
	redeem := func(ctx context.Context, r faultline.Request) (any, error) {
		// Two clients can both see the voucher. The fix is to call only SRem, and to return whether it has removed it.
		valid, err := db.SIsMember(ctx, "vouchers", r.Key).Result()
		if err != nil || !valid {
			return false, err
		}
		return true, db.SRem(ctx, "vouchers", r.Key).Err()
	}
	valid := func(ctx context.Context, r faultline.Request) (any, error) {
		return db.SIsMember(ctx, "vouchers", r.Key).Result()
	}
	faultline.Operations{
		Connect: func(c faultline.Cluster) error {
			db = redis.NewClient(&redis.Options{Addr: c.Stores["redis"].Address, MaxRetries: -1})
			return nil
		},
		Setup: func(ctx context.Context, r faultline.Request) (any, error) {
			return nil, db.SAdd(ctx, "vouchers", r.Key).Err()
		},
		Operations: map[string]faultline.Operation{"redeem": redeem},
		Observers:  map[string]faultline.Operation{"valid": valid},
	}.Serve()
}
