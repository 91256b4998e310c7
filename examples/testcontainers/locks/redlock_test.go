package locks_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"testing"

	"github.com/go-redsync/redsync/v4"
	pools "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	driver "github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/faultlinetc"
)

// A redlock is one client, with the lock that it last tried to acquire.
type redlock struct {
	servers *redsync.Redsync
	mutex   *redsync.Mutex
}

var redsyncLock = faultlinetc.Lock[*redlock]{
	Promise: "exclusion-within-lease", // Redlock cannot stop a holder that is paused for longer
	Connect: func(_ context.Context, servers faultlinetc.Servers) (*redlock, error) {
		var all []pools.Pool
		for _, s := range servers {
			all = append(all, goredis.NewPool(driver.NewClient(&driver.Options{Addr: s.Address})))
		}
		return &redlock{servers: redsync.New(all...)}, nil
	},
	Acquire: func(ctx context.Context, l *redlock, h faultlinetc.Hold) (bool, error) {
		l.mutex = l.servers.NewMutex(h.Key, redsync.WithExpiry(h.TTL))
		err := l.mutex.TryLockContext(ctx)
		if _, taken := errors.AsType[*redsync.ErrTaken](err); taken || errors.Is(err, redsync.ErrFailed) {
			return false, nil
		}
		return err == nil, err
	},
	Release: func(ctx context.Context, l *redlock, _ faultlinetc.Hold) error {
		_, err := l.mutex.UnlockContext(ctx)
		return err
	},
}

// With APPENDONLY=no, which is the default of Redis, a restart loses the lock, and the test fails with two holders.
func TestRedlock(t *testing.T) {
	var stores []faultlinetc.Store
	for range 3 {
		server, err := tc.Run(t.Context(), cmp.Or(os.Getenv("REDIS_IMAGE"), "redis:8"),
			tc.WithEntrypoint("redis-server", "--protected-mode", "no", "--dir", "/data",
				"--appendonly", cmp.Or(os.Getenv("APPENDONLY"), "yes"), "--appendfsync", "always"),
			tc.WithWaitStrategy(wait.ForLog("Ready to accept connections")),
			faultlinetc.WithDisk("/data"))
		tc.CleanupContainer(t, server, tc.StopTimeout(0))
		require.NoError(t, err)
		stores = append(stores, faultlinetc.Store{Container: server, System: redis.System()})
	}
	faultlinetc.Hunt(t, redsyncLock, stores...)
}
