package clientprogram

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/lock/ownstore"
)

// The values of greeting.Expiry.
const (
	notLate   = "not-late"
	notEarly  = "not-early"
	exact     = "exact"
	noPromise = "none"
)

// expiryTolerance is the allowed error of expiry times, and the allowed difference between clocks.
const expiryTolerance = 50 * time.Millisecond

// entry is the value of the operation set.
type entry struct {
	Value any     `json:"value"`
	TTL   float64 `json:"ttl"` // in seconds; 0 means no expiry
}

func (g greeting) bound() time.Duration {
	return time.Duration(g.Staleness * float64(time.Second)).Round(time.Microsecond)
}

// MaxStaleness implements workloads.Lagging.
func (c cache) MaxStaleness() time.Duration { return c.bound() }

// MaxStaleness implements workloads.Lagging.
func (c layers) MaxStaleness() time.Duration { return c.bound() }

// MaxStaleness implements workloads.Lagging.
func (c cached) MaxStaleness() time.Duration { return c.bound() }

type cache struct{ *Client }

// CachePromise implements cache.Cache.
func (c cache) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return c.Expiry == exact || c.Expiry == notEarly, c.Expiry != notEarly && c.Expiry != noPromise, expiryTolerance, expiryTolerance
}

// CacheTTL implements cache.Limiter. The workload also uses a half and a quarter of the result.
func (c cache) CacheTTL(_ options.Values, ttl time.Duration) time.Duration {
	step := 4 * time.Duration(c.TTLStep*float64(time.Second))
	if step <= 0 {
		return ttl
	}
	return (ttl + step - 1).Truncate(step)
}

func (c cache) Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	return c.do(ctx, "set", key, entry{value, ttl.Seconds()})
}

func (c cache) Get(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, "get", key, nil)
}

func (c cache) Delete(ctx context.Context, key string) (history.Reply, error) {
	return c.do(ctx, "delete", key, nil)
}

// layers is a cache and the store behind it, between which the workload moves the values.
type layers struct{ *Client }

// Layers implements cacheaside.Layered.
func (c layers) Layers() (upper, lower any) {
	if c.has("read") && c.has("write") {
		return entries{cache(c)}, register(c)
	}
	return entries{cache(c)}, keptStore{c.data}
}

// entries is a cache whose values do not expire.
type entries struct{ cache }

func (c entries) Read(ctx context.Context, key string) (history.Reply, error) { return c.Get(ctx, key) }

func (c entries) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.Set(ctx, key, value, 0)
}

func (c entries) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	return c.do(ctx, "cas", key, []any{prev, next})
}

// LacksCAS implements cacheaside.Limited.
func (c entries) LacksCAS() bool { return !c.has("cas") }

// keptStore is a store in faultline's memory.
type keptStore struct{ data *ownstore.Store }

func (s keptStore) Read(_ context.Context, key string) (history.Reply, error) {
	return history.Reply{Value: s.data.Read(key, 0)}, nil
}

func (s keptStore) Write(_ context.Context, key string, value any) (history.Reply, error) {
	s.data.Write(key, value, 0, false)
	return history.Reply{}, nil
}

// cached is a program that keeps its cache up to date by itself. It implements cacheaside.Cached.
type cached struct{ register }

func (c cached) ReadStore(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, "load", key, nil)
}
