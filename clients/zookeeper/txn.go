package zookeeper

import (
	"context"
	"errors"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Isolation returns the isolation level of transactions. It does not depend on the option "reads",
// since a transaction fails if its reads are outdated.
func (*Client) Isolation(options.Values) string { return "strict-serializable" }

// Txn reads each key, and then writes in a transaction. The transaction fails if one of these keys
// has changed.
func (c *Client) Txn(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	return c.txns().Txn(ctx, mops)
}

// Compute is like Txn, but f computes the writes from the current values of the keys.
func (c *Client) Compute(ctx context.Context, keys []string, f func(values []any) []history.Mop) (history.Reply, error) {
	return c.txns().Compute(ctx, keys, f)
}

func (c *Client) txns() clients.Guarded { return clients.Guarded{Read: c.readAll, Write: c.writeAll} }

// readAll reads all keys concurrently. The Version of each Guard is the znode's version plus 1, or
// 0 if there is no znode.
func (c *Client) readAll(ctx context.Context, keys []string) ([]clients.Guard, error) {
	guards := make([]clients.Guard, len(keys))
	err := c.do(ctx, func() error {
		if len(keys) == 0 {
			return nil
		}
		err := c.beforeRead(keys[0], c.reads)
		if err != nil {
			return err
		}
		reads := make([]<-chan error, len(keys))
		for i, key := range keys {
			reads[i] = clients.Go(func() error {
				guards[i].Key = key
				data, stat, err := c.driver.Get(path(key))
				if errors.Is(err, zk.ErrNoNode) {
					return nil
				}
				if err == nil {
					guards[i].Value, guards[i].Version = decode(data), int64(stat.Version)+1
				}
				return err
			})
		}
		var errs error
		for _, read := range reads {
			errs = errors.Join(errs, <-read)
		}
		return errs
	})
	if err != nil {
		return nil, err
	}
	return guards, nil
}

// writeAll checks all guards and writes the new values in a single request. To check that a znode
// does not exist, the request creates and deletes this znode.
func (c *Client) writeAll(ctx context.Context, guards []clients.Guard) error {
	var ops []any
	for _, g := range guards {
		node, version := path(g.Key), int32(g.Version-1) //nolint:gosec // was an int32
		var data []byte
		if g.Writes {
			var err error
			if data, err = c.padded(g.Value, forms.InTxn); err != nil {
				return err
			}
		}
		switch {
		case g.Version == 0:
			ops = append(ops, &zk.CreateRequest{Path: node, Data: data, Acl: everybody()})
			if !g.Writes {
				ops = append(ops, &zk.DeleteRequest{Path: node, Version: anyVersion})
			}
		case g.Writes:
			ops = append(ops, &zk.SetDataRequest{Path: node, Data: data, Version: version})
		default:
			ops = append(ops, &zk.CheckVersionRequest{Path: node, Version: version})
		}
	}
	return c.do(ctx, func() error {
		_, err := c.driver.Multi(ops...)
		return err
	})
}
