package etcd

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/bulk"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// bulkWriters is the number of transactions in progress. One at a time would need a sync each.
const bulkWriters = 12

// writeBulk implements bulk.Writer.
func writeBulk(ctx context.Context, t clients.Target, prefix, value string, n int) (stored int, err error) {
	c, err := Open(ctx, t)
	if err != nil {
		return 0, err
	}
	defer func() { _ = c.Close() }()
	puts := make([]clientv3.Op, n)
	for i := range puts {
		puts[i] = clientv3.OpPut(fmt.Sprint(prefix, "/", i), value)
	}
	err = wait.All(bulkWriters, func(i int) error { return c.putAll(ctx, puts[n*i/bulkWriters:n*(i+1)/bulkWriters]) })
	if err != nil {
		return 0, err
	}
	r, _, err := c.single(ctx, forms.Alone, true, clientv3.OpGet(prefix+"/", clientv3.WithPrefix(), clientv3.WithCountOnly()))
	return int(r.GetResponseRange().GetCount()), err
}

// putAll sends puts in transactions, one after another.
func (c *Client) putAll(ctx context.Context, puts []clientv3.Op) error {
	for batch := bulk.Batch; len(puts) > 0; {
		n := min(batch, len(puts))
		_, err := c.txn(ctx, forms.Transaction, true, nil, puts[:n], nil)
		switch {
		case errors.Is(err, rpctypes.ErrTooManyOps) && batch > 1: // the member has a lower --max-txn-ops
			batch /= 2
		case err != nil:
			return err
		default:
			puts = puts[n:]
		}
	}
	return nil
}
