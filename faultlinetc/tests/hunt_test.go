//go:build !short

package tests_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	driver "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/faultlinetc"
)

// errorLog is a test whose errors are only noted.
type errorLog struct {
	testing.TB

	text string
}

func (l *errorLog) Errorf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func redisStore(t *testing.T, more ...tc.ContainerCustomizer) faultlinetc.Store {
	t.Helper()
	ready := tc.WithWaitStrategy(wait.ForLog("Ready to accept connections"))
	server := startRedis(t, append(more, tc.WithExposedPorts("6379/tcp"), ready)...)
	return faultlinetc.Store{Container: server, System: redis.System()}
}

func connect(_ context.Context, servers faultlinetc.Servers) (*driver.Client, error) {
	options := &driver.Options{Addr: servers["redis"].Address, MaxRetries: -1, ReadTimeout: time.Second}
	return driver.NewClient(options), nil
}

func TestIntegrationHuntOperations(t *testing.T) {
	store := redisStore(t)
	address, err := store.Container.PortEndpoint(t.Context(), "6379/tcp", "")
	must(t, err)
	await(t, address, "SET earlier 1", "+OK")
	type operations = map[string]faultlinetc.Operation[*driver.Client]
	vouchers := faultlinetc.Operations[*driver.Client]{
		Connect: connect,
		Setup: func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
			return nil, db.Set(ctx, c.Key, "valid", 0).Err()
		},
		Operations: operations{"redeem": func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
			removed, err := db.Del(ctx, c.Key).Result()
			return removed == 1, err
		}},
		Observers: operations{"left": func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
			return db.Exists(ctx, c.Key).Result()
		}},
	}
	if result := faultlinetc.Hunt(t, vouchers, store); result.Verdict != checker.Valid {
		t.Fatal(result.Headline())
	}

	vouchers.Operations["redeem"] = func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
		left, err := db.Exists(ctx, c.Key).Result()
		if err != nil || left == 0 {
			return false, err
		}
		return true, db.Del(ctx, c.Key).Err()
	}
	log := &errorLog{TB: t}
	faultlinetc.Hunt(log, vouchers, store)
	for _, want := range []string{
		"redeem: race condition", "3 of 3", "DEL k  [the request is held]", "A, then B", "this request: DEL k",
		`Limits: faultline.Hunting{Only: "redeem,redeem"}`, "  return true, db.Del(ctx, c.Key).Err()",
		"repeat: FAULTLINE_SEED=0 go test -count=1 -run '^TestIntegrationHuntOperations$' github.com/faultline-dev/faultline/faultlinetc/tests\n",
	} {
		if !strings.Contains(log.text, want) {
			t.Errorf("the failure lacks %q:%s", want, log.text)
		}
	}
	await(t, address, "DBSIZE", ":1") // only the test's own key is left
}

func TestIntegrationHuntLock(t *testing.T) {
	log := &errorLog{TB: t}
	faultlinetc.Hunt(log, faultlinetc.Lock[*driver.Client]{
		Connect: connect,
		Acquire: func(ctx context.Context, db *driver.Client, h faultlinetc.Hold) (bool, error) {
			return db.SetNX(ctx, h.Key, h.Owner, h.TTL).Result()
		},
		Release: func(ctx context.Context, db *driver.Client, h faultlinetc.Hold) error {
			if db.Get(ctx, h.Key).Val() != h.Owner {
				return nil
			}
			return db.Del(ctx, h.Key).Err()
		},
		Limits: faultline.Hunting{Findings: 1, Replays: 1},
	}, redisStore(t))
	if !strings.Contains(log.text, "two holders") || !strings.Contains(log.text, `A's request "DEL k"`) ||
		!strings.Contains(log.text, "  return db.Del(ctx, h.Key).Err()") {
		t.Errorf("the failure is:%s", log.text)
	}
}

// Both versions survive lost requests, since the driver repeats them. Only one removes its mark after a cancellation.
func TestIntegrationACallerGivesUp(t *testing.T) {
	store := redisStore(t)
	type operations = map[string]faultlinetc.Operation[*driver.Client]
	for want, forCleanup := range map[string]func(context.Context) context.Context{
		"a caller gives up safe": context.WithoutCancel,
		"a caller gives up bug":  func(ctx context.Context) context.Context { return ctx },
	} {
		log := &errorLog{TB: t}
		faultlinetc.Hunt(log, faultlinetc.Operations[*driver.Client]{
			Connect: func(_ context.Context, servers faultlinetc.Servers) (*driver.Client, error) {
				return driver.NewClient(&driver.Options{Addr: servers["redis"].Address}), nil
			},
			Operations: operations{"work": func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
				defer db.Del(forCleanup(ctx), c.Key+"busy")
				return nil, db.MSet(ctx, c.Key+"busy", 1, c.Key, c.Value).Err()
			}},
			Observers: operations{"state": func(ctx context.Context, db *driver.Client, c faultlinetc.Call) (any, error) {
				return db.MGet(ctx, c.Key+"busy", c.Key).Result()
			}},
			Limits: faultline.Hunting{Only: "work", Replays: -1},
		}, store)
		got := strings.Join(strings.Fields(log.text), " ") // both fail, since a client that dies leaves its mark
		if !strings.Contains(got, want) || !strings.Contains(got, "a request or reply is lost safe") {
			t.Errorf("the failure lacks %q:%s", want, log.text)
		}
	}
}
