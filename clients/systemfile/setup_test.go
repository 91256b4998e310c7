package systemfile

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
)

const withSetup = `name: db
nodes: {command: db, image: "db:1.2", conda: db-server=1.2.3, ports: {client: 80}}
client: {command: x}
setup: {command: [sh, -c, 'echo "$1" >> done', sh, "{{.Node}} {{.Options.set}}"]}
options: {set: rs0}
`

// fixedNodes is a cluster whose nodes are all in one state.
type fixedNodes struct {
	cluster.Cluster

	nodes []cluster.Node
	state cluster.State
}

func (c fixedNodes) Nodes() []cluster.Node { return c.nodes }

func (c fixedNodes) State(context.Context, string) (cluster.State, error) { return c.state, nil }

func TestSetup(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	node := func(name, addr string) cluster.Node {
		return cluster.Node{Name: name, Ports: map[string]string{"client": addr}}
	}
	up := fixedNodes{nodes: []cluster.Node{node("n1", l.Addr().String()), node("n2", l.Addr().String())}, state: cluster.Running}
	deaf := []cluster.Node{up.nodes[0], node("n2", clientprogram.Nowhere)}
	for name, c := range map[string]struct {
		cluster          cluster.Cluster
		script           string
		limit            time.Duration
		written, message string
	}{
		"runs once":      {cluster: up, written: "n1 rs1\n"},
		"existing nodes": {cluster: protected{}},
		"a dead node":    {cluster: fixedNodes{nodes: deaf, state: cluster.Dead}, message: "x.yaml: setup was not run: n2 exited"},
		"a deaf node":    {cluster: fixedNodes{nodes: deaf[1:], state: cluster.Running}, limit: 200 * time.Millisecond, message: "n2 does not listen on {{.Listen.client}}"},
		"fails":          {cluster: up, script: "echo no quorum >&2; exit 3", message: "exit status 3: no quorum"},
		"hangs":          {cluster: up, script: "exec sleep 60", limit: 2 * time.Second, message: "--opt startup"},
	} {
		t.Run(name, func(t *testing.T) {
			text, dir := withSetup, t.TempDir()
			if c.script != "" {
				text = strings.Replace(text, `echo "$1" >> done`, c.script, 1)
			}
			s, err := Parse([]byte(text), "x.yaml", dir)
			if err != nil {
				t.Fatal(err)
			}
			if c.limit == 0 {
				c.limit = time.Minute
			}
			ctx, cancel := context.WithTimeout(t.Context(), c.limit)
			defer cancel()
			err = s.Startup.Init(ctx, c.cluster, map[string]string{"set": "rs1"})
			if (err != nil) != (c.message != "") || err != nil && !strings.Contains(err.Error(), c.message) {
				t.Errorf("got %v, want %q", err, c.message)
			}
			if b, _ := os.ReadFile(filepath.Join(dir, "done")); string(b) != c.written {
				t.Errorf("the command wrote %q, want %q", b, c.written)
			}
		})
	}
}

func TestCondaImage(t *testing.T) {
	s, err := Parse([]byte(withSetup), "x.yaml", "/")
	if err != nil {
		t.Fatal(err)
	}
	p, err := s.Pod(launch())
	if err != nil || s.Process != nil || p.Containers[0].Image != "faultline/"+s.Startup.Images[0].Name+":1.2.3" {
		t.Errorf("got %+v, %v", p, err)
	}
	if r, err := s.Startup.Images[0].Release("1.2.3"); err != nil || r.Conda != "db-server" || r.Official != "db:1.2" {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestBadSetupAndConda(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"setup: {", "setup: {exec: x, ", "not both"},
		{"Options.set", "Options.other", `unknown option "other"`},
		{"db-server=1.2.3", "db-server", "with its version"},
		{"db-server=1.2.3", "--file=1", "with its version"},
		{`image: "db:1.2", `, "", `needs the field "image"`},
		{"command: db, ", "", `needs the field "command"`},
	} {
		_, err := Parse([]byte(strings.Replace(withSetup, c.old, c.new, 1)), "x.yaml", "/")
		if err == nil || !strings.HasPrefix(err.Error(), "x.yaml:") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.new, err, c.want)
		}
	}
}

func TestPromiseFollowsAnOption(t *testing.T) {
	s, err := Parse([]byte(withSetup+`promise: "{{.Options.set}}:connection"`), "x.yaml", "/")
	if err != nil {
		t.Fatal(err)
	}
	if level, _ := s.Promises.Consistency("register", map[string]string{"set": "sequential"}); level != "sequential:connection" {
		t.Errorf("got %q", level)
	}
}
