//go:build linux

package diskd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// access is the mode and the owner of a file.
type access struct {
	mode     fs.FileMode
	uid, gid int
}

func status(info fs.FileInfo) *syscall.Stat_t {
	st, _ := info.Sys().(*syscall.Stat_t) // always on Linux
	return st
}

func accessOf(info fs.FileInfo) access {
	return access{info.Mode(), int(status(info).Uid), int(status(info).Gid)}
}

func (a access) giveTo(path string) {
	_ = os.Lchown(path, a.uid, a.gid)
	if a.mode&fs.ModeSymlink == 0 {
		_ = os.Chmod(path, a.mode)
	}
}

// changeAttributes calls apply to change the mode, the owner or the times of a file in the folder dir.
func (j *journal) changeAttributes(dir, name string, apply func() syscall.Errno) syscall.Errno {
	j.mu.Lock()
	defer j.mu.Unlock()
	path := filepath.Join(dir, name)
	before, err := os.Lstat(path)
	if errno := apply(); errno != 0 || err != nil {
		return errno
	}
	if after, err := os.Lstat(path); err == nil && accessOf(after) != accessOf(before) {
		now, was := accessOf(after), accessOf(before)
		op := crashfs.Op{Kind: crashfs.Chmod, Path: name, File: j.id(status(after).Ino), Mode: now.mode, UID: now.uid, GID: now.gid}
		j.add(change{Op: op, back: func() { was.giveTo(path) }})
	}
	j.stampPath(path)
	return 0
}

// changeFolder calls apply to perform an operation on the entries below dir, of which op has the kind and
// the paths.
func (j *journal) changeFolder(dir string, op crashfs.Op, needsSpace bool, apply func() syscall.Errno) syscall.Errno {
	j.mu.Lock()
	defer j.mu.Unlock()
	if errno := j.check(needsSpace); errno != 0 {
		return errno
	}
	path, to := filepath.Join(dir, op.Path), filepath.Join(dir, op.To)
	op.File, op.Folder = j.idAt(path), j.idAt(filepath.Dir(path))
	folders := []string{filepath.Dir(path)}
	if op.To != "" && op.Kind != crashfs.Symlink {
		op.Other, op.ToFolder = j.idAt(to), j.idAt(filepath.Dir(to))
		folders = append(folders, filepath.Dir(to))
	}
	restoreTimes := rememberTimes(folders)
	var gone removed
	switch op.Kind {
	case crashfs.Unlink, crashfs.Rmdir:
		gone = j.keep(path)
	case crashfs.Rename:
		gone = j.keep(to)
	default:
	}
	if errno := apply(); errno != 0 {
		if gone.kept != "" {
			_ = os.Remove(gone.kept)
		}
		return errno
	}
	if op.Kind == crashfs.Create && op.File != 0 { // it has only opened the file
		return 0
	}
	stamped := folders
	if op.File == 0 {
		j.created(&op, path)
		stamped = append(stamped, path)
	}
	undo := undoOf(op.Kind, path, to, gone)
	c := change{Op: op, forget: gone.kept}
	c.back = func() {
		undo()
		restoreTimes()
	}
	if gone.last {
		delete(j.written, j.ids[gone.number])
		delete(j.ids, gone.number)
		c.held = gone.bytes
	}
	j.add(c)
	for _, changed := range stamped {
		j.stampPath(changed)
	}
	return 0
}

// created completes the operation that has created a file.
func (j *journal) created(op *crashfs.Op, path string) {
	if info, err := os.Lstat(path); err == nil {
		a := accessOf(info)
		delete(j.ids, status(info).Ino) // an earlier file may have had the number
		op.File, op.Mode, op.UID, op.GID = j.id(status(info).Ino), a.mode, a.uid, a.gid
	}
}

func undoOf(kind crashfs.Kind, path, to string, gone removed) func() {
	switch kind {
	case crashfs.Unlink, crashfs.Rmdir:
		return func() { gone.restore(path) }
	case crashfs.Rename:
		return func() {
			_ = syscall.Rename(to, path)
			gone.restore(to)
		}
	case crashfs.Exchange:
		return func() { _ = unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE) }
	case crashfs.Link:
		return func() { _ = os.Remove(to) }
	default:
		return func() { _ = os.Remove(path) }
	}
}

// removed is a file or an empty folder that an operation removes. The zero value means none.
type removed struct {
	access
	kept     string // a hard link to the file, in trash
	last     bool   // whether it has no other name
	number   uint64
	bytes    int64
	modified time.Time
}

// keep prepares the return of what is at a path.
func (j *journal) keep(path string) (r removed) {
	info, err := os.Lstat(path)
	if err != nil {
		return r
	}
	st := status(info)
	r = removed{access: accessOf(info), last: info.IsDir() || st.Nlink == 1, number: st.Ino, bytes: st.Blocks * statBlock}
	r.modified = modifiedOf(st)
	j.kept++
	if kept := fmt.Sprintf("%s/%d", j.trash, j.kept); !info.IsDir() && syscall.Link(path, kept) == nil {
		r.kept = kept
	}
	return r
}

func (r removed) restore(path string) {
	if r.kept != "" {
		_ = syscall.Rename(r.kept, path)
	} else if r.mode.IsDir() && os.Mkdir(path, 0o700) == nil {
		r.giveTo(path)
		_ = setModified(path, r.modified)
	}
}
