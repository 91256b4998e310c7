// Package cache implements a workload of keys that can expire. Clients set keys with and without a
// time to live, read them and delete them. Each set writes a unique value.
package cache

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Cache is the interface that clients must implement.
type Cache interface {
	// CachePromise returns what the system guarantees with the given options. `earliest` is true if
	// no value disappears before its time to live has passed. `latest` is true if no value is
	// returned after its time to live has passed. `tolerance` is the allowed error of an expiry
	// time. All this holds only while the nodes' clocks differ by at most `clocks`.
	CachePromise(o options.Values) (earliest, latest bool, tolerance, clocks time.Duration)
	// Set sets a key. A ttl of 0 means that the key never expires.
	Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error)
	// Get returns the key's value, or nil if there is none.
	Get(ctx context.Context, key string) (history.Reply, error)
	// Delete removes a key if it exists.
	Delete(ctx context.Context, key string) (history.Reply, error)
}

// Limiter is a Cache that supports only certain TTLs, such as whole seconds.
type Limiter interface {
	// CacheTTL rounds ttl up to a supported value.
	CacheTTL(o options.Values, ttl time.Duration) time.Duration
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "cache",
		Doc:  "keys with a time to live; checks that no value is lost before its expiry or returned after it",
		Options: []options.Option{
			{Name: "ttl", Kind: options.Duration, Default: "400ms", Min: "10ms", Max: "10m", Vary: []string{"200ms", "2s"}, Doc: "time to live of keys; each write uses ttl, ttl/2, ttl/4 or no expiry"},
			{Name: "ops-per-key", Kind: options.Int, Advanced: true, Default: "120", Min: "10", Max: "100000", Vary: []string{"10", "500"}, Doc: "number of operations on a key before a new key replaces it"},
			{
				Name: "await-expiry", Kind: options.Bool, Advanced: true, Default: "false",
				Doc:   "in the end, wait until all values with a time to live are gone, which finds those that never expire",
				Fixed: "it only waits, and not every cache promises that values expire",
			},
			{
				Name: "readers", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "1000",
				Doc:   "how many clients of each node only read; at a node that is cut off, the others soon wait for a write",
				Fixed: "with few clients, it would leave none that writes",
				Dense: "1",
			},
			workloads.LevelOption(),
		},
		New:  build,
		Data: consistency.Cache,
		Check: func(p checker.Promise, b checker.Budget) []checker.Checker {
			return []checker.Checker{caches.New(caches.Options{Earliest: p.NotEarly, Latest: p.NotLate, Tolerance: p.Tolerance, Budget: b}), diverged.New()}
		},
		ClockAnomalies: []string{"expired-read", "early-eviction", caches.LateExpiry},
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	c, ok := p.Opened.(Cache)
	if !ok {
		return nil, fmt.Errorf("the workload cache needs a client with Set, Get, Delete and CachePromise; %T lacks at least one of them", p.Opened)
	}
	ttl, n := p.Options.Duration("ttl"), p.Options.Int("ops-per-key")
	if x, ok := p.Opened.(Limiter); ok {
		ttl = x.CacheTTL(p.System, ttl)
	}
	earliest, latest, tolerance, clocks := c.CachePromise(p.System)
	awaits, readers := p.Options.Bool("await-expiry"), p.Options.Int("readers")
	shared := generator.Keys(p.Keys, func(int) generator.Generator {
		// Use each key for much longer than its time to live, so that values expire while
		// clients read them.
		return paced(p, usedFor*ttl/time.Duration(n), generator.Limit(n, &key{ttl: ttl, next: 1, marks: awaits, readers: readers}))
	})
	lasting := func(n int64) history.Event {
		return history.Event{F: caches.Set, Value: map[string]any{"v": n, "ttl_ns": int64(0)}}
	}
	instance := &workloads.Instance{
		Main:     workloads.WithOwnKeys(p.Level, shared, 0, caches.Get, lasting),
		Final:    func(keys []string) generator.Generator { return workloads.Agreeing(getsOf(keys)) },
		ReadBack: workloads.ReadKey(caches.Get),
		Perform: func(ctx context.Context, client any, op history.Event) (history.Reply, error) {
			if int(op.Process)%max(1, p.Concurrency)%2 == 0 { // the others change what a paused client has cached
				ctx = workloads.Stall(ctx)
			}
			return perform(ctx, client, op)
		},
		Pure:      func(op history.Event) bool { return op.F == caches.Get },
		Promise:   checker.Promise{NotEarly: earliest, NotLate: latest, Tolerance: tolerance, Clocks: clocks},
		Model:     "cache",
		Sometimes: []string{caches.Set, caches.Get, caches.Delete},
	}
	if awaits {
		awaitExpiry(instance, ttl)
	}
	return instance, nil
}

// usedFor is how long a key is used, in multiples of its time to live.
const usedFor = 6

func getsOf(keys []string) []history.Event {
	gets := make([]history.Event, len(keys))
	for i, k := range keys {
		gets[i] = history.Event{F: caches.Get, Key: k}
	}
	return gets
}

// key generates the operations on one key.
type key struct {
	ttl  time.Duration // longest time to live
	next int64         // the next value to set
	// marks is set if values with a time to live are negative, so that the final reads can tell them apart.
	marks bool
	// readers is the number of workers at each node that only read.
	readers int
}

// Next implements generator.Generator.
func (k *key) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: caches.Get}
	switch n := c.Rand.IntN(8); {
	case c.Worker < k.readers*c.Nodes: // the workers are assigned to the nodes in turn
	case n == 0 && k.next > 1:
		op.F = caches.Delete
	case n <= 2 && !c.Probing:
		ttl := []time.Duration{k.ttl / 4, k.ttl / 2, k.ttl, 0}[c.Rand.IntN(4)]
		value := k.next
		if k.marks && ttl > 0 {
			value = -value
		}
		op.F, op.Value = caches.Set, map[string]any{"v": value, "ttl_ns": int64(ttl)}
		k = &key{k.ttl, k.next + 1, k.marks, k.readers}
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, k
}

// Update implements generator.Generator.
func (k *key) Update(generator.Context, history.Event) generator.Generator { return k }

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	c, ok := client.(Cache)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("cache: the client %T does not support a cache", client))
	}
	switch op.F {
	case caches.Get:
		return c.Get(ctx, op.Key)
	case caches.Set:
		m, _ := op.Value.(map[string]any)
		ttl, _ := m["ttl_ns"].(int64)
		reply, err := c.Set(ctx, op.Key, m["v"], time.Duration(ttl))
		reply.Value = op.Value
		return reply, err
	case caches.Delete:
		reply, err := c.Delete(ctx, op.Key)
		reply.Value = nil
		return reply, err
	}
	return history.Reply{}, history.Definite(fmt.Errorf("cache: unknown operation %q", op.F))
}
