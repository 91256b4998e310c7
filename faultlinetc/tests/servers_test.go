//go:build !short

package tests_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	driver "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// A majority is a client of a lock on independent servers. It asks one after the other.
type majority []*driver.Client

var majorityLock = faultlinetc.Lock[majority]{
	Promise: "exclusion-within-lease",
	Connect: func(_ context.Context, servers faultlinetc.Servers) (all majority, _ error) {
		for _, name := range []string{"redis", "redis2", "redis3"} {
			options := &driver.Options{Addr: servers[name].Address, MaxRetries: -1, ReadTimeout: 200 * time.Millisecond}
			all = append(all, driver.NewClient(options))
		}
		return all, nil
	},
	Acquire: func(ctx context.Context, servers majority, h faultlinetc.Hold) (bool, error) {
		grants := 0
		for _, db := range servers {
			if db.SetNX(ctx, h.Key, h.Owner, h.TTL).Val() {
				grants++
			}
		}
		if 2*grants > len(servers) {
			return true, nil
		}
		_ = releaseMajority(ctx, servers, h) // what remains ends with its lease
		return false, nil
	},
	Release: releaseMajority,
}

const releaseScript = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end return 0"

func releaseMajority(ctx context.Context, servers majority, h faultlinetc.Hold) (err error) {
	for _, db := range servers {
		err = errors.Join(err, db.Eval(ctx, releaseScript, []string{h.Key}, h.Owner).Err())
	}
	return err
}

func TestIntegrationHuntRestartsServersThatKeepNoData(t *testing.T) {
	t.Parallel()
	var stores []faultlinetc.Store
	for range 3 {
		stores = append(stores, redisStore(t, tc.WithCmdArgs("--appendonly", "no")))
	}
	lock := majorityLock
	lock.Limits.Stage = "requests"
	log := &errorLog{TB: t}
	faultlinetc.Hunt(log, lock, stores...)
	for _, want := range []string{
		`the servers restart and lose data +design limitation +two holders`, `requests are lost or delayed +safe`,
		`set Limits.Known to "/.*known.yaml"`,
	} {
		if !regexp.MustCompile(want).MatchString(log.text) {
			t.Errorf("the failure lacks %q:%s", want, log.text)
		}
	}
}

func TestIntegrationRunDoesNotPassARestartThatOutlastsAllHolds(t *testing.T) {
	t.Parallel()
	var stores []faultlinetc.Store
	for range 3 {
		stores = append(stores, redisStore(t, tc.WithCmdArgs("--appendonly", "no")))
	}
	log := &errorLog{TB: t}
	run := faultlinetc.Run(log, majorityLock, faultline.Test{
		Plan:    `{time: 5s, steps: [{fault: "restart:all", at: 1s, for: 1s}]}`,
		Options: map[string]string{"ttl": "100ms", "hold": "20ms"},
	}, stores...)
	if run.Verdict != checker.Unknown || !strings.Contains(strings.ToLower(log.text), "no lock was held across kill") {
		t.Errorf("got %v: %s", run, log.text)
	}
}

// redisCache is a correct cache.
var redisCache = faultlinetc.Cache[*driver.Client]{
	Connect: connect,
	Get: func(ctx context.Context, db *driver.Client, key string) (string, error) {
		value, err := db.Get(ctx, key).Result()
		if errors.Is(err, driver.Nil) {
			return "", nil
		}
		return value, err
	},
	Set: func(ctx context.Context, db *driver.Client, key, value string, ttl time.Duration) error {
		return db.Set(ctx, key, value, ttl).Err()
	},
	Delete: func(ctx context.Context, db *driver.Client, key string) error { return db.Del(ctx, key).Err() },
}

func TestIntegrationRunChecksACache(t *testing.T) {
	t.Parallel()
	store, test := redisStore(t), faultline.Test{Nemesis: "none", Time: 5 * time.Second}
	faultlinetc.Run(t, redisCache, test, store)
	keeping := redisCache
	keeping.Delete = func(context.Context, *driver.Client, string) error { return nil }
	if run := faultlinetc.Run(&errorLog{TB: t}, keeping, test, store); run.Verdict != checker.Invalid {
		t.Errorf("a cache that never deletes gets %v", run)
	}
}

func TestIntegrationRunCutsThePowerUnderALock(t *testing.T) {
	t.Parallel()
	var stores []faultlinetc.Store
	for range 3 {
		stores = append(stores, redisStore(t, faultlinetc.WithDisk("/data")))
	}
	log := &errorLog{TB: t}
	faultlinetc.Run(log, majorityLock, faultline.Test{
		Plan:    `{scenario: free, steps: [{fault: "disk:lose-unsynced", when: {holder: true}, for: 10ms}]}`,
		Options: map[string]string{"ttl": "1m"}, // on a busy machine, three containers can need 30 s to stop and start
	}, stores...)
	if !strings.Contains(log.text, "two clients hold the lock") {
		t.Errorf("the failure is: %s", log.text)
	}
}

// passLog is a test that notes what it logs.
type passLog struct{ errorLog }

func (l *passLog) Logf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func TestIntegrationAPassedHuntSaysWhatItCouldNotTest(t *testing.T) {
	t.Parallel()
	removed := tc.WithHostConfigModifier(func(h *container.HostConfig) { h.AutoRemove = true })
	store := redisStore(t, removed)
	log := &passLog{errorLog{TB: t}}
	result := faultlinetc.Hunt(log, redisCache, store)
	words := strings.Join(strings.Fields(log.text), " ")
	if result.Verdict != checker.Valid || !strings.Contains(words, "restart with their data not tested") ||
		!strings.Contains(words, "start it without AutoRemove") {
		t.Errorf("the hunt has logged:%s", log.text)
	}
}

// The kill outlasts each lease of the first run, which therefore cannot show that the server forgets its locks.
func TestIntegrationCheckHoldsABuiltInLockAcrossARestart(t *testing.T) {
	t.Parallel()
	for appendOnly, want := range map[string]checker.Verdict{"yes": checker.Valid, "no": checker.Invalid} {
		log := &errorLog{TB: t}
		c := faultlinetc.Adopt(t, startRedis(t, tc.WithCmdArgs("--appendonly", appendOnly, "--appendfsync", "always")))
		run := c.Check(log, redis.System(), lock.Workload(), faultline.Test{
			Plan:    `{time: 6s, steps: [{fault: kill, at: 1s, for: 3s}]}`,
			Options: map[string]string{"mode": "single", "data": "outside"},
		})
		if run.Verdict != want {
			t.Errorf("appendonly %s: got %v, want %v: %s", appendOnly, run, want, log.text)
		}
	}
}
