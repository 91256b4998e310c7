package systemfile

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster/local"
)

const (
	// maxLine is the maximum length of a line that a client program may print.
	maxLine = 1 << 20
	// exitTimeout is how long to wait for a program to exit after it has closed its output.
	exitTimeout = 200 * time.Millisecond
)

// program is a client program that runs as a process. It implements Pipe.
type program struct {
	process *local.Helper
	in, out *os.File // its standard input and output
	lines   *bufio.Reader
	errors  *local.Tail
}

// run starts a client program.
func run(cmd *exec.Cmd) (*program, error) {
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	out, stdout, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	defer stdout.Close()
	p := &program{in: in, out: out, lines: bufio.NewReaderSize(out, 16<<10), errors: &local.Tail{}}
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = stdin, stdout, p.errors, time.Second
	if p.process, err = local.StartHelper(cmd); err != nil {
		return nil, errors.Join(err, in.Close(), out.Close())
	}
	return p, nil
}

// limited makes pipe I/O honor the deadline and cancellation of ctx. `set` is the pipe's
// SetReadDeadline or SetWriteDeadline. The caller must call stop afterwards.
func limited(ctx context.Context, set func(time.Time) error) (stop func() bool, err error) {
	deadline, _ := ctx.Deadline()
	if err := set(deadline); err != nil {
		return nil, err
	}
	return context.AfterFunc(ctx, func() { _ = set(time.Unix(1, 0)) }), nil
}

// Send implements Pipe.
func (p *program) Send(ctx context.Context, line []byte) error {
	stop, err := limited(ctx, p.in.SetWriteDeadline)
	if err != nil {
		return err
	}
	defer stop()
	_, err = p.in.Write(line)
	return p.explain(ctx, err)
}

// Receive implements Pipe.
func (p *program) Receive(ctx context.Context) ([]byte, error) {
	stop, err := limited(ctx, p.out.SetReadDeadline)
	if err != nil {
		return nil, err
	}
	defer stop()
	var long []byte
	for {
		part, err := p.lines.ReadSlice('\n')
		if err == nil && long == nil {
			return bytes.TrimRight(part, "\r\n"), nil
		}
		long = append(long, part...)
		switch {
		case err == nil:
			return bytes.TrimRight(long, "\r\n"), nil
		case len(long) > maxLine:
			return nil, fmt.Errorf("the client program printed a line of more than %d bytes", maxLine)
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, p.explain(ctx, err)
		}
	}
}

// explain adds an explanation to an error of Send or Receive.
func (p *program) explain(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errors.Join(context.DeadlineExceeded, ctx.Err())
	case errors.Is(err, os.ErrClosed):
		return errOver
	}
	late := time.NewTimer(exitTimeout)
	defer late.Stop()
	select {
	case <-p.process.Done():
		return fmt.Errorf("the client program ended (%s)%s", p.process.Exit(), words(p.errors))
	case <-late.C:
		return fmt.Errorf("the client program closed its input or output%s", words(p.errors))
	}
}

// Close implements Pipe. It kills the program.
func (p *program) Close() error {
	err := p.process.Kill()
	_, _ = p.in.Close(), p.out.Close() // closing them again fails, which does not matter
	return err
}

// words formats the last lines of a program's stderr as a suffix for an error message.
func words(t *local.Tail) string {
	const lines = 5
	text := t.String()
	if text == "" {
		return ""
	}
	all := strings.Split(text, "\n")
	return "; its last output: " + strings.Join(all[max(0, len(all)-lines):], "\n  ")
}
