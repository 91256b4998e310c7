package tests_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

const systemFile = `
name: logstore
nodes:
  command: [./logstore, "{{.Listen.http}}", "{{.Data}}"]
  ports: {http: 8080}
  packages: [busybox-static]
client:
  http:
    read: {request: "GET /{{.Key}}", absent: [404]}
    write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
`

// logstore builds the store, and returns a lab and a test for it.
func logstore(t *testing.T) (faultline.Lab, faultline.Test) {
	t.Helper()
	dockertest.Need(t)
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-trimpath", "-ldflags=-s", "-o", dir, "./testdata/logstore")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	file := filepath.Join(dir, "logstore.yaml")
	if err := os.WriteFile(file, []byte(systemFile), 0o600); err != nil {
		t.Fatal(err)
	}
	lab := testlab.Lab()
	lab.Folder, lab.Log = t.TempDir(), func(text string) { t.Log(text) }
	return lab, faultline.Test{System: file, Nodes: 1, Time: 4 * time.Second, Seed: 1}
}

func TestIntegrationHuntFindsTheCrashPoint(t *testing.T) {
	t.Parallel()
	lab, test := logstore(t)
	test.Time = 0 // the hunt chooses
	limits := faultline.Hunting{For: 40 * time.Second, Findings: 1, Replays: 2, Shrink: -1}
	found, err := lab.Hunt(t.Context(), test, limits)
	// A busy machine needs more of the ten minutes that an ordinary hunt has.
	for err == nil && len(found.Findings) == 0 && limits.For < 10*time.Minute {
		limits.For, limits.Resume = min(2*limits.For, 10*time.Minute), true
		found, err = lab.Hunt(t.Context(), test, limits)
	}
	if err != nil || len(found.Findings) == 0 {
		t.Fatalf("%s: %v", found.Headline(), err)
	}
	f := found.Findings[0]
	draft, err := os.ReadFile(filepath.Join(f.Folder, "draft.md"))
	if err != nil || f.Replays.Tries != 2 || !strings.Contains(string(draft), "faultline replay --system") {
		t.Errorf("%+v: %v\n%s", f, err, draft)
	}
	again, err := lab.Hunt(t.Context(), test, faultline.Hunting{For: time.Second, Resume: true})
	if err != nil || again.Folder != found.Folder || len(again.Runs) != len(found.Runs) || len(again.Findings) != len(found.Findings) {
		t.Errorf("resumed: %s, %v; want %s", again.Headline(), err, found.Headline())
	}
}

func TestIntegrationTriggers(t *testing.T) {
	t.Parallel()
	lab, test := logstore(t)
	test.On, test.Rate, test.Keys = "docker", 200, 10
	for step, want := range map[string]checker.Verdict{
		`fault: kill, when: {after: delete, path: log, count: 3}`:                 checker.Invalid,
		`fault: "call:fail", when: {before: rename, path: snapshot, count: 3}`:    checker.Invalid,
		`fault: kill, when: {before: delete, path: log, count: 3}`:                checker.Valid,
		`fault: "disk:lose-unsynced", when: {after: delete, path: log, count: 3}`: checker.Valid, // the power cut undoes the delete
		`fault: "call:hold", when: {after: delete, path: log, count: 3}`:          checker.Valid,
		`fault: kill, when: {after: delete, path: nothing}`:                       checker.Unknown,
	} {
		test.Plan = "{time: 4s, steps: [{" + step + ", for: 300ms}]}"
		run, err := lab.Run(t.Context(), test)
		if err != nil || run.Verdict != want || want == checker.Unknown && !strings.Contains(run.Why(), "never fired") {
			t.Errorf("%s: got %v, %v; want %v", step, run, err, want)
		}
	}
}
