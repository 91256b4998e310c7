package images

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

// TestCacheWithoutHome: builds are cached only in a folder that no other user can change.
func TestCacheWithoutHome(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("HOME", "")
	t.Setenv("XDG_CACHE_HOME", "")
	t.Setenv("TMPDIR", tmp)
	want := filepath.Join(tmp, "faultline-"+strconv.Itoa(os.Getuid()))
	for range 2 {
		if dir, err := cacheDir(); err != nil || dir != want {
			t.Fatalf("got %q, %v; want %q", dir, err, want)
		}
	}
	if err := os.Chmod(want, 0o777); err != nil {
		t.Fatal(err)
	}
	if dir, err := cacheDir(); err == nil {
		t.Errorf("others can write %s", dir)
	}
	if err := os.Remove(want); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(t.TempDir(), want); err != nil {
		t.Fatal(err)
	}
	if dir, err := cacheDir(); err == nil {
		t.Errorf("%s is somebody's link", dir)
	}
}
