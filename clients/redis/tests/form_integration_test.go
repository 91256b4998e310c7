//go:build !short

package tests_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationForms(t *testing.T) {
	c, opts := dockertest.Up(t, redis.System(), 1, map[string]string{"mode": "single"}, "")
	clienttest.Forms(t, redis.System(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts})
}
