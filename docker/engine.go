package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/docker/cli/cli/connhelper"
	"github.com/moby/moby/client"
	"golang.org/x/time/rate"
)

// ErrNoEngine means that no container engine responds.
var ErrNoEngine = errors.New("cannot reach Docker")

// engineTimeout is the time limit for connecting to the engine.
const engineTimeout = 10 * time.Second

// Open connects to the same container engine as the docker CLI. The caller must close the
// connection.
func Open(ctx context.Context) (*client.Client, error) {
	l, err := openLine(ctx)
	if err != nil {
		return nil, err
	}
	return l.engine, nil
}

func noEngine(err error) error {
	advice := "start Docker or set DOCKER_HOST"
	if _, docker := exec.LookPath("docker"); docker != nil {
		advice = "install Docker (https://docs.docker.com/get-started/get-docker/) and start it, or set DOCKER_HOST"
		if _, podman := exec.LookPath("podman"); podman == nil {
			advice = "start Podman's API with `systemctl --user start podman.socket`, or set DOCKER_HOST"
		}
	}
	// The engine's client keeps only the text of this error.
	if strings.Contains(err.Error(), "permission denied") {
		advice = "your user may not use its socket; run `sudo usermod -aG docker $USER`, and log in again"
	}
	return fmt.Errorf("docker: %w: %s: %s; the bundled stores also run with --on local", ErrNoEngine, err.Error(), advice)
}

// line is a connection to the engine. closeAll closes all its sockets at once, which ends all pending
// requests.
type line struct {
	engine *client.Client
	host   string // the engine's address, such as ssh://user@machine

	mu   sync.Mutex
	open map[net.Conn]bool
	err  error // set by closeAll: why no more sockets can be opened
}

// openLine finds the engine and checks that it responds.
func openLine(ctx context.Context) (*line, error) {
	e, err := findEndpoint()
	if err != nil {
		return nil, noEngine(err)
	}
	l := &line{host: e.Host, open: map[net.Conn]bool{}}
	if err = l.connect(ctx, e); err == nil {
		return l, nil
	}
	if e.from != "" {
		err = fmt.Errorf("%s: %w", e.from, err)
	}
	return nil, noEngine(err)
}

func (l *line) connect(ctx context.Context, e endpoint) error {
	options, err := e.ClientOpts()
	if err != nil {
		return err
	}
	dial, err := dialer(e.Host)
	if err != nil {
		return err
	}
	if l.engine, err = client.New(append(options, client.WithDialContext(l.track(dial)))...); err != nil {
		return err
	}
	if err := l.ping(ctx, time.Now().Add(engineTimeout)); err != nil {
		return errors.Join(err, l.engine.Close())
	}
	return nil
}

func (l *line) ping(ctx context.Context, deadline time.Time) error {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	_, err := l.engine.Ping(ctx, client.PingOptions{})
	return err
}

type dialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// dialer returns the function that opens a socket to the engine at host.
func dialer(host string) (dialFunc, error) {
	var d net.Dialer
	if path, ok := strings.CutPrefix(host, "unix://"); ok {
		return func(ctx context.Context, _, _ string) (net.Conn, error) { return d.DialContext(ctx, "unix", path) }, nil
	}
	if !strings.HasPrefix(host, "ssh://") {
		return d.DialContext, nil
	}
	ssh, err := connhelper.GetConnectionHelper(host)
	if err != nil {
		return nil, err
	}
	// Each socket is a login, and by default sshd drops some if more than 10 are under way.
	logins := rate.NewLimiter(5, 4)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if err := logins.Wait(ctx); err != nil {
			return nil, err
		}
		return ssh.Dialer(ctx, network, addr)
	}, nil
}

// track returns a function that dials, and records the socket for closeAll.
func (l *line) track(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		c, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.err != nil {
			_ = c.Close()
			return nil, l.err
		}
		l.open[c] = true
		return &lineConn{c, l}, nil
	}
}

// closeAll closes all sockets and prevents new ones. Later requests fail with err.
func (l *line) closeAll(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	for c := range l.open {
		_ = c.Close()
	}
	clear(l.open)
}

// closeReason returns the reason given to closeAll, or nil.
func (l *line) closeReason() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// lineConn is a socket to the engine. Close also removes it from line.open.
type lineConn struct {
	net.Conn
	l *line
}

// Close implements net.Conn.
func (c *lineConn) Close() error {
	c.l.mu.Lock()
	delete(c.l.open, c.Conn)
	c.l.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite half-closes the socket, which sends EOF to an attached container.
func (c *lineConn) CloseWrite() error {
	if w, ok := c.Conn.(client.CloseWriter); ok {
		return w.CloseWrite()
	}
	return nil
}
