package recorded

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestCompareCountsRunsOnce checks that for runs/*, the latest run is counted once and folders of
// suites are ignored. A link that is given alone is used.
func TestCompareCountsRunsOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run, other, latest := filepath.Join(dir, "a-1"), filepath.Join(dir, "z-2"), filepath.Join(dir, rundir.Latest)
	for _, path := range []string{run, other} {
		if err := os.Mkdir(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("z-2", latest); err != nil {
		t.Fatal(err)
	}
	suite := filepath.Join(dir, "suite-3")
	if err := os.Mkdir(suite, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(suite, rundir.SuiteFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ given, want []string }{
		{[]string{run, latest, suite, other}, []string{run, other}},
		{[]string{run, latest}, []string{run, latest}},
		{[]string{latest}, []string{latest}},
	} {
		if got := onlyRuns(c.given); !slices.Equal(got, c.want) {
			t.Errorf("%q: got %q, want %q", c.given, got, c.want)
		}
	}
}

func TestLinksToRunsAreSkipped(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	outside, err := rundir.Create(t.TempDir(), "raft", "register", time.Unix(0, 0), 1)
	if err == nil {
		err = errors.Join(outside.WriteResults(rundir.Results{}), os.Symlink(outside.Path, filepath.Join(dir, "link")))
	}
	if err != nil {
		t.Fatal(err)
	}
	if all := runsIn(dir); all != nil {
		t.Errorf("got %q", all)
	}
}

func TestNamesOfFoldersAreNoPatterns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run, err := rundir.Create(filepath.Join(dir, "private"), "raft", "register", time.Unix(0, 0), 1)
	if err == nil {
		err = errors.Join(run.WriteResults(rundir.Results{}), os.Mkdir(filepath.Join(dir, "*"), 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	if all := runsIn(filepath.Join(dir, "*")); all != nil {
		t.Errorf("got %q", all)
	}
}
