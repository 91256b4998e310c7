//go:build unix && (!linux || portable)

package local

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// This file needs only POSIX. On Linux, the faster os_linux.go is used instead, except in tests
// with the build tag portable.

// guardScript reads IDs of process groups, one per line. When its input ends, for example because
// the harness died, it kills these groups. A line such as "-123" removes the group 123 from the
// list.
const guardScript = `trap '' HUP INT TERM
all=
while read -r pid; do
	case $pid in
	-*) kept=
		for p in $all; do [ "$p" = "${pid#-}" ] || kept="$kept $p"; done
		all=$kept ;;
	*) all="$all $pid" ;;
	esac
done
for pid in $all; do kill -9 -"$pid" 2>/dev/null; done`

// startScript registers its process ID with guardScript, then execs the node's command.
const startScript = `echo $$ >&3; exec "$0" "$@" 3>&-`

// spawner starts processes that do not outlive faultline. A watchdog shell (the guard) kills them
// if faultline dies.
type spawner struct {
	waiters sync.WaitGroup

	mu     sync.Mutex
	guard  *exec.Cmd
	orders *os.File // the guard's input
}

func newSpawner() *spawner { return &spawner{} }

func (s *spawner) start(cmd *exec.Cmd) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.guard == nil {
		if err := s.watch(); err != nil {
			return fmt.Errorf("cannot start the watchdog process for the nodes: %w", err)
		}
	}
	shell, err := exec.LookPath("sh")
	if err != nil {
		return err
	}
	cmd.Args = append([]string{"sh", "-c", startScript, cmd.Path}, cmd.Args[1:]...)
	cmd.Path = shell
	cmd.ExtraFiles = []*os.File{s.orders}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}

// watch starts the watchdog shell that runs guardScript.
func (s *spawner) watch() error {
	in, out, err := os.Pipe()
	if err != nil {
		return err
	}
	defer in.Close()
	guard := exec.Command("sh", "-c", guardScript) //nolint:noctx // runs until close
	guard.Stdin = in
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := guard.Start(); err != nil {
		_ = out.Close()
		return err
	}
	s.guard, s.orders = guard, out
	return nil
}

// wait waits until the process has ended, and kills the rest of its process group.
func (s *spawner) wait(cmd *exec.Cmd) error {
	err := cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.orders != nil {
		_, _ = fmt.Fprintf(s.orders, "-%d\n", cmd.Process.Pid) // fails only if the guard has ended
	}
	return err
}

// close waits until all processes have ended, and then stops the guard.
func (s *spawner) close() {
	s.waiters.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.guard != nil {
		_ = s.orders.Close()
		_ = s.guard.Wait()
		s.guard, s.orders = nil, nil
	}
}

// stat returns the state of a process according to ps. birth is always empty.
func stat(pid int) (state, birth string, err error) {
	b, err := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output() //nolint:noctx // returns immediately
	if b = bytes.TrimSpace(b); err != nil || len(b) == 0 {
		return "", "", fmt.Errorf("cluster/local: there is no process %d", pid)
	}
	return string(b[:1]), "", nil
}

// port is a loopback port that is reserved for one node. Its number is outside the ephemeral port
// range.
type port struct{ number int }

const (
	portFirst = 20_000
	portRange = 10_000
)

var portNext atomic.Int64 //nolint:gochecknoglobals // ensures that two clusters in one process use different ports

// keep returns a port on which nothing listens.
func keep() (*port, error) {
	for range portRange {
		p := &port{portFirst + int((int64(os.Getpid())*64+portNext.Add(1))%portRange)}
		if ln, err := net.Listen("tcp", p.address()); err == nil { //nolint:noctx // returns immediately
			return p, ln.Close()
		}
	}
	return nil, fmt.Errorf("cluster/local: no free port on 127.0.0.1 from %d to %d", portFirst, portFirst+portRange)
}

func (p *port) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.number)) }

func (*port) release() {}

// listening reports for each port whether it accepts connections.
func listening(ports []int) (map[int]bool, error) {
	out := map[int]bool{}
	for _, p := range ports {
		c, err := net.DialTimeout("tcp", (&port{p}).address(), time.Second) //nolint:noctx // bounded
		if out[p] = err == nil; err == nil {
			_ = c.Close()
		}
	}
	return out, nil
}
