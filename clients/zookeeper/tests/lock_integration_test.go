//go:build !short

package tests_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// Any other error would count as an outage of the lock.
func TestIntegrationARivalLearnsThatTheLockIsTaken(t *testing.T) {
	c, opts := dockertest.Up(t, zookeeper.System(), 1, nil, "")
	target := clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Minute}
	for _, recipe := range []string{"ephemeral", "sequential"} {
		opts["recipe"] = recipe
		succeeds(t)(openClient(t, target).Acquire(t.Context(), recipe, "holder", 0))
		_, err := openClient(t, target).Acquire(t.Context(), recipe, "rival", 0)
		if history.TypeOf(err) != history.Fail || !evidence.LockIsTaken(err.Error()) {
			t.Errorf("%s: got %v", recipe, err)
		}
	}
}
