// Package all lists all systems under test.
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
	of := func(system string) []clients.Bug {
		var own []clients.Bug
		for _, b := range bugs {
			if b.System == system {
				own = append(own, b)
			}
		}
		return own
	}
	return []clients.System{
		raft.System(of("raft")),
		paxos.System(of("paxos")),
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
		cached(postgres.System()),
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
