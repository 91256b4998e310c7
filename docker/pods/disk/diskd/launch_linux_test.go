package diskd

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

func TestPlaceRestoresEachState(t *testing.T) {
	l := recordingLab(t)
	l.scribble(rand.New(rand.NewPCG(7, 0)))
	r, dir := l.j.endRecording(), t.TempDir()
	var (
		last map[string]placed
		err  error
	)
	for i, s := range r.States() {
		want := r.Build(s)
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

// BenchmarkLaunch measures what the supervisor adds to the start of a program on a small folder.
func BenchmarkLaunch(b *testing.B) {
	s := &supervisor{
		Config: Config{Folder: b.TempDir(), Mount: b.TempDir(), Command: []string{"true"}},
		ended:  make(chan struct{}),
	}
	if err := errors.Join(s.prepare(), s.mount()); err != nil {
		b.Skip(err)
	}
	defer s.unmount()
	if err := s.restart(); err != nil {
		b.Fatal(err)
	}
	for i := 0; b.Loop(); i++ {
		tree, _ := crashfs.NewTree(crashfs.Entry{Path: "log", Content: crashfs.NewContent([]byte(strconv.Itoa(i)))})
		data, err := tree.Encode(s.tree)
		if err := errors.Join(err, s.launch(disk.Request{Data: data})); err != nil {
			b.Fatal(err)
		}
	}
	<-s.ended
	open, _ := os.ReadDir("/proc/self/fd")
	b.ReportMetric(float64(len(open)), "descriptors")
}
