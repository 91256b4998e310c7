package bundled

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// fixed is a cluster with fixed addresses.
type fixed struct {
	cluster.Cluster
	nodes []cluster.Node
}

func (f fixed) Nodes() []cluster.Node { return f.nodes }

// TestLeaderAmongMute: the leader is found although some nodes accept connections but never answer,
// as paused ones do. If two nodes claim to be the leader, the one with the higher term wins.
func TestLeaderAmongMute(t *testing.T) {
	var f fixed
	add := func(addr string) {
		f.nodes = append(f.nodes, cluster.Node{Name: fmt.Sprintf("n%d", len(f.nodes)+1), Ports: map[string]string{ClientPort: addr}})
	}
	for range 2 {
		ln, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections for it
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = ln.Close() }()
		add(ln.Addr().String())
	}
	for _, status := range []string{
		`{"node":"n3","role":"leader","term":3}`,
		`{"node":"n4","role":"leader","term":2}`,
		`{"node":"n5","role":"follower","term":3}`,
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, status) }))
		defer s.Close()
		add(strings.TrimPrefix(s.URL, "http://"))
	}
	rt := &patient{Runtime: cluster.Real()}
	rt.answers.Add(3)
	if got, err := Leader(t.Context(), f, rt, nil); err != nil || got != "n3" {
		t.Errorf("%q leads (%v), want n3", got, err)
	}
}

// patient is a runtime whose timeouts fire only after a given number of calls have returned,
// regardless of elapsed time.
type patient struct {
	cluster.Runtime
	answers sync.WaitGroup
}

func (p *patient) WithTimeout(ctx context.Context, _ time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		p.answers.Wait()
		cancel()
	}()
	return ctx, func() {
		if ctx.Err() == nil {
			p.answers.Done()
		}
	}
}
