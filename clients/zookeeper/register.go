package zookeeper

import (
	"context"
	"errors"
	"math"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// Read implements register.Store. By default, the version is the ID of the transaction (zxid) that
// wrote the value.
func (c *Client) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.read(ctx, key, c.reads)
}

// beforeRead makes the client's server catch up before a key is read, as far as a value of the option "reads"
// demands. ZooKeeper Internals documents that a read is linearizable after a write, but not after a sync.
func (c *Client) beforeRead(key, reads string) (err error) {
	switch reads {
	case readSync:
		_, err = c.driver.Sync("/")
	case readQuorum:
		scratch := path(key + "~quorum") // it exists only within the transaction
		_, err = c.driver.Multi(
			&zk.CreateRequest{Path: scratch, Acl: everybody()},
			&zk.DeleteRequest{Path: scratch, Version: anyVersion},
		)
	}
	return err
}

func (c *Client) read(ctx context.Context, key, reads string) (history.Reply, error) {
	return c.reply(ctx, func(r *history.Reply) error {
		err := c.beforeRead(key, reads)
		if err != nil {
			return err
		}
		data, stat, err := c.driver.Get(path(key))
		if errors.Is(err, zk.ErrNoNode) {
			return nil
		}
		if err != nil {
			return err
		}
		r.Version = c.numbers.of(stat)
		r.Value = decode(data)
		return nil
	})
}

// anyVersion is passed for changes that do not depend on the znode's version.
const anyVersion = -1

// Write implements register.Store.
func (c *Client) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.change(ctx, func(w writer, r *history.Reply) error {
		data, err := c.padded(value, math.MaxInt)
		if err != nil {
			return err
		}
		if r.Version, err = w.set(path(key), data, anyVersion); !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		if err = w.create(path(key), data, 0); errors.Is(err, zk.ErrNodeExists) { // Create does not return the transaction's ID
			r.Version, err = w.set(path(key), data, anyVersion)
		}
		return err
	})
}

// errUnequal is the error of a compare-and-set that found another value.
var errUnequal = errors.New("the current value is not the expected one")

// CAS implements register.Store. It reads the value, and then writes only if the znode's version
// has not changed. The reply does not contain the value read, which may be outdated.
func (c *Client) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	return c.change(ctx, func(w writer, r *history.Reply) error {
		data, err := c.padded(next, math.MaxInt)
		if err != nil {
			return err
		}
		if prev == nil {
			return w.create(path(key), data, 0)
		}
		old, stat, err := c.driver.Get(path(key))
		if err != nil {
			// The write was not sent.
			return errors.Join(errUnequal, err)
		}
		if decode(old) != prev {
			return errUnequal
		}
		r.Version, err = w.set(path(key), data, stat.Version)
		return err
	})
}

func encode(v any) ([]byte, error) {
	text, err := clients.Encode(v)
	return []byte(text), err
}

// padded is like encode, but pads the value to at most limit bytes (option "value-size").
func (c *Client) padded(v any, limit int) ([]byte, error) {
	text, err := c.style.EncodeUpTo(v, limit)
	return []byte(text), err
}

func decode(b []byte) any { return clients.Decode(string(b)) }
