//go:build unix

package local

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cluster/assertions"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
)

// process starts, pauses and kills a node's process. Its methods are safe for concurrent use.
type process struct {
	secrets *secrets.Set
	name    string
	dir     string // folder of the logs
	command cluster.Command
	launch  cluster.Launch
	ports   []int // ports on which the process listens
	spawn   *subprocess.Spawner

	asserted assertions.Collector
	// killed and paused are set while a fault wants the process in that state.
	killed, paused atomic.Bool

	turn sync.Mutex // held while the process is started, killed or paused
	down bool       // the process must not be started again; protected by turn
	mu   sync.Mutex // also protects command.Args, which changes only while turn is held
	now  *running   // nil before the first start
}

// running is an operating-system process of a node. Each restart creates a new process.
type running struct {
	pid   int
	birth string        // the kernel's start time of pid, to detect a reused pid
	gone  chan struct{} // closed when the process has ended and cmd.Wait has returned
	err   error         // result of Wait; valid after gone is closed
}

func (p *process) current() *running {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.now
}

// alive returns the current operating-system process, or nil if it has ended.
func (p *process) alive() *running {
	r := p.current()
	if r == nil {
		return nil
	}
	select {
	case <-r.gone:
		return nil
	default:
		return r
	}
}

// start starts the process if it is not running. It waits until the process listens on its ports,
// for at most settleMax. If the process exits, the error includes the end of its log.
func (p *process) start(ctx context.Context) error {
	p.turn.Lock()
	defer p.turn.Unlock()
	if p.down {
		return fmt.Errorf("local: cannot start %s: the cluster was removed", p.name)
	}
	if r := p.alive(); r != nil {
		if r.state() != cluster.Dead {
			return nil
		}
		<-r.gone // the process has ended, so cmd.Wait returns soon
	}
	if err := p.collectAssertions(); err != nil {
		return err
	}
	cmd, log, err := p.prepare()
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	r := &running{gone: make(chan struct{})}
	if err := p.spawn.Start(cmd); err != nil {
		return fmt.Errorf("local: cannot start %s: %w", p.name, err)
	}
	r.pid = cmd.Process.Pid
	_, r.birth, _ = subprocess.Stat(r.pid)
	p.mu.Lock()
	p.now = r
	p.mu.Unlock()
	p.spawn.Go(func() {
		r.err = p.spawn.Wait(cmd)
		close(r.gone)
	})
	return p.settle(ctx, r)
}

// prepare creates the command of the process and opens its log for appending.
func (p *process) prepare() (*exec.Cmd, *os.File, error) {
	path := p.command.Path
	if path == "" {
		self, err := os.Executable()
		if err != nil {
			return nil, nil, fmt.Errorf("local: cannot find faultline's own executable: %w", err)
		}
		path = self
	}
	log, err := os.OpenFile(filepath.Join(p.dir, logName), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("local: cannot open the log of %s: %w", p.name, err)
	}
	cmd := exec.Command(path, p.command.Args...) //nolint:noctx // runs until the cluster stops it
	cmd.Env = append(os.Environ(), p.command.Env...)
	cmd.Env = append(cmd.Env, assertions.Variable+"="+p.assertionsFile())
	cmd.Dir = cmp.Or(p.command.Dir, p.dir)
	cmd.Stdout, cmd.Stderr = log, log
	return cmd, log, nil
}

// settle waits until the process listens on all its ports, for at most settleMax.
func (p *process) settle(ctx context.Context, r *running) error {
	deadline := time.Now().Add(settleMax)
	for pause := 2 * time.Millisecond; time.Now().Before(deadline); pause = min(2*pause, 50*time.Millisecond) {
		open, err := listening(p.ports)
		if err != nil {
			return err
		}
		all := true
		for _, ok := range open {
			all = all && ok
		}
		select {
		case <-r.gone:
			return fmt.Errorf("local: %s %w (%s)%s", p.name, cluster.ErrEnded, subprocess.Ending(r.err), p.tail())
		case <-ctx.Done():
			return fmt.Errorf("local: cannot start %s: %w", p.name, ctx.Err())
		case <-time.After(pause):
		}
		if all {
			return nil
		}
	}
	return nil
}

// tail returns the last lines of the log, formatted for appending to an error message.
func (p *process) tail() string {
	const lines, most = 10, 4096
	f, err := os.Open(filepath.Join(p.dir, logName))
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	if info, err := f.Stat(); err == nil && info.Size() > most {
		_, _ = f.Seek(-most, io.SeekEnd)
	}
	b, _ := io.ReadAll(io.LimitReader(f, most))
	all := strings.Split(strings.TrimSpace(string(b)), "\n")
	if len(all) > lines {
		all = all[len(all)-lines:]
	}
	if len(b) == 0 {
		return "; its log is empty"
	}
	text := "; its log ends with:\n  " + p.secrets.Hide(strings.Join(all, "\n  "))
	if strings.Contains(strings.ToLower(text), "address already in use") {
		text += "\nthe node must set the socket option SO_REUSEADDR before it binds its port, since faultline reserves this port"
	}
	return text
}

// end kills the process and prevents further starts.
func (p *process) end(ctx context.Context) error {
	p.turn.Lock()
	p.down = true
	p.turn.Unlock()
	return p.kill(ctx)
}

// kill kills the process group and waits until the process has ended.
func (p *process) kill(ctx context.Context) error {
	p.turn.Lock()
	defer p.turn.Unlock()
	r := p.alive()
	if r == nil {
		return nil
	}
	if err := subprocess.Signal(r.pid, syscall.SIGKILL); err != nil {
		return fmt.Errorf("local: cannot kill %s: %w", p.name, err)
	}
	t := time.NewTimer(subprocess.SignalMax)
	defer t.Stop()
	select {
	case <-r.gone:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("local: cannot kill %s: %w", p.name, ctx.Err())
	case <-t.C:
		return fmt.Errorf("local: %s (pid %d) did not exit within %v after SIGKILL", p.name, r.pid, subprocess.SignalMax)
	}
}

// stop sends sig, which pauses or resumes the process. It waits until the kernel reports the wanted
// state. If the process is dead, stop does nothing.
func (p *process) stop(ctx context.Context, sig syscall.Signal, want cluster.State) error {
	p.turn.Lock()
	defer p.turn.Unlock()
	r := p.alive()
	if r == nil {
		return nil
	}
	if err := subprocess.Signal(r.pid, sig); err != nil {
		return fmt.Errorf("local: cannot send the signal %v to %s: %w", sig, p.name, err)
	}
	deadline := time.Now().Add(subprocess.SignalMax)
	for time.Now().Before(deadline) {
		if s := r.state(); s == want || s == cluster.Dead {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("local: cannot send the signal %v to %s: %w", sig, p.name, ctx.Err())
		case <-time.After(time.Millisecond):
		}
	}
	return fmt.Errorf("local: %s (pid %d) is %s instead of %s, %v after the signal %v", p.name, r.pid, r.state(), want, subprocess.SignalMax, sig)
}

// state returns the state that the kernel reports.
func (p *process) state() cluster.State {
	r := p.alive()
	if r == nil {
		return cluster.Dead
	}
	return r.state()
}

func (r *running) state() cluster.State {
	state, birth, err := subprocess.Stat(r.pid)
	switch {
	case err != nil, birth != r.birth, state == "Z", state == "X":
		return cluster.Dead
	case state == "T", state == "t":
		return cluster.Paused
	default:
		return cluster.Running
	}
}
