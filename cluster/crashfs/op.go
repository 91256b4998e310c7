// Package crashfs is the model of what a crash can leave in a data folder. From a recording of a
// program's file operations it lists the possible states, says what each needs, and builds them.
// Live power cuts take their losses from it too.
//
// The model follows how Linux writes. Data reach the disk page by page, at any time and in any order,
// until their file is synced. All other changes go through a journal, of which ext4 and XFS keep a
// prefix. index.go and ext4.go have the rules for what is durable, and states.go chooses among the
// remaining states.
//
//   - Unsynced pages of 4 KiB survive in any subset. An overwrite can also tear between sectors of 512 bytes (Bruce
//     Momjian, "WAL write of full pages", 2004,
//     https://postgresql.org/message-id/200403151922.i2FJMWb18195%40candle.pha.pa.us).
//   - A sync of a file saves the journal up to that file's last change. fdatasync after an overwrite saves none of it,
//     so a rename can be lost while a log is synced (i_datasync_tid in Linux's fs/ext4/fsync.c).
//   - ext4 commits its journal after 5 s (commit= in ext4.rst), and XFS after 30 s (fs.xfs.xfssyncd_centisecs).
//   - Only ext4 leaves zeros, since it can journal a size before the data (dioread_nolock; ext4_da_do_write_end). XFS
//     logs the size afterwards (xfs_setfilesize).
//   - ext4 starts to write a replaced file at once (auto_da_alloc). Its manual also promises that the data come first,
//     which the test against real file systems in package diskd refutes.
//   - A failed sync loses its pages until they are written again (Rebello et al., "Can Applications Recover from fsync
//     Failures?", USENIX ATC 2020).
//   - Everything is durable after 30 s, or after a kill. After a crash, each file has a time that the node has seen.
//
// The search lacks two rare states: on XFS, the old rest of a page after a truncation inside it, and on ext4, a tail of
// zeros from fallocate. If one file keeps an unsynced append while another loses an earlier one within its last page,
// the need is ext4, although real ext4 leaves zeros there.
package crashfs

import (
	"bytes"
	"fmt"
	"io/fs"
	"time"
)

// Kind is the kind of a file operation.
type Kind uint8

// The kinds of operations, with the fields of Op that they use besides Time, Path and File.
const (
	Create     Kind = iota + 1 // Folder, Mode, UID, GID
	Mkdir                      // as Create
	Symlink                    // as Create; To is the target
	Link                       // Folder, To, ToFolder
	Rename                     // Folder, To, ToFolder, Other
	Exchange                   // as Rename
	Unlink                     // Folder
	Rmdir                      // Folder
	Write                      // Off, Size, Data, Was, Overwrite
	Truncate                   // Size, Was
	Allocate                   // Size, Was; extends the file to Size bytes
	Zero                       // Off, Size, Was; clears whole pages and keeps the file's size
	Chmod                      // Mode, UID, GID
	Close                      // of a file that was truncated to nothing and then written
	Sync                       // Covers, DataOnly, Failed
	SyncFolder                 // Covers, Failed
)

func (k Kind) String() string {
	names := [...]string{
		"nothing", "create", "mkdir", "symlink", "link", "rename", "exchange", "unlink", "rmdir",
		"write", "truncate", "allocate", "zero", "chmod", "close", "sync", "sync folder",
	}
	if int(k) >= len(names) {
		return fmt.Sprintf("kind %d", k)
	}
	return names[k]
}

// changesFolder reports whether operations of this kind add, move or remove entries.
func (k Kind) changesFolder() bool { return k >= Create && k <= Rmdir }

// hasTwoNames reports whether Op.To is a path in the data folder.
func (k Kind) hasTwoNames() bool { return k == Link || k == Rename || k == Exchange }

// ID identifies a file or folder, whatever its names are. Entry i of a recording's Base has the ID i+1.
type ID int

// Root is the ID of the data folder.
const Root ID = 1

// Op is a file operation. All but syncs have succeeded.
type Op struct {
	Kind Kind
	// Time is CLOCK_MONOTONIC, read before the call returned. For a sync it is the end.
	Time time.Duration
	// Path and To are relative to the data folder, which is ".".
	Path, To  string
	Off, Size int64
	// Data is what was written. If it is shorter than Size, zeros follow.
	Data []byte

	// File is at Path, in Folder. Other is the file that was at To, in ToFolder, or 0.
	File, Folder, ToFolder, Other ID

	Mode     fs.FileMode
	UID, GID int
	// Was is the size of the file before the operation.
	Was int64
	// Covers is the number of operations that preceded the start of a sync.
	Covers int
	// Overwrite marks a write that changes only pages that were written before, and not the size. It needs
	// no journal.
	Overwrite bool
	// DataOnly marks fdatasync, and Failed a sync that returned an error.
	DataOnly, Failed bool
}

func (o Op) String() string {
	text := o.Kind.String() + " " + o.Path
	switch o.Kind {
	case Symlink, Link, Rename, Exchange:
		return text + " " + o.To
	case Write, Zero:
		return fmt.Sprintf("%s (%s at %d)", text, count(o.Size, "byte"), o.Off)
	case Truncate, Allocate:
		return fmt.Sprintf("%s (to %s)", text, count(o.Size, "byte"))
	default:
		if o.Failed {
			return text + " (failed)"
		}
		return text
	}
}

// Shape returns the kind and the patterns of the paths. Similar operations have the same shape.
func (o Op) Shape() string { return o.shape(Pattern) }

func (o Op) shape(pattern func(string) string) string {
	text := o.Kind.String() + " " + pattern(o.Path)
	if o.Kind.hasTwoNames() {
		text += " " + pattern(o.To)
	}
	return text
}

func count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// The limits of a recording, which must fit into the memory of a container and of the harness.
const (
	MaxOps  = 100_000
	MaxData = 128 << 20 // bytes; the zeros at the end of a write do not count
)

// Recording is what a program did to its data folder. Do not change it after the first call of States,
// Build or Explain, which may then be called concurrently.
type Recording struct {
	// Base is the folder at the start, all of it durable. nil means an empty folder.
	Base *Tree
	// Ops are in the order of their Time.
	Ops []Op
	// Stamps are the modification times since Base, in the order in which they were set.
	Stamps []Stamp
	// Full is true if a limit was reached. FullAt is the time of the first change that is missing.
	Full   bool
	FullAt time.Duration
	// End is the time until which Ops is complete, or 0 if it is unknown.
	End time.Duration
	// Mapped is true if the program wrote to files through shared mappings. Ops has these writes only from
	// when the kernel wrote them back. A kill would keep them all, so no state then has the need Kill.
	Mapped bool

	data int
	lazy lazyIndex
}

// Add appends an operation with a copy of its data, unless the recording is full.
func (r *Recording) Add(op Op) {
	if r.Full {
		return
	}
	op.Data = trimZeros(op.Data)
	if len(r.Ops) == MaxOps || r.data+len(op.Data) > MaxData {
		r.fill(op.Time)
		return
	}
	op.Data = bytes.Clone(op.Data)
	r.data += len(op.Data)
	r.Ops = append(r.Ops, op)
}

// fill ends the recording at the time of the first change that it has no room for.
func (r *Recording) fill(at time.Duration) { r.Full, r.FullAt, r.End = true, at, at }

// trimZeros removes the zeros at the end. It returns nil if nothing remains.
func trimZeros(b []byte) []byte {
	var zeros [256]byte
	for bytes.HasSuffix(b, zeros[:]) {
		b = b[:len(b)-len(zeros)]
	}
	return bytes.TrimRight(b, "\x00")
}
