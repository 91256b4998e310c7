package endtoend_test

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/phrase/phrasetest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// bugSeeds is the maximum number of seeds needed to find a bug. `make bugs` measures the number
// from several starting points.
const bugSeeds = 2000

// TestBugs checks that every planted bug is found with an expected anomaly, by the test that
// `faultline run --on sim --system SYSTEM --bug BUG --seeds 1..2000` runs.
func TestBugs(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("takes minutes")
	}
	for _, s := range testlab.Lab().Systems {
		for _, b := range s.SelfTest.Bugs {
			t.Run(s.Name+"/"+b.Name, func(t *testing.T) {
				t.Parallel()
				findBug(t, b)
			})
		}
	}
}

func findBug(t *testing.T, b clients.Bug) {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	for run, err := range lab.Seeds(t.Context(), faultline.Test{System: b.System, Bug: b.Name, On: "sim"}, 1, bugSeeds) {
		if err != nil {
			t.Fatalf("seed %d: %v", run.Test.Seed, err)
		}
		if run.Verdict != checker.Invalid {
			continue
		}
		for _, a := range run.Anomalies {
			phrasetest.Check(t, a.Explain)
		}
		checkReport(t, run.Folder)
		checkFigures(t, run.Folder)
		found := run.AnomalyCounts()
		expected := append([]string{"election-safety", "log-matching", "leader-completeness", "state-machine-safety", "durability", "unsafe-lease", "version-conflict", "version-regression"}, b.Expects...)
		if !slices.ContainsFunc(expected, func(n string) bool { return found[n] > 0 }) {
			t.Logf("seed %d shows only %v, expected one of %v", run.Test.Seed, found, expected)
			continue
		}
		t.Logf("seed %d: %v", run.Test.Seed, found)
		return
	}
	t.Errorf("not found in %d seeds", bugSeeds)
}
