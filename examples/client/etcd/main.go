// A lock on etcd. Replace Acquire and Release by your own code; faultline.go documents them.
package main

import (
	"context"
	"math"

	etcd "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

func main() {
	var db *etcd.Client
	var lease *etcd.LeaseGrantResponse
	faultline.Lock{
		Connect: func(c faultline.Cluster) (err error) { db, err = etcd.NewFromURLs(c.Addresses); return err },
		Acquire: func(ctx context.Context, r faultline.Request) (ok bool, err error) {
			if lease, err = db.Grant(ctx, int64(math.Ceil(r.TTL.Seconds()))); err != nil {
				return false, err
			}
			free := etcd.Compare(etcd.Version(r.Key), "=", 0)
			txn, err := db.Txn(ctx).If(free).Then(etcd.OpPut(r.Key, r.Owner, etcd.WithLease(lease.ID))).Commit()
			return err == nil && txn.Succeeded, err
		},
		Release: func(ctx context.Context, _ faultline.Request) error {
			_, err := db.Revoke(ctx, lease.ID)
			return err
		},
	}.Serve()
}
