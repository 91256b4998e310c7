package diskd

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// with calls f with a descriptor of a file or folder, if that exists.
func (l *lab) with(name string, flags int, f func(fd int) error) {
	l.t.Helper()
	if fd, err := unix.Open(l.path(name), flags, 0o644); err == nil {
		l.must(errors.Join(f(fd), unix.Close(fd)))
	}
}

func (l *lab) writeAt(name string, off int64, data string) {
	l.t.Helper()
	l.with(name, unix.O_RDWR|unix.O_CREAT, func(fd int) error {
		_, err := unix.Pwrite(fd, []byte(data), off)
		return err
	})
}

func (l *lab) setFaults(faults ...cluster.Disk) {
	l.j.mu.Lock()
	defer l.j.mu.Unlock()
	l.j.faults = faults
}

// scribble performs random operations of all kinds. Many fail, because a name is missing or taken.
func (l *lab) scribble(rng *rand.Rand) {
	l.t.Helper()
	names := []string{"a", "b", "c", "d/a", "d/b"}
	for step := range 40 {
		name, other := names[rng.IntN(len(names))], l.path(names[rng.IntN(len(names))])
		off, size := rng.Int64N(9000), 1+rng.Int64N(6000)
		switch rng.IntN(18) {
		case 0:
			_ = os.Truncate(l.path(name), off*rng.Int64N(2))
		case 1:
			modes := []uint32{0, unix.FALLOC_FL_ZERO_RANGE, unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE}
			l.with(name, unix.O_RDWR, func(fd int) error { return unix.Fallocate(fd, modes[step%3], off, size) })
		case 2:
			_ = os.Remove(l.path(name))
		case 3, 4:
			_ = os.Rename(l.path(name), other)
		case 5:
			_ = unix.Renameat2(unix.AT_FDCWD, l.path(name), unix.AT_FDCWD, other, unix.RENAME_EXCHANGE)
		case 6:
			_ = os.Link(l.path(name), other)
		case 7:
			_, _ = os.Chmod(l.path(name), 0o640), os.Chown(l.path("d"), step, step)
		case 8:
			_, _ = unix.Rmdir(l.path("d")), os.Symlink(name, l.path(fmt.Sprint("link", step)))
		case 9:
			_ = os.Mkdir(l.path("d"), 0o750)
		case 10:
			l.with(filepath.Dir(name), unix.O_RDONLY, unix.Fsync)
		case 11:
			l.with(name, unix.O_RDWR, unix.Fdatasync)
		default:
			l.writeAt(name, off, strings.Repeat(string(rune('A'+step)), int(size)))
		}
	}
}

func (l *lab) stored() *crashfs.Tree {
	l.t.Helper()
	tree, err := readTree(filepath.Join(l.Folder, disk.FilesDir))
	l.must(err)
	return tree
}

// recordingLab returns a lab that records, from a folder with a file and a subfolder on.
func recordingLab(t *testing.T) *lab {
	t.Helper()
	l := newLab(t)
	files := filepath.Join(l.Folder, disk.FilesDir)
	l.must(os.WriteFile(filepath.Join(files, "a"), bytes.Repeat([]byte("o"), 9000), 0o600))
	l.must(errors.Join(os.Mkdir(filepath.Join(files, "d"), 0o700), os.Chown(filepath.Join(files, "d"), 999, 999)))
	l.j.mu.Lock()
	defer l.j.mu.Unlock()
	l.record(nil)
	l.must(l.recordErr)
	return l
}

// lastStates returns the needs of the trees that a crash after the last operation can leave, by hash.
func lastStates(r *crashfs.Recording) map[string]crashfs.Need {
	needs := map[string]crashfs.Need{}
	for _, s := range r.States() {
		if s.At == len(r.Ops) {
			hash := r.Build(s).Hash()
			if _, listed := needs[hash]; !listed {
				needs[hash] = s.Need
			}
		}
	}
	return needs
}

// rareDraws makes Recording.Torn choose one of the listed states, and is random afterwards.
type rareDraws struct {
	rand.Source
	begun bool
}

func (r *rareDraws) Uint64() uint64 {
	if !r.begun {
		r.begun = true
		return 0
	}
	return r.Source.Uint64()
}

func TestTheFolderIsWhatTheModelBuilds(t *testing.T) {
	for seed := range uint64(30) {
		l, torn := recordingLab(t), seed%2 == 1
		l.scribble(rand.New(rand.NewPCG(seed, 0)))
		l.writeAt("a", 3000, strings.Repeat("z", 3000))
		r := l.j.endRecording()
		needs := lastStates(r)
		if need, ok := needs[l.stored().Hash()]; !ok || need != crashfs.Kill {
			t.Fatalf("seed %d: the recording does not lead to the folder:\n%v", seed, r.Ops)
		}
		l.j.rng = rand.New(&rareDraws{Source: rand.NewPCG(seed, 1)})
		l.j.freeze()
		l.j.lose(disk.Request{Torn: torn}, false)
		need, ok := needs[l.stored().Hash()]
		if !ok || need == crashfs.POSIX {
			t.Errorf("seed %d: the power cut left no state of ext4 or XFS (torn: %v):\n%v", seed, torn, r.Ops)
		}
		if d := l.damage(); d.NeedExt4+d.NeedXFS != 1 || d.NeedExt4 == 1 && need > crashfs.Ext4 {
			t.Errorf("seed %d: the state needs %v, but the damage is %+v:\n%v", seed, need, d, r.Ops)
		}
	}
}

func TestALossOfNamesIsWhatTheModelBuilds(t *testing.T) {
	harsher := 0
	for seed := range uint64(30) {
		l := recordingLab(t)
		l.scribble(rand.New(rand.NewPCG(seed, 0)))
		r := l.j.endRecording()
		l.j.freeze()
		l.j.lose(disk.Request{Names: true}, false)
		need, ok := lastStates(r)[l.stored().Hash()]
		if !ok || need == crashfs.POSIX && l.damage().NeedPOSIX != 1 {
			t.Errorf("seed %d: is a state of the model: %v, needs %v, damage %+v:\n%v", seed, ok, need, l.damage(), r.Ops)
		}
		if need == crashfs.POSIX {
			harsher++
		}
	}
	if harsher == 0 {
		t.Error("no power cut has lost more than XFS can")
	}
}

func TestAnOverwriteTearsBetweenSectors(t *testing.T) {
	l := newLab(t)
	l.put("f", strings.Repeat("a", 4000), true)
	l.writeAt("f", 100, strings.Repeat("b", 3000))
	l.j.rng = rand.New(rand.NewPCG(1, 2))
	got := l.power(true)["f"]
	kept := strings.Count(got, "b")
	if d := l.damage(); d.Torn != 1 || kept == 0 || (100+kept)%crashfs.SectorSize != 0 || len(got) != 4000 {
		t.Errorf("%d bytes of the write are left in a file of %d; %+v", kept, len(got), d)
	}
}

func TestACutAtATrappedWriteTearsThatWrite(t *testing.T) {
	l := newLab(t)
	l.put("f", "", true)
	trap := cluster.Trap{FileCall: cluster.FileCall{Op: cluster.CallWrite}, After: true}
	l.j.traps.update(map[string]cluster.Trap{"x": trap}, "")
	written := make(chan error)
	go func() { written <- os.WriteFile(l.path("f"), bytes.Repeat([]byte("b"), 5000), 0o600) }()
	for l.j.traps.sprung(t.Context(), "x") == "" {
		t.Log("the write has not arrived yet")
	}
	l.j.rng = rand.New(&rareDraws{Source: rand.NewPCG(1, 2)})
	same(t, l.power(true), map[string]string{"f": strings.Repeat("b", crashfs.PageSize)})
	l.j.traps.kill()
	if err := <-written; err == nil {
		t.Error("the write succeeded after the power was cut")
	}
}

func TestAnAppendTearsWithinAPageOnlyOnRequest(t *testing.T) {
	for sectors, want := range map[bool]cluster.Damage{false: {Lost: 1, NeedExt4: 1}, true: {Torn: 1, NeedPOSIX: 1}} {
		l := newLab(t)
		l.put("f", "", true)
		l.writeAt("f", 0, strings.Repeat("b", 900))
		l.j.rng = rand.New(rand.NewPCG(1, 2))
		l.j.freeze()
		l.j.lose(disk.Request{Torn: true, Sectors: sectors}, false)
		f, _ := l.stored().Find("f")
		if l.damage() != want || f.Content.Size() != int64(want.Torn*crashfs.SectorSize) {
			t.Errorf("sectors=%v: %d bytes are left; %+v", sectors, f.Content.Size(), l.damage())
		}
	}
}

func TestOnlyTheFirstWriteToAReservedPageIsNoOverwrite(t *testing.T) {
	const writes, size = 400, 128
	l := recordingLab(t)
	l.with("log", unix.O_RDWR|unix.O_CREAT, func(fd int) error { return unix.Fallocate(fd, 0, 0, 1<<20) })
	for i := range int64(writes) {
		l.writeAt("log", i*size, strings.Repeat("\x00", size))
	}
	seen := 0
	for _, op := range l.j.endRecording().Ops {
		if op.Kind != crashfs.Write {
			continue
		}
		seen++
		if first := op.Off%crashfs.PageSize == 0; op.Overwrite == first {
			t.Errorf("%v: Overwrite is %v", op, op.Overwrite)
		}
	}
	if seen != writes {
		t.Errorf("%d of %d writes were recorded", seen, writes)
	}
}

func TestASyncOfAnotherFileHidesNoMissingSyncOfAFolder(t *testing.T) {
	l := newLab(t)
	l.put("a", "a", true)
	l.put("log", "old", true)
	l.must(os.Rename(l.path("a"), l.path("b")))
	l.writeAt("log", 0, "new")
	l.with("log", unix.O_RDWR, unix.Fdatasync)
	same(t, l.power(false), map[string]string{"a": "a", "log": "new"})
}

func TestATruncationOutlivesTheRewrite(t *testing.T) {
	l := newLab(t)
	l.put("conf", "old", true)
	l.put("conf", "new", false)
	l.put("log", "x", true)
	same(t, l.power(false), map[string]string{"conf": "", "log": "x"})
}

func TestARetriedSyncSavesNothing(t *testing.T) {
	l := newLab(t)
	l.put("f", "old", true)
	l.writeAt("f", 0, "newer")
	l.setFaults(cluster.Disk{Fault: cluster.FailIO})
	l.with("f", unix.O_RDWR, func(fd int) error {
		if err := unix.Fsync(fd); !errors.Is(err, syscall.EIO) {
			t.Errorf("the first sync: %v", err)
		}
		l.setFaults()
		return unix.Fsync(fd)
	})
	same(t, l.power(false), map[string]string{"f": "old\x00\x00"})
}

func TestARemovedFolderReturnsWithItsOwner(t *testing.T) {
	l := recordingLab(t)
	before := l.stored()
	l.must(os.Remove(l.path("d")))
	if l.power(false); l.stored().Hash() != before.Hash() {
		t.Errorf("got %+v, want %+v", l.stored().Entries(), before.Entries())
	}
}

func TestAPowerCutRestoresATruncatedFileWithHoles(t *testing.T) {
	const size, middle = 4 << 20, 1 << 20
	l := newLab(t)
	l.writeAt("log", 0, "data")
	l.writeAt("log", middle, "data")
	l.must(os.Truncate(l.path("log"), size))
	l.with("log", unix.O_RDWR, unix.Fsync)
	before := l.stored()
	l.must(os.Truncate(l.path("log"), 2))
	l.writeAt("log", 2*middle, "later")
	if l.power(false); l.stored().Hash() != before.Hash() {
		t.Error("the file differs")
	}
}

func TestAFullDiskAcceptsWritesToItsBlocks(t *testing.T) {
	l := newLab(t)
	l.put("written", "old", true)
	l.with("reserved", unix.O_RDWR|unix.O_CREAT, func(fd int) error { return unix.Fallocate(fd, 0, 0, 1<<20) })
	l.with("sparse", unix.O_RDWR|unix.O_CREAT, func(fd int) error { return unix.Ftruncate(fd, 1<<20) })
	l.setFaults(cluster.Disk{Fault: cluster.Full})
	for name, want := range map[string]error{"written": nil, "reserved": nil, "sparse": syscall.ENOSPC} {
		l.with(name, unix.O_RDWR, func(fd int) error {
			if _, err := unix.Pwrite(fd, []byte("new"), 0); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", name, err, want)
			}
			return nil
		})
	}
}

func TestTheJournalForgetsOldChanges(t *testing.T) {
	l := newLab(t)
	l.put("kept", "x", false)
	l.put("removed", "x", false)
	l.must(os.Remove(l.path("removed")))
	l.j.mu.Lock()
	for range recentMost + 1 {
		l.j.add(change{Op: crashfs.Op{Kind: crashfs.Sync, File: -1}})
	}
	if len(l.j.recent) != recentMost || l.j.held != 0 {
		t.Errorf("%d changes hold %d bytes", len(l.j.recent), l.j.held)
	}
	l.j.mu.Unlock()
	if left, err := os.ReadDir(filepath.Join(l.Folder, trashDir)); err != nil || len(left) != 0 {
		t.Errorf("in the trash: %v, %v", left, err)
	}
	same(t, l.power(false), map[string]string{"kept": "x"})
}
