package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/dockertest"
)

// TestIntegrationCommandsInDocs runs the commands of the README and the guides, in a copy of the
// repository. Each page starts with a clean copy and a built binary. A comment after a command names
// its exit code unless that is 0.
func TestIntegrationCommandsInDocs(t *testing.T) {
	dockertest.Need(t)
	root := t.TempDir()
	copyRepository(t, root)
	runDocumented(t, root, documented{command: "make build"})
	t.Setenv("PATH", filepath.Join(root, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	clean, err := filepath.Glob(filepath.Join(root, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range guides(t) {
		t.Run(filepath.Base(page), func(t *testing.T) {
			dir := root
			for _, d := range commandsIn(t, page) {
				if folder, ok := strings.CutPrefix(d.command, "cd "); ok {
					dir = filepath.Join(dir, folder)
				} else if d.isRun() {
					runDocumented(t, dir, d)
				} else if strings.Contains(d.command, "faultline suite ") {
					runDocumented(t, root, documented{command: d.command + " --dry-run"})
				}
			}
			now, _ := filepath.Glob(filepath.Join(root, "*"))
			for _, path := range now {
				if !slices.Contains(clean, path) {
					_ = os.RemoveAll(path)
				}
			}
		})
	}
}

// copyRepository copies the files that are not ignored by git.
func copyRepository(t *testing.T, dir string) {
	t.Helper()
	script := `cd "$(git rev-parse --show-toplevel)" && git ls-files -co --exclude-standard -z | xargs -0 cp --parents -t "$0"`
	if out, err := exec.CommandContext(t.Context(), "bash", "-c", script, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func runDocumented(t *testing.T, dir string, d documented) {
	t.Helper()
	command, want := d.command, d.exitCode()
	if command == "make test" { // CI has just run it
		return
	}
	if strings.Contains(command, "faultline hunt ") && !strings.Contains(command, "--client") { // one short run on the default version, whose image exists
		command = "faultline hunt --system etcd --for 1s --time 8s --rate 200 --nodes 1 --workload set --nemesis kill --seed 1"
		if err := validate(t, d); err != nil {
			t.Errorf("%s: %v", d.command, err)
		}
	}
	limit := 10 * time.Minute
	if strings.Contains(d.comment, "until Ctrl-C") {
		limit = 3 * time.Second
	}
	for try := 1; ; try++ {
		began := time.Now()
		code, out := shell(t, dir, command, limit)
		t.Logf("%.1f s, exit %d: %s", time.Since(began).Seconds(), code, command)
		if code == want {
			return
		}
		// Chance and a busy machine may hide a bug, or make a run unknown. Nothing excuses a false alarm.
		if try == 2 || code == 1 {
			t.Errorf("%s\nexit code %d, want %d\n%s", command, code, want, out)
			return
		}
	}
}

// shell runs a command and returns its exit code and output. The command gets SIGINT after the
// timeout.
func shell(t *testing.T, dir, command string, limit time.Duration) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", command)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOFLAGS=-trimpath", "CGO_ENABLED=0") // as `make build`, whose build cache the copy then uses
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 30 * time.Second
	out, err := cmd.CombinedOutput()
	if failed := new(exec.ExitError); err != nil && !errors.As(err, &failed) && !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("%s: %v", command, err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}
