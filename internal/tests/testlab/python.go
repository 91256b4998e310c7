package testlab

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Python returns the interpreter of a virtual environment that has the packages of a requirements file. The user's
// cache keeps the environment for later tests.
func Python(tb testing.TB, requirements string) string {
	tb.Helper()
	pinned, err := os.ReadFile(requirements)
	if err != nil {
		tb.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		tb.Fatal(err)
	}
	folder := filepath.Join(cache, "faultline-tests", fmt.Sprintf("python-%.8x", sha256.Sum256(pinned)))
	python, complete := filepath.Join(folder, "bin", "python"), filepath.Join(folder, "requirements.txt")
	if _, err := os.Stat(complete); err == nil {
		return python
	}
	for _, command := range [][]string{
		{"python3", "-m", "venv", "--clear", folder},
		{python, "-m", "pip", "install", "--quiet", "-r", requirements},
	} {
		out, err := exec.CommandContext(tb.Context(), command[0], command[1:]...).CombinedOutput()
		if err != nil {
			tb.Fatalf("%v: %v: %s", command, err, out)
		}
	}
	if err := os.WriteFile(complete, pinned, 0o600); err != nil {
		tb.Fatal(err)
	}
	return python
}
