//go:build linux

package diskd

import (
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/faultline-dev/faultline/cluster"
)

func TestTrapHoldsOneCall(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		after, kill bool
		failing     string
		want        syscall.Errno
		performed   int
	}{{false, false, "", 0, 2}, {false, false, "x", syscall.EIO, 1}, {true, false, "x", syscall.EIO, 2}, {false, true, "", syscall.EIO, 1}} {
		file := filepath.Join(t.TempDir(), trapsName)
		old, performed := loadTraps(file), 0
		rename := func(t *traps, from string) syscall.Errno {
			return t.around(cluster.CallRename, func() syscall.Errno { performed++; return 0 }, from, "snap/db")
		}
		old.update(map[string]cluster.Trap{"x": {FileCall: cluster.FileCall{Op: cluster.CallRename, Path: "db"}, After: c.after, Count: 2}}, "")
		if errno := rename(old, "snap/db.tmp.1"); errno != 0 || old.save() != nil {
			t.Fatalf("the first call returns %v", errno)
		}
		restarted, done := loadTraps(file), make(chan syscall.Errno)
		go func() { done <- rename(restarted, "snap/db.tmp.2f") }()
		for restarted.sprung(t.Context(), "x") != "snap/db.tmp.2f" {
			select {
			case errno := <-done:
				t.Fatalf("the second call was not held, and returned %v", errno)
			default:
			}
		}
		if c.kill {
			restarted.kill()
		} else {
			restarted.update(nil, c.failing)
		}
		if errno := <-done; errno != c.want || performed != c.performed {
			t.Errorf("%+v: got %v after %d renames", c, errno, performed)
		}
		want := []cluster.CallCount{{FileCall: cluster.FileCall{Op: cluster.CallRename, Path: "snap/db.tmp.*"}, Count: 2, Recovering: 1}}
		if got := restarted.take(); !slices.Equal(got, want) || restarted.take() != nil {
			t.Errorf("counted %v", got)
		}
	}
}
