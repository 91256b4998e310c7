//go:build !short && linux

package deployments_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	driver "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/exec"
	"github.com/testcontainers/testcontainers-go/network"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// This file has the machines on which the tests do by hand what an advice says.

// patience is enough for a JVM to start on an overloaded machine.
const patience = 5 * time.Minute

// A site is a network for the machines of one test.
type site struct {
	t       *testing.T
	network *tc.DockerNetwork
}

func newSite(t *testing.T) site {
	t.Helper()
	scope.Nightly(t)
	dockertest.Need(t)
	own, err := network.New(t.Context())
	must(t, err)
	tc.CleanupNetwork(t, own)
	return site{t, own}
}

// imageOf returns the image of the default release.
func (s site) imageOf(image clients.Image) string {
	builder := images.Builder{Engine: dockertest.Need(s.t), Images: []clients.Image{image}}
	name, err := builder.Ensure(s.t.Context(), image.Ref(image.Versions[0]))
	must(s.t, err)
	return name
}

// A host is a container. Its folder /data is a tmpfs, so the data end with it, as those in the emptyDir of a pod do.
type host struct {
	t *testing.T
	c tc.Container
}

func (s site) run(name, image string, more ...tc.ContainerCustomizer) host {
	all := append(more, network.WithNetwork([]string{name}, s.network), tc.WithTmpfs(map[string]string{"/data": "rw"}))
	c, err := tc.Run(s.t.Context(), image, all...)
	tc.CleanupContainer(s.t, c, tc.StopTimeout(0))
	must(s.t, err)
	return host{s.t, c}
}

// machine returns a host that only runs a shell, so that its servers can stop and start.
func (s site) machine(name string, system clients.System, ports ...string) host {
	idle := tc.WithEntrypoint("sh", "-c", tools+"while :; do sleep 60; done")
	return s.run(name, s.imageOf(system.Startup.Images[0]), idle, tc.WithExposedPorts(ports...))
}

// tools gives the usual commands to an image that has only BusyBox.
const tools = `[ ! -e /bin/busybox ] || for c in cat mkdir rm sleep tar; do eval "$c() { /bin/busybox $c \"\$@\"; }"; done; `

// sh runs a script as docker exec and kubectl exec do, and returns its output.
func (h host) sh(script string) string {
	h.t.Helper()
	code, output, err := h.c.Exec(h.t.Context(), []string{"sh", "-ec", tools + script}, exec.Multiplexed())
	must(h.t, err)
	text := textOf(h.t, output)
	if code != 0 {
		h.t.Fatalf("%s: exit code %d: %.1000s", script, code, text)
	}
	return text
}

func (h host) address(port string) string {
	address, err := h.c.PortEndpoint(h.t.Context(), port, "")
	must(h.t, err)
	return address
}

func (h host) remove() { must(h.t, h.c.Terminate(h.t.Context(), tc.StopTimeout(0))) }

// copyOut returns an archive of a folder.
func (h host) copyOut(folder string) []byte {
	return []byte(h.sh("tar -cf - " + folder + " 2>/dev/null"))
}

func (h host) copyIn(archive []byte) {
	must(h.t, h.c.CopyToContainer(h.t.Context(), archive, "/tmp/backup.tar", 0o644))
	h.sh("tar -xf /tmp/backup.tar -C /")
}

func eventually(t *testing.T, try func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, wait.Retry(ctx, time.Second/2, func() error {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		return try(ctx)
	}))
}

// keysOf returns the sorted keys that only one server gets: 10 for the server 1, 20 for the server 2, and so on.
func keysOf(number int) (keys []string) {
	for i := range 10 * number {
		keys = append(keys, fmt.Sprintf("from%d-%02d", number, i))
	}
	return keys
}

const redisPort, sentinelPort, zooKeeperPort, etcdPort = "6379/tcp", "26379/tcp", "2181/tcp", "2379/tcp"

// redisAt returns a client of a server or a sentinel, once that answers.
func (h host) redisAt(port, password string) *driver.Client {
	c := driver.NewClient(&driver.Options{Addr: h.address(port), Password: password, ReadTimeout: time.Minute})
	h.t.Cleanup(func() { must(h.t, c.Close()) })
	eventually(h.t, func(ctx context.Context) error { return c.Ping(ctx).Err() })
	return c
}

func (h host) startRedis(flags string) {
	h.sh("redis-server --dir /data --daemonize yes --pidfile /tmp/pid --protected-mode no " + flags)
}

// awaitInfo waits until the answer to INFO has some fields.
func awaitInfo(t *testing.T, c *driver.Client, fields ...string) {
	t.Helper()
	eventually(t, func(ctx context.Context) error {
		info, err := c.Info(ctx).Result()
		for _, field := range fields {
			if err == nil && !strings.Contains(info, field) {
				err = fmt.Errorf("INFO lacks %s: %s", field, info)
			}
		}
		return err
	})
}

// startZooKeeper starts a server with a myid, and with further lines in its zoo.cfg.
func (h host) startZooKeeper(id int, lines string) {
	const usual = "tickTime=2000\ninitLimit=30\nsyncLimit=15\ndataDir=/data\ndataLogDir=/data/log\nclientPort=2181\npreAllocSize=64\n" +
		"admin.enableServer=false\n"
	h.sh(fmt.Sprintf("rm -f /conf/zoo.cfg; ZOO_ID=%d ZOO_CFG='%s' sh /usr/local/bin/faultline-zookeeper >/tmp/log 2>&1 & echo $! >/tmp/pid", id, usual+lines))
}

// stopServer ends the server, and waits until its process is gone. The container's shell may leave it a zombie.
func (h host) stopServer() {
	h.sh("kill $(cat /tmp/pid)")
	eventually(h.t, func(context.Context) error {
		if state := h.sh("cat /proc/$(cat /tmp/pid)/stat 2>/dev/null || true"); state != "" && !strings.Contains(state, ") Z ") {
			return fmt.Errorf("the server still runs: %s", state)
		}
		return nil
	})
}

// awaitMode waits until srvr shows a mode.
func (h host) awaitMode(mode string) {
	h.t.Helper()
	eventually(h.t, func(ctx context.Context) error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", h.address(zooKeeperPort))
		if err != nil {
			return err
		}
		defer conn.Close()
		deadline, _ := ctx.Deadline()
		must(h.t, conn.SetDeadline(deadline))
		fmt.Fprint(conn, "srvr")
		if answer, _ := io.ReadAll(conn); !strings.Contains(string(answer), "Mode: "+mode) {
			return fmt.Errorf("the mode is not %s: %s", mode, answer)
		}
		return nil
	})
}

// inSession calls use with a session at the host's ZooKeeper, until that succeeds.
func (h host) inSession(use func(*zk.Conn) error) {
	h.t.Helper()
	eventually(h.t, func(ctx context.Context) error {
		conn, _, err := zk.Connect([]string{h.address(zooKeeperPort)}, 30*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
		if err != nil {
			return err
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, conn.Close)()
		return use(conn)
	})
}

func (h host) createZnodes(names []string) {
	h.inSession(func(conn *zk.Conn) error {
		for _, name := range names {
			if _, err := conn.Create("/"+name, nil, 0, zk.WorldACL(zk.PermAll)); err != nil && !errors.Is(err, zk.ErrNodeExists) {
				return err
			}
		}
		return nil
	})
}

func (h host) znodes() (names []string) {
	h.inSession(func(conn *zk.Conn) (err error) {
		if _, err = conn.Sync("/"); err == nil {
			names, _, err = conn.Children("/")
		}
		return err
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "zookeeper" })
}

func (h host) etcdClient() *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{h.address(etcdPort)}})
	must(h.t, err)
	h.t.Cleanup(func() { _ = c.Close() }) // its server may be gone
	return c
}

func wantKeys(t *testing.T, where string, got, want []string) {
	t.Helper()
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%s has %q; want %q", where, got, want)
	}
}
