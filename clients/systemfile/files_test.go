package systemfile_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/workloads/register"
)

func twoNodes(node string) cluster.Launch {
	return cluster.Launch{
		Node: node, Nodes: []string{"n1", "n2"}, Dir: "/run/" + node + "/data", Options: map[string]string{"tick": "5"},
		Listen: map[string]string{"peer": "0.0.0.0:90"},
		Dial:   map[string]map[string]string{"n1": {"peer": "n1:90"}, "n2": {"peer": "n2:90"}},
	}
}

func withNodes(folder, fields string) (clients.System, error) {
	const rest = ", image: x, ports: {peer: 90}}\nclient: {command: [x]}\noptions: {tick: 1}\n"
	return systemfile.Parse([]byte("name: x\nnodes: {"+fields+rest), "x.yaml", folder)
}

func TestTemplatesBecomeFiles(t *testing.T) {
	folder := t.TempDir()
	const saved = "\ufeffid={{.Number}} {{ GetIP }} {{ .Options.tick }}\r\nserver.{{.EachNumber}}={{.EachHost.peer}}/{{.EachPort.peer}}"
	if err := os.WriteFile(filepath.Join(folder, "in"), []byte(saved), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := withNodes(folder, `command: [db, "{{.Files}}/a/db.conf"], files: {a/db.conf: {template: in}, id: "{{.Node}}"}`)
	if err != nil {
		t.Fatal(err)
	}
	const want = "id=2 {{ GetIP }} 5\nserver.1=n1/90\nserver.2=n2/90\n"
	process, err := s.Process(twoNodes("n2"))
	if err != nil || process.Configs[process.Args[0]] != want || process.Configs["/run/n2/files/id"] != "n2" {
		t.Errorf("the process is %+v, %v", process, err)
	}
	pod, err := s.Pod(twoNodes("n2"))
	if c := pod.Containers[0]; err != nil || c.Configs[c.Args[0]] != want {
		t.Errorf("the container is %+v, %v", c, err)
	}
}

func TestAServerKeepsItsOwnBraces(t *testing.T) {
	s, err := withNodes(".", `command: [db], files: {log: '{{.Node}} {{"{{.Level}}"}} {{"{{.EachNode}}"}}'}`)
	if err != nil {
		t.Fatal(err)
	}
	if process, err := s.Process(twoNodes("n2")); err != nil || process.Configs["/run/n2/files/log"] != "n2 {{.Level}} {{.EachNode}}" {
		t.Errorf("the process is %+v, %v", process, err)
	}
	if _, err := withNodes(".", `command: [db], files: {log: "{{.Level}}"}`); err == nil || !strings.Contains(err.Error(), `write {{"{{.Level}}"}}`) {
		t.Errorf("the error is %v", err)
	}
}

func TestAMisspeltPlaceholderGetsAWarning(t *testing.T) {
	const file = "name: x\nclient: redis\nnodes: {command: [db], files: {conf: 'listen {{.listen.client}}'}}"
	if got := systemfile.Warnings([]byte(file), "x.yaml"); len(got) != 1 || !strings.Contains(got[0], "did you mean {{.Listen.client}}?") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestAnErasedNodeFoundsNoCluster(t *testing.T) {
	for fields, want := range map[string][]string{
		`command: [db, -v], first: [--seed], erased: [--join, "{{.Peers.peer}}"]`: {"-v", "--join", "n2:90"},
		`first: [--seed], erased: []`: {},
	} {
		s, err := withNodes(".", fields)
		if err != nil {
			t.Fatal(err)
		}
		pod, err := s.Pod(twoNodes("n1"))
		if got := pod.Containers[0].ErasedArgs; err != nil || got == nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", fields, got, err, want)
		}
	}
}

func TestMistakesInFilesMembersAndPromises(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "bad"), []byte("a\nb {{.Each.htp}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for fields, want := range map[string]string{
		`files: {a: {template: bad}}`:  `bad:2: unknown port "htp"`,
		`files: {a: {template: gone}}`: "x.yaml: the template of a, gone: no such file",
		`files: {../a: x}`:             "expected a file's name",
		`files: {a: "{{.Nod}}"}`:       "line 1 of a: unknown placeholder",
	} {
		if _, err := withNodes(folder, fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %q", fields, err, want)
		}
	}
	const list = "members: {list: {request: GET /m}, "
	for lines, want := range map[string]string{
		list + "}":                                    `needs the fields "list" and "remove"`,
		list + "remove: {command: [x]}}":              `"add" is missing`,
		list + "remove: {body: x}}":                   "expected the field command, exec or request",
		list + "remove: {exec: [x], request: GET /}}": "only one of",
		list + "remove: {exec: ['{{.MemberAddress.raft}}']}, rejoin: erased}": `x.yaml:4:44: unknown port "raft"`,
		list + "remove: {exec: [x]}, rejoin: erased, port: admin}":            `unknown port "admin"`,
		"digest: {command: ['{{.Member}}']}":                                  "only members.remove and members.add",
		"erase: all":                                                          "how many nodes may lose",
		"progress: true":                                                      "expected majority",
		"options: {tick: {values: [1, 2], rounds: 3}}":                        "x.yaml:4:42:",
	} {
		if _, err := declaring(lines); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %q", lines, err, want)
		}
	}
	const founding = "name: x\nerase: 1\nnodes: {command: [x], once: {first: [--new]}, ports: {a: 1}}\nclient: {command: [x]}"
	if _, err := systemfile.Parse([]byte(founding), "x.yaml", "."); err == nil || !strings.Contains(err.Error(), `"erased"`) {
		t.Errorf("a node that would found a second cluster: got %v", err)
	}
}

func TestRequestsHaveHeaders(t *testing.T) {
	var seen []string
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		seen = append(seen, strings.Join([]string{r.Host, r.Header.Get("Token"), r.Header.Get("X-Value")}, " "))
	}))
	defer server.Close()
	s, err := systemfile.Parse([]byte(`
name: x
options: {token: secret}
ready: {http: /}
client:
  headers: {token: "{{.Options.token}}", Host: store, X-Value: none}
  http:
    read: {request: GET /}
    write: {request: PUT /, headers: {x-value: "{{.Key}}={{.Value}}"}}
`), "x.yaml", ".")
	if err != nil {
		t.Fatal(err)
	}
	node := cluster.Node{Name: "n1", Ports: map[string]string{"client": strings.TrimPrefix(server.URL, "http://")}}
	target := clients.Target{Node: node, Options: map[string]string{"token": "t"}}
	client, _ := s.Open(t.Context(), target)
	defer client.Close()
	registers, _ := client.(*clientprogram.Client).For("register")
	_, err = registers.(register.Store).Write(t.Context(), "k", int64(7))
	if err := errors.Join(err, s.Ready(t.Context(), target)); err != nil || !slices.Equal(seen, []string{"store t k=7", "store t none"}) {
		t.Errorf("got %q, %v", seen, err)
	}
}
