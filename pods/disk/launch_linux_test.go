package disk

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/internal/crashfs"
)

func TestPlaceRestoresEachState(t *testing.T) {
	l := recordingLab(t)
	l.scribble(rand.New(rand.NewPCG(7, 0)))
	r, dir := l.j.endRecording(), t.TempDir()
	var last map[string]placed
	for i, s := range r.States() {
		want, err := r.Build(s), error(nil)
		last, err = place(dir, want, last)
		l.must(err)
		if got, err := readTree(dir); err != nil || got.Hash() != want.Hash() {
			t.Fatalf("state %d: got %+v, %v; want %+v", i, got.Entries(), err, want.Entries())
		}
		// A program changes a file without changing its size, and leaves another behind.
		if f, err := os.OpenFile(filepath.Join(dir, "a"), os.O_WRONLY, 0); err == nil && i%2 == 0 {
			_, err = f.WriteString("!")
			l.must(err)
			l.must(f.Close())
		}
		l.must(os.MkdirAll(filepath.Join(dir, "left", "behind"), 0o700))
	}
}

func TestPlaceKeepsUntouchedFiles(t *testing.T) {
	t.Parallel()
	l, dir := &lab{t: t}, t.TempDir()
	tree, err := crashfs.NewTree(crashfs.Entry{
		Path: "a", Mode: 0o600, UID: os.Geteuid(), GID: os.Getegid(), Content: crashfs.NewContent([]byte("a")),
	})
	l.must(err)
	first, err := place(dir, tree, nil)
	l.must(err)
	second, err := place(dir, tree, first)
	if err != nil || first["a"] != second["a"] {
		t.Errorf("got %+v after %+v: %v", second, first, err)
	}
}

func TestARecordingNotesSharedMappings(t *testing.T) {
	for _, flags := range []int{unix.MAP_PRIVATE, unix.MAP_SHARED} {
		l := recordingLab(t)
		l.with("a", unix.O_RDWR, func(fd int) error {
			mapped, err := unix.Mmap(fd, 0, 1, unix.PROT_READ|unix.PROT_WRITE, flags)
			l.must(err)
			l.noteMappings()
			return unix.Munmap(mapped)
		})
		r, shared := l.j.endRecording(), flags == unix.MAP_SHARED
		if need := r.States()[0].Need; r.Mapped != shared || (need == crashfs.Kill) == shared {
			t.Errorf("shared: %v; mapped: %v, and the first state needs %s", shared, r.Mapped, need)
		}
	}
}

func TestARecordedSyncTakesTime(t *testing.T) {
	l := recordingLab(t)
	l.put("f", "x", true)
	ops := l.j.endRecording().Ops
	if len(ops) != 3 || ops[2].Covers != 2 || ops[2].Time-ops[1].Time < 2*time.Millisecond {
		t.Errorf("got %#v", ops)
	}
}
