//go:build !short

package tests_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/docker/helper"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// The go.sum of a user's module has only the libraries that `go mod tidy` finds, and not those of the command.
func TestIntegrationALabRunsInAUsersModule(t *testing.T) {
	dockertest.Need(t)
	source, err := filepath.Abs("../../..")
	test, unread := os.ReadFile("testdata/lab.go.txt")
	user := t.TempDir()
	if err := errors.Join(err, unread, os.WriteFile(filepath.Join(user, "lab_test.go"), test, 0o600)); err != nil {
		t.Fatal(err)
	}
	const module = "github.com/faultline-dev/faultline"
	for _, args := range [][]string{
		{"mod", "init", "example.com/user"},
		{"mod", "edit", "-require", module + "@v0.0.0", "-replace", module + "=" + source},
		{"mod", "tidy"},
		{"test", "-vet=off", "-count=1", "-timeout=20m", "."},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir, cmd.Env = user, append(os.Environ(), helper.BinaryEnv+"=")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %q: %v\n%s", args, err, out)
		}
	}
}
