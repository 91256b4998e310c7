package redis

import (
	"context"
	"errors"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// clean removes all keys that contain the run's namespace. It skips replicas, which receive the
// deletions from their primaries.
func clean(ctx context.Context, t clients.Target, space string) error {
	for _, n := range cluster.Serving(t.Cluster) {
		if _, err := replicasOf(ctx, t.Cluster, n); errors.Is(err, errReplica) {
			continue
		}
		c, err := dial(ctx, t, n, redisPort)
		if err != nil {
			return err
		}
		err = c.clean(ctx, space)
		c.close()
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) clean(ctx context.Context, space string) error {
	const atOnce = 1000
	for next := uint64(0); ; {
		keys, cursor, err := c.rdb.Scan(ctx, next, "*"+space+"*", atOnce).Result()
		if err != nil {
			return err
		}
		for _, k := range keys { // one by one, since the keys may be in different slots of a cluster
			if !strings.Contains(k, space) {
				continue
			}
			if err := c.rdb.Unlink(ctx, k).Err(); err != nil {
				return err
			}
		}
		if next = cursor; next == 0 {
			return nil
		}
	}
}
