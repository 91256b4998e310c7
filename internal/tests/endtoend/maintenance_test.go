package endtoend_test

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func mustRun(t *testing.T, test faultline.Test) (faultline.Lab, faultline.Run, *rundir.Folder) {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	run, err := lab.Run(t.Context(), test)
	if err != nil || run.Verdict != checker.Valid {
		t.Fatalf("%v: %s, %v", run.Verdict, run.Why(), err)
	}
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	return lab, run, folder
}

func TestPathsAreCounted(t *testing.T) {
	t.Parallel()
	test := faultline.Test{On: "sim", Nemesis: "none", Rate: 100, Time: 3 * time.Second, Seed: 1, Options: map[string]string{"vary": "false"}}
	_, quiet, _ := mustRun(t, test)
	var text bytes.Buffer
	if err := reports.Text(&text, quiet.Results, nil, reports.TextOptions{}); err != nil || !strings.Contains(text.String(), "Not exercised: no leader was elected, ") {
		t.Errorf("the first election must not count: %v\n%s", err, &text)
	}
	test.Nemesis = "admin:transfer"
	lab, run, folder := mustRun(t, test)
	if run.PathCounts()["election"] == 0 {
		t.Errorf("no election after transfers: %+v", run.Paths)
	}
	again, _, err := lab.Check(t.Context(), folder, rundir.CheckBudget{Timeout: time.Minute}, "")
	if err != nil || !maps.Equal(again.PathCounts(), run.PathCounts()) {
		t.Errorf("checked again: %+v, %v; the run had %+v", again.Paths, err, run.Paths)
	}
	if err := os.Remove(filepath.Join(run.Folder, folder.Logs()[0])); err != nil {
		t.Fatal(err)
	}
	if again, _, _ = lab.Check(t.Context(), folder, rundir.CheckBudget{Timeout: time.Minute}, ""); again.Paths != nil {
		t.Errorf("without a log: %+v", again.Paths)
	}
}

func TestImpossibleUpgradesAreRefused(t *testing.T) {
	t.Parallel()
	to := func(version string) map[string]string { return map[string]string{"upgrade.to": version} }
	for want, test := range map[string]faultline.Test{
		"already begin with":     {System: "etcd"},
		"next minor version":     {System: "etcd", Version: "3.5.9", Options: to("3.7.3")},
		"data of a newer minor":  {System: "etcd", Options: to("3.5.9")},
		"files of a newer minor": {System: "redis", Version: "7.4.0", Options: to("7.0.15")},
		"another major version":  {System: "postgres", Options: to("18.6")},
		"has no versions":        {System: "raft", On: "sim"},
		"only one version":       {System: "etcd", Image: "mine"},
		"the fault member":       {System: "etcd", Version: "3.5.9", Nemesis: ",member"},
	} {
		lab := testlab.Lab()
		lab.Folder, test.Nemesis = t.TempDir(), "upgrade"+test.Nemesis
		if _, err := lab.Run(t.Context(), test); !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestReplayConfirmsUnlistedUpgrades(t *testing.T) {
	t.Parallel()
	lab, run, _ := mustRun(t, faultline.Test{On: "sim", Nemesis: "none", Rate: 100, Time: 3 * time.Second, Seed: 1, Options: map[string]string{"vary": "false"}})
	plan := `{"format":1,"seed":1,"time":"3s","steps":[{"id":"u","fault":"upgrade","at":"1s","for":"1s","seed":1,"opts":{"to":"9.9"}}]}`
	if err := os.WriteFile(filepath.Join(run.Folder, rundir.PlanFile), []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	for given, confirms := range map[string]bool{"": false, "9.8": false, "9.9": true} {
		_, err := lab.OpenUntrusted(run.Folder, faultline.Trust{Options: map[string]string{"upgrade.to": given}})
		if (err == nil) != confirms {
			t.Errorf("upgrade.to=%s: %v", given, err)
		}
	}
}

// Each task verifies itself through the system's interface. The nodes' logs must agree.
func TestIntegrationMaintenance(t *testing.T) {
	dockertest.Need(t)
	for _, c := range []struct {
		faultline.Test
		paths string
	}{
		{faultline.Test{System: "etcd", Nemesis: "admin:compact,admin:defragment,admin:snapshot,admin:transfer"}.WithSeed(0), "compaction defragmentation election"},
		{faultline.Test{System: "redis", Nemesis: "admin:rewrite,admin:save", Options: map[string]string{"mode": "single"}}.WithSeed(0), "log-rewrite snapshot-taken"},
		{faultline.Test{System: "postgres", Nemesis: "admin:checkpoint,admin:vacuum"}.WithSeed(0), "checkpoint vacuum"},
	} {
		t.Run(c.System, func(t *testing.T) {
			c.Time, c.Rate = 5*time.Second, 100
			// A quick server lets only about a dozen operations overlap by chance, and a verdict needs ten.
			options := map[string]string{"ops-together": "3"}
			maps.Copy(options, c.Options)
			c.Options = options
			_, run, _ := mustRun(t, c.Test)
			for path := range strings.FieldsSeq(c.paths) {
				if run.PathCounts()[path] == 0 {
					t.Errorf("no %s: %+v", path, run.Paths)
				}
			}
		})
	}
}

func TestIntegrationUpgrade(t *testing.T) {
	if os.Getenv("FAULTLINE_LONG") == "" {
		t.Skip("builds a second version of etcd; set FAULTLINE_LONG=1")
	}
	dockertest.Need(t)
	// The final reads of the workload set need every element that the old version has acknowledged.
	_, _, folder := mustRun(t, faultline.Test{
		System: "etcd", Version: "3.5.16", Workload: "set", Nemesis: "upgrade", Options: map[string]string{"upgrade.to": "3.6.16"}, Rate: 50, Time: time.Minute,
	}.WithSeed(0))
	nodes, err := folder.Nodes()
	if err != nil || len(nodes) != 3 {
		t.Fatalf("%+v, %v", nodes, err)
	}
	for _, n := range nodes {
		if !strings.Contains(n.Status, "version: 3.6.16") {
			t.Errorf("%s: %s", n.Name, n.Status)
		}
	}
}
