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

// startScript registers its process ID with guardScript, then execs the node's command.
const startScript = `echo $$ >&3; exec "$0" "$@" 3>&-`

// spawner starts processes that do not outlive faultline. A watchdog shell (the guard) kills them
// if faultline dies.
type spawner struct {
	waiters sync.WaitGroup
	guard   guard
}

func newSpawner() *spawner { return &spawner{} }

func (s *spawner) start(cmd *exec.Cmd) error {
	orders, err := s.guard.input()
	if err != nil {
		return fmt.Errorf("cannot start the watchdog process for the nodes: %w", err)
	}
	shell, err := exec.LookPath("sh")
	if err != nil {
		return err
	}
	cmd.Args = append([]string{"sh", "-c", startScript, cmd.Path}, cmd.Args[1:]...)
	cmd.Path = shell
	cmd.ExtraFiles = []*os.File{orders}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}

// wait waits until the process has ended, and kills the rest of its process group.
func (s *spawner) wait(cmd *exec.Cmd) error {
	err := cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	s.guard.forget(cmd.Process.Pid)
	return err
}

// close waits until all processes have ended, and then stops the guard.
func (s *spawner) close() {
	s.waiters.Wait()
	s.guard.close()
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
