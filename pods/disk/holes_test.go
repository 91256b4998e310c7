//go:build linux

package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/cluster"
)

func TestAPowerCutRestoresATruncatedFileWithHoles(t *testing.T) {
	t.Parallel()
	const size, middle = 4 << 20, 1 << 20
	dir, want := t.TempDir(), make([]byte, size)
	f, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, at := range []int64{0, middle} {
		copy(want[at:], "data")
		_, failed := f.WriteAt([]byte("data"), at)
		err = errors.Join(err, failed)
	}
	j := newJournal(filepath.Join(dir, trashDir), cluster.Damage{})
	in, failed := j.enter(int(f.Fd()))
	if err := errors.Join(err, failed, f.Truncate(size)); err != nil {
		t.Fatal(err)
	}
	defer j.leave(in)
	truncated := j.truncate(in, 2)
	if _, written := j.write(in, []byte("later"), 2*middle); truncated != 0 || written != 0 {
		t.Fatal(truncated, written)
	}
	j.lose(false, true)
	if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the file has %d bytes and differs: %v", len(got), err)
	}
}
