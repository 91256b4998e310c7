package main

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// A redisLock is a key with an owner and an expiry.
type redisLock struct {
	faultline.Cluster

	db           *redis.Client
	stopRenewing func()
}

func onRedis() faultline.Lock {
	l := &redisLock{}
	return faultline.Lock{Connect: l.connect, Acquire: l.acquire, Release: l.release}
}

func (l *redisLock) connect(c faultline.Cluster) error {
	l.Cluster = c
	l.db = redis.NewClient(&redis.Options{Addr: c.Address, MaxRetries: -1, ContextTimeoutEnabled: true})
	return nil
}

func (l *redisLock) acquire(ctx context.Context, r faultline.Request) (bool, error) {
	sent, taken := time.Now(), false
	err := request("set", func() error {
		set, err := l.db.SetNX(ctx, r.Key, r.Owner, l.TTL).Result()
		taken = err == nil && !set
		return err
	})
	if err != nil || check("taken", taken) {
		return false, err
	}
	extend := func(ctx context.Context) (bool, error) {
		script := checkInScript("owner-renews", "redis.call('pexpire', KEYS[1], ARGV[2])")
		extended, err := l.db.Eval(ctx, script, []string{r.Key}, r.Owner, l.TTL.Milliseconds()).Bool()
		return err == nil && !extended, err
	}
	l.stopRenewing = renewal{l.TTL, extend, l.Lost}.start(sent)
	return true, nil
}

func (l *redisLock) release(ctx context.Context, r faultline.Request) error {
	l.stopRenewing()
	script := checkInScript("owner-deletes", "redis.call('del', KEYS[1])")
	return request("delete", func() error { return l.db.Eval(ctx, script, []string{r.Key}, r.Owner).Err() })
}

// checkInScript returns a script that performs an action only for the owner of the lock.
func checkInScript(name, action string) string {
	isOwner := "redis.call('get', KEYS[1]) == ARGV[1]"
	if mutated("always", name) {
		isOwner = "true"
	} else if mutated("never", name) {
		isOwner = "false"
	}
	return "if " + isOwner + " then return " + action + " end return 0"
}
