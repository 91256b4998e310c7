package endtoend_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// FuzzReplay checks that no test.json or plan.json makes the preparation of a replay panic.
func FuzzReplay(f *testing.F) {
	lab := all.Lab()
	lab.Folder = f.TempDir()
	run, err := lab.Run(f.Context(), faultline.Test{On: "sim", Time: time.Second}.WithSeed(0))
	if err != nil {
		f.Fatal(err)
	}
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		f.Fatal(err)
	}
	test, err := folder.Read(rundir.TestFile)
	if err != nil {
		f.Fatal(err)
	}
	plan, err := folder.Read(rundir.PlanFile)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(test, plan)
	f.Fuzz(func(t *testing.T, test, plan []byte) {
		for name, b := range map[string][]byte{rundir.TestFile: test, rundir.PlanFile: plan} {
			if err := os.WriteFile(filepath.Join(folder.Path, name), b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if run, err := faultline.Open(folder.Path); err == nil {
			_, _ = job.Replay(parts(lab), run.Test, run.Folder, nil)
		}
	})
}
