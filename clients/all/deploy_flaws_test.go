package all_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

// A mistake replaces a text in healthy files, and so gives them a flaw.
type mistake struct{ right, wrong, flaw, fix string }

// flawsIn returns the flaws that need no sign.
func flawsIn(t *testing.T, system string, files []string) []conffile.Flaw {
	t.Helper()
	return slices.DeleteFunc(mustDeploy(t, system, files...).Config.Deployment.Flaws, func(f conffile.Flaw) bool { return f.Sign != "" })
}

func checkMistakes(t *testing.T, system string, healthy []string, mistakes []mistake) {
	t.Helper()
	if flaws := flawsIn(t, system, healthy); len(flaws) > 0 {
		t.Errorf("the healthy files have %+v", flaws)
	}
	for _, m := range mistakes {
		files := slices.Clone(healthy)
		for i := range files {
			files[i] = strings.ReplaceAll(files[i], m.right, m.wrong)
		}
		flaws := flawsIn(t, system, files)
		if !slices.ContainsFunc(flaws, func(f conffile.Flaw) bool { return f.Name == m.flaw && f.Fix == m.fix }) {
			t.Errorf("%q: got %+v; want %s", m.wrong, flaws, m.flaw)
		}
	}
}

func TestTheFlawsOfSentinel(t *testing.T) {
	const server, watcher = "requirepass Zq7pLm2x\nmasterauth Zq7pLm2x\ndir /srv\nhz 10\n", watching + "sentinel auth-pass main Zq7pLm2x\nport 26379\n"
	healthy := []string{
		"redis.conf\n" + server, "n1=a.conf\nbind 192.0.2.1", "n2=b.conf\nreplicaof 192.0.2.1 6379", "n3=b.conf\nreplicaof 192.0.2.1 6379",
		"n1=s.conf\n" + watcher, "n2=s.conf\n" + watcher, "n3=s.conf\n" + watcher,
	}
	checkMistakes(t, "redis", healthy, []mistake{
		{"port 26379", "bind 127.0.0.1", "bind-loopback", ""},
		{"port 26379", "sentinel myid 1234", "same-myid", ""},
		{"port 26379", "sentinel announce-port 1", "announce", ""},
		{"port 26379", "sentinel down-after-milliseconds main 90000", "slow-timer", "sentinel down-after-milliseconds main 5000"},
		{"6379 2", "6379 3", "quorum", "sentinel monitor main 192.0.2.1 6379 2"},
		{"6379 2", "6380 2", "monitor-port", ""},
		{"main 192.0.2.1", "main 127.0.0.1", "monitor-loopback", ""},
		{"masterauth Zq7pLm2x", "", "masterauth", "masterauth [hidden:requirepass]"},
		{"sentinel auth-pass main Zq7pLm2x", "", "auth-pass", "sentinel auth-pass main [hidden:requirepass]"},
		{"hz 10", "replica-priority 0", "replica-priority", ""},
		{"hz 10", "min-replicas-to-write 2", "min-replicas-to-write", "min-replicas-to-write 1"},
		{"hz 10", `rename-command PSYNC ""`, "renamed-replication", ""},
		{"hz 10", "rename-command CONFIG Xk4vB9wq", "renamed-command", "sentinel rename-command main CONFIG [hidden:rename-command]"},
		{"n3=b.conf\nreplicaof 192.0.2.1 6379", "n3=redis.service\n[Service]\nExecStart=redis-server --replicaof 192.0.2.1 6379", "fixed-replicaof", ""},
		{"dir /srv", "dir /dev/shm/redis", "volatile-folder", ""},
	})
}

func TestTheFlawsOfACluster(t *testing.T) {
	checkMistakes(t, "redis", []string{"redis.conf\ncluster-enabled yes\nhz 10", "more.conf\ntimeout 0"}, []mistake{
		{"hz 10", "cluster-slave-no-failover yes", "no-failover", ""},
		{"hz 10", "cluster-node-timeout 90000", "slow-timer", "cluster-node-timeout 15000"},
		{"more.conf\ntimeout 0", nodesOfCluster, "no-replicas", ""},
	})
}

func TestTheFlawsOfZooKeeper(t *testing.T) {
	const cfg = "zoo.cfg\ndataDir=/srv\ntickTime=2000\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
	checkMistakes(t, "zookeeper", []string{cfg, "n1=myid\n1", "n2=myid\n2", "n3=myid\n3"}, []mistake{
		{"c:1:2", "c:1:2:observer", "two-voters", ""},
		{"server.3", "server.2", "same-server-number", ""},
		{"myid\n3", "myid\n2", "myid", ""},
		{"myid\n3", "myid\n4", "myid", ""},
		{"c:1:2", "localhost:1:2", "peer-address", ""},
		{"c:1:2", "c:1:2\ngroup.1=1:2\ngroup.2=3", "groups", ""},
		{"syncLimit=5", "syncLimit=180", "slow-timers", "syncLimit=5"},
		{"tickTime=2000", "tickTime=30000", "slow-timers", "tickTime=2000"},
	})
	checkMistakes(t, "zookeeper", []string{zooKeeperChart}, []mistake{
		{"serviceName: peers", "serviceName: other", "wrong-host", ""},
		{"mountPath: /store", "mountPath: /elsewhere", "volatile-folder", ""},
		{"volumes: [", "volumes: [{name: data, emptyDir: {}}, ", "volatile-folder", ""},
	})
}

func TestTheFlawsOfEtcd(t *testing.T) {
	checkMistakes(t, "etcd", []string{etcdUnit, etcdVariables}, []mistake{
		{",c=https://192.0.2.3:2380", "", "two-voters", ""},
		{"LISTEN_PEER_URLS=https://192.0.2.1", "LISTEN_PEER_URLS=https://127.0.0.1", "peer-address", ""},
		{"--snapshot-count", "--data-dir", "flag-and-variable", ""},
		{"COUNT=5", "COUNT=5\nETCD_FORCE_NEW_CLUSTER=true", "force-new-cluster", ""},
		{"COUNT=5", "COUNT=5\nETCD_ELECTION_TIMEOUT=50000", "slow-election", "--election-timeout=1000"},
		{"COUNT=5", "COUNT=5\nETCD_ELECTION_TIMEOUT=50000\nETCD_HEARTBEAT_INTERVAL=5000", "slow-election", "--election-timeout=1000;--heartbeat-interval=100"},
	})
}

func TestTheServicesOfAComposeFileHaveTheSameFlaws(t *testing.T) {
	service := func(name, script string) clients.Service {
		return clients.Service{
			Name: name, Nodes: []string{name}, Hosts: map[string][]string{name: {name}}, Image: "redis", Backend: name[0] == 's',
			Command: []string{"sh", "-c", script}, At: conffile.Line{Number: 1}, Source: conffile.File{Path: "compose.yaml", Text: script},
		}
	}
	flawsWith := func(quorum string) (texts []string) {
		watcher := `echo "sentinel monitor main a 6379 ` + quorum + `" > /tmp/s.conf; exec redis-sentinel /tmp/s.conf`
		found, _ := redis.System().Drivers.Protocol.Original([]clients.Service{
			service("a", "redis-server"), service("b", "echo replicaof a 6379 > /r.conf; redis-server /r.conf"),
			service("s1", watcher), service("s2", watcher), service("s3", watcher),
		})
		for _, f := range found.System.Config.Deployment.Flaws {
			if f.Sign == "" {
				texts = append(texts, f.Text+" "+f.Remedy)
			}
		}
		return texts
	}
	if got := flawsWith("2"); got != nil {
		t.Errorf("the healthy services have %q", got)
	}
	if got := flawsWith("4"); len(got) != 1 || !strings.Contains(got[0], "compose.yaml:1 “sentinel monitor main a 6379 4”") {
		t.Errorf("got %q", got)
	}
}

func TestARemedyThatMovesOrJoinsDataGivesNoSteps(t *testing.T) {
	inEmptyDir := strings.Replace(zooKeeperChart, "volumes: [", "volumes: [{name: data, emptyDir: {}}, ", 1)
	for _, c := range []struct {
		system, flaw string
		files        []string
		endsWithPod  bool
	}{
		{"zookeeper", "standalone", []string{"zoo.cfg\ndataDir=/srv", "n1=myid\n1", "n2=myid\n2", "n3=own.cfg\nserver.1=a:1:2\nserver.3=c:1:2"}, false},
		{"zookeeper", "volatile-folder", []string{inEmptyDir}, true},
		{"zookeeper", "volatile-folder", []string{strings.Replace(zooKeeperChart, "mountPath: /store", "mountPath: /other", 1)}, true},
		{"redis", "volatile-folder", []string{"redis.conf\ndir /dev/shm/redis"}, false},
		{"redis", "no-replicas", []string{"redis.conf\ncluster-enabled yes", nodesOfCluster}, false},
		{"etcd", "two-voters", []string{etcdUnit, strings.Replace(etcdVariables, ",c=https://192.0.2.3:2380", "", 1)}, false},
	} {
		about := mustDeploy(t, c.system, c.files...).Config.Deployment
		hasNoSteps := func(f conffile.Flaw) bool {
			return f.Name == c.flaw && strings.Contains(f.Remedy, "no tested steps for servers that hold data (see https://")
		}
		if !slices.ContainsFunc(about.Flaws, hasNoSteps) || about.Backup == "" || about.EndsWithPod != c.endsWithPod {
			t.Errorf("%s, %s: got %+v, the backup %q, and EndsWithPod %v", c.system, c.flaw, about.Flaws, about.Backup, about.EndsWithPod)
		}
	}
}

func TestStandaloneZooKeepersGetTheStepsThatKeepOneOfThem(t *testing.T) {
	flaws := flawsIn(t, "zookeeper", []string{"zoo.cfg\ndataDir=/srv", "n1=myid\n1", "n2=myid\n2", "n3=myid\n3"})
	if len(flaws) != 1 || !strings.HasPrefix(flaws[0].Remedy, "ZooKeeper cannot merge the data of standalone servers") {
		t.Errorf("got %+v", flaws)
	}
}

func TestOnlyRetiredSentinelsAreNamed(t *testing.T) {
	r := conffile.Request{Secrets: &secrets.Set{}, Nodes: 3}
	var known strings.Builder
	known.WriteString("sentinel known-replica main 192.0.2.2 6379\n")
	for host := 2; host <= 6; host++ {
		fmt.Fprintf(&known, "sentinel known-sentinel main 192.0.2.%d 26379 id%[1]d\n", host)
	}
	r.Files = []conffile.File{{Path: "redis.conf", Name: "redis.conf", Text: "hz 10"}}
	for node, lines := range []string{known.String(), "", ""} {
		text := watching + lines + fmt.Sprint("sentinel announce-ip 192.0.2.", node+1)
		r.Files = append(r.Files, conffile.File{Path: "s.conf", Name: "s.conf", Node: node + 1, Text: text})
	}
	s, err := redis.System().Config.Deploy(r)
	if err != nil {
		t.Fatal(err)
	}
	flaws := s.Config.Deployment.Flaws
	i := slices.IndexFunc(flaws, func(f conffile.Flaw) bool { return f.Name == "old-sentinels" })
	if i < 0 || !strings.Contains(flaws[i].Remedy, "at least 30 s") {
		t.Fatalf("got %+v", flaws)
	}
	for host := 2; host <= 6; host++ {
		if isRetired := host > 3; strings.Contains(flaws[i].Text, fmt.Sprint("192.0.2.", host)) != isRetired {
			t.Errorf("the host %d: got %q", host, flaws[i].Text)
		}
	}
}
