package clientprogram

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
)

// served is a client program that runs in a goroutine; see clients.Program.Serve. It implements
// cluster.ClientProcess. A goroutine cannot be stopped, so its connections are cut or closed instead.
type served struct {
	io.Reader
	io.Writer

	gateway *gateway.Gateway
	stop    func()
	done    chan struct{}
	err     error // valid once done is closed
}

// serve starts a program whose connections pass through g, which it then owns.
func serve(program *clients.Program, g *gateway.Gateway) *served {
	ctx, cancel := context.WithCancel(context.Background())
	programIn, in := io.Pipe()
	out, programOut := io.Pipe()
	s := &served{Reader: out, Writer: in, gateway: g, done: make(chan struct{})}
	s.stop = func() {
		_, _ = in.Close(), out.Close() // closing a pipe never fails
		cancel()
	}
	ended := clients.Go(func() error { return program.Serve(ctx, programIn, programOut) })
	clients.Go(func() error {
		s.err = <-ended
		close(s.done)
		return errors.Join(programIn.Close(), programOut.Close())
	})
	return s
}

// Kill implements cluster.ClientProcess. The program loses its connections first, so that it cannot clean up.
func (s *served) Kill() error {
	s.gateway.Close()
	s.stop()
	return nil
}

// Exit implements cluster.ClientProcess.
func (s *served) Exit() string {
	select {
	case <-s.done:
		if s.err != nil {
			return fmt.Sprint(s.err)
		}
		return "it has returned"
	case <-time.After(exitTimeout):
		return ""
	}
}

// Pause implements cluster.ClientProcess.
func (s *served) Pause(ctx context.Context) error { return s.Cut(ctx, true) }

// Resume implements cluster.ClientProcess.
func (s *served) Resume() error {
	s.gateway.Cut(false)
	return nil
}

// Cut implements cluster.ClientProcess.
func (s *served) Cut(_ context.Context, on bool) error {
	s.gateway.Cut(on)
	return nil
}

// Blocked implements cluster.ClientProcess.
func (s *served) Blocked(context.Context) (bool, error) { return s.gateway.Blocked(), nil }
