package diskd

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
)

// The kernel unlocks a whole page before it sends the write. If it then drops its cache, for example
// because somebody opens the file, a reader caches the old data again. A database that maps its file would
// see its write undone.
func TestOpeningAFileUndoesNoWrite(t *testing.T) {
	l := newLab(t)
	size := os.Getpagesize()
	l.put("db", string(make([]byte, size)), false)
	f, err := os.OpenFile(l.path("db"), os.O_RDWR, 0)
	l.must(err)
	defer f.Close()
	mapped, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	l.must(err)
	defer func() { l.must(unix.Munmap(mapped)) }()

	l.j.traps.update(map[string]cluster.Trap{"x": {FileCall: cluster.FileCall{Op: cluster.CallWrite}}}, "")
	want, written := bytes.Repeat([]byte{1}, size), make(chan error)
	go func() {
		_, err := f.WriteAt(want, 0)
		written <- err
	}()
	for l.j.traps.sprung(t.Context(), "x") == "" {
		t.Log("the write has not arrived yet")
	}
	_, err = os.ReadFile(l.path("db"))
	l.j.traps.update(nil, "")
	l.must(err)
	l.must(<-written)

	copied := t.TempDir() + "/copy" // a page fault outside of a system call could block this process's file system
	l.must(os.WriteFile(copied, mapped, 0o600))
	if got, err := os.ReadFile(copied); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the mapping shows the data from before the write: %v", err)
	}
}
