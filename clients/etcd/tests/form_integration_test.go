//go:build !short

package tests_test

import (
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationForms(t *testing.T) {
	c, opts := dockertest.Up(t, etcd.System(), 1, nil, "")
	clienttest.Forms(t, etcd.System(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts})
}
