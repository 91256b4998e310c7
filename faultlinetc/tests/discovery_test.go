//go:build !short

package tests_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	driver "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/faultlinetc"
)

// loseRequest runs a lock whose client learns the address of its server. The run has a verdict only if the relay has
// seen the request that takes the lock.
func loseRequest(t *testing.T, connect func(faultlinetc.Servers) driver.UniversalClient, stores ...faultlinetc.Store) {
	t.Helper()
	type client = driver.UniversalClient
	faultlinetc.Run(t, faultlinetc.Lock[client]{
		Promise: "exclusion-within-lease",
		Connect: func(_ context.Context, s faultlinetc.Servers) (client, error) { return connect(s), nil },
		Acquire: func(ctx context.Context, db client, h faultlinetc.Hold) (bool, error) {
			return db.SetNX(ctx, h.Key, h.Owner, h.TTL).Result()
		},
		Release: func(ctx context.Context, db client, h faultlinetc.Hold) error {
			return db.Eval(ctx, releaseScript, []string{h.Key}, h.Owner).Err()
		},
	}, faultline.Test{
		Plan: `{scenario: free, steps: [{fault: "request:reset", when: {request: SET, op: acquire}, for: 10ms}]}`,
	}, stores...)
}

func TestIntegrationAClientOfSentinelStaysInTheRelay(t *testing.T) {
	t.Parallel()
	primary := redisStore(t)
	ip, err := primary.Container.ContainerIP(t.Context())
	must(t, err)
	script := fmt.Sprintf("echo sentinel monitor mine %s 6379 1 >/tmp/conf; exec redis-server /tmp/conf --sentinel --protected-mode no", ip)
	sentinel := startRedis(t, tc.WithEntrypoint("sh", "-c", script), tc.WithWaitStrategy(wait.ForLog("monitor master")))
	loseRequest(t, func(s faultlinetc.Servers) driver.UniversalClient {
		sentinels := strings.Split(s["sentinel"].Address, ",")
		return driver.NewFailoverClient(&driver.FailoverOptions{MasterName: "mine", SentinelAddrs: sentinels})
	}, faultlinetc.Store{Container: sentinel, System: redis.System()}, primary)
}

func TestIntegrationAClientOfRedisClusterStaysInTheRelay(t *testing.T) {
	t.Parallel()
	node := redisStore(t, tc.WithCmdArgs("--cluster-enabled", "yes"))
	ip, err := node.Container.ContainerIP(t.Context())
	must(t, err)
	address, err := node.Container.PortEndpoint(t.Context(), "6379/tcp", "")
	must(t, err)
	await(t, address, "CONFIG SET cluster-announce-ip "+ip, "+OK")
	await(t, address, "CLUSTER ADDSLOTSRANGE 0 16383", "+OK")
	loseRequest(t, func(s faultlinetc.Servers) driver.UniversalClient {
		return driver.NewClusterClient(&driver.ClusterOptions{Addrs: []string{s["redis"].Address}})
	}, node)
}
