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

	quoting "github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// TestIntegrationCommandsInDocs runs the commands of the README and the guides, in a copy of the
// repository. Each page starts with a clean copy and a built binary. Each command must have
// the exit code that the page names, and print what the page shows.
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
		t.Run(strings.TrimPrefix(page, "docs/"), func(t *testing.T) {
			if page != "README.md" {
				scope.Nightly(t)
			}
			if page == "docs/own-deployment.md" {
				writeOperatorsFiles(t, root)
			}
			dir := root
			for _, d := range commandsIn(t, page) {
				if folder, ok := strings.CutPrefix(d.command, "cd "); ok {
					dir = filepath.Join(dir, folder)
				} else if d.isRun() {
					runDocumented(t, dir, d)
				} else if strings.Contains(d.command, "faultline suite ") {
					runDocumented(t, dir, documented{command: d.command + " --dry-run"})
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

// writeOperatorsFiles writes the files that the guide to deployments expects its reader to have.
func writeOperatorsFiles(t *testing.T, dir string) {
	t.Helper()
	for name, text := range map[string]string{
		"redis.conf":    "appendonly yes\n",
		"sentinel.conf": "sentinel monitor main 198.51.100.1 6379 2\n",
		"zoo.cfg":       "dataDir=/data\nclientPort=2181\n",
		"java.env":      "export JVMFLAGS=-Xmx128m\n",
		"etcd.service":  "[Service]\nEnvironmentFile=/etc/etcd.env\nExecStart=/usr/bin/etcd\n",
		"etcd.env":      "ETCD_NAME=a\n",
		"compose.yaml":  "services: {db: {image: redis}}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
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
	limit := 10 * time.Minute
	if d.mark == interruptMark {
		limit = 3 * time.Second
	}
	if len(d.shown) > 0 {
		command = throughScript(t, command)
	}
	for try := 1; ; try++ {
		began := time.Now()
		code, out := shell(t, dir, command, limit)
		t.Logf("%.1f s, exit %d: %s", time.Since(began).Seconds(), code, d.command)
		missing := d.notPrinted(out)
		if code == want && len(missing) == 0 {
			return
		}
		// Chance and a busy machine may hide a bug, or make a run unknown. Nothing excuses a false alarm.
		if try == 2 || code == 1 && want != 1 {
			t.Errorf("%s\nexit code %d, want %d; shown but not printed: %q\n%s", d.command, code, want, missing, out)
			return
		}
	}
}

// throughScript returns a command that runs another one on a terminal of 100 columns, and then prints its progress.
func throughScript(t *testing.T, command string) string {
	t.Helper()
	progress := filepath.Join(t.TempDir(), "progress")
	inner := quoting.Quote("stty cols 100; " + command + " 2>" + progress)
	return "NO_COLOR=1 TERM=xterm script -qec " + inner + " /dev/null; code=$?; cat " + progress + "; exit $code"
}

// shell runs a command and returns its exit code and output. The command gets SIGINT after the
// timeout.
func shell(t *testing.T, dir, command string, limit time.Duration) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", command)
	cmd.Dir = dir
	// As in `make build`, whose build cache the copy then uses.
	cmd.Env = append(os.Environ(), "GOFLAGS=-trimpath -gcflags=all=-dwarf=false", "CGO_ENABLED=0")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 30 * time.Second
	out, err := cmd.CombinedOutput()
	if failed := new(exec.ExitError); err != nil && !errors.As(err, &failed) && !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("%s: %v", command, err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}
