package gotest_test

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/gotest"
)

// ending is a test whose result, artifacts and end the real test controls.
type ending struct {
	testing.TB
	failed    bool
	artifacts string
	end       func()
}

func (e *ending) Failed() bool        { return e.failed }
func (e *ending) ArtifactDir() string { return e.artifacts }
func (e *ending) Cleanup(f func())    { e.end = f }

func TestWhichFoldersRemain(t *testing.T) {
	before := flag.Lookup("test.artifacts").Value.String()
	t.Cleanup(func() { _ = flag.Set("test.artifacts", before) })
	t.Setenv("TMPDIR", t.TempDir())
	for _, c := range []struct{ artifacts, failed, written, remains bool }{
		{written: true},
		{written: true, failed: true, remains: true},
		{written: true, artifacts: true, remains: true},
		{written: true, artifacts: true, failed: true, remains: true},
		{failed: true},
		{artifacts: true},
	} {
		if err := flag.Set("test.artifacts", strconv.FormatBool(c.artifacts)); err != nil {
			t.Fatal(err)
		}
		test := &ending{TB: t, failed: c.failed, artifacts: t.TempDir()}
		folder := gotest.Folder(test)
		if gotest.KeepsPasses() != c.artifacts || (filepath.Dir(folder) == test.artifacts) != c.artifacts {
			t.Errorf("%+v: the folder is %s, and KeepsPasses returns %v", c, folder, gotest.KeepsPasses())
		}
		if c.written {
			if err := os.WriteFile(filepath.Join(folder, "index.html"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		test.end()
		if _, err := os.Stat(folder); (err == nil) != c.remains {
			t.Errorf("%+v: after the test, stat returns %v", c, err)
		}
	}
}

func TestEachCallHasItsOwnFolderAndSeed(t *testing.T) {
	t.Setenv("FAULTLINE_SEED", "")
	if first, second := gotest.Folder(t), gotest.Folder(t); first == second {
		t.Errorf("two calls have the folder %s", first)
	}
	if first, second := gotest.Seed(t), gotest.Seed(t); first == second {
		t.Errorf("two calls have the seed %d", first)
	}
	for text, want := range map[string]uint64{"0": 0, "17": 17} {
		t.Setenv("FAULTLINE_SEED", text)
		if got := gotest.Seed(t); got != want {
			t.Errorf("FAULTLINE_SEED=%s gives the seed %d", text, got)
		}
	}
}

func TestCommand(t *testing.T) {
	t.Run("a+b", func(t *testing.T) {
		const want = `FAULTLINE_SEED=7 go test -count=1 -run '^TestCommand$/^a\+b$' github.com/faultline-dev/faultline/internal/base/gotest`
		if got := gotest.CommandWithSeed(t, 7); !strings.HasPrefix(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}
