package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// CachePromise implements cache.Cache. A key never expires early, but it can expire late if etcd's
// leader changes.
func (*Client) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return true, false, driftTolerance, 0
}

// driftTolerance is the tolerance for early lease expiry. It allows for clock drift between etcd
// and faultline.
const driftTolerance = 50 * time.Millisecond

// CacheTTL rounds ttl up to a multiple of 4 s, because the workload also uses ttl/2 and ttl/4, and
// etcd requires whole seconds.
func (*Client) CacheTTL(_ options.Values, ttl time.Duration) time.Duration {
	const least = 4 * time.Second
	return max(least, (ttl + least - 1).Truncate(least))
}

// Set writes a key with its own lease. If etcd does not grant the lease, nothing is written.
func (c *Client) Set(ctx context.Context, key string, value any, ttl time.Duration) (history.Reply, error) {
	if ttl <= 0 {
		return c.Write(ctx, key, value)
	}
	text, err := clients.Encode(value)
	if err != nil {
		return history.Reply{}, err
	}
	var l *clientv3.LeaseGrantResponse
	err = c.do(ctx, true, func(ctx context.Context) (err error) {
		l, err = c.driver.Grant(ctx, int64((ttl+time.Second-1)/time.Second))
		return err
	})
	if err != nil {
		return history.Reply{}, history.Definite(fmt.Errorf("cannot get a lease, nothing was written: %w", err))
	}
	var r *clientv3.PutResponse
	err = c.do(ctx, true, func(ctx context.Context) (err error) {
		r, err = c.driver.Put(ctx, key, text, clientv3.WithLease(l.ID))
		return err
	})
	if err != nil {
		return history.Reply{}, err
	}
	return history.Reply{Version: r.Header.GetRevision()}, nil
}

// Get reads a key. The option "reads" selects the read consistency.
func (c *Client) Get(ctx context.Context, key string) (history.Reply, error) { return c.Read(ctx, key) }

// Delete removes a key.
func (c *Client) Delete(ctx context.Context, key string) (history.Reply, error) {
	var r *clientv3.DeleteResponse
	err := c.do(ctx, true, func(ctx context.Context) (err error) {
		r, err = c.driver.Delete(ctx, key)
		return err
	})
	if err != nil || r.Deleted == 0 { // without a deletion, the revision is that of an earlier change
		return history.Reply{}, err
	}
	return history.Reply{Version: r.Header.GetRevision()}, nil
}

// A set is stored as one key per element, for example "set1/17".

func element(set string, e any) string { return fmt.Sprintf("%s/%v", set, e) }

// AddElement adds an element to a set.
func (c *Client) AddElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Write(ctx, element(key, e), int64(1))
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Delete(ctx, element(key, e))
}

// HasElement reports whether an element is in a set. The option "reads" selects the read
// consistency.
func (c *Client) HasElement(ctx context.Context, key string, e any) (history.Reply, error) {
	r, err := c.Read(ctx, element(key, e))
	return history.Reply{Value: r.Value != nil}, err
}

// Elements returns all elements of a set at one revision.
func (c *Client) Elements(ctx context.Context, key string) (history.Reply, error) {
	opts := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithKeysOnly()}
	if c.weak {
		opts = append(opts, clientv3.WithSerializable())
	}
	var r *clientv3.GetResponse
	err := c.do(ctx, !c.weak, func(ctx context.Context) (err error) {
		r, err = c.driver.Get(ctx, key+"/", opts...)
		return err
	})
	if err != nil {
		return history.Reply{}, err
	}
	list := []any{}
	for _, kv := range r.Kvs {
		list = append(list, clients.Decode(strings.TrimPrefix(string(kv.Key), key+"/")))
	}
	return history.Reply{Value: list}, nil
}

// errRaced means that a conditional write failed because another client changed the key first.
var errRaced = errors.New("etcd: another client changed the value at the same time")

// Increment adds n to a counter: it reads the counter, and then writes the sum in a transaction
// that fails if the counter has changed.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	old, err := c.get(ctx, key, false)
	if err != nil {
		return history.Reply{}, history.Definite(fmt.Errorf("nothing was written: %w", err))
	}
	sum, ok := old.Value.(int64)
	if !ok && old.Value != nil {
		return history.Reply{}, history.Definite(fmt.Errorf("etcd: the counter's value is %q, not an integer", old.Value))
	}
	text, err := clients.Encode(sum + n)
	if err != nil {
		return history.Reply{}, err
	}
	return c.ifUnchanged(ctx, clientv3.Compare(clientv3.ModRevision(key), "=", old.Version), clientv3.OpPut(key, text))
}

// Count reads a counter. The option "reads" selects the read consistency.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}

// Enqueue adds an element under a new key with the queue's prefix. The queue's order is the order
// in which its keys were created.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	return c.Write(ctx, element(key, e), e)
}

// Dequeue removes the queue's oldest key and returns its value. It fails if another client removed
// the key first.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	var r *clientv3.GetResponse
	err := c.do(ctx, true, func(ctx context.Context) (err error) {
		r, err = c.driver.Get(ctx, key+"/", clientv3.WithFirstCreate()...)
		return err
	})
	if err != nil {
		return history.Reply{}, history.Definite(fmt.Errorf("nothing was dequeued: %w", err))
	}
	if len(r.Kvs) == 0 {
		return history.Reply{}, nil
	}
	oldest := string(r.Kvs[0].Key)
	got, err := c.ifUnchanged(ctx, clientv3.Compare(clientv3.ModRevision(oldest), "=", r.Kvs[0].ModRevision), clientv3.OpDelete(oldest))
	got.Value = clients.Decode(string(r.Kvs[0].Value))
	return got, err
}

func (c *Client) ifUnchanged(ctx context.Context, cmp clientv3.Cmp, op clientv3.Op) (history.Reply, error) {
	var r *clientv3.TxnResponse
	err := c.do(ctx, true, func(ctx context.Context) (err error) {
		r, err = c.driver.Txn(ctx).If(cmp).Then(op).Commit()
		return err
	})
	if err != nil {
		return history.Reply{}, err
	}
	if !r.Succeeded {
		return history.Reply{}, history.Definite(errRaced)
	}
	return history.Reply{Version: r.Header.GetRevision()}, nil
}
