//go:build !short

// These tests use imitations of the official images, which are in testdata:
//
//	FAULTLINE_LONG=1 go test -timeout 60m ./docker/internal/official
//
// They leave out Alpine, Red Hat's packages, Java 21, logins with tokens, registries with TLS, conda-forge on Arm or
// macOS, MariaDB without -ubi, and these images on Kubernetes.

package official

import (
	"cmp"
	"context"
	"maps"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/internal/testregistry"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/options"
)

type opts = map[string]string

const (
	none     = "none"
	powerCut = "disk:lose-unsynced"
)

// TestIntegrationStandIns runs each image without faults and with a power cut, in settings that lose
// no writes. Without FAULTLINE_LONG, it runs only the case in `quick`.
func TestIntegrationStandIns(t *testing.T) {
	t.Parallel()
	// While a single JVM restarts, most operations fail at once, so its cases demand no share of successes.
	durable := opts{"mode": "single", "fsync": "always"}
	for name, c := range map[string]struct {
		standIn
		system, workload, quick string
		nodes                   int
		opts                    opts
		restart                 time.Duration // how long the server may need to start
	}{
		"redis":            {standIn: standIn{file: "redis", from: debianRedis}, opts: durable, quick: powerCut},
		"valkey":           {standIn: standIn{file: "valkey"}, opts: durable},
		"etcd":             {standIn: standIn{file: "etcd"}},
		"etcd-as-number":   {standIn: standIn{file: "etcd", more: "USER 65532:65532\n"}, quick: none},
		"nats":             {standIn: standIn{file: "nats"}, opts: opts{"sync": "always"}},
		"zookeeper":        {standIn: standIn{file: "zookeeper", from: debianZooKeeper}, nodes: 3, opts: opts{"reads": "sync", "config": trustEmpty}, restart: 10 * time.Second},
		"postgres":         {standIn: standIn{file: "postgres", from: "postgres:18.6"}},
		"postgres-as-user": {standIn: standIn{file: "postgres", from: "postgres:18.6", more: "USER postgres\n"}, restart: 4 * time.Second},
		"mariadb":          {standIn: standIn{file: "mariadb"}, restart: 8 * time.Second},
		"mariadb-ubi":      {standIn: standIn{file: "mariadb-ubi", from: "mariadb"}, system: "mariadb", restart: 8 * time.Second},
		"galera-ubi":       {standIn: standIn{file: "mariadb-ubi", from: "mariadb"}, system: "galera", nodes: 3, opts: opts{"reads": "sync"}, restart: 15 * time.Second},
		"kafka":            {standIn: standIn{file: "kafka"}, workload: "log", opts: opts{"flush": "true", "min-share": "0"}, restart: 20 * time.Second},
		"cassandra":        {standIn: standIn{file: "cassandra"}, opts: opts{"sync": "batch", "min-share": "0"}, restart: 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			faults, get := []string{none, powerCut}, c.serve
			if c.restart > 0 {
				get = c.build // compressing these large images would take longer than the runs
			}
			if c.quick == "" {
				needLong(t)
			} else if !long() {
				faults, get = []string{c.quick}, c.build
			}
			image := get(t)
			for _, fault := range faults {
				test := faultline.Test{
					System: cmp.Or(c.system, c.file), Image: image, Workload: cmp.Or(c.workload, "register"), Nodes: max(1, c.nodes),
					Options: opts{"min-ok": "5", "startup": "4m"}, Nemesis: fault, Time: 3*time.Second + c.restart/4,
				}.WithSeed(0)
				maps.Copy(test.Options, c.opts)
				if c.restart == 0 { // these servers answer so fast that few operations overlap at a lower rate
					test.Rate = 400
				}
				if fault != none {
					test.Time = 6*time.Second + c.restart
					test.Interval = test.Time / 2
				}
				if r := run(t, test); r.Verdict != checker.Valid {
					t.Errorf("with the faults %s: %v %s", fault, r, r.Error)
				}
				t.Logf("ran with the faults %s", fault)
			}
		})
	}
}

// trustEmpty lets ZooKeeper start although a power cut has taken its first snapshot; see docs/findings.md.
const trustEmpty = "snapshot.trust.empty=true"

// up starts a cluster of ZooKeeper's stand-in.
func up(t *testing.T, nodes int, disks bool) (*docker.Cluster, func(node int)) {
	t.Helper()
	s := zookeeper.System()
	o := must(options.Resolve(s.Options, opts{"config": trustEmpty}))(t)
	image := standIn{file: "zookeeper", from: debianZooKeeper}.build(t)
	c := must(docker.New(docker.Config{Nodes: dockertest.Names(nodes), Ports: s.Ports, Pod: s.Pod, Options: o, Image: image, Disks: disks}))(t)
	t.Cleanup(func() { must(0, c.Down(context.Background()))(t) })
	dockertest.Start(t, c, s, o)
	var targets []clients.Target
	for _, n := range c.Nodes() {
		targets = append(targets, clients.Target{Node: n, Cluster: c, Options: o, Timeout: 5 * time.Second})
	}
	if nodes > 1 {
		must(0, s.Startup.Formed(t.Context(), targets))(t)
	}
	return c, func(node int) { dockertest.Ready(t, s, targets[node]) }
}

// The servers form one ensemble, and a killed one rejoins it while all packets are delayed.
func TestIntegrationZooKeeperRejoins(t *testing.T) {
	t.Parallel()
	c, ready := up(t, 3, false)
	must(0, c.Shape(t.Context(), "delay", dockertest.All(c.Nodes()), cluster.Shape{Delay: 20 * time.Millisecond}))(t)
	must(0, c.Kill(t.Context(), "n1"))(t)
	must(0, c.Start(t.Context(), "n1"))(t)
	ready(0)
}

// The official entry script does not sync the file myid, and never writes it again.
func TestIntegrationZooKeeperKeepsItsID(t *testing.T) {
	needLong(t)
	c, ready := up(t, 3, true)
	must(0, c.Break(t.Context(), "cut", "n1", cluster.Disk{Fault: cluster.LoseUnsynced}))(t)
	must(0, c.Kill(t.Context(), "n1"))(t)
	must(0, c.Repair(t.Context(), "cut", "n1"))(t)
	must(0, c.Start(t.Context(), "n1"))(t)
	ready(0)
}

// Without micromamba, --version selects the official image.
func TestIntegrationVersionFromTheOfficialImage(t *testing.T) {
	engine := dockertest.Need(t)
	const version = "7.0.9999" // conda-forge does not have it
	registry := testregistry.Start(t, "")
	registry.Push(t, engine, standIn{file: "same", from: debianRedis, more: "WORKDIR /data\n"}.build(t), "redis:"+version)
	b := builder(engine)
	t.Setenv("TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX", registry.Host)
	t.Setenv("PATH", t.TempDir())
	tag := must(b.Ensure(t.Context(), "faultline/redis:"+version))(t)
	t.Cleanup(func() { _, _ = engine.ImageRemove(context.Background(), tag, client.ImageRemoveOptions{}) })
	if in := must(engine.ImageInspect(t.Context(), tag))(t); in.Config.WorkingDir != "/data" || !strings.HasPrefix(tag, "faultline/redis:"+version) {
		t.Errorf("%s is not the official image: %+v", tag, in.Config)
	}
	_, err := b.Ensure(t.Context(), "faultline/redis:7.0.9998")
	for _, want := range []string{"redis:7.0.9998", "check the name and the tag", "8.8.0", "micromamba"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a version that does not exist: got %v, want %q in it", err, want)
		}
	}
}

// Sentinel loses writes in every release, and each release is reported under its own name.
func TestIntegrationReleasesLoseWrites(t *testing.T) {
	needLong(t)
	if _, err := exec.LookPath("micromamba"); err != nil {
		t.Skip("needs micromamba")
	}
	for system, version := range map[string]string{"redis": "8.8.0", "valkey": "9.1.0"} {
		t.Run(system, func(t *testing.T) {
			// With Image instead of Version, the version in the result is the one that the server reports.
			image := standIn{file: "same", from: system + ":" + version}.build(t)
			r := run(t, faultline.Test{
				System: system, Image: image, Workload: "set", Nemesis: "partition:leader", Time: 20 * time.Second, Options: opts{"partition.for": "7s"},
			}.WithSeed(0))
			if r.AnomalyCounts()["lost"] == 0 || r.System != system || r.Version != version {
				t.Errorf("got %s %s: %v; want lost elements", r.System, r.Version, r)
			}
		})
	}
}
