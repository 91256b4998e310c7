package faultlinetest_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/register"
)

// memory is a client of the store under test. Here the store is a map in this process.
type memory struct{ *sync.Map }

func (memory) Close() error { return nil }

func (m memory) Read(_ context.Context, key string) (history.Reply, error) {
	time.Sleep(time.Millisecond) // the network
	value, _ := m.Load(key)
	return history.Reply{Value: value}, nil
}

func (m memory) Write(_ context.Context, key string, value any) (history.Reply, error) {
	time.Sleep(time.Millisecond)
	m.Store(key, value)
	return history.Reply{}, nil
}

// testStore tests a store that is already running.
func testStore(t *testing.T) {
	t.Helper()
	var store sync.Map
	system := clients.System{
		Name:    "memory",
		Methods: func() any { return memory{} },
		Open: func(_ context.Context, _ clients.Target) (clients.Client, error) {
			return memory{&store}, nil // a real client connects to the Target's address
		},
	}
	faultlinetest.Run(t, system, register.Workload(), "127.0.0.1:7001")
}

func ExampleRun() {
	_ = testStore // in your code, name this function TestStore, so that `go test` runs it
}
