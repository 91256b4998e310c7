package diskd

import (
	"bytes"
	"errors"
	"log"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/internal/tests/mounttest"
)

// lab is a mounted file system, used from this process.
type lab struct {
	t *testing.T
	*supervisor
}

func needFUSE(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Getuid() != 0 {
		mounttest.Impossible(t, "it needs /dev/fuse, and to be root")
	}
}

func newLab(t *testing.T, faults ...cluster.Disk) *lab {
	t.Helper()
	needFUSE(t)
	s := &supervisor{Config: Config{Folder: t.TempDir(), Mount: t.TempDir()}}
	if err := s.prepare(); err != nil {
		t.Fatal(err)
	}
	if err := s.mount(); err != nil {
		mounttest.Impossible(t, err)
	}
	l := &lab{t: t, supervisor: s}
	l.poll()
	s.j.mu.Lock()
	s.j.faults = faults
	s.j.mu.Unlock()
	t.Cleanup(func() {
		if err := errors.Join(unix.Unmount(s.Mount, unix.MNT_DETACH), unix.Unmount(s.Folder, unix.MNT_DETACH)); err != nil {
			t.Error(err)
		}
	})
	return l
}

// poll polls a file once, so that the kernel learns that the file system does not support polling.
// If the Go runtime polled first, it could deadlock with the FUSE server in this process.
func (l *lab) poll() {
	l.t.Helper()
	l.must(os.WriteFile(filepath.Join(l.Folder, disk.FilesDir, "polled"), nil, 0o600))
	fd, err := unix.Open(l.path("polled"), unix.O_RDONLY, 0)
	l.must(err)
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	l.must(errors.Join(err, unix.Close(fd), os.Remove(filepath.Join(l.Folder, disk.FilesDir, "polled"))))
}

// TestMountOpensNoFile: a supervisor that was killed while it had a file of its own file system
// open would never end.
func TestMountOpensNoFile(t *testing.T) {
	needFUSE(t)
	requests, err := os.Create(filepath.Join(t.TempDir(), "requests"))
	if err != nil {
		t.Fatal(err)
	}
	defer requests.Close()
	s := &supervisor{Config: Config{Folder: t.TempDir(), Mount: t.TempDir()}, log: log.New(requests, "", 0)}
	if err := s.prepare(); err != nil {
		t.Fatal(err)
	}
	if err := s.mount(); err != nil {
		mounttest.Impossible(t, err)
	}
	s.unmount()
	text, err := os.ReadFile(requests.Name())
	if err != nil || !bytes.Contains(text, []byte(": INIT ")) || bytes.Contains(text, []byte(": OPEN ")) {
		t.Errorf("%v; the requests during the mount:\n%s", err, text)
	}
}

// power simulates a power failure and returns the files' content afterwards.
func (l *lab) power(torn bool) map[string]string {
	l.t.Helper()
	l.j.freeze()
	l.j.lose(disk.Request{Torn: torn}, false)
	out := map[string]string{}
	root := filepath.Join(l.Folder, disk.FilesDir)
	err := filepath.WalkDir(root, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		name, _ := filepath.Rel(root, path)
		out[name] = string(b)
		return err
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return out
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) path(name string) string { return filepath.Join(l.Mount, name) }

// put writes a file and optionally syncs it.
func (l *lab) put(name, text string, sync bool) {
	l.t.Helper()
	f, err := os.Create(l.path(name))
	l.must(err)
	_, err = f.WriteString(text)
	l.must(err)
	if sync {
		l.must(f.Sync())
	}
	l.must(f.Close())
}

func same(t *testing.T, got, want map[string]string) {
	t.Helper()
	for name, text := range want {
		if g, ok := got[name]; !ok || g != text {
			t.Errorf("%s: %q (is there: %v), want %q", name, g, ok, text)
		}
	}
	for name, text := range got {
		if _, ok := want[name]; !ok {
			t.Errorf("%s is there, with %q", name, text)
		}
	}
}

func TestPowerLosesWhatWasNotSynced(t *testing.T) {
	l := newLab(t)
	l.put("synced", "one", true)
	f, err := os.OpenFile(l.path("synced"), os.O_RDWR|os.O_APPEND, 0)
	l.must(err)
	_, err = f.WriteString(" two")
	l.must(err)
	_, err = f.WriteAt([]byte("ONE"), 0)
	if err == nil {
		t.Error("written at a place in a file that is appended to")
	}
	l.must(f.Close())
	f, err = os.OpenFile(l.path("synced"), os.O_RDWR, 0)
	l.must(err)
	_, err = f.WriteAt([]byte("ONE"), 0)
	l.must(err)
	if b, err := os.ReadFile(l.path("synced")); err != nil || string(b) != "ONE two" {
		t.Errorf("before the cut %q, %v", b, err)
	}
	l.must(f.Truncate(2))
	l.must(f.Close())
	l.put("lost", "three", false)
	same(t, l.power(false), map[string]string{"synced": "one"})
	if d := l.damage(); d.Lost == 0 || d.Torn != 0 {
		t.Errorf("%+v", d)
	}
}

func TestSynchronousWritesStay(t *testing.T) {
	l := newLab(t)
	f, err := os.OpenFile(l.path("f"), os.O_RDWR|os.O_CREATE|unix.O_DSYNC, 0o644)
	l.must(err)
	_, err = f.WriteString("kept")
	l.must(err)
	l.must(f.Close())
	same(t, l.power(false), map[string]string{"f": "kept"})
}

func TestFoldersComeBack(t *testing.T) {
	l := newLab(t)
	l.put("a", "a", true)
	l.put("b", "b", true)
	l.put("c", "c", true)
	l.must(os.Rename(l.path("a"), l.path("b")))
	l.must(os.Remove(l.path("c")))
	l.must(os.Mkdir(l.path("dir"), 0o755))
	l.put("dir/d", "", false)
	if _, err := os.Stat(l.path("c")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("c: %v", err)
	}
	same(t, l.power(false), map[string]string{"a": "a", "b": "b", "c": "c"})
}

func TestFoldersAreDurableBySync(t *testing.T) {
	l := newLab(t)
	l.put("a", "a", true)
	l.put("b", "b", true)
	l.must(os.Rename(l.path("a"), l.path("b")))
	d, err := os.Open(l.Mount)
	l.must(err)
	l.must(d.Sync())
	l.must(d.Close())
	l.must(os.Rename(l.path("b"), l.path("c")))
	same(t, l.power(false), map[string]string{"b": "a"})
}

func TestOnlyWhatASyncBeganAfterIsDurable(t *testing.T) {
	l := newLab(t, cluster.Disk{Fault: cluster.SlowSync, Delay: time.Millisecond})
	began := func(syncs int) {
		for l.damage().Slowed < syncs {
			time.Sleep(time.Millisecond)
		}
	}
	f, err := os.Create(l.path("f"))
	l.must(err)
	defer f.Close()
	_, err = f.WriteString("one")
	l.must(err)
	synced := make(chan error)
	go func() { synced <- f.Sync() }()
	began(1)
	_, err = f.WriteString(" two")
	l.must(err)
	l.must(<-synced)
	l.j.mu.Lock()
	l.j.faults = []cluster.Disk{{Fault: cluster.SlowSync, Delay: time.Hour}}
	l.j.mu.Unlock()
	go func() { synced <- f.Sync() }()
	began(2)
	same(t, l.power(false), map[string]string{"f": "one"})
	if err := <-synced; err == nil {
		t.Error("a sync succeeded after the power was cut")
	}
}

func TestFailures(t *testing.T) {
	for fault, want := range map[cluster.DiskFault]error{cluster.FailIO: syscall.EIO, cluster.Full: syscall.ENOSPC} {
		l := newLab(t)
		l.put("f", "one", true)
		f, err := os.OpenFile(l.path("f"), os.O_RDWR|os.O_APPEND, 0)
		l.must(err)
		l.j.mu.Lock()
		l.j.faults = []cluster.Disk{{Fault: fault}}
		l.j.mu.Unlock()
		if _, err := f.WriteString("x"); !errors.Is(err, want) {
			t.Errorf("%s: a write: %v", fault, err)
		}
		if _, err := os.Create(l.path("g")); !errors.Is(err, want) {
			t.Errorf("%s: a new file: %v", fault, err)
		}
		if err := f.Sync(); (err != nil) != (fault == cluster.FailIO) {
			t.Errorf("%s: a sync: %v", fault, err)
		}
		_ = f.Close()
		if b, err := os.ReadFile(l.path("f")); err != nil || string(b) != "one" {
			t.Errorf("%s: read %q, %v", fault, b, err)
		}
		if l.damage().Failed < 2 {
			t.Errorf("%s: %+v", fault, l.damage())
		}
	}
}

func TestBitFlips(t *testing.T) {
	l := newLab(t, cluster.Disk{Fault: cluster.FlipBits})
	l.put("f", strings.Repeat("\x00", 100), true)
	ones := 0
	for _, c := range []byte(l.power(false)["f"]) {
		for ; c != 0; c &= c - 1 {
			ones++
		}
	}
	if ones != 1 || l.damage().Flipped != 1 {
		t.Errorf("%d bits differ; %+v", ones, l.damage())
	}
}

// TestDeathGoesUnnoticed: a program that is killed, with or without a power failure, never sees
// its disk fail first.
func TestDeathGoesUnnoticed(t *testing.T) {
	for _, op := range []string{disk.OpKill, disk.OpPower} {
		for range 10 {
			l := newLab(t)
			seen := filepath.Join(t.TempDir(), "seen")
			l.ended = make(chan struct{})
			l.Command = []string{"/bin/sh", "-c", `while :; do echo x > "$0" || echo failed >> "$1"; done`, l.path("f"), seen}
			l.must(l.start())
			go l.reap()
			for end := time.Now().Add(10 * time.Second); !l.j.writing() && time.Now().Before(end); {
				time.Sleep(time.Millisecond)
			}
			_, err := l.answer(t.Context(), []byte(`{"op":"`+op+`"}`))
			l.must(err)
			<-l.ended
			if b, err := os.ReadFile(seen); err == nil {
				t.Errorf("%s: the program saw its disk fail: %s", op, b)
			}
			if cut := l.damage().Cut == 1; cut != (op == disk.OpPower) {
				t.Errorf("%s: %+v", op, l.damage())
			}
		}
	}
}

// TestLinksLeadNowhere checks that the supervisor does not follow a link that replaced a folder while
// it worked on a file in that folder.
func TestLinksLeadNowhere(t *testing.T) {
	l := newLab(t)
	outside := t.TempDir()
	l.must(os.WriteFile(filepath.Join(outside, "old"), []byte("outside"), 0o600))
	l.must(os.Mkdir(l.path("folder"), 0o755))
	l.put("folder/old", "inside", true)
	// The kernel still knows the folder, but its path now leads to the link.
	under := filepath.Join(l.Folder, disk.FilesDir, "folder")
	l.must(os.Rename(under, under+"2"))
	l.must(os.Symlink(outside, under))
	if b, err := os.ReadFile(l.path("folder/old")); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("read %q, %v", b, err)
	}
	if err := os.WriteFile(l.path("folder/new"), nil, 0o600); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("create: %v", err)
	}
	if _, err := os.Stat(filepath.Join(outside, "new")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a file outside: %v", err)
	}
}

// TestTheDataFolderIsNoLink checks that an image cannot have its files mounted over /proc.
func TestTheDataFolderIsNoLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "data")
	if err := os.Symlink("/proc", link); err != nil {
		t.Fatal(err)
	}
	s := &supervisor{Config: Config{Folder: t.TempDir(), Mount: link}}
	if err := s.prepare(); err == nil || !strings.Contains(err.Error(), "not a link") {
		t.Errorf("got %v", err)
	}
}
