//go:build !short

package tests_test

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/internal/resettest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationReset(t *testing.T) {
	ctx, system := t.Context(), etcd.System()
	c, _ := dockertest.Up(t, system, 1, nil, "")
	db, err := clientv3.NewFromURL(resettest.Address(system, c))
	resettest.Must(t, err)
	defer func() { _ = db.Close() }()
	done := func(_ any, err error) {
		t.Helper()
		resettest.Must(t, err)
	}
	grant := func() clientv3.LeaseID {
		lease, err := db.Grant(ctx, 600)
		resettest.Must(t, err)
		return lease.ID
	}
	state := func() (text string) {
		oldestFirst := clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)
		all, err := db.Get(ctx, "", clientv3.WithPrefix(), oldestFirst)
		resettest.Must(t, err)
		for _, kv := range all.Kvs {
			text += fmt.Sprintf("%s=%s, version %d, lease %x\n", kv.Key, kv.Value, kv.Version, kv.Lease)
		}
		return text
	}
	revoked := grant()
	done(db.Put(ctx, "service", "up", clientv3.WithLease(grant())))
	done(db.Put(ctx, "leader", "a", clientv3.WithLease(revoked)))
	done(db.Put(ctx, "config", "1"))
	done(db.Put(ctx, "config", "2"))
	want := state()
	store := resettest.Save(t, system, c)
	for range 2 {
		done(db.Put(ctx, "service", "up", clientv3.WithLease(grant())))
		done(db.Revoke(ctx, revoked))
		done(db.Put(ctx, "config", "3"))
		done(db.Put(ctx, "new", "1"))
		resettest.Must(t, store.Restore(ctx))
		if got := state(); got != want {
			t.Errorf("the server has\n%sexpected\n%s", got, want)
		}
	}
}
