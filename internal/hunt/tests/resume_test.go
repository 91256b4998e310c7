package tests_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

func TestOnlyTheHuntOfAnUnchangedProgramIsResumed(t *testing.T) {
	t.Parallel()
	program, runs := t.TempDir(), t.TempDir()
	test := spec.Test{System: "redis", Client: "sh lock.sh", Workload: "lock", Nemesis: "kill", Seed: 1}
	test.Options = map[string]string{spec.ClientDir: program}
	resume := func(script string) hunt.Summary {
		if err := os.WriteFile(filepath.Join(program, "lock.sh"), []byte(script), 0o644); err != nil {
			t.Fatal(err)
		}
		s, err := pretend(t, runs, test, hunt.Options{Resume: true}, 2, func(job.Job) string { return "" })
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	first, same, changed := resume("good"), resume("good"), resume("poor")
	if same.Folder != first.Folder || len(same.Runs) <= len(first.Runs) {
		t.Errorf("%s with %d runs is resumed as %s with %d", first.Folder, len(first.Runs), same.Folder, len(same.Runs))
	}
	if changed.Folder == first.Folder || len(changed.Runs) >= len(same.Runs) {
		t.Errorf("after a change, %s has %d runs", changed.Folder, len(changed.Runs))
	}
}
