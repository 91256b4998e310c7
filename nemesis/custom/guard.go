package custom

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
)

// A fault's commands run in a separate process, the guard, which survives Ctrl-C and a crash of
// faultline. When its stdin is closed, the guard waits for the running command and then reverts the
// fault.

// Orders are the commands for one node. The guard reads them from the first line of its input.
type Orders struct {
	Folder string   `json:"folder"`
	Start  []string `json:"start"`
	Revert []string `json:"revert"`
	Probe  []string `json:"probe"`
}

// The commands that a guard runs.
const (
	opStart  = "start"
	opRevert = "revert"
	opProbe  = "probe"
)

type request struct {
	N  int    `json:"n"`
	Op string `json:"op"`
}

type answer struct {
	N     int    `json:"n"`
	Code  int    `json:"code"`            // exit code
	Error string `json:"error,omitempty"` // set if the command produced no exit code
	Text  string `json:"text,omitempty"`  // the end of the output
}

const (
	// commandTimeout is the timeout for each command. It is shorter than the default
	// nemesis.Env.Timeout.
	commandTimeout = 25 * time.Second
	// alone is how long the guard keeps trying to revert the fault after faultline has exited.
	alone = 10 * time.Minute
)

// Guard is the main loop of the guard process. It runs the commands that faultline requests, and
// reverts the fault on EOF or when ctx is done.
func Guard(ctx context.Context, in io.Reader, out, log io.Writer) error {
	s := bufio.NewScanner(in)
	s.Buffer(nil, maxFileSize)
	var o Orders
	if !s.Scan() || json.Unmarshal(s.Bytes(), &o) != nil || len(o.Start) == 0 || len(o.Revert) == 0 || len(o.Probe) == 0 {
		return errors.New("guard: the first line of the input does not contain the commands start, revert and probe")
	}
	lines := make(chan request)
	go func() {
		defer close(lines)
		for s.Scan() {
			var q request
			if json.Unmarshal(s.Bytes(), &q) == nil {
				lines <- q
			}
		}
	}()
	acts, reverted := false, false
	for open := true; open; {
		var q request
		select {
		case <-ctx.Done():
			open = false
		case q, open = <-lines:
		}
		if !open {
			break
		}
		acts = acts || q.Op == opStart
		a := o.run(ctx, q.Op)
		a.N = q.N
		switch {
		case a.Error != "":
		case q.Op == opRevert && a.Code == 0:
			reverted = true
		case q.Op == opProbe && a.Code == 1 && reverted:
			acts = false
		}
		b, _ := json.Marshal(a)           // cannot fail
		_, _ = out.Write(append(b, '\n')) // fails only if the harness has ended
	}
	if !acts {
		return nil
	}
	return o.revertAlone(context.WithoutCancel(ctx), reverted, log)
}

// revertAlone reverts the fault after the harness has ended. It retries until the probe shows that
// the fault is gone. If reverted is true, the revert command has already succeeded, so revertAlone
// begins with the probe.
func (o Orders) revertAlone(ctx context.Context, reverted bool, log io.Writer) error {
	var last answer
	rt := cluster.Real()
	for pause := 100 * time.Millisecond; rt.Now() < alone; pause = min(2*pause, 10*time.Second) {
		if !reverted {
			last = o.run(ctx, opRevert)
		}
		reverted = false
		if a := o.run(ctx, opProbe); a.Code == 1 && a.Error == "" {
			return nil
		}
		_ = rt.Sleep(ctx, pause)
	}
	command := new(secrets.Set).Marked(strings.Join(o.Revert, " "))
	err := fmt.Errorf("guard: cannot revert a fault: %s; run this command yourself in the folder %s: %s", last.problem(), o.Folder, command)
	fmt.Fprintln(log, err)
	return err
}

// run runs a command with the timeout commandTimeout. It ignores cancellation of ctx.
func (o Orders) run(ctx context.Context, op string) answer {
	words := map[string][]string{opStart: o.Start, opRevert: o.Revert, opProbe: o.Probe}[op]
	if words == nil {
		return answer{Error: "unknown operation"}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = o.Folder
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second // background children may keep the output pipe open
	var text subprocess.Tail    // the output can be endless
	cmd.Stdout = &text
	cmd.Stderr = &text
	err := cmd.Run()
	a := answer{Text: text.String()}
	switch exited, ok := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		a.Error = fmt.Sprintf("%s did not end within %v", words[0], commandTimeout)
	case ok && exited.ExitCode() >= 0:
		a.Code = exited.ExitCode()
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		a.Error = err.Error()
	}
	return a
}

// problem describes why a command failed.
func (a answer) problem() string {
	s := a.Error
	if s == "" {
		s = fmt.Sprintf("exit code %d", a.Code)
	}
	if a.Text != "" {
		s += ": " + a.Text
	}
	return s
}

// guard is the harness' connection to a guard process.
type guard struct {
	in      io.WriteCloser
	answers chan answer

	turn     sync.Mutex
	n        int
	reverted bool
	ended    sync.Once
}

// newGuard starts a guard process by re-executing the current binary with the argument "guard". The
// binary must therefore support faultline's subcommands.
func newGuard(o Orders) (*guard, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, "guard") //nolint:noctx // it ends after its input
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("cannot start the process that reverts the fault: %w", err)
	}
	g := &guard{in: in, answers: make(chan answer, 1)}
	go func() { // ends with the guard
		defer close(g.answers)
		for s := bufio.NewScanner(out); s.Scan(); {
			var a answer
			if json.Unmarshal(s.Bytes(), &a) == nil {
				select {
				case <-g.answers: // drop a stale answer
				default:
				}
				g.answers <- a
			}
		}
		_ = cmd.Wait()
	}()
	b, err := json.Marshal(o)
	if err == nil {
		_, err = in.Write(append(b, '\n'))
	}
	return g, err
}

// close ends the guard, which reverts the fault if that has not happened yet.
func (g *guard) close() { g.ended.Do(func() { _ = g.in.Close() }) }

func (g *guard) ask(ctx context.Context, op string) (answer, error) {
	g.turn.Lock()
	defer g.turn.Unlock()
	g.n++
	b, err := json.Marshal(request{g.n, op})
	if err == nil {
		_, err = g.in.Write(append(b, '\n'))
	}
	for err == nil {
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case a, ok := <-g.answers:
			switch {
			case !ok:
				err = errors.New("the process that reverts the fault has ended")
			case a.N == g.n && a.Error != "":
				err = errors.New(a.problem())
			case a.N == g.n:
				return a, nil
			}
		}
	}
	return answer{}, fmt.Errorf("%s: %w", op, err)
}

// run runs a command that must succeed.
func (g *guard) run(ctx context.Context, op string) error {
	a, err := g.ask(ctx, op)
	if err == nil && a.Code != 0 {
		err = fmt.Errorf("%s: %s", op, a.problem())
	}
	return err
}

// revert reverts the fault. If the fault is already reverted, it does nothing.
func (g *guard) revert(ctx context.Context) error {
	if g.reverted {
		return nil
	}
	err := g.run(ctx, opRevert)
	g.reverted = err == nil
	return err
}

// probe reports whether the fault acts on the node.
func (g *guard) probe(ctx context.Context) (bool, error) {
	a, err := g.ask(ctx, opProbe)
	if err == nil && a.Code > 1 {
		err = fmt.Errorf("probe: %s; expected exit code 0 (fault active) or 1 (not active)", a.problem())
	}
	return a.Code == 0, err
}
