package faultlinetc

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// A Cache is a cache whose clients have the type T. It promises that Get returns the value of the last Set, until
// that is deleted or expires. Only the four functions are required.
type Cache[T any] struct {
	// Connect creates a client, like Lock.Connect.
	Connect func(ctx context.Context, servers Servers) (T, error)
	// Get returns the key's value, or "" if it has none.
	Get func(ctx context.Context, client T, key string) (string, error)
	// Set stores a value. With a ttl of 0, it does not expire.
	Set    func(ctx context.Context, client T, key, value string, ttl time.Duration) error
	Delete func(ctx context.Context, client T, key string) error

	// Staleness is how long Get may still return a value that was replaced.
	Staleness time.Duration
	// Expiry says when values expire: "not-late" (the default), "not-early", "exact", or "none" for no promise.
	Expiry string

	// Options are those of the command's flag --opt, such as "timeout": "5s".
	Options map[string]string
	// Limits are those of [Hunt], such as For and Known.
	Limits faultline.Hunting
}

func (c Cache[T]) describe() (program, error) {
	if c.Connect == nil || c.Get == nil || c.Set == nil || c.Delete == nil {
		return program{}, errors.New("a Cache needs Connect, Get, Set and Delete")
	}
	return program{workload: "cache", options: c.Options, limits: c.Limits, client: c.client}, nil
}

func (c Cache[T]) client(i instance) helper.Client {
	own := new(T)
	return helper.Cache{
		Staleness: c.Staleness, Expiry: c.Expiry,
		Connect: connecting(i, c.Connect, own),
		Get:     func(ctx context.Context, r helper.Request) (string, error) { return c.Get(ctx, *own, r.Key) },
		Set:     func(ctx context.Context, r helper.Request) error { return c.Set(ctx, *own, r.Key, r.Value, r.TTL) },
		Delete:  func(ctx context.Context, r helper.Request) error { return c.Delete(ctx, *own, r.Key) },
	}
}

// A CacheAside is a store behind a cache, whose clients have the type T. It promises that Read returns the value of the
// last Write. Only the four functions are required.
type CacheAside[T any] struct {
	// Connect creates a client, like Lock.Connect.
	Connect func(ctx context.Context, servers Servers) (T, error)
	// Read reads through the cache, and Load from the store alone. They return "" if the key has no value.
	Read, Load func(ctx context.Context, client T, key string) (string, error)
	// Write writes a value to the store, and updates or invalidates the cache.
	Write func(ctx context.Context, client T, key, value string) error

	// Staleness is how long Read may still return a value that was replaced.
	Staleness time.Duration

	// Options and Limits are like those of a [Cache].
	Options map[string]string
	Limits  faultline.Hunting
}

func (c CacheAside[T]) describe() (program, error) {
	if c.Connect == nil || c.Read == nil || c.Load == nil || c.Write == nil {
		return program{}, errors.New("a CacheAside needs Connect, Read, Load and Write")
	}
	return program{workload: "cache-aside", options: c.Options, limits: c.Limits, client: c.client}, nil
}

func (c CacheAside[T]) client(i instance) helper.Client {
	own := new(T)
	return helper.CacheAside{
		Staleness: c.Staleness,
		Connect:   connecting(i, c.Connect, own),
		Read:      func(ctx context.Context, r helper.Request) (string, error) { return c.Read(ctx, *own, r.Key) },
		Load:      func(ctx context.Context, r helper.Request) (string, error) { return c.Load(ctx, *own, r.Key) },
		Write:     func(ctx context.Context, r helper.Request) error { return c.Write(ctx, *own, r.Key, r.Value) },
	}
}
