package zookeeper

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Fencing implements lock.Fencer.
func (c *Client) Fencing(o options.Values) (any, error) {
	if o.String("recipe") == naive {
		return nil, errors.New("recipe=naive does not know its znode, and so has no fencing token; use sequential or ephemeral")
	}
	return fencingLock{c}, nil
}

// A fencingLock is a lock whose token is the zxid at which the holder's znode was created.
type fencingLock struct{ *Client }

func (l fencingLock) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	grant, err := l.Client.Acquire(ctx, key, owner, ttl)
	if err != nil {
		return grant, err
	}
	return l.withZxid(ctx, key, grant)
}

func (l fencingLock) AcquireWait(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	grant, err := l.Client.AcquireWait(ctx, key, owner, ttl)
	if err != nil {
		return grant, err
	}
	return l.withZxid(ctx, key, grant)
}

// withZxid replaces the token of a grant, which is the holder's place in the queue, by the zxid of its znode.
func (l fencingLock) withZxid(ctx context.Context, key string, grant history.Reply) (history.Reply, error) {
	fields, _ := grant.Value.(map[string]any)
	place, _ := fields["token"].(int64)
	var zxid int64
	err := l.do(ctx, func() error {
		exists, stat, err := l.driver.Exists(l.znodeOf(key, place))
		if err == nil && exists && stat.EphemeralOwner == l.driver.SessionID() {
			zxid = stat.Czxid
		}
		return err
	})
	if err != nil {
		return history.Reply{}, history.SessionLost(unknown(err))
	}
	if zxid == 0 {
		return history.Reply{}, unknown(errGone)
	}
	l.place, fields["token"] = place, zxid
	return grant, nil
}

func (l fencingLock) Release(ctx context.Context, key, owner string, _ int64) (history.Reply, error) {
	return l.Client.Release(ctx, key, owner, l.place)
}
