//go:build linux

package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// TestIntegrationAdviceKeepsTheVolumesOfCompose replaces a service's container by one with other flags.
func TestIntegrationAdviceKeepsTheVolumesOfCompose(t *testing.T) {
	t.Parallel()
	bin := binary(t)
	dockertest.Need(t)
	dir := t.TempDir()
	const services = `services:
  db:
    image: faultline/packages:redis-server
    command: redis-server --protected-mode no --dir /data --appendonly yes --appendfsync no
    volumes: ["data:/data"]
volumes: {data: {}}
`
	if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(services), 0o600); err != nil {
		t.Fatal(err)
	}
	out := faultline(t, bin, dir, "suite", "redis", "--compose", "compose.yaml", "--case", "a power cut").want(t, 1).out
	if !strings.Contains(strings.Join(strings.Fields(out), " "), "all 100 keys were left") {
		t.Errorf("the steps of the advice were not confirmed:\n%s", out)
	}
}

// TestIntegrationDeployment follows an operator from a red cell to the line, and to a file of accepted risks.
func TestIntegrationDeployment(t *testing.T) {
	t.Parallel()
	bin := binary(t)
	dockertest.Need(t)
	const password = "correct-horse"
	dir := t.TempDir()
	conf := "dir /var/lib/redis\nrequirepass " + password + "\nappendonly yes\nappendfsync no\n"
	if err := os.WriteFile(filepath.Join(dir, "redis.conf"), []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	suite := func(code int, flags ...string) string {
		args := []string{
			"suite", "redis", "--config", "redis.conf", "--version", "7.0.15", "--case", "a power cut",
			"--shard", "1/2", // without the one in a rewrite
		}
		out := faultline(t, bin, dir, append(args, flags...)...).want(t, code).out
		return strings.Join(strings.Fields(out), " ")
	}
	out := suite(1)
	for _, want := range []string{
		"Send “CONFIG SET appendfsync always” to each running server",
		"Change redis.conf:4 “appendfsync no” to “appendfsync always”. That prevents it.", "all 100 keys were left",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	known, _ := filepath.Glob(filepath.Join(dir, "runs", "suite-*", "known-risks.yaml"))
	if len(known) != 1 {
		t.Fatalf("the files of risks: %q", known)
	}
	if out := suite(0, "--known", known[0]); !strings.Contains(out, "KNOWN a power cut") {
		t.Errorf("the risk is not shown as accepted:\n%s", out)
	}
	runs := os.DirFS(filepath.Join(dir, "runs"))
	err := fs.WalkDir(runs, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := fs.ReadFile(runs, path)
		if strings.Contains(string(text), password) {
			t.Errorf("%s has the password", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
