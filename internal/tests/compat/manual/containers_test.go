package manual_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/faultlinetest"
)

// The functions in this file need containers, so they are only compiled. The integration tests of faultlinetc make
// the same calls.

type shop struct{ url string }

func connect(ctx context.Context, s faultlinetc.Servers) (*shop, error) {
	return &shop{s["postgres"].URL}, ctx.Err()
}

var _ = func(t *testing.T, db tc.Container) {
	t.Helper()
	type operations = map[string]faultlinetc.Operation[*shop]
	refuse := func(_ context.Context, s *shop, c faultlinetc.Call) (any, error) {
		return nil, fmt.Errorf("%s at %s: %w", c.Key, s.url, faultlinetc.ErrRefused)
	}
	database := faultlinetc.Store{Container: db, System: postgres.System(), User: "postgres", Password: "secret"}
	faultlinetc.Hunt(t, faultlinetc.Operations[*shop]{
		Connect: connect, Setup: refuse, Operations: operations{"redeem": refuse}, Observers: operations{"uses": refuse},
		Limits: faultline.Hunting{Only: "redeem,redeem", For: 10 * time.Minute}, // as a failed hunt prints it
	}, database)
	faultlinetc.Hunt(t, faultlinetc.Lock[*shop]{
		Connect: connect,
		Acquire: func(context.Context, *shop, faultlinetc.Hold) (bool, error) { return true, nil },
		Release: func(context.Context, *shop, faultlinetc.Hold) error { return nil },
		Limits:  faultline.Hunting{For: time.Minute},
	}, database)
}

// A lock cannot be written without these fields.
var _ = faultlinetc.Hold{Key: "k", Owner: "me", TTL: time.Second}

var _ = func(t *testing.T, n1, n2 tc.Container) {
	t.Helper()
	_, _ = tc.Run(t.Context(), "redis:8", faultlinetc.WithDisk("/data"))
	c := faultlinetc.Adopt(t, n1, n2)
	t.Log("the address is " + c.Addr(n1, 2379))
	for _, revert := range []func(){
		c.Partition(n1), c.Disconnect(n1), c.Delay(time.Second, n1, n2), c.Loss(0.5, n1, n2), c.Pause(n1), c.Kill(n1),
		c.BreakDisk(cluster.Disk{Fault: cluster.Full}, n1), c.BreakDisk(cluster.Disk{Fault: cluster.LoseUnsynced}, n2),
	} {
		revert()
	}
}

var _ = func(t *testing.T, server tc.Container, model porcupine.Model, recorded []porcupine.Operation) {
	t.Helper()
	object := faultlinetest.Object[*shop, string, int]{
		Connect: func(_ context.Context, address string) (*shop, error) { return &shop{address}, nil },
		Next:    func(d faultlinetest.Draw) string { return fmt.Sprint(d.Key(), d.Unique(), d.Client, d.IntN(2)) },
		Do:      (*shop).do, Model: model, Port: 6379, Unshared: true, Test: faultline.Test{Nemesis: "kill"},
		NoEffect: func(error) bool { return false },
		Reads:    func(string) bool { return false },
		Returns:  func(any, string) int { return 0 },
	}
	faultlinetc.Adopt(t, server).Test(t, object)
	faultlinetest.Cluster{}.Test(t, object)
	faultlinetest.CheckOperations(t, model, recorded)
	faultlinetest.CheckOperations(t, model, recorded, faultlinetest.TimeLimit(5*time.Minute))
}

var _ = func(t *testing.T, store faultlinetc.Store) {
	t.Helper()
	faultlinetc.Run(t, faultlinetc.Cache[*shop]{
		Connect: connect,
		Get:     func(context.Context, *shop, string) (string, error) { return "", nil },
		Set:     func(context.Context, *shop, string, string, time.Duration) error { return nil },
		Delete:  func(context.Context, *shop, string) error { return nil },
	}, faultline.Test{Nemesis: "pause:clients"}.WithSeed(0), store)
	faultlinetc.Hunt(t, faultlinetc.Lock[*shop]{
		Promise: "fenced-data", Token: func(*shop) int64 { return 0 }, Renews: true,
		Options: map[string]string{"ttl": "10s"}, Limits: faultline.Hunting{Known: "known.yaml"},
	}, store)
}

func (*shop) do(context.Context, string) (int, error) { return 0, nil }

var _ = faultlinetc.CacheAside[*shop]{
	Connect: connect,
	Read:    func(context.Context, *shop, string) (string, error) { return "", nil },
	Load:    func(context.Context, *shop, string) (string, error) { return "", nil },
	Write:   func(context.Context, *shop, string, string) error { return nil },
}

var _ func(context.Context) time.Duration = faultlinetc.Lease
