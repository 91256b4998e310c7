// Package clienttest has fake servers and shared tests for the clients of real systems. It needs no container engine;
// the tests that start containers are in the package conformancetest.
package clienttest

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Kit describes the system to test.
type Kit struct {
	System  clients.System
	Options map[string]string
	Version string
	// Nodes is the number of nodes; 0 means 3.
	Nodes int
	// Lossy is true if the system may lose acknowledged writes with these options.
	Lossy bool
	// Stateless is true if clients have no sessions and may continue after an outage.
	Stateless bool
	// Unversioned is true if the system's replies contain no versions.
	Unversioned bool
	// Committed is true if a write takes effect only with its last request (COMMIT). If an earlier
	// request got no answer, the write has certainly failed.
	Committed bool
	// Own runs system-specific tests on the same cluster, before any fault is injected.
	Own func(*testing.T, clients.Target)
}

// RegisterClient is the interface that the clients must implement. With the Kit's options, Read must
// return every acknowledged write.
type RegisterClient interface {
	Read(ctx context.Context, key string) (history.Reply, error)
	Write(ctx context.Context, key string, value any) (history.Reply, error)
}

const (
	// OpTimeout is the time limit of an operation.
	OpTimeout = time.Second
	// BackOff is the pause after a connection error. The runner uses the same pause.
	BackOff = 100 * time.Millisecond
)

// Open tests which errors the client returns if a node does not respond to a new session.
func Open(t *testing.T, k Kit) {
	t.Helper()
	opts, err := options.Resolve(k.System.Options, k.Options)
	if err != nil {
		t.Fatal(err)
	}
	for name, serve := range map[string]func(net.Conn){
		"refused": nil,
		// Docker's port proxy accepts connections even if nothing listens in the container.
		"accepted and closed": func(c net.Conn) { _ = c.Close() },
		"accepted and silent": func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
	} {
		t.Run(name, func(t *testing.T) {
			n := cluster.Node{Name: "n1", Host: "n1", Ports: map[string]string{}}
			for _, p := range k.System.Ports {
				if !p.Peer {
					n.Ports[p.Name] = listen(t, serve)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), OpTimeout)
			defer cancel()
			start := time.Now()
			c, err := k.System.Open(ctx, clients.Target{Node: n, Cluster: lone{n}, Options: opts, Timeout: OpTimeout})
			if err == nil {
				_ = c.Close()
				t.Fatal("a session opened although no server listens")
			}
			if history.TypeOf(err) != history.Fail {
				t.Errorf("opening a session failed with %v; expected a definite error", err)
			}
			if took := time.Since(start); took > 2*OpTimeout {
				t.Errorf("it took %v", took)
			}
		})
	}
}

// listen calls serve for each connection to a new port, and returns the port's address. If serve is
// nil, nothing listens there.
func listen(t *testing.T, serve func(net.Conn)) string {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	if serve == nil {
		_ = l.Close()
		return addr
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open = append(open, c)
			mu.Unlock()
			wg.Go(func() { serve(c) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		mu.Lock()
		for _, c := range open {
			_ = c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
	return addr
}

// Retry retries an idempotent request. On a busy machine, servers sometimes time out or refuse
// requests even without faults.
func Retry[T any](request func() (T, error)) (result T, err error) {
	const attempts = 100
	for range attempts {
		if result, err = request(); err == nil {
			break
		}
		time.Sleep(BackOff)
	}
	return result, err
}
