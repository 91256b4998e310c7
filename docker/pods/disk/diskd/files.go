//go:build linux

package diskd

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// inode is a file that is open, or has changes that are not durable yet.
type inode struct {
	id      crashfs.ID
	number  uint64
	fd      int   // descriptor to read and write the file, even if it was renamed or removed
	open    int   // number of open handles
	pending []int // sequence numbers of the changes that can be undone
	failed  int   // sequence number of the last failed sync
	written writtenPages
}

// enter sets the inode of a new handle.
func (j *journal) enter(h *handle) error {
	var st syscall.Stat_t
	if err := syscall.Fstat(h.fd, &st); err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if h.in = j.files[st.Ino]; h.in == nil {
		rw, err := syscall.Open(fmt.Sprintf("/proc/self/fd/%d", h.fd), syscall.O_RDWR|syscall.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		id := j.id(st.Ino)
		if j.written[id] == nil {
			j.written[id] = writtenPages{}
		}
		h.in = &inode{id: id, number: st.Ino, fd: rw, written: j.written[id]}
		j.files[st.Ino] = h.in
	}
	h.in.open++
	j.handles[h] = true
	return nil
}

// leave closes a handle.
func (j *journal) leave(h *handle) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.handles[h] {
		return nil
	}
	delete(j.handles, h)
	h.in.open--
	j.drop(h.in)
	return syscall.Close(h.fd)
}

// drop stops tracking a file if it has no open handles and all its changes are durable.
func (j *journal) drop(in *inode) {
	if in.open == 0 && len(in.pending) == 0 && j.files[in.number] == in {
		_ = syscall.Close(in.fd)
		delete(j.files, in.number)
	}
}

// closeFiles closes all descriptors after the end of the mount. The kernel may not have released all handles.
func (j *journal) closeFiles() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for h := range j.handles {
		_ = syscall.Close(h.fd)
	}
	for _, in := range j.files {
		_ = syscall.Close(in.fd)
	}
	clear(j.handles)
	clear(j.files)
}

// prepare returns the change for an operation that is about to destroy the bytes from op.Off up to `end`.
func (in *inode) prepare(op crashfs.Op, end int64, st *syscall.Stat_t) (change, error) {
	op.File, op.Was = in.id, st.Size
	c := change{Op: op, in: in, oldTime: modifiedOf(st), held: max(0, min(end, st.Size)-op.Off)}
	if c.held == 0 || c.held > heldMost { // the latter is durable at once
		return c, nil
	}
	c.old = make([]byte, c.held)
	_, err := syscall.Pread(in.fd, c.old, op.Off)
	return c, err
}

// statBlock is the unit of Stat_t.Blocks.
const statBlock = 512

func (j *journal) write(in *inode, name string, data []byte, off int64) (int, syscall.Errno) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var st syscall.Stat_t
	if err := syscall.Fstat(in.fd, &st); err != nil {
		return 0, errnoOf(err)
	}
	end := off + int64(len(data))
	op := crashfs.Op{Kind: crashfs.Write, Path: name, Off: off, Overwrite: in.overwrites(off, end, st.Size)}
	reserved := end <= st.Size && st.Blocks*statBlock >= st.Size // by fallocate, whose blocks look like holes
	if errno := j.check(!op.Overwrite && !reserved); errno != 0 {
		return 0, errno
	}
	if _, ok := j.hit(cluster.FlipBits); ok && len(data) > 0 {
		data = slices.Clone(data)
		data[j.rng.IntN(len(data))] ^= 1 << j.rng.IntN(8)
		j.damage.Flipped++
	}
	return j.put(in, op, data, &st)
}

// put performs a write. The caller holds the lock.
func (j *journal) put(in *inode, op crashfs.Op, data []byte, st *syscall.Stat_t) (int, syscall.Errno) {
	c, err := in.prepare(op, op.Off+int64(len(data)), st)
	if err != nil {
		return 0, errnoOf(err)
	}
	n, err := syscall.Pwrite(in.fd, data, op.Off)
	if n > 0 {
		c.Data, c.Size = data[:n], int64(n)
		j.add(c)
	}
	return n, errnoOf(err)
}

// closed is called when a program closes a file that it has truncated to nothing, and then written.
func (j *journal) closed(in *inode, name string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.off {
		j.add(change{Op: crashfs.Op{Kind: crashfs.Close, Path: name, File: in.id}})
	}
}

func (j *journal) truncate(in *inode, name string, size int64) syscall.Errno {
	j.mu.Lock()
	defer j.mu.Unlock()
	if errno := j.check(false); errno != 0 {
		return errno
	}
	return j.reshape(in, crashfs.Op{Kind: crashfs.Truncate, Path: name, Off: size, Size: size})
}

// allocate is fallocate(2), with the modes that FUSE passes on.
func (j *journal) allocate(in *inode, name string, off, size int64, mode uint32) syscall.Errno {
	const zeroing = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE
	if mode&^(zeroing|unix.FALLOC_FL_KEEP_SIZE) != 0 {
		return syscall.EOPNOTSUPP
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	defer j.stampFile(in) // the time can change even if the content and the size do not
	reserves := mode&unix.FALLOC_FL_PUNCH_HOLE == 0
	errno := j.check(reserves)
	if errno == 0 && mode&zeroing != 0 {
		errno = j.zero(in, name, off, off+size)
	}
	if errno == 0 && reserves {
		errno = errnoOf(syscall.Fallocate(in.fd, unix.FALLOC_FL_KEEP_SIZE, off, size))
	}
	if errno == 0 && mode&unix.FALLOC_FL_KEEP_SIZE == 0 {
		errno = j.reshape(in, crashfs.Op{Kind: crashfs.Allocate, Path: name, Off: off, Size: off + size})
	}
	return errno
}

// zero clears a range. As in ext4 and XFS, the journal removes its whole pages, and the rest is overwritten.
func (j *journal) zero(in *inode, name string, from, to int64) syscall.Errno {
	const page = crashfs.PageSize
	first := min((from+page-1)/page*page, to)
	last := max(to/page*page, first)
	for _, edge := range [][2]int64{{from, first}, {last, to}} {
		var st syscall.Stat_t
		if err := syscall.Fstat(in.fd, &st); err != nil {
			return errnoOf(err)
		}
		if end := min(edge[1], st.Size); edge[0] < end && in.overwrites(edge[0], end, st.Size) {
			op := crashfs.Op{Kind: crashfs.Write, Path: name, Off: edge[0], Overwrite: true}
			if _, errno := j.put(in, op, make([]byte, end-edge[0]), &st); errno != 0 {
				return errno
			}
		}
	}
	if first == last {
		return 0
	}
	return j.reshape(in, crashfs.Op{Kind: crashfs.Zero, Path: name, Off: first, Size: last - first})
}

// reshape performs an operation of the kind Truncate, Allocate or Zero. The caller holds the lock.
func (j *journal) reshape(in *inode, op crashfs.Op) syscall.Errno {
	var st syscall.Stat_t
	if err := syscall.Fstat(in.fd, &st); err != nil {
		return errnoOf(err)
	}
	var end int64
	if op.Kind != crashfs.Allocate {
		end = in.dataEnd(op.Off, st.Size)
	} else if op.Size <= st.Size {
		return 0
	}
	if op.Kind == crashfs.Zero {
		end = min(end, op.Off+op.Size)
	}
	c, err := in.prepare(op, end, &st)
	if err == nil {
		err = in.reshape(op)
	}
	if err != nil {
		return errnoOf(err)
	}
	if op.Kind == crashfs.Zero && c.held <= heldMost && !hasData(c.old) { // no sync has to wait for it
		in.written.note(op)
	} else {
		j.add(c)
	}
	return 0
}

func (in *inode) reshape(op crashfs.Op) error {
	switch op.Kind {
	case crashfs.Zero:
		return syscall.Fallocate(in.fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, op.Off, op.Size)
	case crashfs.Allocate:
		return in.grow(op.Size)
	default:
		return syscall.Ftruncate(in.fd, op.Size)
	}
}

// grow makes the file at least size bytes long.
func (in *inode) grow(size int64) error {
	var st syscall.Stat_t
	if err := syscall.Fstat(in.fd, &st); err != nil || st.Size >= size {
		return err
	}
	return syscall.Ftruncate(in.fd, size)
}

// dataEnd returns the offset between from and size after which the file is only a hole. Stores reserve
// many megabytes for their logs, and undoing a truncation restores these zeros without a copy.
func (in *inode) dataEnd(from, size int64) int64 {
	for from < size {
		data, err := unix.Seek(in.fd, from, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			break
		}
		if err == nil {
			from, err = unix.Seek(in.fd, data, unix.SEEK_HOLE)
		}
		if err != nil {
			return size
		}
	}
	return from
}
