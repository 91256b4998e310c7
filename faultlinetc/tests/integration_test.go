//go:build !short

package tests_test

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/workloads/set"
)

const port = 6379

func TestMain(m *testing.M) {
	_ = os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true") // its image would need a registry
	// Within a container, the library would look for the engine at the gateway.
	if os.Getenv("DOCKER_HOST") == "" {
		_ = os.Setenv("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1")
	}
	_ = os.Setenv("FAULTLINE_SEED", "0") // a schedule that is known to lose writes
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startRedis starts a server as a user's test would. It never syncs its file.
func startRedis(t *testing.T, more ...tc.ContainerCustomizer) tc.Container {
	t.Helper()
	builder := images.Builder{Engine: dockertest.Need(t), Images: redis.System().Startup.Images}
	image, err := builder.Ensure(t.Context(), images.Ref("redis", dockertest.DebianRedis))
	must(t, err)
	command := tc.WithCmd("--protected-mode", "no", "--dir", "/data", "--appendonly", "yes", "--appendfsync", "no")
	server, err := tc.Run(t.Context(), image, append([]tc.ContainerCustomizer{command}, more...)...)
	tc.CleanupContainer(t, server, tc.StopTimeout(0))
	must(t, err)
	return server
}

// say sends a command, and returns the first line of the answer, or "" if there is none.
func say(addr, command string) string {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprintf(conn, "%s\r\n", command)
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(line)
}

// await repeats a command until its answer begins with want.
func await(t *testing.T, addr, command, want string) {
	t.Helper()
	got := ""
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		got = say(addr, command)
		if strings.HasPrefix(got, want) {
			return
		}
	}
	t.Fatalf("%s: got %q, want %q", command, got, want)
}

func TestIntegrationFaultsAreFelt(t *testing.T) { //nolint:tparallel // the second part follows the first
	t.Parallel()
	dockertest.Need(t)
	shared, err := network.New(t.Context())
	must(t, err)
	tc.CleanupNetwork(t, shared) // fails if a sidecar is left
	a := startRedis(t, network.WithNetwork([]string{"a"}, shared))
	b := startRedis(t, network.WithNetwork([]string{"b"}, shared))
	const copyToB = "MIGRATE b 6379 k 0 300 COPY REPLACE"

	t.Run("faults", func(t *testing.T) {
		c := faultlinetc.Adopt(t, a, b)
		atA, atB := c.Addr(a, port), c.Addr(b, port)
		await(t, atA, "SET k 1", "+OK")
		loseAll := func(nodes ...tc.Container) func() { return c.Loss(1, nodes...) }
		for i, silence := range []func(...tc.Container) func(){c.Disconnect, c.Pause, loseAll} {
			revert := silence(a)
			if got := say(atA, "PING"); got != "" {
				t.Errorf("got %s during fault %d", got, i)
			}
			await(t, atB, "PING", "+PONG")
			revert()
			await(t, atA, copyToB, "+OK")
		}

		// Faults, data and addresses survive restarts, also in another order.
		const delay = 100 * time.Millisecond
		heal, speedUp := c.Partition(a), c.Delay(delay, b)
		restartA, restartB := c.Kill(a), c.Kill(b)
		restartB()
		startRedis(t, network.WithNetwork(nil, shared)) // in Docker, it takes the IP address of a
		restartA()
		await(t, atA, copyToB, "-IOERR")
		await(t, atB, "PING", "+PONG")
		began := time.Now()
		if got := say(atB, "PING"); time.Since(began) < delay {
			t.Errorf("got %q without the delay", got)
		}
		heal()
		await(t, atA, copyToB, "+OK")

		c.Partition(b)
		c.Pause(a)
		c.Kill(b)
		speedUp()
	})
	t.Run("the end of a test has reverted its faults", func(t *testing.T) {
		await(t, faultlinetc.Adopt(t, a).Addr(a, port), copyToB, "+OK")
	})
}

func TestIntegrationDisk(t *testing.T) {
	t.Parallel()
	server := startRedis(t, faultlinetc.WithDisk("/data"))
	c := faultlinetc.Adopt(t, server)
	addr := c.Addr(server, port)
	await(t, addr, "SET k 1", "+OK")
	repair := c.BreakDisk(cluster.Disk{Fault: cluster.Full}, server)
	await(t, addr, "SET k 1", "-MISCONF")
	repair()
	await(t, addr, "SET k 1", "+OK")
	c.Pause(server)()

	failing := &failingTest{TB: t}
	run := c.Check(failing, redis.System(), set.Workload(), faultline.Test{
		Nemesis: "disk:lose-unsynced", Time: 4 * time.Second, Rate: 100, Options: map[string]string{"mode": "single"},
	})
	if run.Verdict != checker.Invalid || !strings.Contains(failing.said, "lost") {
		t.Errorf("got %v and %q, want lost writes", run, failing.said)
	}
	if run.Settings["fsync"] != "no" || strings.Contains(failing.said, "everysec") {
		t.Errorf("got the settings %v and %q, want the server's fsync=no", run.Settings, failing.said)
	}
}

func TestIntegrationUnsyncedSetupSurvivesAPowerFailure(t *testing.T) {
	t.Parallel()
	started := tc.WithWaitStrategy(wait.ForLog("Ready to accept connections")) // until then, /data may not be mounted
	server := startRedis(t, faultlinetc.WithDisk("/data"), started)
	_, _, err := server.Exec(t.Context(), []string{"sh", "-c", "echo ready > /data/setup"})
	must(t, err)
	c := faultlinetc.Adopt(t, server)
	await(t, c.Addr(server, port), "PING", "+PONG")
	repair := c.BreakDisk(cluster.Disk{Fault: cluster.LoseUnsynced}, server)
	c.Kill(server)()
	repair()
	await(t, c.Addr(server, port), "PING", "+PONG")
	code, _, err := server.Exec(t.Context(), []string{"sh", "-c", "test -s /data/setup"})
	if err != nil || code != 0 {
		t.Errorf("the file from before Adopt is lost: exit code %d, %v", code, err)
	}
}

func TestIntegrationPassword(t *testing.T) {
	t.Parallel()
	const password = "open-sesame"
	server := startRedis(t)
	c := faultlinetc.Adopt(t, server)
	await(t, c.Addr(server, port), "CONFIG SET requirepass "+password, "+OK")
	run := c.Check(t, redis.System(), set.Workload(), faultline.Test{
		Nemesis: "none", Time: 3 * time.Second, Options: map[string]string{"mode": "single", "password": password},
	})
	for _, name := range []string{"test.json", "results.json", "index.html"} {
		text, err := os.ReadFile(filepath.Join(run.Folder, name))
		must(t, err)
		if strings.Contains(string(text), password) {
			t.Errorf("%s contains the password", name)
		}
	}
}

// failingTest records failures instead of failing.
type failingTest struct {
	testing.TB
	said string
}

func (f *failingTest) Errorf(format string, args ...any) { f.said += fmt.Sprintf(format, args...) }

func (f *failingTest) Fatal(args ...any) { f.Fatalf("%s", fmt.Sprint(args...)) }

func (f *failingTest) Fatalf(format string, args ...any) {
	f.Errorf(format, args...)
	runtime.Goexit()
}

func TestIntegrationMistakesAreExplained(t *testing.T) {
	t.Parallel()
	server := startRedis(t, tc.WithHostConfigModifier(func(h *container.HostConfig) { h.AutoRemove = true }))
	failing := &failingTest{TB: t}
	c := faultlinetc.Adopt(failing, server)
	for want, mistake := range map[string]func(){
		"given twice":         func() { faultlinetc.Adopt(failing, server, server) },
		"is nil":              func() { faultlinetc.Adopt(failing, (*tc.DockerContainer)(nil)) },
		"one test at a time":  func() { faultlinetc.Adopt(failing, server) },
		"not passed to Adopt": func() { c.Pause(&tc.DockerContainer{ID: "other"}) },
		"on one side":         func() { c.Partition(server) },
		"is no port":          func() { c.Addr(server, 0) },
		"expected 0.001 to 1": func() { c.Loss(20, server) },
		"WithDisk":            func() { c.BreakDisk(cluster.Disk{Fault: cluster.Full}, server) },
		"without AutoRemove":  func() { c.Kill(server) },
	} {
		failing.said = ""
		var done sync.WaitGroup
		done.Go(mistake)
		done.Wait()
		if !strings.Contains(failing.said, want) {
			t.Errorf("got %q, want %q", failing.said, want)
		}
	}
}
