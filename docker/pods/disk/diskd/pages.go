//go:build linux

package diskd

import (
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// writtenPages has the numbers of the pages of a file that were written since the mount. The first write to
// a page needs the journal of a real file system, even if fallocate has reserved the page. SEEK_HOLE cannot
// tell these pages apart: it counts a reserved page as data once the kernel has cached it.
type writtenPages map[int64]bool

// note takes account of an operation on the file.
func (w writtenPages) note(op crashfs.Op) {
	const page = crashfs.PageSize
	switch op.Kind {
	case crashfs.Write:
		for n := op.Off / page; n*page < op.Off+op.Size; n++ {
			w[n] = true
		}
	case crashfs.Truncate:
		maps.DeleteFunc(w, func(n int64, _ bool) bool { return n*page >= op.Size })
	case crashfs.Zero:
		maps.DeleteFunc(w, func(n int64, _ bool) bool { return n*page >= op.Off && n*page < op.Off+op.Size })
	default:
	}
}

// overwrites reports whether all pages of a range lie within the file's size, and have been written before.
// A page from before the mount counts as written unless it has only zeros.
func (in *inode) overwrites(off, end, size int64) bool {
	const page = crashfs.PageSize
	if end > size {
		return false
	}
	for n := off / page; n*page < end; n++ {
		if !in.written[n] && !hasData(in.get(n*page, (n+1)*page).data) {
			return false
		}
	}
	return true
}

func hasData(content []byte) bool {
	return slices.ContainsFunc(content, func(b byte) bool { return b != 0 })
}
