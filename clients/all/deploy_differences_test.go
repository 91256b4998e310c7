package all_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

// redisPods is a healthy server with a script, probes and limits.
const redisPods = `pods.yaml
kind: ConfigMap
metadata: {name: boot}
data:
  boot.sh: |
    #!/bin/sh
    echo "$(date) starting"
    exec redis-server /boot/redis.conf
  redis.conf: |
    dir /data
    maxmemory 100mb
  sentinel.conf: |
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel monitor main node-0.peers 6379 2
---
kind: Service
metadata: {name: peers}
spec: {selector: {app: store}}
---
kind: StatefulSet
metadata: {name: node}
spec:
  serviceName: peers
  replicas: 1
  template:
    metadata: {labels: {app: store}}
    spec:
      affinity: {podAntiAffinity: {}}
      containers:
      - {name: metrics, image: redis_exporter:1.0}
      - name: redis
        image: redis:7-alpine
        command: [/boot/boot.sh]
        env: [{name: CPUS, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]
        livenessProbe: {exec: {command: [redis-cli, ping]}}
        resources: {limits: {memory: 1Gi}}
        volumeMounts: [{name: boot, mountPath: /boot}, {name: data, mountPath: /data}]
      volumes: [{name: boot, configMap: {name: boot}}]
`

const (
	starting   = `echo "$(date) starting"`
	sidecar    = "- {name: metrics, image: redis_exporter:1.0}"
	redisUnit  = "redis.service\n[Unit]\nAfter=network.target\n[Service]\nUser=redis\nExecStart=/usr/bin/redis-server /etc/redis.conf\n"
	replicates = `[ "$HOSTNAME" = node-0 ] || OF="--replicaof node-0.peers 6379"; exec redis-server /boot/redis.conf $OF`
)

// with returns a text in which each old part is replaced by the new one that follows it.
func with(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

func threePods(pairs ...string) string {
	return with(with(redisPods, "replicas: 1", "replicas: 3", "exec redis-server /boot/redis.conf", replicates), pairs...)
}

func sentinelBy(command string) string {
	return "- {name: s, image: redis:7, command: [sh, -c, '" + command + "'], volumeMounts: [{name: boot, mountPath: /boot}, {name: data, mountPath: /data}]}"
}

func TestEachDifferenceHasItsKind(t *testing.T) {
	const retired = "sentinel known-replica main 192.0.2.2 6379\nsentinel known-sentinel main 192.0.2.2 26379 b\n" +
		"sentinel known-sentinel main 192.0.2.3 26379 c\nsentinel known-sentinel main 192.0.2.4 26379 d\nsentinel known-sentinel main 192.0.2.5 26379 e"
	const keeps = "[ -f /data/s.conf ] || cp /boot/sentinel.conf /data/s.conf; exec redis-sentinel /data/s.conf"
	const serverKeeps = "[ -f /data/r.conf ] || cp /boot/redis.conf /data/r.conf; exec redis-server /data/r.conf"
	// Each case has the system, the kinds that keep situations from passing, and the files.
	for name, c := range map[string][]string{
		"a few lines for three machines": {"redis", "", "redis.conf\nappendonly yes", "sentinel.conf\n" + watching},
		"the place of the log":           {"redis", "", "redis.conf\nlogfile /var/log/redis.log\ndaemonize yes"},
		"no password on machines":        {"redis", "protected-mode", "redis.conf\nbind 0.0.0.0", "sentinel.conf\n" + watching},
		"a module":                       {"redis", "extensions", "redis.conf\nloadmodule /opt/json.so"},
		"retired sentinels":              {"redis", "machines", "redis.conf\nhz 10", "sentinel.conf\n" + watching + retired},
		"more machines than files":       {"redis", "machines", "redis.conf\nhz 10", "n1=s\n" + watching + retired, "n2=s\n" + watching},
		"two addresses for the primary":  {"redis", "machines", "redis.conf\nreplicaof 192.0.2.9 6379", "sentinel.conf\n" + watching},
		"no node's file has replicaof":   {"redis", "lines", "redis.conf\nhz 10", "n1=a\nhz 11", "n2=b\nhz 12"},

		"a unit":                  {"redis", "", redisUnit, "redis.conf\nhz 10"},
		"a unit that erases data": {"redis", "ExecStartPre", redisUnit + "ExecStartPre=/bin/rm -r /data", "redis.conf\nhz 10"},
		"a unit without its fork": {"redis", "daemonize", redisUnit + "Type=forking", "redis.conf\nhz 10"},
		"a unit's instance":       {"redis", "value", with(redisUnit, ".conf", ".conf --dbfilename %i"), "redis.conf\nhz 10"},

		"a pod":                        {"redis", "", redisPods},
		"three pods":                   {"redis", "", threePods()},
		"three primaries":              {"redis", "lines", with(redisPods, "replicas: 1", "replicas: 3")},
		"a script for a first start":   {"redis", "restart", with(redisPods, starting, "[ ! -d /data/appendonlydir ] || exit 3")},
		"a script that lists the data": {"redis", "restart", with(redisPods, starting, `[ -z "$(ls -A /data)" ] || exit 3`)},
		"a script for each start":      {"redis", "", with(redisPods, starting, "[ -f /data/id ] || echo 1 > /data/id")},
		"a program in a pipeline":      {"redis", "script", with(redisPods, starting, "IP=$(getent hosts node-0 | cat)", "sentinel.conf", "unused")},
		"a value of Kubernetes":        {"redis", "value", with(redisPods, "/boot/redis.conf", "/boot/redis.conf --io-threads $CPUS")},
		"a missing Secret":             {"redis", "value", with(redisPods, "env: [", "envFrom: [{secretRef: {name: s}}]\n        env: [")},
		"an image without a release":   {"redis", "release", with(redisPods, "redis:7-alpine", "shop/store:1.2", "[/boot/boot.sh]", "[redis-server, /boot/redis.conf]")},
		"an unknown field":             {"redis", "lifecycle", with(redisPods, "env: [", "lifecycle: {preStop: {}}\n        env: [")},
		"a sidecar":                    {"redis", "services", with(redisPods, sidecar, "- {name: labeller, image: kubectl}")},
		"a network policy":             {"redis", "services", redisPods + "---\nkind: NetworkPolicy\n"},
		"a Service for other pods":     {"redis", "services", threePods("selector: {app: store}", "selector: {app: shop}")},
		"a probe that needs more":      {"redis", "probes", with(redisPods, "ping]", "set, a, b]")},
		"too little memory":            {"redis", "memory-limit", with(redisPods, "1Gi", "64Mi")},
		"a daemon in a pod":            {"redis", "daemonize", with(redisPods, "dir /data", "daemonize yes")},
		"an emptyDir":                  {"redis", "volume", with(redisPods, "volumes: [", "volumes: [{name: data, emptyDir: {}}, ")},
		"sentinels that keep files":    {"redis", "", threePods(sidecar, sentinelBy(keeps), "exec redis-server /boot/redis.conf", serverKeeps)},
		"servers that forget":          {"redis", "restart", threePods(sidecar, sentinelBy(keeps))},
		"a sentinel on a ConfigMap":    {"redis", "readOnly,restart", threePods(sidecar, sentinelBy("exec redis-sentinel /boot/sentinel.conf"))},
		"a Cluster in pods":            {"redis", "pod-address", with(redisPods, "replicas: 1", "replicas: 3", "maxmemory 100mb", "cluster-enabled yes")},
		"nodes.conf on no volume": {
			"redis", "pod-address,volume", with(redisPods, "replicas: 1", "replicas: 3", "maxmemory 100mb", "cluster-enabled yes\n    cluster-config-file /etc/n.conf"),
		},

		"a chart":            {"zookeeper", "", zooKeeperChart},
		"myid in vain":       {"zookeeper", "lines", with(zooKeeperChart, "> /store/myid", "> /tmp/myid")},
		"a forbidden probe":  {"zookeeper", "probes", with(zooKeeperChart, "env: [", "livenessProbe: {exec: {command: [ruok]}}\n          env: [")},
		"no folder for data": {"zookeeper", "lines", "zoo.cfg\nclientPort=2181"},
		"SASL":               {"zookeeper", "sasl", "zoo.cfg\nclientPort=2181\ndataDir=/d\nquorum.auth.enableSasl=true"},
		"TLS":                {"etcd", "tls", etcdUnit, etcdVariables},
		"etcd without TLS":   {"etcd", "", etcdUnit, with(etcdVariables, "https", "http", "ETCD_PEER_CERT_FILE", "OTHER")},
	} {
		s, err := deploy(c[0], c[2:]...)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if open := s.Config.Deployment.Differences.Open(); strings.Join(open.Kinds(), ",") != c[1] {
			t.Errorf("%s: got %q; want %q, from %q", name, open.Kinds(), c[1], open.Sentences())
		}
	}
}

func TestATagWithOnlyTheMajorReleaseCounts(t *testing.T) {
	if got := mustDeploy(t, "redis", redisPods).Config.Deployment.Release; got != "7" {
		t.Errorf("got %q", got)
	}
}

func TestNoLineIsBlamedForAProgramThatDidNotRun(t *testing.T) {
	const script = `echo "sentinel monitor main $(getent hosts node-0 | cut -f1) 6379 2" > /data/s.conf; exec redis-sentinel /data/s.conf`
	s, err := deploy("redis", threePods(sidecar, sentinelBy(script)))
	var said string
	if err != nil {
		said = err.Error()
	} else {
		said = strings.Join(slices.Concat(s.Config.Deployment.Differences.Open().Sentences(), s.Config.Deployment.Alarms()), " ")
	}
	if !strings.Contains(said, "the start script needs getent") || !strings.Contains(said, "kubectl exec") || strings.Contains(said, "expected") {
		t.Errorf("got %q", said)
	}
}

func TestOtherBytesThanTheUsersAreADifference(t *testing.T) {
	for content, isOpen := range map[string]bool{
		"hz 10\n": false, "hz 10\r\n": false, "\ufeffhz 10\n": true, "# ours\rhz 10\r": true, "\xff\xfeh\x00z\x00 \x001\x00": true,
	} {
		path := filepath.Join(t.TempDir(), "redis.conf")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		files, err := conffile.ReadAll(path)
		if err != nil {
			t.Fatal(err)
		}
		s, err := redis.System().Config.Deploy(conffile.Request{Files: files, Secrets: &secrets.Set{}})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Config.Deployment.Differences.Open().Kinds(); slices.Contains(got, "encoding") != isOpen {
			t.Errorf("%q: got %q", content, got)
		}
	}
}

func TestAMemberWhoseNameAndAddressDisagreeGetsAWarning(t *testing.T) {
	s := mustDeploy(t, "etcd", etcdUnit, with(etcdVariables, `ETCD_NAME="a"`, `ETCD_NAME="c"`))
	if got := strings.Join(s.Config.Deployment.Alarms(), " "); !strings.Contains(got, "lists the member c at 192.0.2.3") {
		t.Errorf("got %q", got)
	}
}

func TestTheDiskIsAtTheFolderThatJavaReads(t *testing.T) {
	_, pods := podsOf(t, mustDeploy(t, "zookeeper", "zoo.cfg\nclientPort=2181\n"+`dataDir=/srv\tools\zk`))
	if got := pods[0].Containers[0].Data; got != "/srv\toolszk" {
		t.Errorf("got %q", got)
	}
}
