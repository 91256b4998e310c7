package diskd

import (
	"fmt"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// startConfined starts a process that can neither mount file systems nor read the supervisor's
// memory. The process sees the directory `hidden` as empty, so it cannot bypass disk faults by
// opening the backing files.
func startConfined(path string, args []string, hidden string, attr *os.ProcAttr) (*os.Process, error) {
	// Prevent other processes from reading the supervisor's memory.
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return nil, fmt.Errorf("cannot protect the supervisor's memory: %w", err)
	}
	var p *os.Process
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		// Capabilities belong to threads. A child inherits those of the thread that starts it.
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			// The main thread must keep its capabilities. So it waits here while another thread
			// starts the child.
			defer runtime.UnlockOSThread()
			p, err = startConfined(path, args, hidden, attr)
			return
		}
		// The goroutine never unlocks its thread, so the thread ends with it.
		if err = hideFolder(hidden); err != nil {
			err = fmt.Errorf("cannot hide %s: %w", hidden, err)
			return
		}
		if err = confine(); err != nil {
			err = fmt.Errorf("cannot drop the capability SYS_ADMIN: %w", err)
			return
		}
		// The child must not change its directory itself. Until it calls exec, this thread blocks the Go
		// scheduler, so nothing might answer its request to our file system.
		here := *attr
		if here.Dir != "" {
			if err = os.Chdir(here.Dir); err != nil { // affects only this thread, since hideFolder
				return
			}
			here.Dir = ""
		}
		p, err = os.StartProcess(path, args, &here)
	}()
	<-done
	return p, err
}

// hideFolder gives this thread its own mount namespace, in which the folder is empty.
func hideFolder(folder string) error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	return unix.Mount("none", folder, "tmpfs", unix.MS_RDONLY|unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "size=4k,mode=0")
}

// confine removes the capabilities from this thread.
func confine() error {
	if architecture() == 0 {
		return fmt.Errorf("no seccomp filter is available for %s", runtime.GOARCH)
	}
	lost := []int{unix.CAP_SYS_ADMIN, unix.CAP_SYS_PTRACE, unix.CAP_PERFMON}
	for _, c := range lost {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, uintptr(c), 0, 0, 0); err != nil {
			return err
		}
	}
	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return err
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var caps [2]unix.CapUserData
	if err := unix.Capget(&header, &caps[0]); err != nil {
		return err
	}
	for _, c := range lost {
		set, bit := &caps[c/32], uint32(1)<<(c%32)
		set.Effective &^= bit
		set.Permitted &^= bit
		set.Inheritable &^= bit
	}
	if err := unix.Capset(&header, &caps[0]); err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	filter := forbidden()
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]} //nolint:gosec // the filter has a few dozen instructions
	return unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)), 0, 0)
}

// architecture returns the value of seccomp_data.arch for system calls of this program, or 0 if it
// is unknown.
func architecture() uint32 {
	return map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
}

// forbidden returns a filter that rejects system calls that the engine allows only because the
// container has SYS_ADMIN. It also rejects all system calls of 32-bit programs.
func forbidden() []unix.SockFilter {
	const (
		load    = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equal   = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		anyBit  = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
		answer  = unix.BPF_RET | unix.BPF_K
		atLeast = unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K
		// Offsets of the call's number, architecture and first argument in seccomp_data, for
		// little-endian machines.
		number, arch, argument = 0, 4, 16
		x32                    = 0x40000000 // marks system calls of the x32 ABI
		retAllow               = 0x7fff0000
		retErrno               = 0x00050000
		namespaces             = unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWCGROUP | unix.CLONE_NEWPID |
			unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS
	)
	f := []unix.SockFilter{
		{Code: load, K: arch},
		{Code: equal, K: architecture(), Jt: 1},
		{Code: answer, K: retErrno | uint32(unix.ENOSYS)},
		{Code: load, K: number},
		{Code: atLeast, K: x32, Jf: 1},
		{Code: answer, K: retErrno | uint32(unix.ENOSYS)},
	}
	for _, call := range []uint32{
		unix.SYS_MOUNT, unix.SYS_UMOUNT2, unix.SYS_PIVOT_ROOT, unix.SYS_UNSHARE, unix.SYS_SETNS,
		unix.SYS_FSOPEN, unix.SYS_FSCONFIG, unix.SYS_FSMOUNT, unix.SYS_FSPICK, unix.SYS_OPEN_TREE, unix.SYS_MOVE_MOUNT, unix.SYS_MOUNT_SETATTR,
		unix.SYS_BPF, unix.SYS_PERF_EVENT_OPEN, unix.SYS_FANOTIFY_INIT, unix.SYS_QUOTACTL, unix.SYS_QUOTACTL_FD, unix.SYS_SYSLOG,
	} {
		f = append(f, unix.SockFilter{Code: equal, K: call, Jf: 1}, unix.SockFilter{Code: answer, K: retErrno | uint32(unix.EPERM)})
	}
	return append(f,
		// Seccomp cannot inspect the flags of clone3, which are passed by pointer. ENOSYS makes
		// programs fall back to clone.
		unix.SockFilter{Code: equal, K: unix.SYS_CLONE3, Jf: 1},
		unix.SockFilter{Code: answer, K: retErrno | uint32(unix.ENOSYS)},
		unix.SockFilter{Code: equal, K: unix.SYS_CLONE, Jf: 3},
		unix.SockFilter{Code: load, K: argument},
		unix.SockFilter{Code: anyBit, K: namespaces, Jf: 1},
		unix.SockFilter{Code: answer, K: retErrno | uint32(unix.EPERM)},
		unix.SockFilter{Code: answer, K: retAllow},
	)
}
