package all_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/all"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// deploy returns a system with some files. The first line of each names it as --config does, such as n2=redis.conf.
func deploy(system string, files ...string) (clients.System, error) {
	r := conffile.Request{Secrets: &secrets.Set{}}
	for _, file := range files {
		name, text, _ := strings.Cut(file, "\n")
		f := conffile.Named(name)[0]
		f.Text = text
		r.Files = append(r.Files, f)
	}
	systems := all.All(nil)
	return systems[slices.IndexFunc(systems, func(s clients.System) bool { return s.Name == system })].Config.Deploy(r)
}

func mustDeploy(t *testing.T, system string, files ...string) clients.System {
	t.Helper()
	s, err := deploy(system, files...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// podsOf returns the options of a system, and what each of its nodes is started with.
func podsOf(t *testing.T, s clients.System) (o options.Values, pods []cluster.Pod) {
	t.Helper()
	o, err := options.Resolve(s.Options, nil)
	if err != nil {
		t.Fatal(err)
	}
	count, _ := s.Startup.Nodes(o)
	l := cluster.Launch{Options: o, Version: s.Versions.Known[0]}
	for i := range count {
		l.Nodes = append(l.Nodes, fmt.Sprint("n", i+1))
	}
	for _, l.Node = range l.Nodes {
		pod, err := s.Pod(l)
		if err != nil {
			t.Fatal(err)
		}
		pods = append(pods, pod)
	}
	return o, pods
}

func textOf(p cluster.Pod) string {
	text := fmt.Sprintln(p.Home.Addresses, p.Home.Names, p.Home.Listens)
	for _, c := range p.Containers {
		text += fmt.Sprintln("data:"+c.Data, c.Args, c.Env, c.Configs, c.Links)
	}
	return text
}

const watching = "sentinel monitor main 192.0.2.1 6379 2\n"

func TestTheServerGetsEachFileUnchangedAtItsPath(t *testing.T) {
	main := "# Ours\nbind 192.0.2.1\nport 7000\ninclude /etc/redis/conf.d/*.conf\ndir /var/lib/redis\ninclude /opt/last.conf\n"
	s := mustDeploy(t, "redis", "last.conf\nhz 30\n", "redis.conf\n"+main, "memory.conf\nmaxmemory 1gb\n")
	_, pods := podsOf(t, s)
	want := map[string]string{"/etc/redis/redis.conf": main, "/etc/redis/conf.d/memory.conf": "maxmemory 1gb\n", "/opt/last.conf": "hz 30\n"}
	if c := pods[0].Containers[0]; !maps.Equal(c.Configs, want) || c.Data != "/var/lib/redis" {
		t.Errorf("got %q, and the disk at %s", c.Configs, c.Data)
	}
	if got := fmt.Sprint(pods[0].Home.Addresses, slices.Collect(maps.Values(pods[0].Home.Listens))); got != "[192.0.2.1] [192.0.2.1:7000]" {
		t.Errorf("got %s", got)
	}
	if s.Config.Deployment.Differences != nil {
		t.Errorf("got %q", s.Config.Deployment.Differences.Sentences())
	}
}

const etcdUnit = `etcd.service
[Service]
EnvironmentFile=-/etc/default/etcd
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --snapshot-count ${COUNT}"`

const etcdVariables = `etcd
COUNT=5
ETCD_NAME="a"
ETCD_DATA_DIR=/var/lib/etcd
ETCD_LISTEN_PEER_URLS=https://192.0.2.1:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.1:2380
ETCD_INITIAL_CLUSTER=a=https://192.0.2.1:2380,b=https://192.0.2.2:2380,c=https://192.0.2.3:2380
ETCD_PEER_CERT_FILE=/etc/peer.crt`

const zooKeeperChart = `rendered.yaml
kind: ConfigMap
metadata: {name: zk}
data:
  zoo.cfg: |
    dataDir=/store
    clientPort=2181
    server.1=zk-0.peers.shop.svc.cluster.local:2888:3888
    server.2=zk-1.peers.shop.svc.cluster.local:2888:3888
    server.3=zk-2.peers.shop.svc.cluster.local:2888:3888
  start.sh: |
    #!/bin/sh
    echo $((${HOSTNAME##*-} + 1)) > /store/myid
    exec zkServer.sh start-foreground /etc/zk/zoo.cfg
---
kind: StatefulSet
metadata: {name: zk, namespace: shop}
spec:
  replicas: 3
  serviceName: peers
  template:
    spec:
      containers:
        - {name: metrics, image: zookeeper-exporter:1.0}
        - name: zk
          image: zookeeper:3.8.4
          command: [/etc/zk/start.sh]
          env: [{name: JVMFLAGS, value: -Dzookeeper.forceSync=no}]
          volumeMounts: [{name: files, mountPath: /etc/zk}, {name: data, mountPath: /store}]
      volumes: [{name: files, configMap: {name: zk}}]`

const nodesOfCluster = `nodes.conf
1111111111111111111111111111111111111111 192.0.2.1:6379@16379 myself,master - 0 0 1 connected 0-5460
2222222222222222222222222222222222222222 192.0.2.2:6379@16379 master - 0 0 2 connected 5461-10922
3333333333333333333333333333333333333333 192.0.2.3:6379@16379 master - 0 0 3 connected 10923-16383`

func TestTheFilesDecideTheNodes(t *testing.T) {
	for name, c := range map[string]struct {
		system string
		files  []string
		// nodes has a part of each node's description. has and lacks are about what the last node gets.
		nodes, has, lacks []string
		release           string
	}{
		"two machines": {
			system: "redis", files: []string{"redis.conf\nbind 192.0.2.1", "sentinel.conf\n" + watching +
				"sentinel known-replica main 192.0.2.2 6379\nsentinel known-sentinel main 192.0.2.2 26379 abc"},
			nodes: []string{"192.0.2.1: a primary on port 6379, and a sentinel", "192.0.2.2: a replica on port 6379, and a sentinel"},
			has:   []string{"bind 192.0.2.2", "replicaof 192.0.2.1 6379", "sentinel myid abc"}, lacks: []string{"down-after", "appendonly"},
		},
		"two servers with three sentinels": {
			system: "redis", files: []string{
				"n1=a.conf\nbind 192.0.2.1", "n2=b.conf\nreplicaof 192.0.2.1 6379", "n1=s.conf\n" + watching,
				"n2=s.conf\n" + watching, "n3=s.conf\n" + watching,
			},
			nodes: []string{"a primary", "a replica", ": a sentinel"}, has: []string{"--sentinel"}, lacks: []string{"redis.conf"},
		},
		"a Cluster of three primaries": {
			system: "valkey", files: []string{"redis.conf\nCluster-Enabled YES", nodesOfCluster},
			nodes: []string{"192.0.2.1: a primary", "192.0.2.2: a primary", "192.0.2.3: a primary"}, lacks: []string{"cluster-node-timeout"},
		},
		"a file for one node": {
			system: "redis", files: []string{"redis.conf\nhz 10", "n2=own.conf\nhz 77"}, nodes: []string{"a primary", "a replica"},
			has: []string{"hz 10\nhz 77"},
		},
		"an observer": {
			system: "zookeeper", files: []string{
				"zoo.cfg\ndataDir=/var/zk\nserver.3=a:1:2\nserver.5=b:1:2\nserver.9=c:1:2:observer",
				"java.env\nexport SERVER_JVMFLAGS=\"$SERVER_JVMFLAGS -Dzookeeper.forceSync=no\"",
			},
			nodes: []string{"a: server 3", "b: server 5", "c: server 9, an observer"},
			has:   []string{"data:/var/zk", "/var/zk/myid:9", "-Dzookeeper.forceSync=no"}, lacks: []string{"tickTime"},
		},
		"a chart": {
			system: "zookeeper", files: []string{zooKeeperChart}, release: "3.8.4",
			nodes: []string{"zk-0.peers.shop.svc.cluster.local: server 1", "server 2", "zk-2.peers.shop.svc.cluster.local: server 3"},
			has:   []string{"data:/store", "/store/myid:3", "-Dzookeeper.forceSync=no"},
		},
		"a unit with its variables": {
			system: "etcd", files: []string{etcdUnit, etcdVariables},
			nodes: []string{"192.0.2.1: the member a", "192.0.2.2: the member b", "192.0.2.3: the member c"},
			has:   []string{"data:/var/lib/etcd", "[--snapshot-count 5]", "ETCD_NAME:c", "ETCD_LISTEN_PEER_URLS:http://192.0.2.3:2380"},
			lacks: []string{"peer.crt", "heartbeat"},
		},
		"etcd's YAML beside a flag": {
			system: "etcd", files: []string{"etcd.yaml\n# Ours\nelection-timeout: 3000", "flags\n--snapshot-count=5"},
			nodes: []string{"the member default"}, has: []string{"# Ours\nelection-timeout: 3000"}, lacks: []string{"snapshot-count"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustDeploy(t, c.system, c.files...)
			if !slices.EqualFunc(s.Config.Deployment.Nodes, c.nodes, strings.Contains) || s.Config.Deployment.Release != c.release {
				t.Fatalf("got the nodes %q, and the release %q", s.Config.Deployment.Nodes, s.Config.Deployment.Release)
			}
			_, pods := podsOf(t, s)
			last := textOf(pods[len(pods)-1])
			for _, text := range slices.Concat(c.has, c.lacks) {
				if has := strings.Contains(last, text); has != slices.Contains(c.has, text) {
					t.Errorf("has %q: %v, in\n%s", text, has, last)
				}
			}
		})
	}
}

func TestEachChangeIsListedWithItsReason(t *testing.T) {
	got := strings.Join(mustDeploy(t, "etcd", etcdUnit, etcdVariables).Config.Deployment.Differences.Changes(), "\n")
	for _, want := range []string{
		"The test uses no TLS:\n", "n1, n2, n3: leaves out etcd:7 “ETCD_PEER_CERT_FILE=/etc/peer.crt”",
		"One file stands for several nodes:\n", "n2: changes etcd:2 to “ETCD_NAME=b”",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
}

func TestAScriptThatCannotBeFollowedIsADifference(t *testing.T) {
	s := mustDeploy(t, "zookeeper", strings.Replace(zooKeeperChart, "exec zkServer.sh", "vault read x; exec zkServer.sh", 1))
	if got := strings.Join(s.Config.Deployment.Differences.Open().Sentences(), " "); !strings.Contains(got, "needs vault") {
		t.Errorf("got %q", got)
	}
}

func TestAMistakeInTheFilesHasItsPlace(t *testing.T) {
	for _, c := range [][]string{
		{"redis", "f:2: expected a line of redis.conf", "f\nhz 10\ntickTime=2000"},
		{"redis", "f:1: a sentinel needs a line", "f\nsentinel parallel-syncs main 1"},
		{"redis", `f:2: expected "sentinel monitor NAME HOST PORT QUORUM"`, "f\n\nsentinel monitor main host"},
		{"redis", "f:1 refers to /etc/other.conf; pass that file too", "f\ninclude /etc/other.conf"},
		{"redis", "f has no setting of Redis; pass redis.conf", "f\n# nothing"},
		{"redis", "pass them as --config n1=a --config n2=b", "a\nport 1", "b\nport 2"},
		{"redis", "pass it with --compose", "f\nservices:\n  db: {image: redis}"},
		{"zookeeper", "f:2: expected a line of zoo.cfg", "f\ntickTime=1\n<xml/>"},
		{"etcd", "f has no setting of etcd", "f\nappendonly yes"},
		{"etcd", "f has no setting of etcd", "f\nkind: Service"},
		{"etcd", "f:1: a quote is not closed", "f\nETCD_NAME=\"a"},
		{"etcd", "etcd.service:2 refers to /etc/default/etcd; pass that file too", etcdUnit},
		{"etcd", "pass the output of `helm template`", "f\nkind: Pod\nspec: {{ .Values.spec }}"},
	} {
		if _, err := deploy(c[0], c[2:]...); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%q: got %v", c[2:], err)
		}
	}
}

func TestAFailoverTakesAsLongAsTheOperatorsTimersSay(t *testing.T) {
	for _, c := range [][3]string{
		{"redis", watching, watching + "sentinel down-after-milliseconds main 60000"},
		{"redis", "cluster-enabled yes", "cluster-enabled yes\ncluster-node-timeout 30000"},
		{"zookeeper", "tickTime=2000\nsyncLimit=5", "tickTime=2000\nsyncLimit=10"},
		{"etcd", "--name=a", "--election-timeout=5000"},
	} {
		var takes []time.Duration
		for _, text := range c[1:] {
			files := []string{"f\n" + text}
			if strings.HasPrefix(text, watching) {
				files = append(files, "redis.conf\nhz 10")
			}
			s := mustDeploy(t, c[0], files...)
			o, _ := podsOf(t, s)
			takes = append(takes, s.Leader.Failover(o))
		}
		if takes[0] < time.Second || takes[1] < takes[0]+10*time.Second {
			t.Errorf("%q: got %v", c[2], takes)
		}
	}
}
