package faultline_test

import (
	"maps"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/rundir"
)

// Checking a run's folder gives the run's verdict, for each workload, with and without a bug.
func TestCheckRepeatsTheVerdict(t *testing.T) {
	t.Parallel()
	lab := all.Lab()
	lab.Folder = t.TempDir()
	tests := map[string]faultline.Test{}
	for _, c := range lab.Matrix() {
		if c.Runs && c.System == "raft" {
			tests[c.Workload] = faultline.Test{Workload: c.Workload, Options: map[string]string{"vary": "false"}}
		}
	}
	for _, s := range lab.Systems {
		for _, b := range s.Bugs {
			tests[b.Workload+" with a bug"] = faultline.Test{Bug: b.Name}
		}
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test.On, test.Rate, test.Time, test.Seed = "sim", 100, 5*time.Second, 1
			run, err := lab.Run(t.Context(), test)
			if err != nil {
				t.Fatal(err)
			}
			folder, err := rundir.Open(run.Folder)
			if err != nil {
				t.Fatal(err)
			}
			again, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{Timeout: time.Minute})
			if err != nil || again.Verdict != run.Verdict || !maps.Equal(again.AnomalyCounts(), run.AnomalyCounts()) {
				t.Errorf("got %v with %v, %v; the run was %v", again.Verdict, again.AnomalyCounts(), err, run)
			}
		})
	}
}
