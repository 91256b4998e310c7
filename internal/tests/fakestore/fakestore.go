// Package fakestore is a store of three nodes for the tests of probes. It has no process and no socket, so it works in
// the virtual time of testing/synctest.
package fakestore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// latency lets virtual time pass in a loop of operations.
const latency = 5 * time.Millisecond

// ErrRefused is the answer of a node that does not perform an operation.
var ErrRefused = history.Definite(errors.New("refused"))

// A Request is an operation at a node.
type Request struct {
	Node, Key string
	Writes    bool
}

// An Entry is a write that the store has performed.
type Entry struct {
	Request

	At    time.Time
	value any
}

// A Store keeps a list of values for each key. The zero value is a correct store.
type Store struct {
	cluster.Cluster // probes call only Nodes

	// Before is called first in each operation. It can delay or refuse the request, or change its node or key.
	Before func(context.Context, *Request) error
	// Hides reports whether a node has not learned of a write.
	Hides func(node string, e Entry) bool
	// Redirects is set if a client stays with the node that has performed its last operation.
	Redirects bool
	// OneKey is set if the store's own workload does not declare its keys as independent.
	OneKey bool

	mu      sync.Mutex
	entries []Entry
}

// Nodes implements cluster.Cluster.
func (*Store) Nodes() []cluster.Node { return []cluster.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}} }

// System returns the system whose clients use the store.
func (s *Store) System() clients.System {
	return clients.System{
		Methods: func() any { return client{store: s} },
		Open: func(_ context.Context, t clients.Target) (clients.Client, error) {
			return client{s, &t.Node.Name}, nil
		},
	}
}

// Target returns the target of the store's clients, with the default timeout of a run.
func (s *Store) Target() clients.Target { return clients.Target{Cluster: s, Timeout: time.Second} }

// Hang waits for the end of an operation that gets no answer.
func Hang(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// perform returns the values of a key that a node knows. It then adds a value unless that is nil, and with `takes` it
// removes the oldest one.
func (s *Store) perform(ctx context.Context, r Request, value any, takes bool) (values []any, server string, _ error) {
	r.Writes = value != nil
	err := wait.Sleep(ctx, latency)
	if err == nil && s.Before != nil {
		err = s.Before(ctx, &r)
	}
	if err != nil {
		return nil, "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known := func(e Entry) bool { return e.Key == r.Key && (s.Hides == nil || !s.Hides(r.Node, e)) }
	for _, e := range s.entries {
		if known(e) {
			values = append(values, e.value)
		}
	}
	if i := slices.IndexFunc(s.entries, known); takes && i >= 0 {
		s.entries = slices.Delete(s.entries, i, i+1)
	}
	if r.Writes {
		s.entries = append(s.entries, Entry{r, time.Now(), value})
	}
	return values, r.Node, nil
}
