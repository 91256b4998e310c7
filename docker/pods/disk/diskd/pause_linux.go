package diskd

import (
	"bytes"
	"fmt"
	"os"

	"github.com/faultline-dev/faultline/docker/pods/internal/threads"
)

// pause stops the other processes of this container, and returns how many threads still wait in a call.
// It spares the helper that changes clocks, which has a container of its own in the same PID namespace.
func pause() (waiting int, err error) {
	own, _ := os.ReadFile("/proc/self/cgroup")
	return threads.Stop(func(pid int) bool {
		other, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
		return err == nil && !bytes.Equal(other, own)
	})
}
