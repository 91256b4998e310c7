//go:build !faultline_demo

package all

import (
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/cassandra"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/kafka"
	"github.com/faultline-dev/faultline/clients/layered"
	"github.com/faultline-dev/faultline/clients/mariadb"
	"github.com/faultline-dev/faultline/clients/nats"
	"github.com/faultline-dev/faultline/clients/paxos"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/valkey"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/options"
)

// All returns all systems. The caller passes the planted bugs of the bundled stores, since this
// package must not import the stores.
func All(bugs []clients.Bug) []clients.System {
	return []clients.System{
		raft.System(bugsOf("raft", bugs)),
		paxos.System(bugsOf("paxos", bugs)),
		etcd.System(),
		zookeeper.System(),
		postgres.System(),
		mariadb.System(),
		mariadb.Galera(),
		cassandra.System(),
		redis.System(),
		valkey.System(),
		kafka.System(),
		nats.System(),
		cached(etcd.System(), "heartbeat", "election"),
		cached(raft.System(nil)),
		cached(postgres.System(), "locale", "application"),
	}
}

// cached returns a system in which Redis caches the data of a store. settable lists the options of
// the store that users can set.
func cached(store clients.System, settable ...string) clients.System {
	return layered.Layers{
		Cache: redis.System(), CacheOptions: redis.CacheOptions(), Single: redis.Single,
		Store: store, StoreOptions: slices.DeleteFunc(slices.Clone(store.Options), func(o options.Option) bool { return !slices.Contains(settable, o.Name) }),
	}.System()
}
