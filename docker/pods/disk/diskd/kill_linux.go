package diskd

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// endPause is the time between two looks at killed processes. The search of crash states waits for it often.
const endPause = 250 * time.Microsecond

// end kills the program and waits until all its processes have ended. File operations fail only after
// the kill, so the program cannot see these errors. The caller holds s.mu.
//
// What a program writes to a shared mapping is in the kernel's cache, where it survives a kill. That cache
// ends with this mount, but the kernel writes it back while each process exits. Unless the power was cut,
// these writes must succeed, and the mount must outlive them.
func (s *supervisor) end() error {
	s.j.keepCache.Store(!s.cut)
	s.killAll()
	s.j.freeze()
	s.j.traps.kill() // a killed thread cannot leave its call without an answer
	deadline := time.Now().Add(endTimeout)
	for !s.allEnded() {
		if time.Now().After(deadline) {
			return errors.New("disk: the program did not exit after it was killed")
		}
		time.Sleep(endPause)
	}
	return nil
}

// allEnded reports whether the program has ended, and in a container also the processes that it started.
func (s *supervisor) allEnded() bool {
	select {
	case <-s.ended:
	default:
		return false
	}
	for isFirst() { // the first process inherits all orphans
		pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
		if pid <= 0 {
			return errors.Is(err, syscall.ECHILD)
		}
	}
	return true
}

// survivesKill reports whether a write request saves the kernel's cache after a plain kill. Neither
// faults nor traps apply to it.
func (j *journal) survivesKill(request context.Context) bool {
	return isWriteBack(request) && j.keepCache.Load()
}

// isWriteBack reports whether a write request has no process; see writeBacks.
func isWriteBack(request context.Context) bool {
	caller, ok := fuse.FromContext(request)
	return ok && caller.Pid == 0
}

// writeBacks removes the process from the requests with which the kernel writes its cache back.
// Only a flag marks them on all kernels, and package fs does not pass that flag on. Older kernels
// name no process in them, but Linux 7.3 names the thread that exits.
type writeBacks struct{ fuse.RawFileSystem }

func (w writeBacks) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	return w.RawFileSystem.Write(cancel, markWriteBack(in), data)
}

func (w writeBacks) Writev(cancel <-chan struct{}, in *fuse.WriteIn, data [][]byte) (uint32, fuse.Status) {
	return w.RawFileSystem.Writev(cancel, markWriteBack(in), data)
}

func markWriteBack(in *fuse.WriteIn) *fuse.WriteIn {
	if in.WriteFlags&fuse.WRITE_CACHE != 0 {
		in.Pid = 0
	}
	return in
}
