package docker

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/pods/agent"
	"github.com/faultline-dev/faultline/pods/links"
)

// engine is a container engine with one running container, whose disk is supervised.
type engine struct {
	mu           sync.Mutex
	dead, paused bool
	inspected    func() // called once, after the first inspection but before its answer
	pausing      chan struct{}
}

func (e *engine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch what := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]; what {
	case "json":
		w.Header().Set("Content-Type", "application/json")
		state := map[string]any{"State": map[string]bool{"Running": !e.dead, "Paused": e.paused}}
		if f := e.inspected; f != nil {
			e.inspected = nil
			e.mu.Unlock()
			f()
			e.mu.Lock()
		}
		_ = json.NewEncoder(w).Encode(state)
	case "pause", "unpause":
		e.paused = what == "pause"
		if e.paused {
			close(e.pausing)
		}
		w.WriteHeader(http.StatusNoContent)
	default:
		http.Error(w, `{"message":"no such file"}`, http.StatusNotFound)
	}
}

// supervise answers the requests to the container's supervisor, which ends it, unless the
// container is paused.
func (e *engine) supervise(agentEnd net.Conn) {
	for s := bufio.NewScanner(agentEnd); s.Scan(); {
		var q agent.Request
		_ = json.Unmarshal(s.Bytes(), &q)
		e.mu.Lock()
		if !e.paused {
			e.dead = true
			_ = json.NewEncoder(agentEnd).Encode(agent.Response{N: q.N, Body: json.RawMessage("{}")})
		}
		e.mu.Unlock()
	}
}

// TestPauseDuringKill: a node that is being killed is not paused meanwhile. Otherwise its
// processes could not end, and nobody could resume them, because the kill waits for their end.
func TestPauseDuringKill(t *testing.T) {
	e := &engine{pausing: make(chan struct{})}
	server := httptest.NewServer(e)
	defer server.Close()
	docker, err := client.New(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.44"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = docker.Close() }()
	harness, agentEnd := net.Pipe()
	var wg sync.WaitGroup
	defer wg.Wait()
	defer agentEnd.Close()
	wg.Go(func() { e.supervise(agentEnd) })
	w := links.NewWire("n1", harness)
	defer w.Close()
	p := &pod{End: links.End{Wire: w}, names: []string{"db"}, system: map[string]string{"db": "id"}}
	p.node.Name, p.disks.names = "n1", p.names
	c := &Cluster{engine: docker, pods: map[string]*pod{"n1": p}}

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	paused := make(chan error, 1)
	e.inspected = func() {
		go func() { paused <- c.Pause(ctx, "n1") }()
		select {
		case <-e.pausing:
		case <-time.After(100 * time.Millisecond): // it waits until the node is dead
		}
	}
	if err := errors.Join(c.Kill(ctx, "n1"), <-paused); err != nil {
		t.Error(err)
	}
}
