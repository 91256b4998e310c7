package clientprogram

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
)

// exitTimeout is how long to wait for a program to exit after it has closed its output.
const exitTimeout = 200 * time.Millisecond

// process is a client program on this machine. It implements cluster.ClientProcess.
type process struct {
	*subprocess.Helper

	in, out *os.File // its standard input and output
	gateway *gateway.Gateway
}

// spawn starts a client program whose connections may pass through g, which it then owns. If hosts is
// not nil, the program gets a private network with only these.
func spawn(ctx context.Context, cmd *exec.Cmd, stderr io.Writer, g *gateway.Gateway, hosts []gateway.Host) (_ *process, err error) {
	p := &process{gateway: g}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.Kill())
		}
	}()
	if _, err := exec.LookPath(cmd.Path); err != nil {
		return nil, err
	}
	var stdin, stdout *os.File
	if stdin, p.in, err = os.Pipe(); err != nil {
		return nil, err
	}
	defer stdin.Close()
	if p.out, stdout, err = os.Pipe(); err != nil {
		return nil, err
	}
	defer stdout.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = stdin, stdout, stderr, time.Second
	started := func(context.Context, bool) error { return nil }
	if hosts != nil {
		helper, err := gateway.Helper()
		if err != nil {
			return nil, err
		}
		if started, err = g.Enclose(cmd, helper, hosts); err != nil {
			return nil, err
		}
	}
	p.Helper, err = subprocess.StartHelper(cmd)
	if err = errors.Join(err, started(ctx, err == nil)); err != nil {
		return nil, err
	}
	return p, nil
}

// Read implements cluster.ClientProcess.
func (p *process) Read(b []byte) (int, error) { return p.out.Read(b) }

// Write implements cluster.ClientProcess.
func (p *process) Write(b []byte) (int, error) { return p.in.Write(b) }

// Kill implements cluster.ClientProcess.
func (p *process) Kill() (err error) {
	if p.Helper != nil {
		err = p.Helper.Kill()
	}
	_, _ = p.in.Close(), p.out.Close() // closing them again fails, which does not matter
	p.gateway.Close()
	return err
}

// Exit implements cluster.ClientProcess.
func (p *process) Exit() string {
	select {
	case <-p.Done():
		return p.Helper.Exit()
	case <-time.After(exitTimeout):
		return ""
	}
}

// Cut implements cluster.ClientProcess.
func (p *process) Cut(_ context.Context, on bool) error {
	p.gateway.Cut(on)
	return nil
}

// Blocked implements cluster.ClientProcess.
func (p *process) Blocked(context.Context) (bool, error) { return p.gateway.Blocked(), nil }
