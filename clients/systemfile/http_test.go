package systemfile

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/register"
)

const rest = `
name: rest
client:
  http:
    read: {request: "GET /keys/{{.Key}}", value: node.value, absent: [404]}
    write: {request: "PUT /keys/{{.Key}}", body: '{"new": {{.Value}}}', fail: [503]}
    cas: {request: "POST /keys/{{.Key}}", body: '{"old": {{.Old}}, "new": {{.New}}}', fail: [409]}
faults:
  cut: {start: [./cut.sh, "{{.Host}}"], revert: [./mend.sh, "{{.Host}}"], probe: [./is-cut.sh, "{{.Host}}"]}
`

// handler is a store behind HTTP. It answers requests for the key N with the status N.
type handler struct {
	mu     sync.Mutex
	values map[string]int
}

func (h *handler) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := strings.TrimPrefix(q.URL.Path, "/keys/")
	switch key {
	case "503":
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	case "500":
		w.WriteHeader(http.StatusInternalServerError)
		return
	case "cut":
		panic(http.ErrAbortHandler)
	}
	value, found := h.values[key]
	if q.Method == http.MethodGet {
		if !found {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"node": map[string]any{"value": value}})
		return
	}
	var change struct {
		Old *int
		New int
	}
	if b, err := io.ReadAll(q.Body); err != nil || json.Unmarshal(b, &change) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if change.Old != nil && *change.Old != value {
		w.WriteHeader(http.StatusConflict)
		return
	}
	h.values[key] = change.New
}

// TestHTTP checks the outcomes of requests.
// swapper is a client of the workload register that has a compare-and-set.
type swapper interface {
	register.Store
	CAS(ctx context.Context, key string, prev, next any) (history.Reply, error)
}

func TestHTTP(t *testing.T) {
	server := httptest.NewServer(&handler{values: map[string]int{}})
	defer server.Close()
	s, err := Parse([]byte(rest), "rest.yaml", "/")
	if err != nil {
		t.Fatal(err)
	}
	open := func(addr string) swapper {
		c, err := s.Open(t.Context(), clients.Target{Node: cluster.Node{Ports: map[string]string{"client": addr}}, Timeout: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		x, err := c.(*clientprogram.Client).For("register")
		if err != nil {
			t.Fatal(err)
		}
		return x.(swapper)
	}
	c := open(strings.TrimPrefix(server.URL, "http://"))
	check := func(what string, want history.Type, value any, r history.Reply, err error) {
		t.Helper()
		if history.TypeOf(err) != want || r.Value != value {
			t.Errorf("%s: %v, %v; want %v with %v", what, r.Value, err, want, value)
		}
	}
	do := func(f func(context.Context) (history.Reply, error)) (history.Reply, error) { return f(t.Context()) }
	read := func(ctx context.Context) (history.Reply, error) { return c.Read(ctx, "k") }
	r, err := do(read)
	check("a missing key", history.OK, nil, r, err)
	r, err = c.Write(t.Context(), "k", int64(5))
	check("write", history.OK, nil, r, err)
	r, err = do(read)
	check("read", history.OK, int64(5), r, err)
	r, err = c.CAS(t.Context(), "k", int64(4), int64(6))
	check("cas of another value", history.Fail, nil, r, err)
	r, err = c.CAS(t.Context(), "k", int64(5), int64(6))
	check("cas", history.OK, nil, r, err)
	r, err = c.Write(t.Context(), "503", int64(1))
	check("status 503", history.Fail, nil, r, err)
	r, err = c.Write(t.Context(), "500", int64(1))
	check("status 500", history.Info, nil, r, err)
	r, err = c.Write(t.Context(), "cut", int64(1))
	check("a cut connection", history.Info, nil, r, err)
	server.Close()
	r, err = c.Write(t.Context(), "k", int64(1))
	check("a closed port", history.Fail, nil, r, err)
}

// protected is a cluster whose nodes require a password.
type protected struct{ cluster.Cluster }

func (protected) Nodes() []cluster.Node { return nil }

// Access implements clients.Existing.
func (protected) Access() clients.Access {
	return clients.Access{User: "tester", Password: "correct horse"}
}

// TestAnswersRevealNoPassword checks that the credentials of a request do not get into the history if
// the server repeats them.
func TestAnswersRevealNoPassword(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusServiceUnavailable, http.StatusInternalServerError} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			user, password, _ := q.BasicAuth()
			w.WriteHeader(status)
			_, _ = io.WriteString(w, q.Header.Get("Authorization")+" "+user+":"+password)
			if status != http.StatusOK {
				_, _ = io.WriteString(w, strings.Repeat(" ", 92)+password+strings.Repeat(" "+password, 20)) // the error ends within a password
			}
		}))
		defer server.Close()
		for _, value := range []string{"", ", value: node.value"} {
			s, err := Parse([]byte("name: x\nclient: {http: {read: {request: GET /"+value+"}, write: {request: PUT /, fail: [503]}}}"), "x.yaml", "/")
			if err != nil {
				t.Fatal(err)
			}
			node := cluster.Node{Ports: map[string]string{"client": strings.TrimPrefix(server.URL, "http://")}}
			c, err := s.Open(t.Context(), clients.Target{Cluster: protected{}, Node: node, Timeout: time.Minute})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for _, f := range []string{"read", "write"} {
				r, err := c.(*clientprogram.Client).Call(t.Context(), f, "k", int64(1))
				text := fmt.Sprint(r.Value, err)
				for _, secret := range []string{"correct", "dGVzdGVyOmNvcnJlY3QgaG9yc2U="} {
					if strings.Contains(text, secret) {
						t.Errorf("status %d, %s%s: %s", status, f, value, text)
					}
				}
				if definite := history.TypeOf(err) == history.Fail; definite != (status == http.StatusServiceUnavailable && f == "write") {
					t.Errorf("status %d, %s: the outcome is %s", status, f, history.TypeOf(err))
				}
			}
		}
	}
}

func TestSessionsLeaveNodesThatRedirectReads(t *testing.T) {
	r := httpRoute{endpoints: []endpoint{{node: "own"}, {node: "leader"}}}
	expect := func(final bool, want string) {
		t.Helper()
		if got := r.next(final).node; got != want {
			t.Fatalf("the request goes to %s, want %s", got, want)
		}
	}
	r.answered("write", http.StatusTemporaryRedirect)
	r.answered("read", http.StatusServiceUnavailable)
	expect(false, "own")
	r.answered("read", http.StatusTemporaryRedirect)
	for range awayFor {
		expect(false, "leader")
	}
	expect(false, "own")
	r.answered("read", http.StatusTemporaryRedirect)
	expect(true, "own")
}

func TestDetail(t *testing.T) {
	for text, want := range map[string]string{"": "", "<!DOCTYPE HTML>\n<p>no": "", " not the leader\nbye": ": not the leader"} {
		if got := detail(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestReadsHaveNoValue(t *testing.T) {
	text := strings.Replace(rest, "GET /keys/{{.Key}}", "GET /keys/{{.Key}}/{{.Value}}", 1)
	_, err := Parse([]byte(text), "x.yaml", "/")
	if err == nil || !strings.Contains(err.Error(), `x.yaml:5:11: the operation read has no placeholder "Value"; expected one of Key`) {
		t.Error(err)
	}
}

const booleans = `
name: booleans
client:
  http:
    read: {request: "GET /{{.Key}}?{{.Options.reads}}"}
    write: {request: "PUT /{{.Key}}", body: "{{.Options.reads}}", fail: [307]}
    cas: {request: "PUT /{{.Key}}"}
    enqueue: {request: "PUT /{{.Key}}", value: .}
    increment: {request: "PUT /{{.Key}}", value: done}
    add: {request: "PUT /{{.Key}}"}
    contains: {request: "GET /{{.Key}}", value: done}
options: {reads: consistent}
`

// TestBooleansRedirectsAndOptions uses a server that answers with the key, or redirects.
func TestBooleansRedirectsAndOptions(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		switch key := q.URL.Path[1:]; key {
		case "follower":
			http.Redirect(w, q, "/true", http.StatusTemporaryRedirect)
		case "echo":
			_, _ = io.WriteString(w, q.URL.RawQuery)
			_, _ = io.Copy(w, q.Body)
		default:
			_, _ = io.WriteString(w, key)
		}
	}))
	defer server.Close()
	s, err := Parse([]byte(booleans), "x.yaml", "/")
	if err != nil {
		t.Fatal(err)
	}
	node := cluster.Node{Ports: map[string]string{"client": strings.TrimPrefix(server.URL, "http://")}}
	client, err := s.Open(t.Context(), clients.Target{Node: node, Options: map[string]string{"reads": "stale=a b"}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, c := range []struct {
		f, key string
		want   history.Type
		value  any
	}{
		{"read", "echo", history.OK, "stale=a%20b"},
		{"write", "echo", history.OK, "stale=a b"},
		{"write", "follower", history.Fail, nil},
		{"cas", "follower", history.Info, nil},
		{"cas", "true", history.OK, true},
		{"cas", "false\n", history.Fail, nil},
		{"write", "false", history.Info, nil},
		{"add", "false", history.Info, nil},
		{"enqueue", "false", history.Fail, nil},
		{"increment", `{"done":false}`, history.Fail, nil},
		{"increment", `{"done":0}`, history.OK, int64(0)},
		{"increment", `{}`, history.Info, nil},
		{"contains", `{"done":false}`, history.OK, false},
	} {
		r, err := client.(*clientprogram.Client).Call(t.Context(), c.f, c.key, int64(1))
		if history.TypeOf(err) != c.want || err == nil && r.Value != c.value {
			t.Errorf("%s of %s: got %v, %v; want %v with %v", c.f, c.key, r.Value, err, c.want, c.value)
		}
	}
	_, err = Parse([]byte(strings.Replace(booleans, "{reads:", "{mode:", 1)), "x.yaml", "/")
	if err == nil || !strings.HasPrefix(err.Error(), `x.yaml:5:11: unknown option "reads"`) {
		t.Errorf("an undeclared option: %v", err)
	}
}
