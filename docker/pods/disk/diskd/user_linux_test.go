package diskd

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// supervise runs a shell script under a supervisor whose working directory is `below` in the data
// folder. The supervisor has its own process with a single scheduler thread, since it may hang.
func supervise(t *testing.T, user, below, script string) {
	t.Helper()
	const variable = "FAULTLINE_TEST_FOLDER"
	if dir := os.Getenv(variable); dir != "" {
		code, err := Run(t.Context(), Config{
			Folder: dir + "/volume", Mount: dir + "/data", User: user, Command: []string{"sh", "-c", script},
			Address: agent.SideName("disk", "test-"+strconv.Itoa(os.Getpid())), Key: agent.Key("key"),
		})
		if code != 0 || err != nil {
			t.Errorf("exit code %d, %v", code, err)
		}
		return
	}
	newLab(t) // skips the test if this machine cannot mount
	dir := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/proc/self/exe", "-test.run=^"+t.Name()+"$")
	cmd.Dir, cmd.Env, cmd.WaitDelay = filepath.Join(dir, "data", below), append(os.Environ(), variable+"="+dir, "GOMAXPROCS=1"), time.Second
	for _, err := range []error{os.MkdirAll(cmd.Dir, 0o755), os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if _, err := os.Stat(filepath.Join(dir, "volume", disk.FilesDir, below, "written")); err != nil {
		t.Errorf("the program did not write through the supervisor: %v", err)
	}
}

// The official images of Redis and Valkey start in their data folder.
func TestProgramStartsInTheDataFolder(t *testing.T) { supervise(t, "", "", "touch written") }

func TestProgramRunsAsTheImagesUser(t *testing.T) {
	supervise(t, "54321:54322", "a/b", `test "$(id -u):$(id -G)" = 54321:54322 && grep -q 'CapEff:.0*$' /proc/self/status && touch written`)
}

func TestFindAccount(t *testing.T) {
	for spec, want := range map[string][2]uint32{"root": {0, 0}, "54321": {54321, 0}, "54321:root": {54321, 0}, "root:7": {0, 7}} {
		if a, err := findAccount(spec); err != nil || [2]uint32{a.Uid, a.Gid} != want {
			t.Errorf("%s: got %+v, %v; want %v", spec, a, err, want)
		}
	}
	for _, spec := range []string{"no-such-name", "0:no-such-name"} {
		if _, err := findAccount(spec); err == nil || !strings.Contains(err.Error(), `"no-such-name"`) {
			t.Errorf("%s: got %v", spec, err)
		}
	}
}
