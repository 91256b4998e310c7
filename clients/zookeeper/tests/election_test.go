//go:build !short

package tests_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/sessiontest"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationSessionsAndElections(t *testing.T) {
	const ttl = 4 * time.Second
	c, opts := dockertest.Up(t, zookeeper.System(), 3, nil, "")
	open := func(t *testing.T, node int) *zookeeper.Client {
		t.Helper()
		s, err := zookeeper.Open(t.Context(), clients.Target{Node: c.Nodes()[node], Cluster: c, Options: opts, Timeout: 5 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	t.Run("sessions", func(t *testing.T) { sessiontest.Sessions(t, open(t, 0), open(t, 1), ttl) })
	t.Run("clean", func(t *testing.T) {
		sessiontest.Clean(t, open(t, 0), ttl, func(prefix string) error {
			return zookeeper.System().Admin.Clean(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: 5 * time.Second}, prefix)
		})
	})
	t.Run("a paused candidate", func(t *testing.T) {
		if sessiontest.Election(t, "k", open(t, 0), open(t, 1), ttl) {
			t.Error("a candidate whose session has ended is elected")
		}
	})
	t.Run("a leader outlives its server", func(t *testing.T) {
		ctx, follower := t.Context(), 0
		if leader, _ := zookeeper.System().Leader.Find(ctx, c, cluster.Real(), opts); leader == c.Nodes()[0].Name {
			follower = 1
		}
		s := open(t, follower)
		if term, err := s.Campaign(ctx, "moves", "a", ttl, ttl); term != 1 || err != nil {
			t.Fatalf("term %d: %v", term, err)
		}
		if err := cluster.Cluster(c).(cluster.Killer).Kill(ctx, c.Nodes()[follower].Name); err != nil {
			t.Fatal(err)
		}
		leads, err := s.Proclaim(ctx, "moves", "a")
		if err != nil { // it was sent on the old connection
			leads, err = s.Proclaim(ctx, "moves", "a")
		}
		if !leads || err != nil {
			t.Errorf("after the move: leads %v: %v", leads, err)
		}
	})
}
