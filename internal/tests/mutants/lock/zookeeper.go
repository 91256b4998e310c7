package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// A zooKeeperLock is a queue of ephemeral znodes. The oldest one holds the lock.
type zooKeeperLock struct {
	faultline.Cluster

	conn *zk.Conn
	// holds is set from a grant to its release. broken is set if the connection has broken since the latest list.
	holds, broken atomic.Bool

	folder, owner string
	queue         []string
}

// separator stands between the owner and the sequence number in the name of a znode.
const separator = "~"

func onZooKeeper() faultline.Lock {
	l := &zooKeeperLock{}
	return faultline.Lock{Connect: l.connect, Acquire: l.acquire, Release: l.release}
}

func (l *zooKeeperLock) connect(c faultline.Cluster) (err error) {
	l.Cluster = c
	l.conn, _, err = zk.Connect(c.Addresses, c.TTL, zk.WithEventCallback(l.notice))
	return err
}

func (l *zooKeeperLock) notice(e zk.Event) {
	if check("disconnected", e.State == zk.StateDisconnected) {
		l.broken.Store(true)
		l.reportLoss()
	}
}

func (l *zooKeeperLock) reportLoss() {
	if l.holds.Load() && l.broken.Load() {
		l.Lost()
	}
}

func (l *zooKeeperLock) acquire(ctx context.Context, r faultline.Request) (bool, error) {
	l.folder, l.owner, l.queue = "/"+r.Key, r.Owner+separator, nil
	enter := func() error { return inOrder("folder-create", l.createFolder, l.create) }
	err := inOrder("create-list", enter, func() error { return request("list", l.list) })
	if err == nil {
		err = l.wait()
	}
	if check("failed", err != nil) {
		return false, errors.Join(err, l.release(ctx, r))
	}
	l.holds.Store(true)
	l.reportLoss()
	return true, nil
}

func (l *zooKeeperLock) createFolder() error {
	return request("folder", func() error {
		_, err := l.conn.Create(l.folder, nil, 0, zk.WorldACL(zk.PermAll))
		return unless(zk.ErrNodeExists, err)
	})
}

func (l *zooKeeperLock) create() error {
	return request("create", func() error {
		_, err := l.conn.Create(l.folder+"/"+l.owner, nil, zk.FlagEphemeralSequential, zk.WorldACL(zk.PermAll))
		return err
	})
}

func (l *zooKeeperLock) list() (err error) {
	l.broken.Store(false)
	l.queue, _, err = l.conn.Children(l.folder)
	number := func(name string) string { return name[strings.LastIndex(name, separator):] }
	slices.SortFunc(l.queue, func(a, b string) int { return strings.Compare(number(a), number(b)) })
	return unless(zk.ErrNoNode, err)
}

func (l *zooKeeperLock) owns(name string) bool { return strings.HasPrefix(name, l.owner) }

func (l *zooKeeperLock) place() int { return slices.IndexFunc(l.queue, l.owns) }

func (l *zooKeeperLock) wait() error {
	listAgain := func() error { return request("list-again", l.list) }
	for first := check("first", l.place() <= 0); !first; first = check("first-after-waiting", l.place() <= 0) {
		if err := inOrder("watch-list", l.watch, listAgain); err != nil {
			return err
		}
		time.Sleep(retryPause)
	}
	if check("place-gone", l.place() < 0) {
		return errPlaceGone
	}
	return nil
}

// watch waits until the znode ahead is gone, or the session has ended.
func (l *zooKeeperLock) watch() error {
	ahead, exists := "none", false
	if l.place() > 0 {
		ahead = l.queue[l.place()-1]
	}
	var events <-chan zk.Event
	err := request("watch", func() (err error) {
		exists, _, events, err = l.conn.ExistsW(l.folder + "/" + ahead)
		return err
	})
	if err == nil && check("ahead-exists", exists) {
		<-events
	}
	return err
}

// release must succeed in the end, since the session would keep the znode. It looks for the znode, whose name is
// unknown after a lost reply.
func (l *zooKeeperLock) release(context.Context, faultline.Request) error {
	l.holds.Store(false)
	find := func() error { return request("find", l.list) }
	for inOrder("find-delete", find, l.deleteOwn) != nil {
		time.Sleep(retryPause)
	}
	return nil
}

func (l *zooKeeperLock) deleteOwn() (err error) {
	for _, name := range l.queue {
		if check("own", l.owns(name)) {
			remove := func() error { return unless(zk.ErrNoNode, l.conn.Delete(l.folder+"/"+name, -1)) }
			err = errors.Join(err, request("delete", remove))
		}
	}
	return err
}

func unless(expected, err error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}
