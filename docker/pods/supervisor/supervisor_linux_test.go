package supervisor

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/docker/pods/agent/netd"
	"github.com/faultline-dev/faultline/docker/pods/links"
	"github.com/faultline-dev/faultline/internal/tests/mounttest"
)

func TestOnlyTheFirstProcessSupervises(t *testing.T) {
	if err := Run(t.Context(), Config{}, io.Discard); err == nil || !strings.Contains(err.Error(), "PID 1") {
		t.Errorf("got %v", err)
	}
}

// contained runs the test again as the first process of new namespaces. It returns true there.
func contained(t *testing.T) bool {
	t.Helper()
	if os.Getpid() == 1 {
		if err := syscall.Mount("proc", "/proc", "proc", 0, ""); err != nil {
			t.Fatal(err)
		}
		return true
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.timeout=5m", "-test.run=^"+t.Name()+"$")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
	if out, err := cmd.CombinedOutput(); errors.Is(err, syscall.EPERM) {
		mounttest.Impossible(t, "needs to be root, for namespaces")
	} else if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// Signals reach every process of the system, even one that has left its session.
func TestSupervisor(t *testing.T) {
	if !contained(t) {
		return
	}
	ctx, n := t.Context(), pods.NewNode("n1")
	here, there := net.Pipe()
	n.Wire = links.NewWire("n1", here)
	go func() { _ = netd.Run(ctx, there, there, nil) }()
	go func() { _ = Run(ctx, Config{Container: "db", Folder: t.TempDir(), Key: n.Key}, io.Discard) }()
	c := NewClient(n, cluster.Container{Name: "db", Entrypoint: []string{"sh", "-c", "echo began; setsid sleep 1001 & exec sleep 1002"}}, false)
	await := func(done func() bool) {
		for !done() {
			time.Sleep(5 * time.Millisecond)
		}
	}
	// sleepers returns the kernel's letters for the states of the system's processes.
	sleepers := func() (letters string) {
		for _, stat := range stats() {
			if _, state, ok := strings.Cut(stat, "(sleep) "); ok {
				letters += state[:1]
			}
		}
		return letters
	}
	await(func() bool { s, _ := c.State(ctx); return s == cluster.Dead })
	var restarted time.Time
	for i, step := range []struct {
		do      func(context.Context) error
		state   cluster.State
		letters string
	}{
		{c.Start, cluster.Running, "SS"},
		{c.Start, cluster.Running, "SS"},
		{c.Pause, cluster.Paused, "TT"},
		{c.Resume, cluster.Running, "SS"},
		{c.Pause, cluster.Paused, "TT"},
		{c.Kill, cluster.Dead, ""},
		{c.Pause, cluster.Dead, ""},
		{c.Start, cluster.Running, "SS"},
	} {
		restarted = time.Now()
		err := step.do(ctx)
		if s, _ := c.State(ctx); err != nil || s != step.state {
			t.Fatalf("step %d: %s, want %s; %v", i, s, step.state, err)
		}
		await(func() bool { return sleepers() == step.letters })
	}
	starts := func(since time.Time) int {
		b, _ := io.ReadAll(c.Log(ctx, since))
		return strings.Count(string(b), " began\n")
	}
	await(func() bool { return starts(time.Time{}) == 2 })
	if starts(restarted) == 0 || starts(time.Now()) > 0 {
		t.Error("the log does not begin at the given time")
	}

	// If the first process exits, the others end too.
	if err := c.Replace(ctx, cluster.Container{Entrypoint: []string{"sh", "-c", "setsid sleep 1001 & sleep 0.1"}}); err != nil {
		t.Fatal(err)
	}
	await(func() bool { s, _ := c.State(ctx); return s == cluster.Dead && sleepers() == "" })
}

// init makes the test binary a system whose main thread waits in vfork for a child that sleeps forever.
func init() { //nolint:gochecknoinits // only init is certain to run on the main thread
	if os.Getenv("FAULTLINE_TEST_FORKS") == "" {
		return
	}
	signal.Ignore(syscall.SIGCHLD) // it would wake another thread, which would then handle SIGSTOP
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLONE, syscall.CLONE_VFORK|uintptr(syscall.SIGCHLD), 0, 0)
	_, _, _ = syscall.RawSyscall(syscall.SYS_PPOLL, 0, 0, 0)
}

// A system stops even if its main thread waits for a new child and cannot handle signals.
func TestPauseWhileForking(t *testing.T) {
	if !contained(t) {
		return
	}
	s := &supervisor{output: os.Stderr}
	// The kernel prefers the main thread only if no other signal, such as that for preemption, is pending.
	err := s.start(request{Command: os.Args[:1], Env: map[string]string{"FAULTLINE_TEST_FORKS": "1", "GODEBUG": "asyncpreemptoff=1"}})
	if err != nil {
		t.Fatal(err)
	}
	for len(stats()) < 3 { // this process, the system and its child
		time.Sleep(5 * time.Millisecond)
	}
	if err := s.pause(); err != nil || s.state() != cluster.Paused {
		t.Errorf("the system is %s: %v", s.state(), err)
	}
}

// stats returns the kernel's status line of each process.
func stats() (lines []string) {
	all, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range all {
		b, _ := os.ReadFile(path)
		lines = append(lines, string(b))
	}
	return lines
}
