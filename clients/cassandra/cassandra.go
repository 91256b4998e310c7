// Package cassandra defines Apache Cassandra as a system under test. Each client has one session
// with one node, which coordinates all of its operations.
//
// An error is definite if the operation certainly had no effect:
//
//	error                                         definite  why
//	no session, or its connection was lost        yes       no request was written
//	any error of a read                           yes       a read changes nothing
//	Invalid, Syntax, Unauthorized, Bootstrapping  yes       the node refused the request
//	[applied] is false                            yes       the condition did not hold
//	Unavailable, for a write or a logged batch    yes       the node sent nothing to the replicas
//	Unavailable, for a lightweight transaction    no        replicas may have accepted the proposal
//	Unavailable, for an unlogged batch            no        the node may have sent its first write
//	anything else, such as WriteTimeout           no        some replicas may have the write
//
// Each key has three replicas. Nodes need 20 s to mark another as down, so default faults last 30 s. Registers are
// linearizable with mode=lwt, and with mode=quorum only if there is one clock and cas=0. A lock is exclusive within its
// lease while clocks differ by at most 100 ms. Final reads ask all replicas, so an element is lost only if no replica
// has it. Sets and counters are merged without an order, so only each element and the bounds of each sum are checked.
package cassandra

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// cqlPort is the name of the port to which clients connect.
const cqlPort = "cql"

// failover is how long the nodes need to mark a silent node as down. Cassandra has no leader to
// replace, but until then logged batches wait for that node and time out.
const failover = 20 * time.Second

// Values of the option "mode".
const (
	modeLWT    = "lwt"
	modeMixed  = "mixed"
	modeQuorum = "quorum"
	modeOne    = "one"
)

// System returns the definition of Cassandra.
func System() clients.System {
	return clients.System{
		Name:    "cassandra",
		Doc:     "Apache Cassandra with up to three replicas; from Maven artifacts or your own image",
		Options: slices.Concat(clientOptions(), serverOptions(), tunings().Options()),
		Ports:   []cluster.Port{{Name: cqlPort, Number: 9042}, {Name: "storage", Number: 7000, Peer: true}},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images: []clients.Image{image()},
			Init:   initialize,
			Formed: func(ctx context.Context, nodes []clients.Target) error { return formed.ByViews(ctx, nodes, ring) },
		},
		Versions: clients.Versions{Known: image().Versions, Running: version},
		Promises: clients.Promises{Consistency: promise, Decisions: decisions},
		Leader:   clients.Leader{Failover: clients.Takes(failover)},
		Admin: clients.Admin{
			Clean:    clean,
			Commands: map[string][]string{"flush": nodetool("flush"), "compact": nodetool("compact"), "repair": nodetool("repair", "--full")},
		},
		State:    clients.State{Status: status},
		Drivers:  clients.Drivers{Connection: connection, Protocol: protocol()},
		SelfTest: clients.SelfTest{Conformance: conformance},
	}
}

// conformance reduces the load of workloads that use lightweight transactions. With more clients per
// key, these transactions interrupt each other until they time out. Three nodes start slowly on two cores.
func conformance(workload string) map[string]string {
	if workload != "lock" && workload != "register" {
		return map[string]string{"opts.startup": "5m"}
	}
	return map[string]string{"concurrency": "3", "keys": "2", "rate": "10", "time": "15s", "opts.timeout": "5s", "opts.startup": "5m"}
}

func clientOptions() []options.Option {
	return []options.Option{
		{
			Name: "mode", Kind: options.String, Default: modeLWT, Values: []string{modeLWT, modeMixed, modeQuorum, modeOne},
			Doc: "how registers are accessed: lwt uses lightweight transactions and SERIAL reads; mixed is like lwt, but with plain writes; " +
				"quorum and one use plain reads and writes at that consistency level, so compare-and-set is not atomic",
			Mode: true, Only: []string{"register"}, Finds: map[string]string{modeMixed: "any", modeQuorum: "any", modeOne: "any"},
		},
		{
			Name: "timestamps", Kind: options.String, Advanced: true, Default: "client", Values: []string{"client", "server"},
			Doc:   "whose clock orders plain writes",
			Fixed: "the clocks of two coordinators may order writes wrongly that follow each other closely",
		},
		{
			Name: "logged", Kind: options.Bool, Advanced: true, Default: "true", Only: []string{"batch"},
			Doc:   "whether batches are logged; unlogged batches are not atomic",
			Fixed: "unlogged batches promise nothing",
		},
		{
			Name: "retries", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "10", Only: []string{"counter"},
			Doc:   "number of retries after a WriteTimeout (5 s); a retried increment may count twice",
			Fixed: "a counter with retries promises nothing",
		},
	}
}

func serverOptions() []options.Option {
	return []options.Option{
		{
			Name: "sync", Kind: options.String, Default: "periodic", Values: []string{"periodic", "batch"},
			Doc:       "commitlog_sync: periodic acknowledges a write before it is synced, batch after",
			Promises:  []string{"batch", "periodic"},
			Describes: true,
		},
		{
			Name: "sync-period", Kind: options.Duration, Advanced: true, Default: "10s", Min: "1ms", Max: "1h",
			Doc:       "commitlog_sync_period, for sync=periodic",
			Hunt:      []string{"100ms", "10s"},
			Describes: true,
		},
		{
			Name: "compression", Kind: options.Bool, Advanced: true, Default: "false",
			Doc:       "whether the commit log is compressed with LZ4; a node then keeps writes in its own memory until it syncs",
			Hunt:      []string{"true"},
			Describes: true,
		},
		{
			Name: "gc-grace", Kind: options.Duration, Advanced: true, Default: "240h", Min: "1s", Max: "8760h",
			Doc:   "gc_grace_seconds: how long tables keep tombstones",
			Fixed: "deleted data may return if a fault outlasts the grace period",
		},
		{
			Name: "hints", Kind: options.Bool, Default: "false",
			Doc:       "hinted_handoff_enabled: whether a node later delivers the writes that another node has missed",
			Hunt:      []string{"true"},
			Describes: true,
		},
		{
			Name: "paxos", Kind: options.String, Default: "v1", Values: []string{"v1", "v2", "v1_without_linearizable_reads_or_rejected_writes"},
			Doc:       "paxos_variant, the protocol of lightweight transactions",
			Hunt:      []string{"v2"},
			Describes: true,
		},
	}
}

// decisions lists the clock-dependent behavior of Cassandra.
func decisions(workload string, o options.Values) []cluster.Decision {
	by := func(what string) cluster.Decision {
		return cluster.Decision{Clock: cluster.RealTime, What: what, Shared: true}
	}
	all := []cluster.Decision{by("expiry of messages")}
	switch mode := o.String("mode"); {
	case workload == "lock":
		all = append(all, by("expiry of locks"))
	case workload == "register" && (mode == modeLWT || mode == modeMixed):
		all = append(all, by("ballots of Paxos"))
	case o.String("timestamps") == "server":
		all = append(all, by("order of writes"))
	}
	return all
}
