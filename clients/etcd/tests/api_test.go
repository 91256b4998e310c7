//go:build !short

package tests_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/internal/apitest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationAPI(t *testing.T) {
	c, opts := dockertest.Up(t, etcd.System(), 1, nil, "")
	s, err := etcd.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	aspects := apitest.Server(t, s, 20)
	for _, want := range []string{"value", "mod revision", "granted TTL", "roles", "permissions"} {
		if !aspects[want] {
			t.Errorf("no dump had the aspect %q", want)
		}
	}
}
