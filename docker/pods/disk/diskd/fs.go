//go:build linux

package diskd

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// node is a file or folder. It implements the operations whose effects a power failure can undo.
// The embedded LoopbackNode performs all other operations.
type node struct {
	fs.LoopbackNode
	j *journal
}

// handle is an open file.
type handle struct {
	j    *journal
	in   *inode
	fd   int // for reads; opened with the caller's flags
	file *fs.Inode
	// emptied is set by a truncation to nothing, and refilled by a write after it; see crashfs.Close.
	emptied, refilled atomic.Bool
}

var (
	_ fs.NodeOpener         = (*node)(nil)
	_ fs.NodeCreater        = (*node)(nil)
	_ fs.NodeSetattrer      = (*node)(nil)
	_ fs.NodeFsyncer        = (*node)(nil)
	_ fs.NodeRenamer        = (*node)(nil)
	_ fs.NodeUnlinker       = (*node)(nil)
	_ fs.NodeRmdirer        = (*node)(nil)
	_ fs.NodeMkdirer        = (*node)(nil)
	_ fs.NodeMknoder        = (*node)(nil)
	_ fs.NodeLinker         = (*node)(nil)
	_ fs.NodeSymlinker      = (*node)(nil)
	_ fs.NodeTmpfiler       = (*node)(nil)
	_ fs.NodeOpendirHandler = (*node)(nil)
	_ fs.FileFsyncdirer     = (*folder)(nil)
	_ fs.FileReader         = (*handle)(nil)
	_ fs.FileWriter         = (*handle)(nil)
	_ fs.FileAllocater      = (*handle)(nil)
	_ fs.FileReleaser       = (*handle)(nil)
	_ fs.FileGetattrer      = (*handle)(nil)
	_ fs.FileFlusher        = (*handle)(nil)
	_ fs.FileLseeker        = (*handle)(nil)
)

// tree returns the root of a file system that stores its files in dir.
func tree(dir string, j *journal) *node {
	root := &fs.LoopbackRoot{Path: dir}
	root.NewNode = func(r *fs.LoopbackRoot, _ *fs.Inode, _ string, _ *syscall.Stat_t) fs.InodeEmbedder { //nolint:staticcheck // its successor wraps children only, not the root
		return &node{LoopbackNode: fs.LoopbackNode{RootData: r}, j: j}
	}
	n := &node{LoopbackNode: fs.LoopbackNode{RootData: root}, j: j}
	root.RootNode = n
	return n
}

func (n *node) path(name string) string {
	return filepath.Join(n.RootData.Path, n.Path(n.Root()), name)
}

// inside returns the path of an entry of this folder, or with "" its own, relative to the data folder.
func (n *node) inside(name string) string { return filepath.Join(".", n.Path(n.Root()), name) }

// opened returns a handle for an open file descriptor. When the handle is released, it closes the
// descriptor.
func (n *node) opened(fd int) (*handle, syscall.Errno) {
	h := &handle{j: n.j, fd: fd, file: n.EmbeddedInode()}
	if err := n.j.enter(h); err != nil {
		_ = syscall.Close(fd)
		return nil, errnoOf(err)
	}
	return h, 0
}

// name returns the path of the open file, relative to the data folder.
func (h *handle) name() string {
	name := h.file.Path(h.file.Root())
	if strings.HasPrefix(name, deletedPrefix) {
		return deletedName
	}
	return name
}

// The library gives a deleted file a random path that begins with deletedPrefix. We call it deletedName.
const (
	deletedPrefix = ".go-fuse."
	deletedName   = "(deleted)"
)

// caching returns the flags for an opened file. The kernel must keep its cache, as it does for a disk. If it
// dropped the cache during a write, it could read the old data again and keep them. Only after bits were
// flipped does it read the files anew, so that the program can notice.
func (n *node) caching() uint32 {
	n.j.mu.Lock()
	defer n.j.mu.Unlock()
	if n.j.damage.Flipped > 0 {
		return 0
	}
	return fuse.FOPEN_KEEP_CACHE
}

// Open opens a file.
func (n *node) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	how := int(flags) &^ (syscall.O_APPEND | syscall.O_DIRECT | syscall.O_TRUNC | syscall.O_CREAT | syscall.O_EXCL)
	fd, err := syscall.Open(n.path(""), how|syscall.O_CLOEXEC|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, 0, errnoOf(err)
	}
	h, errno := n.opened(fd)
	if errno != 0 {
		return nil, 0, errno
	}
	if flags&syscall.O_TRUNC != 0 {
		if errno := h.truncate(0); errno != 0 {
			_ = h.Release(ctx)
			return nil, 0, errno
		}
	}
	return h, n.caching(), 0
}

// Create creates and opens a file.
func (n *node) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	var (
		child *fs.Inode
		plain fs.FileHandle
		path  = n.path(name)
	)
	errno := n.change(crashfs.Op{Kind: crashfs.Create, Path: n.inside(name)}, func() (errno syscall.Errno) {
		how := flags &^ (syscall.O_APPEND | syscall.O_DIRECT | syscall.O_TRUNC)
		child, plain, _, errno = n.LoopbackNode.Create(ctx, name, how, mode, out)
		return errno
	})
	if r, ok := plain.(fs.FileReleaser); ok {
		defer func() { _ = r.Release(ctx) }()
	}
	if errno != 0 {
		return nil, nil, 0, errno
	}
	how := int(flags) & (syscall.O_ACCMODE | syscall.O_NOATIME)
	fd, err := syscall.Open(path, how|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, nil, 0, errnoOf(err)
	}
	h, errno := n.opened(fd)
	if errno != 0 {
		return nil, nil, 0, errno
	}
	h.file = child
	return child, h, n.caching(), 0
}

// Setattr changes the size, the mode, the owner and the times through the journal.
func (n *node) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	h, open := f.(*handle)
	if size, ok := in.GetSize(); ok {
		if errno := n.resize(ctx, h, int64(size)); errno != 0 {
			return errno
		}
		in.Valid &^= fuse.FATTR_SIZE
	}
	const attributes = fuse.FATTR_MODE | fuse.FATTR_UID | fuse.FATTR_GID | fuse.FATTR_ATIME | fuse.FATTR_MTIME
	if open && in.Valid&attributes == 0 {
		return h.Getattr(ctx, out) // Getattr works even if the file was unlinked
	}
	apply := func() syscall.Errno { return n.LoopbackNode.Setattr(ctx, nil, in, out) }
	return n.j.changeAttributes(n.RootData.Path, n.inside(""), apply)
}

func (n *node) resize(ctx context.Context, h *handle, size int64) syscall.Errno {
	if h != nil {
		return h.truncate(size)
	}
	fd, err := syscall.Open(n.path(""), syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		return errnoOf(err)
	}
	h, errno := n.opened(fd)
	if errno != 0 {
		return errno
	}
	defer func() { _ = h.Release(ctx) }()
	return h.truncate(size)
}

func (h *handle) truncate(size int64) syscall.Errno {
	errno := h.j.truncate(h.in, h.name(), size)
	if errno == 0 && size == 0 {
		h.emptied.Store(true)
	}
	return errno
}

// Fsync syncs a file or a folder.
func (n *node) Fsync(_ context.Context, f fs.FileHandle, flags uint32) syscall.Errno {
	const dataOnly = 1 // FUSE_FSYNC_FDATASYNC
	op := crashfs.Op{Path: n.inside(""), DataOnly: flags&dataOnly != 0}
	var in *inode
	if h, ok := f.(*handle); ok {
		in, op.Path = h.in, h.name()
	}
	return n.j.traps.around(cluster.CallSync, func() syscall.Errno { return n.j.sync(op, in, n.path("")) }, op.Path)
}

// folder is an open directory whose fsync goes through the journal.
type folder struct {
	stream
	n *node
}

// stream lists the entries of a folder.
type stream interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
}

// OpendirHandle opens a folder.
func (n *node) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	ds, errno := fs.NewLoopbackDirStream(n.path(""))
	if errno != 0 {
		return nil, 0, errno
	}
	s, ok := ds.(stream)
	if !ok {
		ds.Close()
		return nil, 0, syscall.EIO
	}
	return &folder{stream: s, n: n}, 0, 0
}

// Fsyncdir syncs a folder.
func (f *folder) Fsyncdir(ctx context.Context, flags uint32) syscall.Errno {
	return f.n.Fsync(ctx, nil, flags)
}

// change changes a folder through the journal, where traps can stop it.
func (n *node) change(op crashfs.Op, apply func() syscall.Errno) syscall.Errno {
	call, paths := cluster.CallCreate, []string{op.Path}
	switch op.Kind {
	case crashfs.Unlink, crashfs.Rmdir:
		call = cluster.CallDelete
	case crashfs.Rename, crashfs.Exchange:
		call, paths = cluster.CallRename, []string{op.Path, op.To}
	case crashfs.Link:
		paths = []string{op.To}
	default:
	}
	return n.j.traps.around(call, func() syscall.Errno {
		return n.j.changeFolder(n.RootData.Path, op, call == cluster.CallCreate, apply)
	}, paths...)
}

// Unlink removes a file.
func (n *node) Unlink(ctx context.Context, name string) syscall.Errno {
	op := crashfs.Op{Kind: crashfs.Unlink, Path: n.inside(name)}
	return n.change(op, func() syscall.Errno { return n.LoopbackNode.Unlink(ctx, name) })
}

// Rename renames a file or folder, and may replace another or change places with it.
func (n *node) Rename(ctx context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	parent, ok := to.(*node)
	if !ok {
		return syscall.EXDEV
	}
	if flags&^(unix.RENAME_NOREPLACE|unix.RENAME_EXCHANGE) != 0 {
		return syscall.EINVAL
	}
	op := crashfs.Op{Kind: crashfs.Rename, Path: n.inside(name), To: parent.inside(newName)}
	if flags&unix.RENAME_EXCHANGE != 0 {
		op.Kind = crashfs.Exchange
	}
	return n.change(op, func() syscall.Errno { return n.LoopbackNode.Rename(ctx, name, to, newName, flags) })
}

// Rmdir removes a folder.
func (n *node) Rmdir(ctx context.Context, name string) syscall.Errno {
	op := crashfs.Op{Kind: crashfs.Rmdir, Path: n.inside(name)}
	return n.change(op, func() syscall.Errno { return n.LoopbackNode.Rmdir(ctx, name) })
}

// createEntry creates a directory entry.
func (n *node) createEntry(op crashfs.Op, do func() (*fs.Inode, syscall.Errno)) (child *fs.Inode, errno syscall.Errno) {
	errno = n.change(op, func() (errno syscall.Errno) {
		child, errno = do()
		return errno
	})
	return child, errno
}

// Mkdir creates a folder.
func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	op := crashfs.Op{Kind: crashfs.Mkdir, Path: n.inside(name)}
	return n.createEntry(op, func() (*fs.Inode, syscall.Errno) { return n.LoopbackNode.Mkdir(ctx, name, mode, out) })
}

// Mknod creates a file, a socket or a pipe.
func (n *node) Mknod(ctx context.Context, name string, mode, dev uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	op := crashfs.Op{Kind: crashfs.Create, Path: n.inside(name)}
	return n.createEntry(op, func() (*fs.Inode, syscall.Errno) { return n.LoopbackNode.Mknod(ctx, name, mode, dev, out) })
}

// Link creates a hard link.
func (n *node) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	op := crashfs.Op{Kind: crashfs.Link, Path: target.EmbeddedInode().Path(n.Root()), To: n.inside(name)}
	return n.createEntry(op, func() (*fs.Inode, syscall.Errno) { return n.LoopbackNode.Link(ctx, target, name, out) })
}

// Symlink creates a symbolic link.
func (n *node) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	op := crashfs.Op{Kind: crashfs.Symlink, Path: n.inside(name), To: target}
	return n.createEntry(op, func() (*fs.Inode, syscall.Errno) { return n.LoopbackNode.Symlink(ctx, target, name, out) })
}

// Tmpfile is not supported, since the journal cannot track a file without a name. Programs then use
// a named file instead.
func (n *node) Tmpfile(context.Context, uint32, uint32, *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return nil, nil, 0, syscall.EOPNOTSUPP
}

// Read returns the current data, even if it is not durable yet.
func (h *handle) Read(_ context.Context, dest []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	return fuse.ReadResultFd(uintptr(h.fd), off, len(dest)), 0
}

// Write writes through the journal.
func (h *handle) Write(ctx context.Context, data []byte, off int64) (uint32, syscall.Errno) {
	n, name := 0, h.name()
	if isWriteBack(ctx) {
		h.j.mapped.Store(true)
	}
	write := func() (errno syscall.Errno) {
		n, errno = h.j.write(h.in, name, data, off)
		if n > 0 && h.emptied.Swap(false) {
			h.refilled.Store(true)
		}
		return errno
	}
	if !h.j.survivesKill(ctx) {
		errno := h.j.traps.around(cluster.CallWrite, write, name)
		if errno == 0 || !h.j.survivesKill(ctx) { // a trap may have held the request until the kill
			return uint32(max(0, n)), errno
		}
	}
	n, err := syscall.Pwrite(h.in.fd, data, off)
	return uint32(max(0, n)), errnoOf(err)
}

// Allocate reserves or clears space.
func (h *handle) Allocate(_ context.Context, off, size uint64, mode uint32) syscall.Errno {
	return h.j.allocate(h.in, h.name(), int64(off), int64(size), mode)
}

// Flush is called when a program closes a file. That makes no data durable.
func (h *handle) Flush(context.Context) syscall.Errno {
	if h.refilled.Swap(false) {
		h.j.closed(h.in, h.name())
	}
	return 0
}

// Release closes the handle.
func (h *handle) Release(context.Context) syscall.Errno { return errnoOf(h.j.leave(h)) }

// Getattr returns the file's attributes, even if it was unlinked.
func (h *handle) Getattr(_ context.Context, out *fuse.AttrOut) syscall.Errno {
	var st syscall.Stat_t
	if err := syscall.Fstat(h.fd, &st); err != nil {
		return errnoOf(err)
	}
	out.FromStat(&st)
	return 0
}

// Lseek finds the next data or hole in a file.
func (h *handle) Lseek(_ context.Context, off uint64, whence uint32) (uint64, syscall.Errno) {
	n, err := syscall.Seek(h.fd, int64(off), int(whence))
	return uint64(n), errnoOf(err)
}
