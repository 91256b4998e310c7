//go:build !short

package tests_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// Two single servers stand for the members of a broken ensemble.
func TestIntegrationFindDivergence(t *testing.T) {
	var servers []clients.Target
	for _, name := range []string{"n1", "n2"} {
		c, opts := dockertest.Up(t, zookeeper.System(), 1, nil, "")
		server := clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute}
		server.Node.Name = name
		servers = append(servers, server)
	}
	find := zookeeper.System().State.FindDivergence
	if got, err := find(t.Context(), servers); err != nil || got.Text != "" {
		t.Fatalf("empty servers differ: %+v, %v", got, err)
	}
	client := openClient(t, servers[0])
	succeeds(t)(client.Write(t.Context(), "first", int64(7)))
	succeeds(t)(client.Write(t.Context(), "another", int64(8)))
	got, err := find(t.Context(), servers)
	for _, want := range []string{"2 znodes", `The oldest is "/first"`, `n1 has the value "7"`, "n2 has no such key"} {
		if err != nil || !strings.Contains(got.Text, want) {
			t.Errorf("got %+v and %v, want %s", got, err, want)
		}
	}
}
