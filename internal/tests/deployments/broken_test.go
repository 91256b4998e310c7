//go:build !short && linux

package deployments_test

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// A trio is a healthy deployment on the machines db1 to db3.
type trio struct {
	system clients.System
	// files has the texts by their paths. In each, # stands for the machine's number, and a line after > is not for db1.
	files   map[string]string
	command []string
	// leads matches the line in the log of a machine that has seen another one replaced as the leader, or become the first.
	// formed matches the log of the first leader once the others have joined it.
	leads, formed string
}

const exited = "A SERVER HAS EXITED"

func trios() []trio {
	const members = "server.1=db1:2888:3888\nserver.2=db2:2888:3888\nserver.3=db3:2888:3888\n"
	return []trio{
		{
			system: redis.System(), leads: `\+switch-master`, formed: `\+slave slave`,
			command: []string{"sh", "-c", "(redis-server /redis.conf; echo " + exited + ") & redis-server /sentinel.conf --sentinel"},
			files: map[string]string{
				"/redis.conf": "port 6379\nrequirepass made-up\nmasterauth made-up\nreplica-announce-ip db#\nappendonly yes\n>replicaof db1 6379\n",
				"/sentinel.conf": "port 26379\nsentinel resolve-hostnames yes\nsentinel announce-hostnames yes\nsentinel announce-ip db#\n" +
					"sentinel monitor main db1 6379 2\nsentinel auth-pass main made-up\nsentinel down-after-milliseconds main 3000\n" +
					"sentinel failover-timeout main 10000\n",
			},
		},
		{
			system: zookeeper.System(), leads: `LEADING - LEADER ELECTION TOOK`, formed: `Have quorum of supporters`,
			command: []string{"sh", "/usr/local/bin/faultline-zookeeper"},
			files:   map[string]string{"/conf/zoo.cfg": "tickTime=1000\ninitLimit=20\nsyncLimit=5\nclientPort=2181\ndataDir=/data\n" + members},
		},
		{
			system: etcd.System(), leads: `became leader at term`, formed: `became leader at term`,
			command: []string{"/usr/local/bin/etcd", "--config-file", "/etcd.yaml"},
			files: map[string]string{"/etcd.yaml": "name: db#\ndata-dir: /data\nlisten-peer-urls: http://0.0.0.0:2380\n" +
				"listen-client-urls: http://0.0.0.0:2379\nadvertise-client-urls: http://db#:2379\ninitial-advertise-peer-urls: http://db#:2380\n" +
				"initial-cluster: db1=http://db1:2380,db2=http://db2:2380,db3=http://db3:2380\ninitial-cluster-token: ours\n"},
		},
	}
}

var onlyForOthers = regexp.MustCompile(`(?m)^>(.*\n)`)

// machines returns the files of each machine.
func (h trio) machines() (all []map[string]string) {
	for number := 1; number <= 3; number++ {
		files := maps.Clone(h.files)
		for name, text := range files {
			text = onlyForOthers.ReplaceAllString(text, map[bool]string{false: "$1"}[number == 1])
			files[name] = strings.ReplaceAll(text, "#", strconv.Itoa(number))
		}
		all = append(all, files)
	}
	return all
}

// breakOne changes one line or byte of one file, and says which. It does that on one machine, or on all that have the line.
// A host with the same wrong name on all machines would only be another host, so that never happens.
func breakOne(random *rand.Rand, machines []map[string]string) string {
	own := machines[random.IntN(len(machines))]
	names := slices.Sorted(maps.Keys(own))
	name := names[random.IntN(len(names))]
	rows := slices.Collect(strings.Lines(own[name]))
	line := rows[random.IntN(len(rows))]
	at := random.IntN(len(line) - 1)
	const letters = "x09 :=\"#"
	wrong := line[:at] + string(letters[random.IntN(len(letters))]) + line[at+1:]
	switch random.IntN(6) {
	case 0, 1:
		wrong = ""
	case 2:
		line, wrong = rows[0], "\ufeff"+rows[0]
	case 3:
		wrong = strings.TrimSuffix(line, "\n") + "\r"
	}
	if strings.Contains(line, "db") || random.IntN(3) == 0 {
		machines = []map[string]string{own}
	}
	for _, files := range machines {
		files[name] = strings.Replace(files[name], line, wrong, 1)
	}
	return fmt.Sprintf("%s: %q became %q on %d machines", name, line, wrong, len(machines))
}

var dataDir = regexp.MustCompile(`(?m)^dataDir[=: ](/[\w/]+)$`)

// start starts the servers on the bytes of their files, without faultline.
func (h trio) start(t *testing.T, machines []map[string]string) (all []tc.Container) {
	t.Helper()
	builder := images.Builder{Engine: dockertest.Need(t), Images: h.system.Startup.Images}
	image, err := builder.Ensure(t.Context(), h.system.Startup.Images[0].Ref(h.system.Versions.Known[0]))
	must(t, err)
	lan, err := network.New(t.Context(), network.WithInternal())
	must(t, err)
	tc.CleanupNetwork(t, lan)
	for i, texts := range machines {
		id, texts := strconv.Itoa(i+1), maps.Clone(texts)
		if folder := dataDir.FindStringSubmatch(texts["/conf/zoo.cfg"]); folder != nil {
			texts[path.Join(folder[1], "myid")] = id
		}
		var files []tc.ContainerFile
		for name, text := range texts {
			files = append(files, tc.ContainerFile{ContainerFilePath: name, Reader: strings.NewReader(text), FileMode: 0o666})
		}
		c, err := tc.Run(t.Context(), image, tc.WithFiles(files...), tc.WithEntrypoint(h.command...), tc.WithEnv(map[string]string{"ZOO_ID": id}),
			network.WithNetwork([]string{"db" + id}, lan))
		tc.CleanupContainer(t, c, tc.StopTimeout(0))
		must(t, err)
		all = append(all, c)
	}
	return all
}

// logsOf returns the log of each container. That of one that has ended says so.
func logsOf(t *testing.T, containers []tc.Container) (logs []string) {
	t.Helper()
	for _, c := range containers {
		state, err := c.State(t.Context())
		must(t, err)
		log, err := c.Logs(t.Context())
		must(t, err)
		text, err := io.ReadAll(log)
		must(t, errors.Join(err, log.Close()))
		logs = append(logs, string(text)+map[bool]string{false: exited}[state.Running])
	}
	return logs
}

// trouble says why the servers do not start or fail over, or returns "".
func (h trio) trouble(t *testing.T, containers []tc.Container) string {
	t.Helper()
	// patience is ten times what healthy servers need. settling lets the last one join, or exit.
	const patience, settling = 2 * time.Minute, 20 * time.Second
	hasExited := func() bool { return strings.Contains(strings.Join(logsOf(t, containers), ""), exited) }
	await := func(found func(logs []string) bool) bool {
		for end := time.Now().Add(patience); time.Now().Before(end) && !hasExited(); time.Sleep(time.Second) {
			if found(logsOf(t, containers)) {
				return true
			}
		}
		return false
	}
	formed, leads := regexp.MustCompile(h.formed), regexp.MustCompile(h.leads)
	hasFormed := await(func(logs []string) bool { return slices.ContainsFunc(logs, formed.MatchString) })
	time.Sleep(settling)
	if !hasFormed || hasExited() {
		return "they do not start"
	}
	before := logsOf(t, containers)
	leader := max(0, slices.IndexFunc(before, leads.MatchString))
	_, err := dockertest.Need(t).ContainerPause(t.Context(), containers[leader].GetContainerID(), client.ContainerPauseOptions{})
	must(t, err)
	count := func(logs []string) int { return len(leads.FindAllString(strings.Join(logs, ""), -1)) }
	if !await(func(logs []string) bool { return count(logs) > count(before) }) {
		return "they do not fail over"
	}
	return ""
}

// suite returns the exit code and the output of the suite for the files.
func (h trio) suite(t *testing.T, machines []map[string]string) (code int, out string) {
	t.Helper()
	dir := t.TempDir()
	args := []string{"suite", h.system.Name, "--case", "nothing fails", "--case", "is killed", "--shrink", "1s", "--quiet"}
	for i, files := range machines {
		node := fmt.Sprint("n", i+1)
		must(t, os.Mkdir(filepath.Join(dir, node), 0o700))
		for name, text := range files {
			own := filepath.Join(node, path.Base(name))
			must(t, os.WriteFile(filepath.Join(dir, own), []byte(text), 0o600))
			args = append(args, "--config", node+"="+own)
		}
	}
	command := exec.CommandContext(t.Context(), os.Getenv("FAULTLINE_BIN"), args...)
	command.Dir = dir
	text, err := command.CombinedOutput()
	if _, hasRun := errors.AsType[*exec.ExitError](err); !hasRun {
		must(t, err)
	}
	return command.ProcessState.ExitCode(), string(text)
}

// FAULTLINE_SEEDS changes the number of broken deployments of each system. The seed 0 breaks nothing.
func TestIntegrationNoSuitePassesOnFilesWithWhichTheServersDoNotWork(t *testing.T) {
	t.Parallel()
	scope.Nightly(t)
	if os.Getenv("FAULTLINE_BIN") == "" {
		t.Skip("`make integration` runs it")
	}
	seeds, err := strconv.ParseUint(cmp.Or(os.Getenv("FAULTLINE_SEEDS"), "8"), 10, 64)
	must(t, err)
	for _, h := range trios() {
		for seed := range seeds + 1 {
			t.Run(fmt.Sprint(h.system.Name, " ", seed), func(t *testing.T) {
				t.Parallel()
				machines, change, trouble := h.machines(), "nothing was changed", ""
				if seed > 0 {
					change = breakOne(rand.New(rand.NewPCG(seed, 0)), machines)
				}
				t.Run("directly", func(t *testing.T) { trouble = h.trouble(t, h.start(t, machines)) }) // its end removes the containers
				t.Logf("%s; %s", change, cmp.Or(trouble, "they work"))
				if seed > 0 && trouble == "" {
					return
				}
				code, out := h.suite(t, machines)
				if (code == 0) != (trouble == "") || seed == 0 && trouble != "" {
					t.Errorf("the suite has the exit code %d:\n%s", code, out)
				}
			})
		}
	}
}
