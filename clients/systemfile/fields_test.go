package systemfile

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

const joining = `
name: joining
nodes:
  command: [echo, "{{.Advertise.raft}}", "{{ .Arguments }}", "two words"]
  image: store
  ports: {raft: 7000, client: 6379}
  count: 3..5
  first: [--seed]
  others: [--peer, "{{.FirstHost.raft}}", "{{.FirstPort.raft}}"]
  once: {first: [--bootstrap], others: [--join, "{{.First.raft}}"]}
client: {protocol: redis, port: 6379}
options:
  mode: [sync, async]
  entries: {default: 5000, range: 10..5000}
  tick: {default: 1s, range: 50ms..2s}
logs: {failure: [AssertionError, "lost \\d+"], harmless: expected}
`

func mustParse(t *testing.T, text string) clients.System {
	t.Helper()
	s, err := Parse([]byte(text), "x.yaml", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestArgumentsOfTheFirstNodeAndTheFirstStart(t *testing.T) {
	s := mustParse(t, joining)
	if least, most := s.Startup.Nodes(nil); least != 3 || most != 5 || s.Ports[0].Name != "client" {
		t.Errorf("got %d to %d nodes with the ports %v", least, most, s.Ports)
	}
	dial := map[string]map[string]string{"n1": {"raft": "n1:7000"}, "n2": {"raft": "n2:7000"}}
	for node, starts := range map[string][]string{
		"n1": {"n1:7000 --seed --bootstrap two words", "n1:7000 --seed two words"},
		"n2": {"n2:7000 --peer n1 7000 --join n1:7000 two words", "n2:7000 --peer n1 7000 two words"},
	} {
		c, err := s.Process(cluster.Launch{
			Node: node, Nodes: []string{"n1", "n2"}, Dir: filepath.Join(t.TempDir(), "data"),
			Listen: map[string]string{"raft": "0.0.0.0:7000"}, Dial: dial,
		})
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range starts {
			if got, err := exec.Command(c.Path, c.Args...).Output(); err != nil || string(got) != want+"\n" {
				t.Errorf("start %d of %s: got %q, %v; want %q", i+1, node, got, err, want)
			}
		}
	}
}

func TestArgumentsKeepTheEntryPointOfAnImage(t *testing.T) {
	s := mustParse(t, "name: x\nnodes: {image: store, first: [--seed]}\nclient: redis")
	p, err := s.Pod(cluster.Launch{Node: "n1", Nodes: []string{"n1"}})
	if c := p.Containers[0]; err != nil || c.Entrypoint != nil || fmt.Sprint(c.Args) != "[--seed]" {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestOptionsThatHuntsVary(t *testing.T) {
	want := []options.Option{
		{Name: "mode", Kind: options.String, Default: "sync", Values: []string{"sync", "async"}, Vary: []string{"sync", "async"}},
		{Name: "entries", Kind: options.Int, Default: "5000", Vary: []string{"10", "5000"}},
		{Name: "tick", Kind: options.Duration, Default: "1s", Vary: []string{"50ms", "2s"}},
	}
	got := mustParse(t, joining).Options
	for i := range got {
		got[i].Doc = ""
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestMistakesInClientsOptionsAndArguments(t *testing.T) {
	for text, want := range map[string]string{
		"client: reddis":                                                        "redis",
		"client: {protocol: redis, command: x}":                                 "either a protocol",
		"client: {command: x, user: me}":                                        "only a client with a protocol",
		"client: {protocol: redis, follow: [307]}":                              "only a client with http",
		"client: {protocol: redis, port: 0}":                                    "from 1 to 65535",
		"client: {protocol: etcd, port: 1}\nnodes: {command: x, ports: {a: 2}}": "lacks the port 1",
		"client: redis\noptions: {a: []}":                                       "is empty",
		"client: redis\noptions: {a: {range: 1..9}}":                            `"default" is missing`,
		"client: redis\noptions: {a: {default: 1, range: 9..1}}":                "expected a range",
		"client: redis\noptions: {a: {default: x, range: 1..9}}":                "expected an integer",
		"client: redis\noptions: {a: {default: x, values: [y]}}":                "expected one of y",
		"client: redis\nlogs: {failure: '.*'}":                                  "matches an empty text",
		"client: redis\nnodes: {command: x, count: 10}":                         "from 1 to 9",
		"client: redis\nnodes: {image: x, once: {first: [a]}}":                  `needs the field "command"`,
		"client: redis\nnodes: {command: [x, 'a{{.Arguments}}']}":               "one whole word",
		"client: redis\nnodes: {command: x, others: ['{{.First.b}}']}":          `port "b"`,
	} {
		_, err := Parse([]byte("name: x\n"+text), "x.yaml", "/")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "x.yaml:") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// located is a cluster that knows further addresses of its nodes.
type located struct {
	cluster.Cluster

	names map[string]string
}

func (c located) Locate(address string) string { return c.names[address] }

func TestANodeThatIsCutOffDoesNotHideTheLeader(t *testing.T) {
	const relay = "127.0.0.1:1"
	answering := func(status int) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "http://"+relay)
			w.WriteHeader(status)
		}))
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}
	running := clients.Running(answering(307), answering(503), answering(200))
	nodes, err := running.New(t.Context(), clients.Setup{Nodes: []string{"n1", "n2", "n3"}})
	if err != nil {
		t.Fatal(err)
	}
	for want, c := range map[string]cluster.Cluster{"n3 n3 n3 n3 ": located{nodes, map[string]string{relay: "n3"}}, "n2 n2 n3 n3 ": nodes} {
		s := mustParse(t, "name: x\nclient: {follow: [307], http: {write: {request: 'PUT /{{.Key}}'}}}")
		got := ""
		for range 4 {
			session, _ := s.Open(t.Context(), clients.Target{Node: nodes.Nodes()[0], Cluster: c, Timeout: time.Minute})
			r, _ := session.(*clientprogram.Client).Call(t.Context(), "write", "k", int64(1))
			got += r.Node + " "
			session.Close()
		}
		if got != want {
			t.Errorf("the writes ended at %s; want %s", got, want)
		}
	}
}

func TestHTTPFollowsRedirectsOnlyToNodes(t *testing.T) {
	var writes, strays atomic.Int32
	serve := func(h http.HandlerFunc) string {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}
	leader := serve(func(http.ResponseWriter, *http.Request) { writes.Add(1) })
	stranger := serve(func(http.ResponseWriter, *http.Request) { strays.Add(1) })
	follower := func(to string) string {
		return serve(func(w http.ResponseWriter, q *http.Request) {
			http.Redirect(w, q, "http://"+to+q.URL.Path, http.StatusTemporaryRedirect)
		})
	}
	s := mustParse(t, "name: x\nclient: {follow: [307], http: {write: {request: 'PUT /{{.Key}}'}}}")
	for _, c := range []struct {
		addrs []string
		want  history.Type
	}{
		{[]string{follower(leader), stranger, leader}, history.OK}, // n2 is not asked
		{[]string{follower(stranger), follower(stranger), leader}, history.OK},
		{[]string{follower(stranger), follower(stranger), follower(stranger)}, history.Fail},
	} {
		nodes, err := clients.Running(c.addrs...).New(t.Context(), clients.Setup{Nodes: []string{"n1", "n2", "n3"}})
		if err != nil {
			t.Fatal(err)
		}
		session, _ := s.Open(t.Context(), clients.Target{Node: nodes.Nodes()[0], Cluster: nodes, Timeout: time.Minute})
		r, err := session.(*clientprogram.Client).Call(t.Context(), "write", "k", int64(1))
		if session.Close(); history.TypeOf(err) != c.want || r.Node != "n3" {
			t.Errorf("the write ended at %s with %v, want %v at n3", r.Node, err, c.want)
		}
	}
	if writes.Load() != 2 || strays.Load() != 0 {
		t.Errorf("the leader got %d writes, and another server %d", writes.Load(), strays.Load())
	}
}
