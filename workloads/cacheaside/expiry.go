package cacheaside

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// Expiring is a Cache whose entries can have a time to live, as the option entry-ttl needs.
type Expiring interface {
	Cache
	// Set is like Write, and CASFor is like CAS. The new value expires after ttl.
	Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error)
	CASFor(ctx context.Context, key string, prev, next any, ttl time.Duration) (history.Reply, error)
}

// withTTL is a Cache that gives each value a time to live.
type withTTL struct {
	Expiring

	ttl time.Duration
}

func (c withTTL) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.Set(ctx, key, value, c.ttl)
}

func (c withTTL) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	return c.CASFor(ctx, key, prev, next, c.ttl)
}

func isExpiring(c Cache) bool {
	_, ok := c.(Expiring)
	return ok
}
