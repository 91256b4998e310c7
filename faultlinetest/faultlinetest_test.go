package faultlinetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/register"
)

// store is a map whose node "slow" returns old data.
type store struct {
	mu   sync.Mutex
	data map[string]any
	old  map[string]any // an earlier copy
}

type client struct {
	s    *store
	slow bool
}

func (client) Close() error { return nil }

func (c client) Read(_ context.Context, key string) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if c.slow {
		return history.Reply{Value: c.s.old[key]}, nil
	}
	return history.Reply{Value: c.s.data[key]}, nil
}

func (c client) Write(_ context.Context, key string, value any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.old[key] = c.s.data[key]
	c.s.data[key] = value
	return history.Reply{}, nil
}

func (c client) CAS(_ context.Context, key string, prev, next any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if now := c.s.data[key]; now != prev {
		return history.Reply{Observed: &history.Seen{Value: now}}, history.Definite(errors.New("no match"))
	}
	c.s.old[key] = c.s.data[key]
	c.s.data[key] = next
	return history.Reply{}, nil
}

func system() clients.System {
	s := &store{data: map[string]any{}, old: map[string]any{}}
	return clients.System{
		Name:    "mine",
		Methods: func() any { return client{} },
		Open: func(_ context.Context, t clients.Target) (clients.Client, error) {
			return client{s, t.Node.Ports["client"] == "slow"}, nil
		},
	}
}

func TestRunPassesACorrectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // a store in this process can be tested in virtual time
		mine := system()
		for range 2 { // the second time with the data of the first
			run := faultlinetest.Run(t, mine, register.Workload(), "a", "b")
			if run.Verdict != checker.Valid || run.Ops.OK < 500 {
				t.Errorf("got %v after %d operations", run.Verdict, run.Ops.OK)
			}
		}
	})
}

// recorder is a test that may fail.
type recorder struct {
	testing.TB
	errors []string
}

func (r *recorder) Errorf(format string, args ...any) {
	r.errors = append(r.errors, fmt.Sprintf(format, args...))
}

func TestRunFailsWithAStaleNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		run := faultlinetest.Run(r, system(), register.Workload(), "a", "slow")
		if run.AnomalyCounts()["stale-read"] == 0 || !slices.ContainsFunc(r.errors, func(e string) bool { return strings.HasPrefix(e, "stale-read on ") }) {
			t.Errorf("got %v with %v, want a stale read", run.Verdict, r.errors)
		}
	})
}

func TestExample(t *testing.T) { synctest.Test(t, testStore) }
