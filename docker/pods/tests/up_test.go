//go:build !short

package tests_test

import (
	"context"
	"io"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/env/kubernetes"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/api"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/kubetest"
	"github.com/faultline-dev/faultline/options"
)

// The integration tests of this package run in Docker. `make kubernetes` runs them again in
// Kubernetes: see TestKubernetesFaults.

// up starts a cluster for the duration of a test, and waits until its nodes respond.
func up(t *testing.T, s clients.System, nodes int, given map[string]string) (pods.Cluster, options.Values) {
	t.Helper()
	if api.Inside() {
		return inKubernetes(t, clients.Setup{System: s, Nodes: dockertest.Names(nodes), Options: given})
	}
	return dockertest.Up(t, s, nodes, given, "")
}

// upDisks is like up, but the disks can fail.
func upDisks(t *testing.T, s clients.System, nodes int, given map[string]string, version string) (pods.Cluster, options.Values) {
	t.Helper()
	if api.Inside() {
		return inKubernetes(t, clients.Setup{System: s, Nodes: dockertest.Names(nodes), Options: given, Version: version, Disks: true})
	}
	return dockertest.UpDisks(t, s, nodes, given, version)
}

func inKubernetes(t *testing.T, s clients.Setup) (pods.Cluster, options.Values) {
	t.Helper()
	kubetest.Need(t)
	var err error
	if s.Options, err = options.Resolve(s.System.Options, s.Options); err != nil {
		t.Fatal(err)
	}
	created, err := kubernetes.Environment().New(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	c := created.(pods.Cluster)
	t.Cleanup(func() {
		if t.Failed() {
			logs, _ := c.Logs(context.Background(), "n1")
			for name, log := range logs {
				b, _ := io.ReadAll(log)
				t.Logf("%s of n1 ends with:\n%s", name, b[max(0, len(b)-2000):])
			}
		}
		if err := c.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	dockertest.Start(t, c, s.System, s.Options)
	return c, s.Options
}
