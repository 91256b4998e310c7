//go:build linux

package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/mounttest"
)

// TestIntegrationCompose checks both verdicts for the example with a primary and a replica of Redis.
func TestIntegrationCompose(t *testing.T) {
	t.Parallel()
	bin := binary(t)
	dockertest.Need(t)
	system, err := filepath.Abs("../../examples/compose/faultline.yaml")
	if err != nil {
		t.Fatal(err)
	}
	run := func(code int, flags string) string {
		args := strings.Fields("run --workload set --rate 200 --seed 1 --verbose " + flags)
		out := faultline(t, bin, t.TempDir(), append(args, "--system", system)...).want(t, code).out
		return strings.Join(strings.Fields(out), " ")
	}
	out := run(1, "--nemesis kill:main --time 5s --opt kill.for=500ms --opt kill.interval=2s")
	if !strings.Contains(out, "lost") || !strings.Contains(out, "kill never took effect on replica") {
		t.Errorf("expected lost writes, and the replica as untested:\n%s", out)
	}
	out = run(0, "--nemesis kill --time 8s --interval 3s --opt kill.for=500ms --opt aof=yes")
	if strings.Contains(out, "never took effect on") {
		t.Errorf("expected kills of both services:\n%s", out)
	}
}

// guardedProject is a user's project. Its server writes to all that it mounts, and starts only
// with the files of the job, the configuration and the secret, and if a mount with :ro is read-only.
func guardedProject() map[string]string {
	return map[string]string{
		"faultline.yaml": "name: guarded\ncompose: compose.yaml\n" +
			"client: {protocol: redis, password-env: DB_PASSWORD}\n",
		".env":                 "DB_PASSWORD=correct-horse\n",
		"data/appendonly.aof":  "the user's real data, which Redis would refuse\n",
		"settings/redis.conf":  "protected-mode no\ndir /data\nappendonly yes\nappendfsync always\n",
		"settings/.hidden":     "",
		"start.sh":             "set -e\ncat /state/prepared /run/secrets/password\necho\necho \"$1\"\n" + scribble,
		"settings/more/x.conf": "",
		"compose.yaml": `
name: guarded
services:
  prepare:
    image: faultline/packages:redis-server
    command: [sh, -c, "echo prepared > /state/prepared"]
    volumes: [state:/state]
  db:
    image: faultline/packages:redis-server
    command: [sh, /start.sh, "${DB_PASSWORD}"]
    user: "1234"
    restart: always
    ports: ["6379:6379"]
    secrets: [password]
    volumes: [./data:/data, ./settings:/settings, ./start.sh:/start.sh, state:/state, ./settings/more:/fixed:ro]
    healthcheck:
      test: [CMD-SHELL, "redis-cli -h guarded-db-1 -a ${DB_PASSWORD} bgsave"]
    depends_on:
      prepare: {condition: service_completed_successfully}
volumes: {state: }
secrets:
  password: {environment: DB_PASSWORD}
`,
	}
}

const scribble = `touch /settings/new
echo >> /start.sh
cat /fixed/x.conf
if touch /fixed/new; then exit 1; fi
exec redis-server /settings/redis.conf --requirepass "$1"
`

// TestIntegrationComposeSparesProject checks that power cuts reach the data, but neither the mounted
// folders nor the secrets of the user.
func TestIntegrationComposeSparesProject(t *testing.T) {
	t.Parallel()
	bin, project, results := binary(t), t.TempDir(), t.TempDir()
	dockertest.Need(t)
	if _, err := os.Stat("/dev/fuse"); err != nil {
		mounttest.Impossible(t, err)
	}
	for name, content := range guardedProject() {
		path := filepath.Join(project, name)
		for _, err := range []error{
			os.MkdirAll(filepath.Dir(path), 0o777), os.Chmod(filepath.Dir(path), 0o777),
			os.WriteFile(path, []byte(content), 0o666), os.Chmod(path, 0o666),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	before := filesIn(t, project)
	o := faultline(t, bin, results, "run", "--system", filepath.Join(project, "faultline.yaml"), "--workload", "set",
		"--nemesis", "disk:lose-unsynced", "--time", "8s", "--interval", "3s", "--opt", "disk.for=500ms", "--rate", "200", "--verbose").want(t, 0)
	if after := filesIn(t, project); !maps.Equal(before, after) {
		t.Errorf("the project has changed from\n%v\nto\n%v", before, after)
	}
	if !strings.Contains(o.out, "took effect, reverted") {
		t.Errorf("expected a power cut that took effect:\n%s", o.out)
	}
	stored := fmt.Sprint(filesIn(t, results), o)
	if strings.Contains(stored, "correct-horse") {
		t.Error("the results hold the password")
	}
	for where, standIn := range map[string]string{"command": `"[hidden:password]"`, "log": "Z [hidden:password]"} {
		if !strings.Contains(stored, standIn) {
			t.Errorf("expected a stand-in for the password in the stored %s", where)
		}
	}
	if !strings.Contains(stored, "Background saving started") {
		t.Error("the health check has not reached the server by its container's name")
	}
	if strings.Contains(stored, "ports is ignored") {
		t.Error("the run warns of a difference that cannot affect its result")
	}
}

// filesIn returns the mode, time and content of everything below a folder.
func filesIn(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		var content []byte
		if info.Mode().IsRegular() {
			content, err = os.ReadFile(path)
		}
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), string(content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
