package diskd

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/internal/tests/mounttest"
)

// loopDisk is a real file system in an image, with its default options.
type loopDisk struct {
	t          *testing.T
	image, dir string
	folders    int
}

func newLoopDisk(t *testing.T, kind crashfs.Need) *loopDisk {
	t.Helper()
	// A container that starts meanwhile would copy the mount, and so keep the dead file system alive.
	runtime.LockOSThread() // the thread ends with the test
	err := unix.Unshare(unix.CLONE_NEWNS)
	if err == nil {
		err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	}
	if err != nil {
		mounttest.Impossible(t, err)
	}
	d := &loopDisk{t: t, image: filepath.Join(t.TempDir(), "image"), dir: t.TempDir()}
	const size = 320 << 20 // mkfs.xfs refuses less than 300 MB
	d.must(errors.Join(os.WriteFile(d.image, nil, 0o600), os.Truncate(d.image, size)))
	mkfs := []string{"mkfs.xfs", "-q", d.image}
	if kind == crashfs.Ext4 {
		mkfs = []string{"mkfs.ext4", "-q", "-T", "default", "-b", "4096", d.image} // as for a disk of a usual size
	}
	if err := errors.Join(d.command(mkfs...), d.mount()); err != nil {
		mounttest.Impossible(t, err)
	}
	t.Cleanup(func() { _ = unix.Unmount(d.dir, unix.MNT_DETACH) }) // that also frees the loop device
	return d
}

func (d *loopDisk) command(args ...string) error {
	if out, err := exec.CommandContext(d.t.Context(), args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", args[0], err, out)
	}
	return nil
}

func (d *loopDisk) mount() error { return d.command("mount", "-o", "loop", d.image, d.dir) }

func (d *loopDisk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// crash performs the steps in a new folder with the files of base, cuts the power, and returns what is left.
func (d *loopDisk) crash(base *crashfs.Tree, steps []step) *crashfs.Tree {
	d.t.Helper()
	d.folders++
	dir := filepath.Join(d.dir, fmt.Sprint(d.folders))
	d.must(base.WriteDir(dir))
	d.must(withFile(d.dir, unix.O_RDONLY, unix.Syncfs))
	time.Sleep(12 * time.Millisecond) // a change must get another time than the base, even with CONFIG_HZ=100
	d.must(perform(dir, steps))
	const shutdown, noLogFlush = 0x8004587d, 2 // FS_IOC_SHUTDOWN, as xfstests use it
	d.must(withFile(d.dir, unix.O_RDONLY, func(fd int) error {
		return unix.IoctlSetPointerInt(fd, shutdown, noLogFlush)
	}))
	d.must(unix.Unmount(d.dir, 0))
	d.must(d.mount())
	tree, err := readTree(dir)
	d.must(err)
	d.must(os.RemoveAll(dir))
	return tree
}
