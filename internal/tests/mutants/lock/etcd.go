package main

import (
	"context"
	"errors"
	"math"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

var errPlaceGone = errors.New("the place in the queue has expired")

// An etcdLock is a queue of keys, each with a lease of its own. The oldest key holds the lock.
type etcdLock struct {
	faultline.Cluster

	db *etcd.Client
	etcdPlace
}

// An etcdPlace is the state of one acquire.
type etcdPlace struct {
	prefix, key  string
	lease        etcd.LeaseID
	stopRenewing func()
	// created is the revision of the key. ahead is the key before it at the revision seen, or "".
	created, seen int64
	ahead         string
}

func onEtcd() faultline.Lock {
	l := &etcdLock{}
	return faultline.Lock{Connect: l.connect, Acquire: l.acquire, Release: l.release}
}

func (l *etcdLock) connect(c faultline.Cluster) (err error) {
	l.Cluster = c
	l.db, err = etcd.NewFromURLs(c.Addresses)
	return err
}

// limited gives a request its time limit. That of the operation would also end the wait in the queue.
func (l *etcdLock) limited(send func(context.Context) error) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), l.Timeout)
		defer cancel()
		return send(ctx)
	}
}

func (l *etcdLock) acquire(ctx context.Context, r faultline.Request) (bool, error) {
	l.etcdPlace = etcdPlace{prefix: r.Key + "/", key: r.Key + "/" + r.Owner, stopRenewing: func() {}}
	enter := func() error { return inOrder("grant-put", l.grant, l.put) }
	look := func() error { return request("look", l.limited(l.look)) }
	err := inOrder("put-look", enter, look)
	if err == nil {
		err = inOrder("wait-confirm", l.wait, l.confirm)
	}
	if check("failed", err != nil) {
		return false, errors.Join(err, l.release(ctx, r))
	}
	return true, nil
}

func (l *etcdLock) grant() error {
	return request("grant", l.limited(func(ctx context.Context) error {
		sent := time.Now()
		granted, err := l.db.Grant(ctx, int64(math.Ceil(l.TTL.Seconds())))
		if err == nil {
			l.lease = granted.ID
			l.stopRenewing = renewal{l.TTL, l.extend, l.Lost}.start(sent)
		}
		return err
	}))
}

func (l *etcdLock) extend(ctx context.Context) (gone bool, err error) {
	if _, err = l.db.KeepAliveOnce(ctx, l.lease); errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return true, nil
	}
	return false, err
}

func (l *etcdLock) put() error {
	return request("put", l.limited(func(ctx context.Context) error {
		reply, err := l.db.Put(ctx, l.key, "", etcd.WithLease(l.lease))
		if err == nil {
			l.created = reply.Header.GetRevision()
		}
		return err
	}))
}

func (l *etcdLock) look(ctx context.Context) error {
	l.ahead = ""
	older := append(etcd.WithLastCreate(), etcd.WithMaxCreateRev(max(0, l.created-1)))
	reply, err := l.db.Get(ctx, l.prefix, older...)
	if err == nil && len(reply.Kvs) > 0 {
		l.ahead, l.seen = string(reply.Kvs[0].Key), reply.Header.GetRevision()
	}
	return err
}

func (l *etcdLock) wait() error {
	lookAgain := func() error { return request("look-again", l.limited(l.look)) }
	for first := check("first", l.ahead == ""); !first; first = check("first-after-waiting", l.ahead == "") {
		if err := inOrder("watch-look", l.watch, lookAgain); err != nil {
			return err
		}
		time.Sleep(retryPause)
	}
	return nil
}

func (l *etcdLock) watch() error {
	return request("watch", func() error {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		event := <-l.db.Watch(ctx, l.ahead, etcd.WithRev(l.seen+1), etcd.WithFilterPut())
		return event.Err()
	})
}

// confirm makes sure that the key has outlasted the wait.
func (l *etcdLock) confirm() error {
	gone := false
	err := request("confirm", l.limited(func(ctx context.Context) error {
		reply, err := l.db.Get(ctx, l.key)
		gone = err == nil && len(reply.Kvs) == 0
		return err
	}))
	if check("place-gone", gone) {
		return errPlaceGone
	}
	return err
}

func (l *etcdLock) release(context.Context, faultline.Request) error {
	l.stopRenewing()
	return request("revoke", l.limited(func(ctx context.Context) error {
		_, err := l.db.Revoke(ctx, l.lease)
		return err
	}))
}
