package docker

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods"
)

// recorder is an engine that records which containers are created.
type recorder struct {
	system string // the engine's operating system

	mu      sync.Mutex
	created []container.CreateRequest
	network network.CreateRequest
}

// cluster returns a prepared cluster that believes its engine to be at host.
func (e *recorder) cluster(t *testing.T, host string, disks bool) *Cluster {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.mu.Lock()
		defer e.mu.Unlock()
		switch path := r.URL.Path; {
		case strings.HasSuffix(path, "/containers/create"):
			e.created = append(e.created, container.CreateRequest{})
			_ = json.NewDecoder(r.Body).Decode(&e.created[len(e.created)-1])
		case strings.HasSuffix(path, "/images/create"):
			t.Errorf("pulled %s", r.URL.RawQuery)
		case strings.HasSuffix(path, "/networks/create"):
			_ = json.NewDecoder(r.Body).Decode(&e.network)
		case strings.HasSuffix(path, "/archive"), strings.Contains(path, "/images/missing/"):
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprintf(w, `{"Id": "0123456789abcdef", "OperatingSystem": %q, "Config": {"ExposedPorts": {"80/tcp": {}}}}`, e.system)
	}))
	t.Cleanup(s.Close)
	engine, err := client.New(client.WithHost("tcp://"+s.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = engine.Close() })
	c := &Cluster{cfg: Config{RunID: "run", Disks: disks}, engine: engine, self: "faultline/faultline:key"}
	c.line.Store(&line{engine: engine, host: host})
	return c
}

func TestOwnImageNeverComesFromAMirror(t *testing.T) {
	t.Setenv("TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX", "mirror.invalid")
	var e recorder
	c := e.cluster(t, "unix://"+defaultSocket, false)
	if _, err := c.tryJanitor(t.Context(), defaultSocket, false); err != nil || e.created[0].Image != c.self {
		t.Errorf("%+v, %v", e.created, err)
	}
}

func TestTestcontainersCreatesNodesAndNetworks(t *testing.T) {
	var e recorder
	c := e.cluster(t, "", false)
	// Both fail after the creation, since nothing can attach to this engine's containers.
	_ = c.newNetwork(t.Context())
	p, _ := c.newPod(t.Context(), "n1", nil)
	if err := c.startContainer(t.Context(), p, cluster.Container{Name: "db", Image: "db"}, ""); err != nil {
		t.Fatal(err)
	}
	if len(e.created) != 3 {
		t.Fatalf("got %d containers, want the tunnel, the agent and the system", len(e.created))
	}
	all := []map[string]string{e.network.Labels}
	var published []string
	for _, created := range e.created {
		all = append(all, created.Labels)
		for port, bindings := range created.HostConfig.PortBindings {
			published = append(published, fmt.Sprint(bindings[0].HostIP, " ", port))
		}
	}
	if want := []string{"127.0.0.1 65531/udp"}; !slices.Equal(published, want) {
		t.Errorf("published %q, want %q", published, want)
	}
	const version, session = "org.testcontainers.version", "org.testcontainers.sessionId"
	for _, labels := range all {
		if labels[version] == "" || labels[LabelRun] != "run" {
			t.Errorf("the labels of testcontainers-go or of the run are missing in %v", labels)
		}
		if labels[session] == tc.GenericLabels()[session] {
			t.Errorf("the reaper of the user's tests would remove %v", labels)
		}
	}
}

func TestMissingImageIsNotPulled(t *testing.T) {
	var e recorder
	c := e.cluster(t, "", false)
	c.self = "missing"
	if _, err := c.tryJanitor(t.Context(), defaultSocket, false); err == nil || len(e.created) > 0 {
		t.Errorf("created %+v: %v", e.created, err)
	}
}

func TestClockMayTraceTheSystemUnderAppArmor(t *testing.T) {
	for _, disks := range []bool{false, true} {
		var e recorder
		c := e.cluster(t, "", disks)
		p := &pod{Node: pods.NewNode("n1"), system: map[string]string{}}
		spec := cluster.Container{Name: "db", Image: "db", Data: "/data", Entrypoint: []string{"db"}, Args: []string{"serve"}}
		if err := c.startContainer(t.Context(), p, spec, "volume"); err != nil {
			t.Fatal(err)
		}
		if err := c.newSystem(p, spec).StartClock(t.Context()); err != nil || len(e.created) != 2 {
			t.Fatalf("%d containers, %v", len(e.created), err)
		}
		for _, created := range e.created {
			if options := created.HostConfig.SecurityOpt; slices.Contains(options, "apparmor=unconfined") != disks {
				t.Errorf("disk faults %v: %s has the options %q", disks, created.Image, options)
			}
		}
	}
}

func TestSocketIsThatOfTheEnginesMachine(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere, no path of this machine is tried")
	}
	noSettings(t)
	const desktop, rootless = "/home/user/.docker/desktop/docker.sock", "/run/user/1000/docker.sock"
	for _, test := range []struct {
		host, system string
		want         []string
	}{
		{"unix://" + defaultSocket, "Debian", []string{defaultSocket}},
		{"unix://" + desktop, "Docker Desktop", []string{defaultSocket, podmanSocket}},
		{"unix://" + rootless, "Debian", []string{rootless, defaultSocket, podmanSocket}},
		{"tcp://docker:2376", "Alpine", []string{defaultSocket, podmanSocket}},
		{"ssh://user@machine" + rootless, "Debian", []string{rootless, defaultSocket, podmanSocket}},
	} {
		c := (&recorder{system: test.system}).cluster(t, test.host, false)
		if got := c.socketPaths(t.Context()); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.host, got, test.want)
		}
	}
}

func TestWithoutTheJanitorNoContainerGetsTheSocket(t *testing.T) {
	var e recorder
	c := e.cluster(t, "unix://"+defaultSocket, false)
	t.Setenv(janitorEnv, "off")
	if err := c.startJanitor(t.Context()); err != nil || len(e.created) != 1 {
		t.Fatalf("%d containers, %v", len(e.created), err)
	}
	if created := e.created[0]; len(created.HostConfig.Mounts) > 0 || created.Labels[LabelRun] != "run" {
		t.Errorf("the container has the mounts %v and the labels %v", created.HostConfig.Mounts, created.Labels)
	}
	t.Setenv(janitorEnv, "of")
	if err := c.startJanitor(t.Context()); err == nil || !strings.Contains(err.Error(), "expected on or off") {
		t.Errorf("a wrong value gives %v", err)
	}
}
