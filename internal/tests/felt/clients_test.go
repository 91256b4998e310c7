package felt_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
)

const renewingLock = `
name: renewing
nodes:
  command: [SELF, locks, "{{.Listen.client}}"]
  ports: {client: 7000}
client:
  command: [SELF, renewing]
`

func pausedClients(options map[string]string) faultline.Test {
	return faultline.Test{Nodes: 1, Workload: "lock", Nemesis: "pause:clients", Keys: 2, Concurrency: "4", Rate: 50, Time: 5 * time.Second, Options: options}.WithSeed(0)
}

func TestPauseStopsClientPrograms(t *testing.T) {
	t.Parallel()
	r := run(t, renewingLock, pausedClients(map[string]string{"ttl": "1s", "hold": "200ms"}))
	if r.AnomalyCounts()["double-hold"] == 0 {
		t.Errorf("got %v, want a double hold", r)
	}
}

func TestShortPausesProveNothing(t *testing.T) {
	t.Parallel()
	r := run(t, renewingLock, pausedClients(map[string]string{"ttl": "20s", "hold": "200ms", "pause.for": "1s"}))
	if r.Verdict != checker.Unknown || !strings.Contains(r.Why(), "no lease ever expired") || !strings.Contains(r.Why(), "pause.for=40s") {
		t.Errorf("got %v", r)
	}
}

// TestDefaultFaultsOutlastLeases checks the schedules of all systems that have locks.
func TestDefaultFaultsOutlastLeases(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"etcd", "zookeeper", "redis", "cassandra", "raft"} {
		for _, faults := range []string{"pause:clients", "pause:clients,pause", "partition:clients,kill,pause"} {
			for _, ttl := range []string{"500ms", "1100ms", "10s"} {
				j, err := resolve(faultline.Test{System: system, Workload: "lock", Nemesis: faults, Options: map[string]string{"ttl": ttl}}.WithSeed(0))
				if err != nil {
					t.Fatal(err)
				}
				w, err := j.Workload()
				plan, _ := j.Plan()
				if err != nil || w.Lease == 0 || len(plan.Steps) == 0 {
					t.Fatalf("%s: %d faults, %v", system, len(plan.Steps), err)
				}
				for _, s := range plan.Steps {
					if s.For < 2*w.Lease {
						t.Errorf("%s, %s: %s lasts %v, a lease %v", system, faults, s.ID, s.For, w.Lease)
					}
				}
			}
		}
	}
}
