package kafka

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

//go:embed image
var files embed.FS

//go:embed image/log4j2.properties
var logging string

// image returns the image of Kafka, which is built from its Maven artifacts.
func image() clients.Image {
	return clients.Image{Name: "kafka", Files: files, Maven: artifacts, Versions: []string{"4.4.0"}}
}

func artifacts(version string) ([]string, error) {
	if !strings.HasPrefix(version, "4.") {
		return nil, errors.New("expected Kafka 4")
	}
	return []string{
		"org.apache.kafka:kafka_2.13:" + version,
		"org.apache.logging.log4j:log4j-slf4j-impl:2.25.5", "org.apache.logging.log4j:log4j-core:2.25.5",
	}, nil
}

// dataDir is a directory that is writable in the official apache/kafka image.
const dataDir = "/var/lib/kafka/data"

// start is the shell script that starts a node. It also works with the official image, which keeps
// its jars in /opt/kafka/libs and lacks the class archive /opt/kafka.jsa.
const start = `set -ef
lib=/opt/kafka/libs
[ -d $lib ] || lib=/opt/lib
java="java -Xms64m -Xmx256m -Xss512k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/opt/kafka.jsa
  -Dlog4j2.configurationFile=/log4j2.properties -cp $lib/*"
[ -f ` + dataDir + `/log/meta.properties ] || $java kafka.tools.StorageTool format --config /server.properties \
  --cluster-id faultline-cluster-0001 --feature transaction.version=$TRANSACTION_VERSION
sync ` + dataDir + `/log ` + dataDir + ` # the names that the format has created
exec $java kafka.Kafka /server.properties
`

func pod(l cluster.Launch) (cluster.Pod, error) {
	return cluster.Pod{Containers: []cluster.Container{{
		Name: "db", Image: image().Ref(l.Version), Data: dataDir, Entrypoint: []string{"/bin/sh"}, Args: []string{"/start"},
		Env:     map[string]string{"MALLOC_ARENA_MAX": "2", "TRANSACTION_VERSION": l.Options["transaction-version"]},
		Configs: map[string]string{"/start": start, "/server.properties": properties(l), "/log4j2.properties": logging},
	}}}, nil
}

// properties returns the configuration of a node, which is both broker and controller.
func properties(l cluster.Launch) string {
	var voters []string
	for i, n := range l.Nodes {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, l.Dial[n][controllerPort]))
	}
	replicas, session := min(3, len(l.Nodes)), options.Values(l.Options).Duration("session").Milliseconds()
	return strings.Join(tunings().Apply(l.Options,
		"process.roles=broker,controller",
		fmt.Sprint("node.id=", slices.Index(l.Nodes, l.Node)+1),
		"log.dirs="+dataDir+"/log",
		"controller.quorum.voters="+strings.Join(voters, ","),
		"listeners=PLAINTEXT://"+l.Listen[clientPort]+",CONTROLLER://"+l.Listen[controllerPort],
		"advertised.listeners=PLAINTEXT://"+l.Dial[l.Node][clientPort]+",CONTROLLER://"+l.Dial[l.Node][controllerPort],
		"controller.listener.names=CONTROLLER",
		"auto.create.topics.enable=false",
		fmt.Sprint("offsets.topic.replication.factor=", replicas),
		fmt.Sprint("transaction.state.log.replication.factor=", replicas),
		fmt.Sprint("transaction.state.log.min.isr=", replicas/2+1),
		"# By default, a node exits if faults keep it from a controller for a minute after its start.",
		"initial.broker.registration.timeout.ms=3600000",
		"# Less memory than by default.",
		"num.network.threads=2", "num.io.threads=2", "log.cleaner.dedupe.buffer.size=8388608", "log.index.size.max.bytes=65536",
		"offsets.topic.num.partitions=1",
		fmt.Sprint("transaction.state.log.num.partitions=", len(l.Nodes)),
		"# Faster fail-over than by default.",
		fmt.Sprint("broker.session.timeout.ms=", session),
		fmt.Sprint("broker.heartbeat.interval.ms=", session/6),
		fmt.Sprint("replica.lag.time.max.ms=", session*3/2),
		fmt.Sprint("controller.quorum.fetch.timeout.ms=", session/2),
		fmt.Sprint("controller.quorum.election.timeout.ms=", session/4),
		fmt.Sprint("controller.quorum.election.backoff.max.ms=", session/6),
		"replica.fetch.backoff.ms=100",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
		"group.consumer.min.session.timeout.ms=2000", "group.consumer.session.timeout.ms=2000",
		"group.consumer.min.heartbeat.interval.ms=500", "group.consumer.heartbeat.interval.ms=500",
	), "\n") + "\n"
}

func changes(o options.Values, nodes int) []clients.Setting {
	lines := strings.Split(properties(cluster.Launch{Nodes: make([]string, nodes), Options: o}), "\n")
	lines = append(lines, "topic retention.ms=-1", fmt.Sprint("topic ", minISR, "=", min(cmp.Or(o.Int("min-isr"), ownMinISR), o.Int("replicas"), nodes)))
	all := tunings().Defaults(changed.Defaults{
		"process.roles": changed.Address, "node.id": changed.Address, "log.dirs": changed.Address, "controller.quorum.voters": changed.Address,
		"listeners": changed.Address, "advertised.listeners": changed.Address, "controller.listener.names": changed.Address,
		"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
		"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
		"controller.quorum.fetch.timeout.ms": "2000", "controller.quorum.election.timeout.ms": "1000", "controller.quorum.election.backoff.max.ms": "1000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.consumer.min.session.timeout.ms": "45000", "group.consumer.min.heartbeat.interval.ms": "5000",
		"auto.create.topics.enable": "true", "initial.broker.registration.timeout.ms": "60000", "replica.fetch.backoff.ms": "1000",
		"num.network.threads": "3", "num.io.threads": "8", "log.cleaner.dedupe.buffer.size": "134217728", "log.index.size.max.bytes": "10485760",
		"offsets.topic.num.partitions": "50", "transaction.state.log.num.partitions": "50", "transaction.abort.timed.out.transaction.cleanup.interval.ms": "10000",
		"topic retention.ms": "604800000", "topic " + minISR: "1",
	}).In("=", lines...)
	return append(all, changed.JVM(start, "a heap of 1 GiB, from kafka-server-start.sh"))
}
