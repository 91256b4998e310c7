package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/history"
)

// element returns the key under which an element of a set is stored.
func element(set string, e any) string { return fmt.Sprintf("%s~%v", set, e) }

// AddElement adds an element to a set. It needs one request, so even a leader that never answers logs the element.
func (c *Client) AddElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, func(w writer, _ *history.Reply) error {
		data, err := c.padded(int64(1), math.MaxInt)
		if err != nil {
			return err
		}
		err = w.create(path(element(key, e)), data, 0)
		if errors.Is(err, zk.ErrNodeExists) {
			return nil
		}
		return err
	})
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, func(w writer, _ *history.Reply) error {
		err := w.delete(path(element(key, e)), anyVersion)
		if errors.Is(err, zk.ErrNoNode) {
			return nil
		}
		return err
	})
}

// HasElement reports whether a set contains an element. The option "reads" determines whether the
// response may be stale.
func (c *Client) HasElement(ctx context.Context, key string, e any) (history.Reply, error) {
	r, err := c.Read(ctx, element(key, e))
	return history.Reply{Value: r.Value != nil}, err
}

// Increment adds n to a counter: it reads the counter and then writes the sum. The write fails if
// the znode has changed in the meantime.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	return c.change(ctx, func(w writer, r *history.Reply) error {
		b, stat, err := c.driver.Get(path(key))
		if errors.Is(err, zk.ErrNoNode) {
			data, err := encode(n)
			if err == nil {
				err = w.create(path(key), data, 0)
			}
			return err
		}
		if err != nil {
			return errors.Join(errUnequal, err) // nothing was written yet
		}
		sum, ok := decode(b).(int64)
		if !ok {
			return history.Definite(fmt.Errorf("the counter's value is %q, not an integer", b))
		}
		data, err := encode(sum + n)
		if err != nil {
			return err
		}
		r.Version, err = w.set(path(key), data, stat.Version)
		return err
	})
}

// Count returns the value of a counter. The option "reads" determines whether this value may be
// stale.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// Enqueue adds a sequential znode below the queue's znode.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.change(ctx, func(w writer, _ *history.Reply) error {
		data, err := c.padded(e, math.MaxInt)
		if err != nil {
			return err
		}
		node := path(key) + "/" + prefix
		err = w.create(node, data, zk.FlagSequence)
		if !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		if err = w.create(path(key), nil, 0); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
		return w.create(node, data, zk.FlagSequence)
	})
}

// Dequeue removes the znode with the lowest number and returns its value. It fails if another
// client removed the znode first.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	return c.change(ctx, func(w writer, r *history.Reply) error {
		if _, err := c.driver.Sync(path(key)); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return errors.Join(errUnequal, err)
		}
		all, _, err := c.driver.Children(path(key))
		if errors.Is(err, zk.ErrNoNode) || err == nil && len(all) == 0 {
			return nil
		}
		if err != nil {
			return errors.Join(errUnequal, err)
		}
		node := path(key) + "/" + slices.Min(all)
		b, stat, err := c.driver.Get(node)
		if err != nil {
			return errors.Join(errUnequal, err)
		}
		if err := w.delete(node, stat.Version); err != nil {
			return err
		}
		r.Value = decode(b)
		return nil
	})
}
