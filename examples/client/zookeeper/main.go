// A lock on ZooKeeper. Replace Acquire and Release by your own code; faultline.go documents them.
package main

import (
	"context"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

func main() {
	var c faultline.Cluster
	var session *zk.Conn // each attempt has its own; closing it removes the znode
	connect := func(cluster faultline.Cluster) error { c = cluster; return nil }
	acquire := func(_ context.Context, r faultline.Request) (ok bool, err error) {
		watch := zk.WithEventCallback(func(e zk.Event) {
			if e.State == zk.StateDisconnected {
				r.Lost()
			}
		})
		if session, _, err = zk.Connect(c.Addresses, c.TTL, watch, zk.WithLogInfo(false)); err != nil {
			return false, err
		} else if _, err = session.Create("/"+r.Key, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
			session.Close()
		}
		return err == nil, nil
	}
	release := func(context.Context, faultline.Request) error { session.Close(); return nil }
	faultline.Lock{Renews: true, Connect: connect, Acquire: acquire, Release: release}.Serve()
}
