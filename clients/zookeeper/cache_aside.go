package zookeeper

import (
	"context"
	"errors"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/history"
)

// Layers implements cacheaside.Layered: the cache has znodes with a TTL, and the store persistent ones. Both
// read with reads=quorum, so that a stale read is the fault of the strategy.
func (c *Client) Layers() (cache, store any) { return cacheLayer{c}, storeLayer{c} }

type storeLayer struct{ *Client }

func (s storeLayer) Read(ctx context.Context, key string) (history.Reply, error) {
	return s.read(ctx, key, readQuorum)
}

type cacheLayer struct{ *Client }

// entryTTL is the TTL of cached values. It is much longer than an operation, so that a stale value is read
// before it expires, and short enough that values expire in each run.
const entryTTL = time.Second

func (c cacheLayer) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, key, readQuorum)
}

func (c cacheLayer) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.Set(ctx, key, value, entryTTL)
}

// CAS compares the value, and then changes the key only if the version of its znode is still the same. That
// znode is never removed, so no version occurs twice.
func (c cacheLayer) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	data, err := encode(next)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	for range maxAttempts {
		var version int32
		found, err := c.reply(ctx, func(r *history.Reply) (err error) {
			r.Value, version, err = c.lookUp(key)
			return err
		})
		if err != nil {
			return history.Reply{}, history.Definite(err)
		}
		if found.Value != prev {
			return history.Reply{Observed: &history.Seen{Value: found.Value}}, history.Definite(errUnequal)
		}
		child, err := c.storeInChild(ctx, key, data, entryTTL)
		if err != nil {
			return history.Reply{}, err
		}
		reply, err := c.setKey(ctx, key, child, version)
		if !errors.Is(err, zk.ErrBadVersion) {
			return reply, err
		}
	}
	return history.Reply{}, history.Definite(errContended)
}
