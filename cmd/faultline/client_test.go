//go:build linux

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// TestIntegrationClient checks that a program reaches the names that Sentinel advertises, on this machine
// and in a container, and that all faults of clients take effect there.
func TestIntegrationClient(t *testing.T) {
	bin := binary(t)
	dockertest.Need(t)
	dir, err := filepath.Abs("testdata/client")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		promise, where string
		code           int
		says           string
	}{
		{"fenced-data", "client-network=private", 0, "protected the data with fencing tokens"},
		{"fenced-data", "client-network=relay", 0, "protected the data with fencing tokens"},
		{"exclusion", "client-packages=python3", 1, "double hold"},
	} {
		o := faultline(t, bin, t.TempDir(), "run", "--system", "redis", "--client", "python3 sentinel_lock.py "+c.promise, "--workload", "lock",
			"--nemesis", "pause:clients,client:cut,client:kill", "--time", "9s", "--interval", "9s", "--rate", "100", "--seed", "1",
			"--opt", "ttl=500ms", "--opt", "hold=100ms", "--opt", "timeout=1s", "--opt", "down-after=10s", "--opt", "pause.for=1500ms", "--opt", "client.for=1500ms",
			"--opt", "client-dir="+dir, "--opt", c.where, "--verbose").want(t, c.code)
		if !strings.Contains(o.out, c.says) || strings.Count(o.out, "  took effect, reverted") < 3 || strings.Contains(o.out, "not verified") {
			t.Errorf("%s: expected %q, and three faults that took effect and were reverted:\n%s", c.where, c.says, o.out)
		}
	}
}
