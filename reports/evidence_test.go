package reports

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// foreign returns a run's folder, and a private file outside it that no report may contain.
func foreign(t *testing.T) (f *rundir.Folder, private string) {
	t.Helper()
	f = synthetic.Folder(t, 100, synthetic.StaleRead)
	private = filepath.Join(t.TempDir(), "private")
	if err := os.WriteFile(private, []byte("2026-11-23T03:36:10.5Z a secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return f, private
}

func replace(t *testing.T, path string, with func(path string) error) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	_ = os.RemoveAll(path)
	if err := with(path); err != nil {
		t.Fatal(err)
	}
}

// TestLinksOutOfARunAreNotFollowed checks that reports contain nothing from files outside the run's
// folder, and that links inside it work.
func TestLinksOutOfARunAreNotFollowed(t *testing.T) {
	t.Parallel()
	f, private := foreign(t)
	link := func(path string) error { return os.Symlink(private, path) }
	replace(t, filepath.Join(f.Path, rundir.NodesDir, "n1", "db.log"), link)
	replace(t, filepath.Join(f.Path, rundir.NodesDir, "n2"), func(path string) error { return os.Symlink(filepath.Dir(private), path) })
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(f.Path, rundir.IndexFile))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(page), "a secret") {
		t.Error("the page shows a line of a file outside the folder")
	}
	for _, name := range []string{rundir.TestFile, rundir.HistoryFile, rundir.ResultsFile} {
		replace(t, filepath.Join(f.Path, name), link)
		if b, err := f.Read(name); err == nil {
			t.Errorf("%s leads out of the folder and reads %q", name, b)
		}
	}
	if _, err := f.History(); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("the history: %v", err)
	}
	replace(t, filepath.Join(f.Path, "real"), func(path string) error { return os.WriteFile(path, []byte("inside"), 0o600) })
	replace(t, filepath.Join(f.Path, rundir.TestFile), func(path string) error { return os.Symlink("real", path) })
	if b, err := f.Read(rundir.TestFile); string(b) != "inside" {
		t.Errorf("a link within the folder: %q, %v", b, err)
	}
}

// TestPipesAndHugeFilesEndReports checks that named pipes and huge files cause an error or are
// skipped.
func TestPipesAndHugeFilesEndReports(t *testing.T) {
	t.Parallel()
	f, _ := foreign(t)
	pipe := func(path string) error { return syscall.Mkfifo(path, 0o600) }
	empty := func(path string) error { return os.WriteFile(path, nil, 0o600) }
	replace(t, filepath.Join(f.Path, rundir.NodesDir, "n1", "db.log"), pipe)
	replace(t, filepath.Join(f.Path, rundir.TraceFile), pipe)
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{rundir.TestFile, rundir.ResultsFile} {
		path := filepath.Join(f.Path, name)
		replace(t, path, pipe)
		if _, err := f.Read(name); err == nil || !strings.Contains(err.Error(), "not a regular file") {
			t.Errorf("%s is a pipe: %v", name, err)
		}
		replace(t, path, empty)
		if err := os.Truncate(path, 1<<33); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Read(name); err == nil || !strings.Contains(err.Error(), "the maximum is 67108864") {
			t.Errorf("%s is huge: %v", name, err)
		}
	}
}

// TestLogsAreReadToALimit checks that an endless log without line breaks is read only up to the
// limit.
func TestLogsAreReadToALimit(t *testing.T) {
	t.Parallel()
	read := readLog(endless{}, 10*maxLogLine, func([]byte) {})
	if read < 10*maxLogLine || read > 12*maxLogLine {
		t.Errorf("%d bytes were read, the limit is %d", read, 10*maxLogLine)
	}
}

type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }
