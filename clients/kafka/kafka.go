// Package kafka defines Kafka 4 as a system under test. Each partition of the workload log is a
// topic with one partition. A client asks its own node for leaders and coordinators, and then
// connects to them.
//
// The package uses franz-go to encode requests and to decode records, but not its producer and
// consumer, which repeat requests in the background.
//
// An error is definite if the operation certainly had no effect:
//
//	error                                             definite  why
//	no connection, leader or producer ID              yes       the message was not sent
//	NOT_ENOUGH_REPLICAS, unknown or invalid topic,
//	invalid or too large record, not authorized       yes       refused before it was appended
//	producer fenced, wrong epoch or sequence number   yes       likewise; the session ends
//	any error of a transaction before its commit      yes       the client never commits it
//	any error of the commit (EndTxn)                  no        the coordinator may have stored it
//	NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT,
//	NOT_ENOUGH_REPLICAS_AFTER_APPEND                  no        the message may be in a log (KAFKA-13574)
//	any error of a repeated send (option retry)       no        the first request may have been executed
//	anything else, such as a deadline                 no        the broker may have received the request
//
// Each node is broker and controller. Faults of the leader affect that of the newest partition; with --keys 1 it leads
// everything. Kafka promises that the option retry is safe, except with producer=raw. This run of Kafka 4.4.0 leaves a
// transaction open for ever (KAFKA-20734):
//
//	faultline run --system kafka --workload log --keys 3 --rate 50 \
//	  --opt producer=transactional --opt replicas=1 --opt think=300ms --opt timeout=3s \
//	  --plan '{time: 40s, steps: [{fault: kill:leader, at: 12s, for: 12s}]}'
package kafka

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Names of a node's ports.
const (
	clientPort     = "client"
	controllerPort = "controller"
)

// Values of the option "producer".
const (
	raw           = "raw"
	idempotent    = "idempotent"
	transactional = "transactional"
)

// System returns the definition of Kafka.
func System() clients.System {
	return clients.System{
		Name:    "kafka",
		Doc:     "Kafka 4 with KRaft, built from its Maven artifacts",
		Options: append(settings(), tunings().Options()...),
		Ports: []cluster.Port{
			{Name: clientPort, Number: 9092, Shared: true},
			{Name: controllerPort, Number: 9093, Peer: true},
		},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images: []clients.Image{image()},
			Formed: func(ctx context.Context, nodes []clients.Target) error { return formed.ByViews(ctx, nodes, brokers) },
		},
		Versions: clients.Versions{Known: image().Versions},
		Leader: clients.Leader{
			// Allow for more than one session timeout: if the failed broker was also the controller,
			// the new controller restarts that timeout.
			Failover: func(o options.Values) time.Duration { return o.Duration("session") * 5 / 2 },
			Find:     leader,
			Leads:    leads,
		},
		Admin:   clients.Admin{Clean: clean},
		State:   clients.State{Status: status},
		Config:  clients.Config{Check: check, Settings: configured},
		Drivers: clients.Drivers{Connection: connection, Protocol: protocol()},
	}
}

func settings() []options.Option {
	choice := func(name, doc string, values ...string) options.Option {
		return options.Option{Name: name, Doc: doc, Kind: options.String, Default: values[0], Values: values}
	}
	mode := func(o options.Option) options.Option {
		o.Mode, o.Only, o.Vary = true, []string{"log"}, o.Values
		return o
	}
	promise := func(o options.Option) options.Option {
		o.Promises = o.Values
		return o
	}
	transactions := promise(choice("transaction-version",
		"the feature transaction.version; with 2, each transaction has its own epoch (KIP-890)", "2", "1", "0"))
	transactions.Describes = true
	sasl := choice("sasl", "how clients log in to existing nodes with --opt user", "plain", "scram-sha-256", "scram-sha-512")
	sasl.Fixed = "it applies only to existing nodes"
	return []options.Option{
		mode(choice("producer", "idempotent producers number their messages, raw ones do not; transactional ones send only in transactions", idempotent, raw, transactional)),
		mode(choice("consumer", "how consumers get partitions: assign picks them directly; subscribe uses a consumer group half of the time", "assign", "subscribe")),
		promise(choice("acks", "who must have a message before it is acknowledged: all in-sync replicas, or only the leader (needs producer=raw)", "all", "1")),
		transactions,
		sasl,
		{
			Name: "retry", Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s",
			Doc:  "timeout after which a request is retried on a new connection, as Kafka's own clients do; 0 disables retries",
			Hunt: []string{"200ms", "500ms"},
		},
		{
			Name: "think", Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s",
			Doc:  "how long a transaction waits after each send",
			Hunt: []string{"1ms", "20ms"},
		},
		{
			Name: "abort-every", Kind: options.Int, Advanced: true, Default: "10", Min: "0",
			Doc:  "abort every Nth transaction on purpose; 0 for none",
			Hunt: []string{"2", "20"},
		},
		{
			Name: "replicas", Kind: options.Int, Default: "3", Min: "1", Max: "9",
			Doc:   "replication factor of the topics; at most one replica on each node",
			Fixed: "with fewer, one fault stops a partition; more need more nodes",
		},
		{
			Name: "min-isr", Kind: options.Int, Min: "1", Max: "9", Inherits: true,
			Doc:   "min.insync.replicas of the topics; capped at the replication factor (default: 2, or the setting of existing brokers)",
			Fixed: "with 1, Kafka may lose messages; with 3, any fault stops all writes",
		},
		{
			Name: "unclean-election", Kind: options.Bool, Inherits: true,
			Doc:   "unclean.leader.election.enable of the topics: a replica that lacks messages may become the leader (default: the brokers' setting, normally false)",
			Fixed: "with true, Kafka may lose messages",
		},
		{
			Name: "flush", Kind: options.Bool, Default: "false",
			Doc:      "flush.messages=1 for the topics: sync each message to disk",
			Promises: []string{"true", "false"},
		},
		{
			Name: "session", Kind: options.Duration, Advanced: true, Default: "2s", Min: "2s", Max: "60s",
			Doc:       "broker.session.timeout.ms; the other timeouts of a fail-over are proportional to it",
			Fixed:     "a longer one only slows fail-overs",
			Describes: true,
		},
	}
}

func check(o options.Values) error {
	if o.String("acks") == "1" && o.String("producer") != raw {
		return errors.New("kafka: idempotent and transactional producers need acks=all; for acks=1, add --opt producer=raw")
	}
	return nil
}
