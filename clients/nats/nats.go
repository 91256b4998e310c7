// Package nats defines NATS JetStream as a system under test. The partitions of a log are the
// subjects of one stream, and registers are the keys of one key-value bucket. Each client is
// connected to one server, which forwards its requests.
//
// An error is definite if the operation certainly had no effect:
//
//	error                                     definite  why
//	no session (refused, or no answer)        yes       no request was written
//	the connection was already lost           yes       no request was written
//	no responders                             yes       the server delivered the request to nobody
//	JetStream system temporarily unavailable  yes       refused before it was proposed
//	wrong last sequence                       yes       the condition of a compare-and-set does not hold
//	anything else, such as a deadline         no        the leader may have received the request
//
// The stream and the bucket have up to five replicas. Each client's consumer is on a random replica, so that replicas
// which differ are noticed. With reads=leader, a leader that is cut off still answers.
package nats

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Names of a server's ports.
const (
	clientPort  = "client"
	monitorPort = "monitor"
	routePort   = "route"
)

// Values of the options "reads" and "polls".
const (
	readAny, readLeader   = "any", "leader"
	pollConsumer, pollGet = "consumer", "get"
)

const (
	// maxReplicas is JetStream's limit for the replicas of a stream.
	maxReplicas = 5
	// election is the longest election timeout of JetStream. It cannot be configured.
	election   = 9 * time.Second
	configFile = "/faultline.conf"
)

// System returns the definition of NATS JetStream.
func System() clients.System {
	reads := clients.Reads("who answers reads of the key-value store: any replica (the default of NATS), which may be stale, or the leader",
		[]string{readAny}, readAny, readLeader)
	reads.Except = []string{"log"}
	return clients.System{
		Name: "nats",
		Doc:  "NATS JetStream 2.10 and newer, built from its Go module",
		Options: append([]options.Option{
			reads,
			{
				Name: "polls", Kind: options.String, Advanced: true, Default: pollConsumer, Values: []string{pollConsumer, pollGet},
				Mode: true, Only: []string{"log"}, Vary: []string{pollConsumer, pollGet},
				Doc: "how clients read a log: with a consumer on any replica, or by getting single messages from the leader",
			},
			{
				Name: "sync", Kind: options.String, Default: "2m", Values: []string{"2m", "always"},
				Doc:       "JetStream's sync_interval: when a server syncs its files",
				Promises:  []string{"always", "2m"},
				Describes: true,
			},
			{
				Name: "replicas", Kind: options.Int, Default: "0", Min: "0", Max: strconv.Itoa(maxReplicas),
				Doc:   "number of replicas of each stream; 0 for one on each node, at most 5",
				Fixed: "the hunt varies the nodes, and its schedules assume a replica on each",
			},
		}, tunings().Options()...),
		Ports: []cluster.Port{
			{Name: clientPort, Number: 4222},
			{Name: monitorPort, Number: 8222},
			{Name: routePort, Number: 6222, Peer: true},
		},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images: []clients.Image{image()},
			Nodes:  func(o options.Values) (int, int) { return max(1, o.Int("replicas")), 9 },
			Init:   create,
			Formed: together,
		},
		Versions: clients.Versions{Known: image().Versions, Running: version},
		Promises: clients.Promises{
			Consistency: promise,
			Ordered:     clients.PerStore, // the sequence of the bucket's stream
		},
		Leader:   clients.Leader{Failover: clients.Takes(election), Find: leader, Leads: leads},
		Admin:    clients.Admin{Clean: clean},
		Logs:     clients.Logs{Failure: streamStopped},
		State:    clients.State{Status: status},
		Drivers:  clients.Drivers{Connection: connection, Protocol: anyServer()},
		SelfTest: clients.SelfTest{Conformance: conformance},
	}
}

func pod(l cluster.Launch) (cluster.Pod, error) {
	config := fmt.Sprintf("server_name: %q\nlisten: %q\nhttp: %q\njetstream { store_dir: %q, sync_interval: %q }\n",
		l.Node, l.Listen[clientPort], l.Listen[monitorPort], l.Dir, l.Options["sync"])
	if len(l.Nodes) > 1 {
		var routes []string
		for _, n := range l.Nodes {
			routes = append(routes, strconv.Quote("nats://"+l.Dial[n][routePort]))
		}
		config += fmt.Sprintf("cluster { name: faultline, listen: %q, routes: [%s] }\n", l.Listen[routePort], strings.Join(routes, ", "))
	}
	config += strings.Join(append(tunings().Apply(l.Options), ""), "\n")
	// Keep the image's entry point, because the path of the server binary differs between the
	// official images.
	return cluster.Pod{Containers: []cluster.Container{{
		Name: "db", Image: image().Ref(l.Version), Data: l.Dir,
		Args: []string{"--config", configFile}, Configs: map[string]string{configFile: config},
	}}}, nil
}

func changes(o options.Values, _ int) []clients.Setting {
	return tunings().Defaults(changed.Defaults{"sync_interval": "2m"}).In(": ", tunings().Apply(o, "sync_interval: "+o.String("sync"))...)
}
