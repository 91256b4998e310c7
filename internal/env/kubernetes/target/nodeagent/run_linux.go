package nodeagent

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/agent/netd"
)

// Run answers requests for the pod with the given UID until the input ends or ctx is done.
// containers are the IDs of the pod's running containers.
func Run(ctx context.Context, uid string, containers []string, in io.Reader, out io.Writer) error {
	p, member, err := find("/proc", uid, containers)
	if err != nil {
		return err
	}
	if own, _ := os.Readlink("/proc/self/ns/net"); own != p.network {
		return fmt.Errorf("cannot enter the network of the pod: %w", enter(member))
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() { p.watch(ctx) })
	return netd.Run(ctx, in, out, &netd.Machine{Processes: p.answer})
}

// enter re-executes this program in the network namespace of pid. The exec is needed because setns
// moves only the calling thread. It returns only on error.
func enter(pid int) error {
	namespace, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return err
	}
	defer namespace.Close()
	runtime.LockOSThread()
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	return syscall.Exec("/proc/self/exe", os.Args, os.Environ())
}
