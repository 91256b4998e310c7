//go:build !short && linux

package deployments_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	driver "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	faults "github.com/faultline-dev/faultline/nemesis/all"
	workloads "github.com/faultline-dev/faultline/workloads/all"
)

// These tests follow the steps in testdata/steps.txt on servers that hold data, and find the data afterwards.

// The servers 2 and 3 are replicas that cannot log in to their primary, so they still hold data of their own.
func TestIntegrationTheBackupOfRedisRestoresEachServer(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	const password = "made-up"
	var backups [][]byte
	var hosts []host
	for number := 1; number <= 3; number++ {
		h := s.machine(fmt.Sprint("n", number), redis.System(), redisPort)
		h.startRedis("--requirepass " + password + []string{" --appendonly yes", " --save ''", " --dbfilename own.rdb"}[number-1])
		c := h.redisAt(redisPort, password)
		for _, key := range keysOf(number) {
			must(t, c.Set(ctx, key, 1, 0).Err())
		}
		if number > 1 {
			must(t, c.Do(ctx, "REPLICAOF", "n1", 6379).Err())
			awaitInfo(t, c, "master_link_status:down")
		}
		must(t, c.BgSave(ctx).Err())
		awaitInfo(t, c, "rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok")
		backups, hosts = append(backups, h.copyOut("/data")), append(hosts, h)
	}
	for i, backup := range backups {
		hosts[i].remove()
		h := s.machine("restored", redis.System(), redisPort)
		h.copyIn(backup)
		h.startRedis("--appendonly no" + []string{"", "", " --dbfilename own.rdb"}[i])
		keys, err := h.redisAt(redisPort, "").Keys(ctx, "*").Result()
		must(t, err)
		wantKeys(t, fmt.Sprint("the backup of n", i+1), keys, keysOf(i+1))
	}
}

func TestIntegrationResetSentinelsFailOverAgain(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	var hosts []host
	var servers, sentinels []*driver.Client
	for number := 1; number <= 3; number++ {
		h := s.machine(fmt.Sprint("n", number), redis.System(), redisPort, sentinelPort)
		hosts = append(hosts, h)
		primary, err := hosts[0].c.ContainerIP(ctx)
		must(t, err)
		h.startRedis(map[bool]string{true: "--replicaof " + primary + " 6379"}[number > 1])
		lines := "sentinel monitor shop " + primary + " 6379 2\nsentinel down-after-milliseconds shop 5000\nsentinel failover-timeout shop 15000\n"
		for retired := 4; retired <= 6; retired++ {
			lines += fmt.Sprintf("sentinel known-sentinel shop 127.0.0.1 %d %s\n", 26380+retired, strings.Repeat(fmt.Sprint(retired), 40))
		}
		h.sh("echo '" + lines + "' >/data/sentinel.conf; redis-server /data/sentinel.conf --sentinel --daemonize yes --protected-mode no")
		servers, sentinels = append(servers, h.redisAt(redisPort, "")), append(sentinels, h.redisAt(sentinelPort, ""))
	}
	awaitOthers := func(count string) {
		for _, h := range hosts {
			c := driver.NewSentinelClient(&driver.Options{Addr: h.address(sentinelPort)})
			eventually(t, func(ctx context.Context) error {
				view, err := c.Master(ctx, "shop").Result()
				if err == nil && (view["num-other-sentinels"] != count || view["num-slaves"] != "2") {
					err = fmt.Errorf("want %s other sentinels and 2 replicas; got %v", count, view)
				}
				return err
			})
			must(t, c.Close())
		}
	}
	for _, key := range keysOf(1) {
		must(t, servers[0].Set(ctx, key, 1, 0).Err())
	}
	awaitOthers("5")

	for _, c := range sentinels {
		must(t, c.Do(ctx, "SENTINEL", "RESET", "*").Err())
		time.Sleep(30 * time.Second)
	}
	awaitOthers("2")

	hosts[0].remove()
	eventually(t, func(ctx context.Context) error {
		for _, c := range servers[1:] {
			if c.Set(ctx, "new", 1, 0).Err() == nil {
				keys, err := c.Keys(ctx, "from*").Result()
				wantKeys(t, "the new primary", keys, keysOf(1))
				return err
			}
		}
		return errors.New("no replica has been promoted")
	})
}

// The kept server has the fewest znodes and the lowest myid, so it would lose an election against the others' data.
func TestIntegrationStandaloneZooKeepersJoinWithTheKeptData(t *testing.T) {
	s := newSite(t)
	const folders = "/data/version-2 /data/log/version-2"
	var hosts []host
	var backups [][]byte
	var members string
	for number := 1; number <= 3; number++ {
		hosts = append(hosts, s.machine(fmt.Sprint("n", number), zookeeper.System(), zooKeeperPort))
		hosts[number-1].startZooKeeper(1, "")
		members += fmt.Sprintf("server.%d=n%[1]d:2888:3888\n", number)
	}
	for i, h := range hosts {
		h.createZnodes(keysOf(i + 1))
		backups = append(backups, h.copyOut(folders))
	}

	for _, h := range hosts {
		h.stopServer()
	}
	for _, h := range hosts[1:] {
		h.sh("rm /data/version-2/* /data/log/version-2/*")
	}
	hosts[0].startZooKeeper(1, members)
	hosts[2].startZooKeeper(3, members)
	hosts[0].awaitMode("leader")
	hosts[1].startZooKeeper(2, members)
	for i, h := range hosts {
		h.awaitMode([]string{"leader", "follower", "follower"}[i])
		wantKeys(t, fmt.Sprint("n", i+1), h.znodes(), keysOf(1))
	}

	backups = append(backups, hosts[1].copyOut(folders)) // that of a follower, which has the kept data
	for _, h := range hosts {
		h.remove()
	}
	for i, owner := range []int{1, 2, 3, 1} {
		h := s.machine("restored", zookeeper.System(), zooKeeperPort)
		h.copyIn(backups[i])
		h.startZooKeeper(1, "")
		wantKeys(t, fmt.Sprint("backup ", i+1), h.znodes(), keysOf(owner))
		h.remove()
	}
}

// etcdTool returns an image whose entry point is etcdctl or etcdutl, of etcd's default release.
func etcdTool(name string) clients.Image {
	image := etcd.System().Startup.Images[0]
	ofServer := image.Module
	image.Name, image.Module = name, func(version string) (*clients.Module, error) {
		m, err := ofServer(version)
		if err == nil {
			m.Path = "go.etcd.io/etcd/" + name + "/v3"
		}
		return m, err
	}
	return image
}

// The members n1 and n2 are one cluster, and n3 has founded its own. All lose their folders, as replaced pods do.
func TestIntegrationTheSnapshotsOfEtcdOutliveItsPods(t *testing.T) {
	s := newSite(t)
	server := s.imageOf(etcd.System().Startup.Images[0])
	engine, volume := dockertest.Need(t), s.network.Name
	t.Cleanup(func() {
		_, err := engine.VolumeRemove(context.WithoutCancel(t.Context()), volume, client.VolumeRemoveOptions{})
		must(t, err)
	})
	backups := tc.WithMounts(tc.VolumeMount(volume, "/backups"))
	start := func(name, flags string, more ...tc.ContainerCustomizer) host {
		flags += " --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://" + name + ":2379"
		return s.run(name, server, append(more, tc.WithCmd(strings.Fields(flags)...), tc.WithExposedPorts(etcdPort))...)
	}
	use := func(tool, arguments string) {
		h := s.run(tool, s.imageOf(etcdTool(tool)), backups, tc.WithCmd(strings.Fields(arguments)...),
			tc.WithWaitStrategyAndDeadline(patience, wait.ForExit()))
		state, err := h.c.State(t.Context())
		must(t, err)
		if state.ExitCode != 0 {
			t.Fatalf("%s %s: exit code %d", tool, arguments, state.ExitCode)
		}
	}
	const pair, single = "n1=http://n1:2380,n2=http://n2:2380", "n3=http://n3:2380"
	var pods []host
	for i, members := range []string{pair, pair, single} {
		name := fmt.Sprint("n", i+1)
		pods = append(pods, start(name, fmt.Sprintf("--name %s --data-dir /data --listen-peer-urls http://0.0.0.0:2380 "+
			"--initial-advertise-peer-urls http://%[1]s:2380 --initial-cluster %s", name, members)))
	}
	for i, pod := range pods {
		c := pod.etcdClient()
		for _, key := range keysOf(i + 1) {
			eventually(t, func(ctx context.Context) error { _, err := c.Put(ctx, key, "1"); return err })
		}
	}

	for number := 1; number <= 3; number++ {
		use("etcdctl", fmt.Sprintf("--endpoints http://n%d:2379 snapshot save /backups/n%[1]d.db", number))
	}
	for _, pod := range pods {
		pod.remove()
	}

	ofPair := slices.Concat(keysOf(1), keysOf(2))
	for i, want := range [][]string{ofPair, ofPair, keysOf(3)} {
		use("etcdutl", fmt.Sprintf("snapshot restore /backups/n%d.db --data-dir /backups/n%[1]d", i+1))
		c := start("restored", fmt.Sprint("--data-dir /backups/n", i+1), backups).etcdClient()
		var keys []string
		eventually(t, func(ctx context.Context) error {
			found, err := c.Get(ctx, "from", clientv3.WithPrefix())
			for i := 0; err == nil && i < len(found.Kvs); i++ {
				keys = append(keys, string(found.Kvs[i].Key))
			}
			return err
		})
		wantKeys(t, fmt.Sprint("the snapshot of n", i+1), keys, want)
	}
}

// A suite rehearses these steps on the user's own deployment before it gives them. Here each form of them is rehearsed once.
func TestIntegrationTheStepsForAnEditKeepTheData(t *testing.T) {
	scope.Nightly(t)
	dockertest.Need(t)
	parts := spec.Parts{
		Systems:   []clients.System{redis.System(), zookeeper.System(), etcd.System()},
		Workloads: workloads.All(), Faults: faults.All(), Environments: []clients.Environment{docker.Environment(0)},
	}
	const ensemble = "dataDir=/srv\nclientPort=2181\ntickTime=2000\ninitLimit=10\nsyncLimit=5\nforceSync=no\n" +
		"server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888"
	for name, c := range map[string]struct {
		system, file, text, line string
		nodes                    int
	}{
		"shards with different keys": {"redis", "redis.conf", "cluster-enabled yes\nsave \"\"", "appendonly yes", 3},
		"a log without CONFIG":       {"redis", "redis.conf", "rename-command CONFIG \"\"\nsave \"\"", "appendonly yes", 1},
		"a restart without CONFIG":   {"redis", "redis.conf", "rename-command CONFIG \"\"\nsave \"\"", "maxmemory-policy noeviction", 1},
		"an ensemble":                {"zookeeper", "zoo.cfg", ensemble, "forceSync=yes", 3},
		"a cluster of etcd":          {"etcd", "etcd.yml", "data-dir: /srv/etcd\nelection-timeout: 2000", "--election-timeout=1000", 3},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), c.file)
			must(t, os.WriteFile(path, []byte(c.text+"\n"), 0o600))
			test := spec.Test{System: c.system, Config: path, Nodes: c.nodes, On: "docker", Nemesis: "none"}
			j, err := job.Resolve(parts, test)
			must(t, err)
			system, _ := j.System()
			subject := deployment.Subject{
				Test: test, About: *system.Config.Deployment, Servers: j.Record().Serving(), Workloads: deployment.Workloads(), Failover: patience,
			}
			must(t, subject.Situations()[0].Rehearse(t.Context(), parts, conffile.Edit{Lines: []string{c.line}}))
		})
	}
}
