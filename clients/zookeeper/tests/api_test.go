//go:build !short

package tests_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/apitest"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationAPI(t *testing.T) {
	c, opts := dockertest.Up(t, zookeeper.System(), 1, nil, "")
	s, err := zookeeper.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	if aspects := apitest.Server(t, s, 10); !aspects["ACL"] || !aspects["pZxid"] {
		t.Errorf("the dumps had only %v", aspects)
	}
}
