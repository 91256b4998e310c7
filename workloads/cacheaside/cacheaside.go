// Package cacheaside tests the cache-aside pattern, in which clients keep a cache in sync with a
// store. A read tries the cache first. On a miss, the client reads the store and fills the cache. A
// write goes to the store, and then updates or invalidates the cache entry, depending on the
// strategy. Each write of a key has a unique value.
package cacheaside

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Values of the option strategy.
const (
	writeThrough = "write-through"
	invalidate   = "invalidate"
	leases       = "lease"
)

// Store is the interface that clients of the store must implement. Values are int64. A read of a
// missing key returns nil.
type Store interface {
	Read(ctx context.Context, key string) (history.Reply, error)
	Write(ctx context.Context, key string, value any) (history.Reply, error)
}

// Cache is the interface that clients of the cache must implement.
type Cache interface {
	Store
	// CAS sets the key to next if its current value is prev. Otherwise it returns an error marked
	// with history.Definite, and the current value in Reply.Observed. The comparison and the read
	// of the current value must be one atomic step.
	CAS(ctx context.Context, key string, prev, next any) (history.Reply, error)
	Delete(ctx context.Context, key string) (history.Reply, error)
}

// Layered is a client with a cache and a store that are separate systems. A client that does not
// implement Layered serves as both cache and store, under different keys.
type Layered interface {
	Layers() (cache, store any)
}

// Limited is a Cache that may have no CAS, so that the strategy lease is not possible.
type Limited interface{ LacksCAS() bool }

// Cached is a client that keeps its cache up to date by itself, so the option strategy has no effect. Its
// Read and Write use the cache, and ReadStore does not.
type Cached interface {
	Store
	ReadStore(ctx context.Context, key string) (history.Reply, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "cache-aside",
		Doc:  "reads and writes of a store through a cache that the clients update; finds stale reads and caches that stay stale",
		Options: []options.Option{
			{
				Name: "strategy", Kind: options.String, Default: invalidate, Values: []string{writeThrough, invalidate, leases},
				Mode: true, Finds: map[string]string{writeThrough: "any", invalidate: "any"},
				Doc: "what a write does to the cache: write-through sets the new value; invalidate deletes the entry; lease deletes the entry, and only one client may fill it again",
			},
			{
				Name: "ops-per-key", Kind: options.Int, Advanced: true, Default: "200", Min: "10", Max: "100000",
				Doc:  "number of operations on a key before a new key replaces it",
				Hunt: []string{"10", "500"},
			},
			{
				Name: "level", Kind: options.String,
				Doc: "bounded-staleness:TIME lets reads return a value for this time after it was replaced " +
					"(default: the staleness that a client program declares, or linearizable)",
				Fixed: "it follows from what the system promises",
			},
			{
				Name: "entry-ttl", Kind: options.Duration, Default: "0s", Min: "0s", Max: "1h",
				Doc:   "time to live of each cached value, if Redis or Valkey is the cache; 0 means that values never expire",
				Fixed: "an expiry would hide a cache that stays stale",
			},
			{
				Name: "mark-misses", Kind: options.Bool, Default: "false",
				Doc:   "whether the history marks each read that the cache did not answer, so that compare shows the hit rate",
				Fixed: "it changes no request",
			},
		},
		New: build,
		Check: func(p checker.Promise, _ checker.Budget) []checker.Checker {
			return []checker.Checker{cachedstores.New(cachedstores.Options{Bound: p.Checked.Bound})}
		},
		Ignores: []string{"reads"},
		Fragile: true, // a write that cannot reach the cache leaves it stale
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	s := strategy{name: p.Options.String("strategy"), marksMisses: p.Options.Bool("mark-misses"), ttl: p.Options.Duration("entry-ttl")}
	if cache, _, _ := layers(p.Opened); s.ttl > 0 && !isExpiring(cache) {
		return nil, errors.New("--opt entry-ttl needs Redis or Valkey as the cache, with the built-in client; try --system redis+etcd")
	}
	if _, own := p.Opened.(Cached); !own {
		cache, _, err := layers(p.Opened)
		if err != nil {
			return nil, err
		}
		if l, ok := cache.(Limited); ok && s.name == leases && l.LacksCAS() {
			return nil, errors.New("strategy=lease needs a cache with the operation cas; add it to the client, or use another strategy")
		}
	}
	limit := p.Options.Int("ops-per-key")
	level, err := levelOf(p)
	if err != nil {
		return nil, fmt.Errorf("--opt level=%s: %w", p.Options.String("level"), err)
	}
	main := generator.Keys(p.Keys, func(int) generator.Generator { return generator.Limit(limit, key{next: 1}) })
	if level.Bound > 0 {
		main = rereading{g: main, bound: level.Bound}
	}
	return &workloads.Instance{
		Main:      main,
		Final:     func(keys []string) generator.Generator { return finalReads(keys, level.Bound) },
		FinalFor:  time.Minute + level.Bound,
		Promise:   checker.Promise{Checked: level},
		Perform:   s.perform,
		Pure:      func(op history.Event) bool { return op.F != cachedstores.Write },
		Model:     "cache-aside",
		Sometimes: []string{cachedstores.Read, cachedstores.Write},
	}, nil
}

// layers returns the client of the cache and the client of the store.
func layers(client any) (Cache, Store, error) {
	upper, lower := client, client
	if l, ok := client.(Layered); ok {
		upper, lower = l.Layers()
	}
	c, isCache := upper.(Cache)
	s, isStore := lower.(Store)
	if !isCache || !isStore {
		return nil, nil, fmt.Errorf("the workload cache-aside needs a cache with Read, Write, CAS and Delete, and a store with Read and Write; %T and %T lack at least one of them", upper, lower)
	}
	return c, s, nil
}

// finalReads reads every key from the store once, and after the bound from the cache at every node.
func finalReads(keys []string, bound time.Duration) generator.Generator {
	var loads, reads []history.Event
	for _, k := range keys {
		loads = append(loads, history.Event{F: cachedstores.Load, Key: k})
		reads = append(reads, history.Event{F: cachedstores.Read, Key: k})
	}
	if bound > 0 {
		late := workloads.Later(bound+margin, workloads.Everywhere(reads, nil))
		return generator.Phases(workloads.Somebody(loads), late)
	}
	return generator.Concat(workloads.Somebody(loads), workloads.Everywhere(reads, nil))
}

// key generates the operations on one key.
type key struct{ next int64 }

// Next implements generator.Generator.
func (k key) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: cachedstores.Read}
	if c.Rand.IntN(4) == 0 || k.next == 1 {
		op.F, op.Value = cachedstores.Write, k.next
		k.next++
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, k
}

// Update implements generator.Generator.
func (k key) Update(generator.Context, history.Event) generator.Generator { return k }

// strategy describes how clients keep the cache up to date.
type strategy struct {
	name        string
	marksMisses bool
	ttl         time.Duration // of cached values, or 0
}

func (s strategy) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	if c, ok := client.(Cached); ok {
		return performCached(ctx, c, op)
	}
	cache, store, err := layers(client)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	if expiring, ok := cache.(Expiring); ok && s.ttl > 0 {
		cache = withTTL{expiring, s.ttl}
	}
	switch op.F {
	case cachedstores.Read:
		r, err := s.read(ctx, cache, store, op)
		r.Version = 0 // the version belongs to the copy in the cache, not to the store
		if err == nil && !s.marksMisses {
			r.Observed = nil
		}
		return r, err
	case cachedstores.Write:
		return s.write(ctx, cache, store, op.Key, op.Value)
	case cachedstores.Load:
		return store.Read(ctx, stored(op.Key))
	}
	return history.Reply{}, history.Definite(fmt.Errorf("cache-aside: unknown operation %q", op.F))
}

func performCached(ctx context.Context, c Cached, op history.Event) (history.Reply, error) {
	switch op.F {
	case cachedstores.Write:
		r, err := c.Write(ctx, op.Key, op.Value)
		r.Value = op.Value
		return r, err
	case cachedstores.Load:
		return c.ReadStore(ctx, op.Key)
	}
	return c.Read(ctx, op.Key)
}

// cached returns the name of a key in the cache, and stored returns its name in the store. The
// names differ, because the cache and the store can be the same system.
func cached(key string) string { return key + "~cached" }
func stored(key string) string { return key + "~stored" }

// write writes to the store, and then updates or deletes the key in the cache. If the second step
// fails, the outcome of the operation is unknown.
func (s strategy) write(ctx context.Context, cache Cache, store Store, key string, v any) (history.Reply, error) {
	r, err := store.Write(ctx, stored(key), v)
	if err != nil {
		return history.Reply{}, err
	}
	ctx = workloads.Stall(ctx)
	if s.name == writeThrough {
		_, err = cache.Write(ctx, cached(key), v)
	} else {
		_, err = cache.Delete(ctx, cached(key))
	}
	if err != nil {
		return history.Reply{}, fmt.Errorf("the store was updated, but not the cache: %s", err.Error())
	}
	return history.Reply{Value: v, Version: r.Version, Node: r.Node}, nil
}

// read reads from the cache. If the key is missing there, it reads the store and fills the cache.
func (s strategy) read(ctx context.Context, cache Cache, store Store, op history.Event) (history.Reply, error) {
	key := op.Key
	if s.name == leases {
		return leased{cache, store, key, leaseOf(op)}.read(ctx)
	}
	hit, err := cache.Read(ctx, cached(key))
	if err != nil || hit.Value != nil {
		return hit, err
	}
	r, err := store.Read(ctx, stored(key))
	if err == nil && r.Value != nil {
		_, err = cache.Write(workloads.Stall(ctx), cached(key), r.Value)
	}
	return missed(r, err)
}

// missed marks a successful read that the cache has not answered. Comparisons compute the hit rate from these marks.
func missed(r history.Reply, err error) (history.Reply, error) {
	if err == nil {
		r.Observed = &history.Seen{Value: "miss"}
	}
	return r, err
}

// leased is a read with leases, as in Facebook's memcache (Nishtala et al., "Scaling Memcache at
// Facebook", 2013, §3.2.1). If a key is missing in the cache, the first client that reads it gets a
// lease. Only this client may fill the cache. Other clients wait. A write of the key also deletes
// the lease. So a client that has read an old value from the store can no longer put it into the
// cache.
//
// The lease is stored in the cache instead of the value, as a negative number.
type leased struct {
	cache Cache
	store Store
	key   string
	lease int64 // the first of leaseTries lease numbers that belong to this read
}

const (
	// If another client has a lease, a read waits for the value: it checks the cache leasePolls
	// times, with pauses of leasePoll. After that, it takes over the lease, because the other
	// client may have crashed.
	leasePolls = 10
	leasePoll  = 10 * time.Millisecond
	// leaseTries is the maximum number of attempts for one read. A read retries if a write revokes
	// its lease.
	leaseTries = 100
)

// leaseOf returns the first lease number of a read. The number is unique, because it is computed
// from the process and the start time.
func leaseOf(op history.Event) int64 {
	const processes = 1 << 17
	return (op.Time.Microseconds()*processes+int64(op.Process)%processes)*leaseTries + 1
}

// errLeases is the error of a read that lost its lease too often.
var errLeases = errors.New("cache-aside: other writes revoked the lease repeatedly")

func (l leased) read(ctx context.Context) (history.Reply, error) {
	holds, polls := any(nil), 0
	for try := range int64(leaseTries) {
		hit, err := l.cache.Read(ctx, cached(l.key))
		if err != nil {
			return hit, err
		}
		n, _ := hit.Value.(int64)
		switch {
		case n > 0:
			return hit, nil
		case hit.Value != nil && (hit.Value != holds || polls < leasePolls):
			if hit.Value != holds {
				holds, polls = hit.Value, 0
			}
			polls++
			if err := workloads.Sleep(ctx, leasePoll); err != nil {
				return hit, err
			}
			continue
		}
		r, done, err := l.fill(ctx, hit.Value, -(l.lease + try))
		if done || err != nil {
			return missed(r, err)
		}
	}
	return history.Reply{}, errLeases
}

// fill puts the lease into the cache, reads the store, and writes the value to the cache. The
// result `done` is false if another client changed the key in the cache in the meantime.
func (l leased) fill(ctx context.Context, held any, lease int64) (r history.Reply, done bool, err error) {
	if seen, err := l.cache.CAS(ctx, cached(l.key), held, lease); err != nil {
		return r, false, unlessSeen(seen, err)
	}
	r, err = l.store.Read(ctx, stored(l.key))
	if err != nil || r.Value == nil {
		return r, err == nil, err
	}
	ctx = workloads.Stall(ctx)
	if seen, err := l.cache.CAS(ctx, cached(l.key), lease, r.Value); err != nil {
		return r, false, unlessSeen(seen, err)
	}
	return r, true, nil
}

// unlessSeen returns nil if err only means that a compare-and-set found another value. Otherwise it
// returns err.
func unlessSeen(r history.Reply, err error) error {
	if r.Observed == nil {
		return err
	}
	return nil
}
