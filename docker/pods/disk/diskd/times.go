//go:build linux

package diskd

import (
	"fmt"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// This file keeps the modification times that a program has seen. Stores compare them to tell whether a file
// has changed, or which of two files is newer.

func modifiedOf(st *syscall.Stat_t) time.Time { return time.Unix(st.Mtim.Unix()).UTC() }

// stampFile records the modification time of an open file. The caller holds the lock.
func (j *journal) stampFile(in *inode) {
	var st syscall.Stat_t
	if j.recording != nil && syscall.Fstat(in.fd, &st) == nil {
		j.recording.AddStamp(in.id, modifiedOf(&st), monotonic())
	}
}

// stampPath records the modification time of what is at a path. The caller holds the lock.
func (j *journal) stampPath(path string) {
	var st syscall.Stat_t
	if j.recording != nil && syscall.Lstat(path, &st) == nil {
		j.recording.AddStamp(j.id(st.Ino), modifiedOf(&st), monotonic())
	}
}

// setModified sets the modification time of a file, a folder or a symbolic link.
func setModified(path string, t time.Time) error { return utimens(path, t, unix.AT_SYMLINK_NOFOLLOW) }

// setModified sets the modification time of an open file, which may have no name.
func (in *inode) setModified(t time.Time) {
	_ = utimens(fmt.Sprintf("/proc/self/fd/%d", in.fd), t, 0)
}

func utimens(path string, t time.Time, flags int) error {
	modified, err := unix.TimeToTimespec(t)
	if err != nil {
		return err
	}
	accessed := unix.Timespec{Nsec: unix.UTIME_OMIT}
	return unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{accessed, modified}, flags)
}

// rememberTimes returns a function that gives the paths the modification times that they have now.
func rememberTimes(paths []string) (restore func()) {
	times := make([]time.Time, len(paths))
	for i, path := range paths {
		var st syscall.Stat_t
		if syscall.Lstat(path, &st) == nil {
			times[i] = modifiedOf(&st)
		}
	}
	return func() {
		for i, path := range paths {
			if !times[i].IsZero() {
				_ = setModified(path, times[i])
			}
		}
	}
}
