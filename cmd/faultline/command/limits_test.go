package command

import (
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// TestFoldersSetNoLimits checks that the limits of a check are those of its flags, not those stored in
// the run's folder.
func TestFoldersSetNoLimits(t *testing.T) {
	f, err := rundir.Create(t.TempDir(), "raft", "limits", time.Unix(0, 0), 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.WriteTest(rundir.Test{System: "raft", Workload: "limits"}); err != nil { // 0 means no limit
		t.Fatal(err)
	}
	if err := os.WriteFile(f.HistoryPath(), []byte(`{"end":true}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var got checker.Budget
	env, out := quiet()
	env.Workloads = []workloads.Workload{{Name: "limits", Check: func(_ checker.Promise, b checker.Budget) []checker.Checker {
		got = b
		return nil
	}}}
	Main([]string{"check", "--timeout", "5s", "--memory", "64MiB", f.Path}, env)
	if want := (checker.Budget{Time: 5 * time.Second, Memory: 64 << 20}); got != want {
		t.Errorf("the checkers got the limits %+v, want %+v\n%s", got, want, out)
	}
}

func TestTimeoutLimitsReading(t *testing.T) {
	f := record(t, rundir.Test{System: "raft"})
	if err := os.WriteFile(f.HistoryPath(), []byte(`{"end":true}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, flag := range []string{"--ladder", "--json", "--model=register", "--format=edn"} {
		env, out := quiet()
		if code := Main([]string{"check", "--timeout", "1ns", flag, f.Path}, env); code != 2 || !strings.Contains(out.String(), "while reading the history") {
			t.Errorf("%s: exit %d: %s", flag, code, out)
		}
	}
}

func TestLimitsOfTheWatchdog(t *testing.T) {
	var w watchdog
	expect := func(took time.Duration, mib uint64, want string) {
		t.Helper()
		if err := w.exceeded(took, mib<<20); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v and %d MiB: got %v, want %q", took, mib, err, want)
		}
	}
	expect(10*time.Second, 256, "")
	expect(11*time.Second, 0, "more than 10 s")
	expect(0, 257, "more than 256 MiB")

	_, _ = io.Copy(io.Discard, w.counted(strings.NewReader(strings.Repeat("x", 1<<20))))
	expect(12*time.Second, 306, "")
	expect(13*time.Second, 0, "has 1048576 bytes, but needs more than 12 s")

	w.allow(3, 2, rundir.CheckBudget{Timeout: 10 * time.Second, Memory: 100 << 20})
	expect(time.Hour, 0, "more than 42 s")
	expect(0, 1000, "more than 706 MiB")

	w.allow(1, 8, rundir.CheckBudget{Memory: math.MaxInt64})
	expect(time.Hour, 1<<20, "")
}

func TestLinksAndHolesAreNoInput(t *testing.T) {
	t.Chdir(t.TempDir())
	file := filepath.Join("in", "file")
	if err := errors.Join(os.Mkdir("in", 0o700), os.WriteFile(file, []byte("12345"), 0o600), os.Link(file, "in/hard"), os.Symlink("file", "in/soft"),
		os.WriteFile("in/hole", nil, 0o600), os.WriteFile("other", []byte("1"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if got := storedSize([]string{"in", file, "", "missing"}); got != 5 {
		t.Errorf("with links: %d bytes, want 5", got)
	}
	if err := os.Truncate("in/hole", 1<<30); err != nil {
		t.Fatal(err)
	}
	if got := storedSize([]string{"in"}); got > 1<<20 {
		t.Errorf("with a hole: %d bytes", got)
	}
}
