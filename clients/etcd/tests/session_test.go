//go:build !short

package tests_test

import (
	"maps"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/internal/sessiontest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationSessionsAndElections(t *testing.T) {
	const ttl = 2 * time.Second
	c, opts := dockertest.Up(t, etcd.System(), 1, nil, "")
	open := func(t *testing.T, campaign string) *etcd.Client {
		t.Helper()
		o := maps.Clone(opts)
		o["campaign"] = campaign
		s, err := etcd.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: o, Timeout: 5 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	t.Run("sessions", func(t *testing.T) { sessiontest.Sessions(t, open(t, ""), open(t, ""), ttl) })
	t.Run("clean", func(t *testing.T) {
		sessiontest.Clean(t, open(t, ""), ttl, func(prefix string) error {
			return etcd.System().Admin.Clean(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: 5 * time.Second}, prefix)
		})
	})
	// If plain fails here, etcd's client library was fixed: update the option's text and the docs.
	for campaign, want := range map[string]bool{"plain": true, "checked": false} {
		t.Run(campaign, func(t *testing.T) {
			if got := sessiontest.Election(t, campaign, open(t, campaign), open(t, campaign), ttl); got != want {
				t.Errorf("a candidate whose lease has ended is elected: %v", got)
			}
		})
	}
}
