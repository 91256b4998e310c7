package diskd

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// timesIn returns the modification times of a tree, by path.
func timesIn(tree *crashfs.Tree) map[string]int64 {
	times := map[string]int64{}
	for _, e := range tree.Entries() {
		times[e.Path] = e.Modified.UnixNano()
	}
	return times
}

// seenTimes returns the modification times that a program sees through the mount.
func (l *lab) seenTimes() map[string]int64 {
	l.t.Helper()
	times := map[string]int64{}
	l.must(walk(l.Mount, func(name string, info fs.FileInfo) error {
		times[name] = info.ModTime().UnixNano()
		return nil
	}))
	return times
}

// dateBack gives everything an old time, so that any later change shows even with a coarse clock.
func (l *lab) dateBack(rng *rand.Rand) {
	l.t.Helper()
	for name := range l.seenTimes() {
		l.must(setModified(l.path(name), time.Unix(1_000_000_000, rng.Int64N(1e9))))
	}
}

func TestAKillKeepsTheTimesThatTheProgramSaw(t *testing.T) {
	for seed := range uint64(10) {
		l, rng := recordingLab(t), rand.New(rand.NewPCG(seed, 0))
		var seen []map[string]int64
		var seenAt []int
		for range 3 {
			l.writeAt("e", 0, "x") // an operation between the last look and the new times
			l.dateBack(rng)
			l.scribble(rng)
			l.with("e", unix.O_RDWR, func(fd int) error { return unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, 9000) })
			seen = append(seen, l.seenTimes())
			seenAt = append(seenAt, l.j.operations())
		}
		r := l.j.endRecording()
		for _, s := range r.States() {
			for i, at := range seenAt {
				if s.At != at || s.Need != crashfs.Kill {
					continue
				}
				if got := timesIn(r.Build(s)); !maps.Equal(got, seen[i]) {
					t.Fatalf("seed %d, after %d operations:\ngot  %v\nwant %v", seed, at, got, seen[i])
				}
			}
		}
	}
}

func TestPlaceRestoresTheTimes(t *testing.T) {
	l, rng := recordingLab(t), rand.New(rand.NewPCG(7, 0))
	l.scribble(rng)
	l.dateBack(rng)
	l.scribble(rng)
	r, dir := l.j.endRecording(), t.TempDir()
	var last map[string]placed
	for i, s := range r.States() {
		var err error
		want := r.Build(s)
		last, err = place(dir, want, last)
		l.must(err)
		got, err := readTree(dir)
		l.must(err)
		if !maps.Equal(timesIn(got), timesIn(want)) {
			t.Fatalf("state %d:\ngot  %v\nwant %v", i, timesIn(got), timesIn(want))
		}
	}
}

// A file whose time is now could be changed within the same tick of the clock, and keep all its times.
func TestPlaceDoesNotTrustRecentTimes(t *testing.T) {
	t.Parallel()
	l := &lab{t: t}
	tree, err := crashfs.NewTree(crashfs.Entry{Path: "a", Mode: 0o600, Modified: time.Now().Add(time.Minute)})
	l.must(err)
	last, err := place(t.TempDir(), tree, nil)
	if err != nil || last["a"] != (placed{}) {
		t.Errorf("got %+v, %v", last, err)
	}
}

func TestAPowerCutInventsNoTimes(t *testing.T) {
	for seed := range uint64(10) {
		l, rng := recordingLab(t), rand.New(rand.NewPCG(seed, 0))
		l.scribble(rng)
		l.dateBack(rng)
		l.j.syncAll(filepath.Join(l.Folder, disk.FilesDir))
		want := l.seenTimes()
		for name := range want {
			if info, err := os.Lstat(l.path(name)); err == nil && info.Mode().IsRegular() {
				l.writeAt(name, 100, "lost")
				l.must(os.Rename(l.path(name), l.path("moved")))
			}
		}
		l.must(errors.Join(os.RemoveAll(l.path("d")), os.Mkdir(l.path("new"), 0o700)))
		l.j.freeze()
		l.j.lose(disk.Request{}, false)
		if got := timesIn(l.stored()); !maps.Equal(got, want) {
			t.Errorf("seed %d:\ngot  %v\nwant %v", seed, got, want)
		}
	}
}
