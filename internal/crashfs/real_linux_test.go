package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// loopDisk is a real file system in an image.
type loopDisk struct {
	t          *testing.T
	fs         Need
	image, dir string
	folders    int
}

func newLoopDisk(t *testing.T, kind Need) *loopDisk {
	t.Helper()
	if testing.Short() || os.Geteuid() != 0 {
		t.Skip("mounts an image; run it as root, without -short")
	}
	// A container that starts meanwhile would copy the mount, and so keep the dead file system alive.
	runtime.LockOSThread() // the thread ends with the test
	if unix.Unshare(unix.CLONE_NEWNS) != nil || unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") != nil {
		t.Skip("this machine allows no private mounts")
	}
	d := &loopDisk{t: t, fs: kind, image: filepath.Join(t.TempDir(), "image"), dir: t.TempDir()}
	const size = 320 << 20 // mkfs.xfs refuses less than 300 MB
	d.must(errors.Join(os.WriteFile(d.image, nil, 0o600), os.Truncate(d.image, size)))
	mkfs := []string{"mkfs.xfs", "-q", d.image}
	if kind == Ext4 {
		mkfs = []string{"mkfs.ext4", "-q", "-T", "default", "-b", "4096", d.image} // as for a disk of a usual size
	}
	if err := command(mkfs...); err != nil {
		t.Skipf("cannot make the file system: %v", err)
	}
	if err := d.mount(); err != nil {
		t.Skipf("this machine cannot mount the image: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(d.dir, unix.MNT_DETACH) })
	return d
}

func command(args ...string) error {
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", args[0], err, out)
	}
	return nil
}

func (d *loopDisk) mount() error { return command("mount", "-o", "loop", d.image, d.dir) }

func (d *loopDisk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func withFile(name string, flags int, f func(fd int) error) error {
	fd, err := unix.Open(name, flags|unix.O_CLOEXEC, 0o644)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return errors.Join(f(fd), unix.Close(fd))
}

// crash performs a recording's operations in a new folder, cuts the power, and returns what is left. If
// commit is true, a program outside the folder makes the journal durable first.
func (d *loopDisk) crash(r *Recording, commit bool) *Tree {
	d.t.Helper()
	d.folders++
	dir := filepath.Join(d.dir, fmt.Sprint(d.folders))
	d.must(r.Base.WriteDir(dir))
	d.must(withFile(d.dir, unix.O_RDONLY, unix.Syncfs))
	time.Sleep(3 * tick) // the base is old
	open := map[ID]int{} // a close would make ext4 write the file
	for _, op := range r.Ops {
		if err := perform(dir, op, open); err != nil {
			d.t.Fatalf("%s: %v", op, err)
		}
	}
	if commit {
		d.must(withFile(dir+".commit", unix.O_CREAT|unix.O_WRONLY, unix.Fsync))
	}
	const shutdown, noLogFlush = 0x8004587d, 2 // FS_IOC_SHUTDOWN, as xfstests use it
	d.must(withFile(d.dir, unix.O_RDONLY, func(fd int) error { return unix.IoctlSetPointerInt(fd, shutdown, noLogFlush) }))
	for _, fd := range open {
		_ = unix.Close(fd)
	}
	d.must(unix.Unmount(d.dir, 0))
	d.must(d.mount())
	return d.read(dir)
}

func perform(dir string, op Op, open map[ID]int) (err error) {
	name, to := filepath.Join(dir, op.Path), filepath.Join(dir, op.To)
	fd, isOpen := open[op.File]
	if !isOpen && (op.Kind == Create || op.Kind >= Write && op.Kind <= Sync) {
		if fd, err = unix.Open(name, unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC, 0o644); err != nil {
			return err
		}
		open[op.File] = fd
	}
	switch op.Kind {
	case Mkdir:
		return os.Mkdir(name, op.Mode)
	case Link:
		return os.Link(name, to)
	case Rename:
		return errors.Join(os.Rename(name, to), awaitWriteBack(fd, isOpen))
	case Exchange:
		return unix.Renameat2(unix.AT_FDCWD, name, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE)
	case Unlink:
		return os.Remove(name)
	case Write:
		_, err = unix.Pwrite(fd, op.Data, op.Off)
		return err
	case Truncate:
		return unix.Ftruncate(fd, op.Size)
	case Allocate:
		return unix.Fallocate(fd, 0, 0, op.Size)
	case Zero:
		return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, op.Off, op.Size)
	case Close:
		return errors.Join(withFile(name, unix.O_WRONLY, func(int) error { return nil }), awaitWriteBack(fd, true))
	case Sync:
		if op.DataOnly {
			return unix.Fdatasync(fd)
		}
		return unix.Fsync(fd)
	case SyncFolder:
		return withFile(name, unix.O_RDONLY, unix.Fsync)
	default:
		return nil
	}
}

// awaitWriteBack waits for the writes that the kernel has begun by itself, and begins none. Otherwise
// they would race with the journal, and the result would depend on luck.
func awaitWriteBack(fd int, isOpen bool) error {
	if !isOpen {
		return nil
	}
	return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE)
}

func (d *loopDisk) read(dir string) *Tree {
	d.t.Helper()
	var entries []Entry
	d.must(fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		var data []byte
		if err != nil {
			return err
		}
		if !e.IsDir() {
			data, err = os.ReadFile(filepath.Join(dir, name))
		}
		entries = append(entries, Entry{Path: name, Mode: e.Type(), Content: NewContent(data)})
		return err
	}))
	tree, err := NewTree(entries...)
	d.must(err)
	return tree
}

// allows reports whether the rules of a file system allow a tree after the last operation. States lists
// only a choice of these trees.
func allows(r *Recording, kind Need, got *Tree) bool {
	x, at := r.index(), len(r.Ops)
	for journal := x.points[at].committed(kind); journal <= at; journal++ {
		names := replay(r, func(i int) bool { return i < journal }).names
		paths := []string{}
		for _, e := range got.Entries()[1:] {
			paths = append(paths, e.Path)
		}
		wrong := func(e Entry) bool {
			return !e.Mode.IsDir() && !mixes(e.Content.Bytes(), contents(r, x.file(names[e.Path]), kind, journal))
		}
		if slices.Equal(slices.Sorted(slices.Values(paths)), slices.Sorted(maps.Keys(names))) && !slices.ContainsFunc(got.Entries(), wrong) {
			return true
		}
	}
	return false
}

// contents returns a file with each prefix of its unsynced writes.
func contents(r *Recording, f *file, kind Need, journal int) (all [][]byte) {
	for kept := r.index().durable(f, len(r.Ops), kind, journal); kept <= len(r.Ops); kept++ {
		all = append(all, replay(r, func(i int) bool {
			return r.Ops[i].File == f.id && (r.Ops[i].Kind == Write && i < kept || r.Ops[i].Kind != Write && i < journal)
		}).data[f.id])
	}
	return all
}

// mixes reports whether each page of a file is that of some version, and its size is among theirs.
func mixes(got []byte, versions [][]byte) bool {
	for off := 0; off < len(got); off += PageSize {
		end := min(off+PageSize, len(got))
		if !slices.ContainsFunc(versions, func(v []byte) bool {
			return bytes.Equal(got[off:end], grown(slices.Clone(v), int64(end))[off:end])
		}) {
			return false
		}
	}
	return slices.ContainsFunc(versions, func(v []byte) bool { return len(v) <= len(got) }) &&
		slices.ContainsFunc(versions, func(v []byte) bool { return len(v) >= len(got) })
}

// realCase is a script, and what ext4 and XFS leave if they write nothing by themselves.
type realCase struct {
	script    *Script
	ext4, xfs string
}

func realCases(t *testing.T) map[string]realCase {
	t.Helper()
	old := func() *Script { return NewScript(folder(t, "a", "old", "log", "x")) }
	return map[string]realCase{
		"a rename, and an overwrite with fdatasync": {
			old().Rename("a", "b").Write("log", 0, "y").SyncData("log"), "a=old log=y", "a=old log=y",
		},
		"a rename, and an append with fdatasync": {
			old().Rename("a", "b").Append("log", "y").SyncData("log"), "b=old log=xy", "b=old log=xy",
		},
		"a rewrite in place": {
			old().Truncate("a", 0).Append("a", "new").Create("b").Sync("."), "a= b= log=x", "a= b= log=x",
		},
		"a rewrite in place with a close": {
			old().Truncate("a", 0).Append("a", "new").Do(Op{Kind: Close, Path: "a"}).Create("b").Sync("."),
			"a=new b= log=x", "a=new b= log=x",
		},
		"a rename over a file without a sync": {
			old().Create("t").Append("t", "new").Rename("t", "a").Sync("."), "a=new log=x", "a= log=x",
		},
		"a rename to a new name without a sync": {
			old().Create("t").Append("t", "new").Rename("t", "b").Sync("."), "a=old b= log=x", "a=old b= log=x",
		},
		"a synced file in an unsynced folder": {
			old().Create("b").Append("b", "new").Sync("b"), "a=old b=new log=x", "a=old b=new log=x",
		},
		"a sync of another folder": {
			old().Mkdir("d").Sync(".").Rename("a", "b").Sync("d"), "b=old log=x", "a=old log=x",
		},
		"a rename over a file after an overwrite": {
			old().Write("log", 0, "y").Rename("log", "a").Sync("."), "a=x", "a=x",
		},
		"an append within a page": {
			old().Append("log", "yy").Create("b").Sync("."), "a=old b= log=x00", "a=old b= log=x",
		},
	}
}

// realSeeds is the number of random recordings for each file system. A crash takes about 50 ms.
// Seed 87 shows a state that the model lacks: if a truncation has discarded all that a file had not synced,
// ext4 answers fdatasync without its journal.
const realSeeds = 30

func TestIntegrationRealFileSystems(t *testing.T) {
	for _, kind := range []Need{Ext4, XFS} {
		t.Run(kind.String(), func(t *testing.T) {
			d := newLoopDisk(t, kind)
			for name, c := range realCases(t) {
				d.check(name, c)
			}
			for seed := range uint64(realSeeds) {
				// After a truncation within a page, XFS can show the rest of the old page if the file grows
				// again. The model lacks that state.
				r := randomWithTruncations(t, seed, PageSize)
				for i := range r.Ops {
					r.Ops[i].Time = 0 // they may all fall into one tick
				}
				if got := d.crash(r, seed%2 == 0); !allows(r, kind, got) {
					t.Errorf("seed %d: the model forbids %s after\n%v", seed, show(got), r.Ops)
				}
			}
		})
	}
}

// check requires that the model lists what the file system leaves, and that the file system leaves what
// the case says. A timer of the kernel can save more, so it has a few attempts for the latter.
func (d *loopDisk) check(name string, c realCase) {
	d.t.Helper()
	r, want := c.script.Recording(), map[Need]string{Ext4: c.ext4, XFS: c.xfs}[d.fs]
	if need, ok := endings(r)[want]; !ok || need > d.fs {
		d.t.Errorf("%s: the model does not list %q for %s, but %v", name, want, d.fs, endings(r))
	}
	var seen []string
	for range 3 {
		got := d.crash(r, false)
		if !allows(r, d.fs, got) {
			d.t.Errorf("%s: the model forbids %s", name, show(got))
		}
		if seen = append(seen, show(got)); show(got) == want {
			return
		}
	}
	d.t.Errorf("%s: got %s, want %s", name, strings.Join(seen, "; "), want)
}
