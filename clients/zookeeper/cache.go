package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// A znode keeps the TTL with which it was created, but each set of a cache has a TTL of its own. So a key is a
// persistent znode that is never removed. Its data is one of these:
//
//	nothing   the key has no value
//	a value   this value never expires
//	a path    the value is in this child, which has a TTL; if the child is gone, the value has expired

// Values of the option "ttl-znode".
const (
	freshZnode  = "fresh"
	youngZnode  = "young"
	reusedZnode = "reused"
)

func ttlZnodeOption() options.Option {
	return options.Option{
		Name: "ttl-znode", Kind: options.String, Advanced: true, Default: freshZnode, Values: []string{freshZnode, youngZnode, reusedZnode},
		Only: []string{"cache"}, Hunt: []string{freshZnode, reusedZnode},
		Doc: "where a set stores a value with a TTL: in a fresh znode, or in a reused one, whose TTL then begins " +
			"again (ZooKeeper can delete such a znode too early); young reuses only znodes that are not about to expire",
	}
}

// CachePromise implements cache.Cache. The Programmer's Guide says that a znode which was not modified within
// its TTL is deleted "at some point in the future". So a value never expires early, but it may expire late.
func (*Client) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return true, false, clockBound, clockBound
}

// clockBound is the tolerated difference between the servers' real-time clocks. The leader compares its own
// clock with the time of the last modification, which an earlier leader may have stored.
const clockBound = 50 * time.Millisecond

// maxAttempts limits how often an operation begins again because the znodes have changed between two of its
// requests. Each further attempt needs another change within one round trip.
const maxAttempts = 10

var errContended = errors.New("the key has changed during each attempt")

// Set sets a key that expires after ttl; 0 means never.
func (c *Client) Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	data, err := encode(value)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	if ttl > 0 && c.reuses(ctx, key, ttl) {
		return c.reply(ctx, func(*history.Reply) error { return c.renew(key, data, ttl) })
	}
	if ttl > 0 {
		data, err = c.storeInChild(ctx, key, data, ttl)
		if err != nil {
			return history.Reply{}, err
		}
	}
	return c.setKey(ctx, key, data, anyVersion)
}

// reuses reports whether a set stores its value in the one child that the key has for this TTL.
func (c *Client) reuses(ctx context.Context, key string, ttl time.Duration) bool {
	if option := c.target.Options.String("ttl-znode"); option != youngZnode {
		return option == reusedZnode
	}
	expiresSoon := false
	err := c.do(ctx, func() error {
		exists, stat, err := c.driver.Exists(path(key) + "/" + reusedChild(ttl))
		expiresSoon = exists && time.Since(time.UnixMilli(stat.Mtime))+c.limit > ttl
		return err
	})
	return err == nil && !expiresSoon && c.limit < ttl
}

func reusedChild(ttl time.Duration) string { return "ttl-" + ttl.String() }

// Get returns the value of a key, or nil. The option "reads" determines whether it may be stale.
func (c *Client) Get(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, key, c.reads)
}

// Delete removes the value of a key.
func (c *Client) Delete(ctx context.Context, key string) (history.Reply, error) {
	return c.setKey(ctx, key, nil, anyVersion)
}

func (c *Client) get(ctx context.Context, key, reads string) (history.Reply, error) {
	return c.reply(ctx, func(r *history.Reply) error {
		err := c.beforeRead(key, reads)
		if err != nil {
			return err
		}
		r.Value, _, err = c.lookUp(key)
		return err
	})
}

// lookUp returns the value of a key at the client's server, and the version of the key's znode.
func (c *Client) lookUp(key string) (value any, version int32, err error) {
	for range maxAttempts {
		data, before, err := c.driver.Get(path(key))
		if errors.Is(err, zk.ErrNoNode) {
			return nil, 0, nil
		}
		if err != nil {
			return nil, 0, err
		}
		if len(data) == 0 {
			return nil, before.Version, nil
		}
		if !strings.HasPrefix(string(data), path(key)+"/") {
			return decode(data), before.Version, nil
		}
		data, _, err = c.driver.Get(string(data))
		if err != nil && !errors.Is(err, zk.ErrNoNode) {
			return nil, 0, err
		}
		if err == nil && len(data) > 0 {
			return decode(data), before.Version, nil
		}
		// The child has expired. That is a miss only if no set has replaced it in the meantime.
		_, after, err := c.driver.Exists(path(key))
		if err != nil || after.Version == before.Version {
			return nil, before.Version, err
		}
	}
	return nil, 0, errContended
}

// setKey changes the data of a key's znode. A missing znode is created without data first, so that version 0
// always means that the key was never set.
func (c *Client) setKey(ctx context.Context, key string, data []byte, version int32) (history.Reply, error) {
	return c.change(ctx, func(w writer, r *history.Reply) error {
		return c.withKey(key, func() (err error) {
			r.Version, err = w.set(path(key), data, version)
			return err
		})
	})
}

// withKey sends a request that needs the key's znode. If that is missing, it creates the znode and sends the
// request again.
func (c *Client) withKey(key string, request func() error) error {
	err := request()
	if !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	_, err = c.driver.Create(path(key), nil, 0, everybody())
	if err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return err
	}
	return request()
}

// storeInChild stores a value in a new child of the key, and returns the child's path. No get finds the child
// before the key has this path, so every error is definite.
func (c *Client) storeInChild(ctx context.Context, key string, data []byte, ttl time.Duration) ([]byte, error) {
	var child string
	err := c.do(ctx, func() (err error) {
		child, err = c.createChild(key, prefix, data, zk.FlagPersistentSequentialWithTTL, ttl)
		return err
	})
	if err != nil {
		return nil, history.Definite(err)
	}
	return []byte(child), nil
}

// unimplemented is the driver's text for the error code UNIMPLEMENTED.
const unimplemented = "unknown error: -6"

func (c *Client) createChild(key, name string, data []byte, mode int32, ttl time.Duration) (child string, err error) {
	err = c.withKey(key, func() (err error) {
		child, err = c.driver.CreateTTL(path(key)+"/"+name, data, mode, everybody(), ttl)
		return err
	})
	if err != nil && err.Error() == unimplemented {
		return "", history.Definite(fmt.Errorf("znodes with a TTL need extendedTypesEnabled=true in zoo.cfg: %w", err))
	}
	return child, err
}

// renew stores a value in the one child that the key has for this TTL, and points the key to it. One
// transaction does both. If the child has expired, renew creates it without data first.
func (c *Client) renew(key string, data []byte, ttl time.Duration) error {
	name := reusedChild(ttl)
	child := path(key) + "/" + name
	for range maxAttempts {
		_, err := c.driver.Multi(
			&zk.SetDataRequest{Path: child, Data: data, Version: anyVersion},
			&zk.SetDataRequest{Path: path(key), Data: []byte(child), Version: anyVersion},
		)
		if !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		_, err = c.createChild(key, name, nil, zk.FlagTTL, ttl)
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	return history.Definite(errContended)
}
