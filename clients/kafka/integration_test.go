package kafka

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
	"github.com/faultline-dev/faultline/options"
)

const registersTopic = "registers"

// writes maps the value of each message to the key and value of a write.
type writes struct {
	sync.Map

	last atomic.Int64
}

// registers makes a log look like the registers that clienttest needs. Concurrent operations wait
// for each other, so each one's timeout starts only when it gets its turn.
type registers struct {
	*Client

	writes  *writes
	reading sync.Mutex
	values  map[any]any
}

func (r *registers) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	id := r.writes.last.Add(1)
	r.writes.Store(id, [2]any{key, value})
	return r.Send(context.WithoutCancel(ctx), registersTopic, id)
}

func (r *registers) Read(ctx context.Context, key string) (history.Reply, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	if err := r.Assign(ctx, []string{registersTopic}); err != nil {
		return history.Reply{}, err
	}
	for r.values[key] == nil { // the tests read only keys that they write once
		reply, err := r.Poll(context.WithoutCancel(ctx))
		polled, _ := reply.Value.(map[string]any)
		if len(polled) == 0 {
			return history.Reply{}, err
		}
		for _, m := range polled[registersTopic].([]any) {
			w, _ := r.writes.Load(m.([]any)[1])
			r.values[w.([2]any)[0]] = w.([2]any)[1]
		}
	}
	return history.Reply{Value: r.values[key]}, nil
}

// TestIntegrationConformance uses one node, so that every fault affects the leader.
func TestIntegrationConformance(t *testing.T) {
	s, all := System(), new(writes)
	s.Open = func(ctx context.Context, t clients.Target) (clients.Client, error) {
		c, err := Open(ctx, t)
		if err != nil {
			return nil, err
		}
		if _, err := c.prepare(ctx, registersTopic); err != nil { // so that a write is a single request
			_ = c.Close()
			return nil, history.Definite(err)
		}
		return &registers{Client: c, writes: all, values: map[any]any{}}, nil
	}
	s.Config.Settings = func(ctx context.Context, t clients.Target) (options.Values, error) {
		if err := System().Ready(ctx, t); err != nil { // creates the topic whose settings are read
			return nil, err
		}
		return configured(ctx, t)
	}
	s.Ready = func(ctx context.Context, t clients.Target) error {
		c, err := s.Open(ctx, t)
		if err == nil {
			defer c.Close()
			_, err = c.(*registers).Write(ctx, "ready", 0)
		}
		return err
	}
	conformancetest.Run(t, clienttest.Kit{System: s, Nodes: 1, Unversioned: true, Options: given{"session": "4s"}})
}
