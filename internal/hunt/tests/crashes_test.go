package tests_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

// smallStore builds the store of examples/crashes, and returns its system file.
func smallStore(t *testing.T) string {
	t.Helper()
	dockertest.Need(t)
	const source = "../../../examples/crashes"
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-trimpath", "-ldflags=-s", "-o", dir, source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	text, err := os.ReadFile(filepath.Join(source, "store.yaml"))
	file := filepath.Join(dir, "store.yaml")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

func huntCrashes(t *testing.T, test faultline.Test, limits faultline.Hunting, runs string) faultline.Hunt {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder, lab.Log = runs, func(text string) { t.Log(text) }
	limits.Stage, limits.Parallel = hunt.StageCrashes, 1
	found, err := lab.Hunt(t.Context(), test, limits)
	if err != nil || found.Crashes == nil {
		t.Fatalf("%s: %v", found.Headline(), err)
	}
	return found
}

func TestIntegrationCrashStatesShowEachMistake(t *testing.T) {
	t.Parallel()
	file := smallStore(t)
	for mistake, want := range map[string]string{
		"no-folder-sync":   "was not synced after it",
		"no-data-sync":     "changes was not synced",
		"rewrite-in-place": "snapshot",
		"unsafe-recovery":  "second crash",
	} {
		t.Run(mistake, func(t *testing.T) {
			t.Parallel()
			test := faultline.Test{System: file, Seed: 1, Options: map[string]string{"mistake": mistake}}
			found := huntCrashes(t, test, faultline.Hunting{For: 10 * time.Minute, Findings: 1, Replays: 1}, t.TempDir())
			if found.Verdict != checker.Invalid || len(found.Findings) == 0 || found.Findings[0].Crash == nil {
				t.Fatal(found.Headline())
			}
			f := found.Findings[0]
			if story := strings.Join(f.Crash.Story, " "); !strings.Contains(story, want) {
				t.Errorf("%q is missing in %q", want, story)
			}
			if f.Replays.Shown != 1 {
				t.Errorf("it showed in %v", f.Replays)
			}
			if page, err := os.ReadFile(filepath.Join(f.Best(), "summary.md")); !strings.Contains(string(page), f.Best()) {
				t.Errorf("the report does not name its folder %s: %v\n%s", f.Best(), err, page)
			}
			if err := firstEntry(filepath.Join(f.Best(), f.Crash.Folders[0].Archive)); err != nil {
				t.Errorf("the data folder is no archive: %v", err)
			}
		})
	}
}

func firstEntry(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	z, err := gzip.NewReader(file)
	if err == nil {
		_, err = tar.NewReader(z).Next()
	}
	return err
}

func TestIntegrationCrashStatesOfACorrectStore(t *testing.T) {
	t.Parallel()
	test, runs := faultline.Test{System: smallStore(t), Seed: 1}, t.TempDir()
	limits := faultline.Hunting{Resume: true}
	var found faultline.Hunt
	for recordings := 0; found.Crashes == nil || found.Crashes.Tried < 150 || recordings < 2; recordings++ {
		limits.For = found.Searched + 45*time.Second // on a busy machine, the recording alone takes 15 s
		if found = huntCrashes(t, test, limits, runs); len(found.Crashes.Recordings) <= recordings {
			t.Fatalf("--resume has forgotten recordings: %s", found.Headline())
		}
	}
	if found.Verdict != checker.Valid || found.Crashes.Outcomes["valid"] != found.Crashes.Tried {
		t.Errorf("%s: %v", found.Headline(), found.Crashes.Outcomes)
	}
	merged, err := hunt.Merge(found.Folder)
	if err != nil || merged.Crashes == nil || merged.Crashes.Tried != found.Crashes.Tried {
		t.Errorf("merged: %s, %v; want %s", merged.Headline(), err, found.Headline())
	}
}

func TestAStageThatCannotRunIsRefused(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct {
		stage string
		test  faultline.Test
	}{
		"crashes":          {"crash", faultline.Test{System: "raft"}},
		"at least 3 nodes": {hunt.StageRounds, faultline.Test{System: "etcd", Nodes: 1}},
		"nodes in Docker":  {hunt.StageCrashes, faultline.Test{System: "raft", On: "local"}},
		"of the workloads": {hunt.StageCrashes, faultline.Test{System: "redis", Workload: "lock"}},
	} {
		lab := testlab.Lab()
		lab.Folder = t.TempDir()
		_, err := lab.Hunt(t.Context(), c.test, faultline.Hunting{Stage: c.stage})
		if !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
		if left, _ := os.ReadDir(lab.Folder); len(left) > 0 {
			t.Errorf("%q has left %v", want, left)
		}
	}
}
