//go:build linux

package diskd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// record begins a recording in a new journal. base is the content of the data folder, or nil if that must
// be read. If it fails, the program runs all the same, and OpRecorded has the error.
func (s *supervisor) record(base *crashfs.Tree) {
	dir := filepath.Join(s.Folder, disk.FilesDir)
	if base == nil {
		if base, s.recordErr = readTree(dir); s.recordErr != nil {
			return
		}
	}
	for i, e := range base.Entries() {
		var st syscall.Stat_t
		if s.recordErr = syscall.Lstat(filepath.Join(dir, e.Path), &st); s.recordErr != nil {
			return
		}
		if e.Link == "" {
			s.j.ids[st.Ino] = crashfs.ID(i + 1)
		}
	}
	s.j.lastID = crashfs.ID(len(base.Entries()))
	s.j.recording = &crashfs.Recording{Base: base}
}

// recorded ends the recording, and returns a part of it.
func (s *supervisor) recorded(offset int) (c disk.Chunk, err error) {
	s.noteMappings()
	if r := s.j.endRecording(); r != nil {
		if s.encoded, err = r.Encode(s.tree); err != nil {
			return c, err
		}
	}
	if s.encoded == nil {
		return c, fmt.Errorf("disk: nothing was recorded: %w", cmp.Or(s.recordErr, errors.New("the program's start did not ask for it")))
	}
	rest := s.encoded[min(max(offset, 0), len(s.encoded)):]
	return disk.Chunk{Data: rest[:min(len(rest), disk.ChunkSize)], Last: len(rest) <= disk.ChunkSize}, nil
}

// operations returns the length of the recording, or 0 if there is none.
func (j *journal) operations() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.recording == nil {
		return 0
	}
	return len(j.recording.Ops)
}

// endRecording returns the recording, or nil if there is none.
func (j *journal) endRecording() *crashfs.Recording {
	j.mu.Lock()
	defer j.mu.Unlock()
	r := j.recording
	if r != nil {
		r.End, r.Mapped = cmp.Or(r.End, monotonic()), j.mapped.Load()
	}
	j.recording = nil
	return r
}

// noteMappings looks for processes that can write to the data folder through a shared mapping. The kernel
// tells the file system neither of the mapping nor of these writes, until it writes the pages back.
func (s *supervisor) noteMappings() {
	s.j.mu.Lock()
	recording := s.j.recording != nil
	s.j.mu.Unlock()
	if !recording {
		return
	}
	lists, _ := filepath.Glob("/proc/[0-9]*/maps")
	folders := append([]string{s.Mount}, s.Folders...)
	for _, list := range lists {
		for line := range strings.Lines(readAsOwner(list)) {
			inside := func(folder string) bool { return strings.Contains(line, " "+filepath.Clean(folder)+"/") }
			if strings.Contains(line, " rw-s ") && slices.ContainsFunc(folders, inside) {
				s.j.mapped.Store(true)
			}
		}
	}
}

// readAsOwner reads a file of another user's process, which even root cannot without SYS_PTRACE.
func readAsOwner(path string) string {
	var st syscall.Stat_t
	if syscall.Stat(path, &st) != nil {
		return ""
	}
	runtime.LockOSThread() // these IDs belong to a thread
	defer runtime.UnlockOSThread()
	_, _ = unix.Setfsgid(int(st.Gid)), unix.Setfsuid(int(st.Uid))
	text, _ := os.ReadFile(path) // the process may have ended
	_, _ = unix.Setfsuid(os.Geteuid()), unix.Setfsgid(os.Getegid())
	// Each change of these IDs applies fs.suid_dumpable; see startConfined.
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
	return string(text)
}
