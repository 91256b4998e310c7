package endtoend_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// TestExtremes repeats runs in which a correct store had a problem with extreme settings.
func TestExtremes(t *testing.T) {
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	for name, test := range map[string]faultline.Test{
		"a leader kept sending the same snapshot after an old reply": {
			Nodes: 2, Nemesis: "none", Options: map[string]string{
				"snapshot-every": "1", "net-duplicate": "0.3", "net-loss": "0.1", "max-batch-bytes": "1",
			},
		},
		"a leader ignored nodes that had restarted too often": {
			Nodes: 5, Nemesis: "restart:followers", Time: 15 * time.Second, Options: map[string]string{
				"restart.every": "50ms", "restart.for": "10s",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.System, test.Workload, test.On, test.Rate, test.Options["vary"] = "raft", "register", "sim", 60, "false"
			for run, err := range lab.Seeds(t.Context(), test, 1, 10) {
				if err != nil || len(run.Anomalies) > 0 {
					t.Errorf("seed %d: %v %v", run.Test.Seed, run, err)
				}
			}
		})
	}
}
