package diskd

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// mappedSize is so small that the kernel does not begin to write the pages back before the kill.
const mappedSize = 64 << 10

// fillMapping is the supervised program. It fills a file with ones through a shared mapping, creates the
// file `ready`, and waits to be killed.
func fillMapping(l *lab, file, ready string, sync bool) {
	fd, err := unix.Open(file, unix.O_RDWR, 0)
	l.must(err)
	mapped, err := unix.Mmap(fd, 0, mappedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	l.must(err)
	copy(mapped, bytes.Repeat([]byte{1}, mappedSize))
	l.must(os.WriteFile(ready, nil, 0o600))
	if sync {
		l.must(unix.Msync(mapped, unix.MS_SYNC))
	}
	time.Sleep(time.Minute)
}

// rerunAsFirst runs the test again as the first process of a PID namespace, like a container's supervisor.
func rerunAsFirst(t *testing.T) {
	t.Helper()
	newLab(t) // skips the test if mounts are impossible
	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=2m")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID, Unshareflags: unix.CLONE_NEWNS}
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
}

func TestOnlyAPowerCutLosesMappedWrites(t *testing.T) {
	if file := os.Getenv("MAPPED"); file != "" {
		fillMapping(&lab{t: t}, file, os.Getenv("READY"), os.Getenv("MSYNC") != "")
		return
	}
	if !isFirst() {
		rerunAsFirst(t)
		return
	}
	program := []string{os.Args[0], "-test.run=^" + t.Name() + "$"}
	for name, c := range map[string]struct {
		op, script string
		faults     []cluster.Disk
		trap       bool
		kept       int
	}{
		"kill":            {op: disk.OpKill, script: `exec "$@"`, kept: mappedSize},
		"kill of a child": {op: disk.OpKill, script: `"$@" & wait`, kept: mappedSize},
		"kill at a trap":  {op: disk.OpKill, script: `MSYNC=yes exec "$@"`, trap: true, kept: mappedSize},
		"kill with a full disk": {
			op: disk.OpKill, script: `exec "$@"`, faults: []cluster.Disk{{Fault: cluster.Full}}, kept: mappedSize,
		},
		"power cut": {op: disk.OpPower, script: `exec "$@"`},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, c.faults...)
			stored, ready := filepath.Join(l.Folder, disk.FilesDir, "db"), filepath.Join(t.TempDir(), "ready")
			l.must(os.WriteFile(stored, make([]byte, mappedSize), 0o600))
			t.Setenv("MAPPED", l.path("db"))
			t.Setenv("READY", ready)
			if c.trap {
				l.j.traps.update(map[string]cluster.Trap{"x": {FileCall: cluster.FileCall{Op: cluster.CallWrite}}}, "")
			}
			l.ended = make(chan struct{})
			l.Command = append([]string{"/bin/sh", "-c", c.script, "sh"}, program...)
			l.must(l.start())
			go l.reap()
			for unix.Access(ready, unix.F_OK) != nil || c.trap && l.j.traps.sprung(t.Context(), "x") == "" {
				time.Sleep(time.Millisecond)
			}
			_, err := l.answer(t.Context(), []byte(`{"op":"`+c.op+`"}`))
			l.must(err)
			data, err := os.ReadFile(stored)
			l.must(err)
			if kept := bytes.Count(data, []byte{1}); kept != c.kept {
				t.Errorf("%d bytes were kept, want %d", kept, c.kept)
			}
		})
	}
}
