package cassandra

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
)

func kit() clienttest.Kit { return clienttest.Kit{System: System(), Unversioned: true} }

func TestOpen(t *testing.T) { clienttest.Open(t, kit()) }

func TestIntegrationCassandra(t *testing.T) {
	k := kit()
	k.Own = func(t *testing.T, to clients.Target) {
		t.Helper()
		to.Timeout = time.Minute
		c := opened(t, to)
		t.Run("lock", func(t *testing.T) { testExpiry(t, c) })
		t.Run("commands", func(t *testing.T) { testCommands(t, to) })
		if text, err := status(t.Context(), to); err != nil || strings.Count(text, "NORMAL") != 3 {
			t.Errorf("the status does not show three nodes: %v\n%s", err, text)
		}
	}
	conformancetest.Run(t, k)
}

// testExpiry tests that a lock expires, but not within its lease, and that its holder can then no
// longer write.
func testExpiry(t *testing.T, c *Client) {
	t.Helper()
	const lease = time.Second
	ctx, start := t.Context(), time.Now()
	if _, err := c.Acquire(ctx, "lock", "a", lease); err != nil {
		t.Fatal(err)
	}
	for err := errHeld; err != nil; {
		if _, err = c.Acquire(ctx, "lock", "b", time.Hour); time.Since(start) > time.Minute {
			t.Fatalf("the lock does not expire: %v", err)
		}
	}
	if took := time.Since(start); took < lease {
		t.Errorf("the lock expired after %v", took)
	}
	if r, err := c.Store(ctx, "lock", int64(1), "a", 0); !errors.Is(err, errNotHeld) || r.Observed.Value != "b" {
		t.Errorf("a write of the previous holder: %+v, %v", r, err)
	}
}

// testCommands tests that a flush creates a data file, and that a compaction replaces it.
func testCommands(t *testing.T, to clients.Target) {
	t.Helper()
	nodes := to.Cluster.(cluster.Executor)
	list := []string{"sh", "-c", fmt.Sprintf("ls /data/data/%s/registers-*/*Data.db", ownKeyspace)}
	before, err := nodes.Exec(t.Context(), to.Node.Name, list)
	if err == nil {
		t.Fatalf("data files before the first flush: %s", before)
	}
	for _, name := range []string{"flush", "compact", "repair"} {
		if output, err := nodes.Exec(t.Context(), to.Node.Name, System().Admin.Commands[name]); err != nil {
			t.Fatalf("%s: %v: %s", name, err, output)
		}
		after, err := nodes.Exec(t.Context(), to.Node.Name, list)
		if err != nil || after == before && name != "repair" {
			t.Errorf("data files after %s: %v: %s", name, err, after)
		}
		before = after
	}
}
