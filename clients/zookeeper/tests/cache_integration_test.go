//go:build !short

package tests_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
)

// A run accepts values that never expire, since ZooKeeper promises no time. So only this test shows that they do.
func TestIntegrationCache(t *testing.T) {
	c, opts := dockertest.Up(t, zookeeper.System(), 1, map[string]string{"ttl-nodes": "true", "ttl-check": "50ms"}, "")
	target := clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute}
	for _, znode := range []string{"fresh", "reused"} {
		t.Run(znode, func(t *testing.T) {
			opts["ttl-znode"] = znode
			testExpiry(t, openClient(t, target), znode)
		})
	}
	t.Run("compare-and-set", func(t *testing.T) {
		layer, _ := openClient(t, target).Layers()
		cache := layer.(cacheaside.Cache)
		succeeds(t)(cache.CAS(t.Context(), "leased", nil, int64(-1)))
		succeeds(t)(cache.Delete(t.Context(), "leased"))
		r, err := cache.CAS(t.Context(), "leased", int64(-1), int64(7))
		if history.TypeOf(err) != history.Fail || r.Observed == nil || r.Observed.Value != nil {
			t.Errorf("with a revoked lease, got %+v and %v", r, err)
		}
	})
}

func testExpiry(t *testing.T, c *zookeeper.Client, key string) {
	t.Helper()
	ctx, must := t.Context(), succeeds(t)
	const short, long = 300 * time.Millisecond, time.Hour
	// The TTL of a replaced value must not affect its successor.
	must(c.Set(ctx, key+"-replaced", int64(1), short))
	must(c.Set(ctx, key+"-replaced", int64(2), long))
	must(c.Set(ctx, key+"-lasting", int64(1), short))
	must(c.Set(ctx, key+"-lasting", int64(2), 0))
	must(c.Set(ctx, key+"-deleted", int64(1), long))
	must(c.Delete(ctx, key+"-deleted"))
	must(c.Set(ctx, key, int64(1), long))
	set := time.Now()
	must(c.Set(ctx, key, int64(2), short))
	for must(c.Get(ctx, key)) != nil {
		if time.Since(set) > 30*time.Second { // half of ZooKeeper's default interval
			t.Fatal("the value does not expire")
		}
		time.Sleep(10 * time.Millisecond)
	}
	if lasted := time.Since(set); lasted < short {
		t.Errorf("the value has lasted only %v", lasted)
	}
	values := map[string]any{"-replaced": int64(2), "-lasting": int64(2), "-deleted": nil, "-new": nil}
	for suffix, want := range values {
		if got := must(c.Get(ctx, key+suffix)); got != want {
			t.Errorf("%s is %v, want %v", key+suffix, got, want)
		}
	}
}

func openClient(t *testing.T, target clients.Target) *zookeeper.Client {
	t.Helper()
	c, err := zookeeper.Open(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// succeeds returns a function that ends the test after an error, and otherwise returns the reply's value.
func succeeds(t *testing.T) func(history.Reply, error) any {
	t.Helper()
	return func(r history.Reply, err error) any {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return r.Value
	}
}
