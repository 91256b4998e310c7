package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// session is one session of the driver. If it moves, it goes to the next server whenever its
// connection is lost. The driver then sends its last zxid and its watches, but no request for a
// second time. Once the session has expired, it stays disconnected; the driver by itself would
// silently open a new one.
type session struct {
	driver  *zk.Conn
	target  clients.Target
	timeout time.Duration // the session timeout that the client asks for
	only    net.Conn      // the only connection of a session that does not move, or nil
	done    chan struct{} // closed when the driver has stopped

	mu        sync.Mutex
	node      cluster.Node  // the server of the newest connection
	wire      *clients.Wire // the newest connection
	handshake *time.Timer   // closes wire if the server does not accept the session
	changed   chan struct{} // closed and replaced when `connected` or `over` changes
	dials     int
	connected bool
	frozen    bool
	over      error // why the session makes no more connections
}

// Why a session makes no more connections.
var (
	errExpired = errors.New("the session has expired")
	errClosed  = errors.New("the session is closed")
	errRedial  = errors.New("the connection is lost")
)

const (
	// redialPause is the pause between two attempts to connect.
	redialPause = 50 * time.Millisecond
	// closeTimeout is the timeout for closing a session, since the server may not answer.
	closeTimeout = 200 * time.Millisecond
)

// silent keeps the driver from logging.
type silent struct{}

// Printf implements zk.Logger.
func (silent) Printf(string, ...any) {}

// openSession opens a session with the target's server, and logs in. If only is not nil, it is a
// connection to that server, and the session ends with it. Otherwise the session moves.
func openSession(ctx context.Context, t clients.Target, only net.Conn) (*session, error) {
	r := &session{
		target: t, timeout: sessionTimeout(t), only: only, node: t.Node,
		done: make(chan struct{}), changed: make(chan struct{}),
	}
	driver, events, err := zk.Connect([]string{r.node.Ports[clientPort]}, r.timeout,
		zk.WithLogger(silent{}), zk.WithLogInfo(false),
		zk.WithHostProvider(servers{r}), zk.WithDialer(r.dial), zk.WithEventCallback(r.observe))
	if err != nil {
		return nil, err
	}
	r.driver = driver
	clients.Go(func() error {
		defer close(r.done)
		for range events {
		}
		return nil
	})
	err = r.await(ctx)
	if access := clients.AccessTo(t.Cluster); err == nil && access.User != "" {
		err = r.do(ctx, func() error { return driver.AddAuth("digest", []byte(access.User+":"+access.Password)) })
	}
	if err != nil {
		r.stop()
		r.move()
		clients.Go(func() error { r.close(); return nil }) // the driver may take a second
		return nil, err
	}
	return r, nil
}

// servers implements zk.HostProvider. It leaves the choice of the server to session.dial.
type servers struct{ r *session }

// Init implements zk.HostProvider.
func (servers) Init([]string) error { return nil }

// Len implements zk.HostProvider.
func (servers) Len() int { return 1 }

// Connected implements zk.HostProvider.
func (servers) Connected() {}

// Next implements zk.HostProvider. Only if retryStart is true does the driver fail its queued
// requests, and notice that it was closed.
func (s servers) Next() (server string, retryStart bool) { return "", s.r.ended() != nil }

// connect returns the next connection, and how long its server may take to accept the session.
func (r *session) connect(limit time.Duration) (conn net.Conn, patience time.Duration, err error) {
	node, pause := r.nextServer()
	ctx, cancel := context.WithTimeout(context.Background(), pause+limit)
	defer cancel()
	if err := errors.Join(r.ended(), wait.Sleep(ctx, pause)); err != nil {
		return nil, 0, err
	}
	if r.only != nil {
		return r.only, history.Forever, nil // the deadline of openSession applies
	}
	conn, err = clients.AccessTo(r.target.Cluster).Dial(ctx, node.Ports[clientPort])
	return conn, r.timeout / 3, err // the driver would wait for a paused server for much longer than the session lasts
}

// dial is the driver's dialer.
func (r *session) dial(_, _ string, limit time.Duration) (net.Conn, error) {
	raw, patience, err := r.connect(limit)
	if err != nil {
		return nil, err
	}
	answers := newAnswers()
	wire := &clients.Wire{Conn: requests{raw, answers}, Inspect: answers.inspect}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over != nil {
		_ = raw.Close()
		return nil, r.over
	}
	if r.frozen {
		wire.Freeze()
	}
	r.wire, r.handshake = wire, time.AfterFunc(patience, func() { _ = wire.Close() })
	return wire, nil
}

// nextServer returns the server for the next attempt, and how long to wait before it.
func (r *session) nextServer() (cluster.Node, time.Duration) {
	var nodes []cluster.Node
	if r.target.Cluster != nil {
		nodes = r.target.Cluster.Nodes()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.dials++; r.dials == 1 {
		return r.node, 0
	}
	if len(nodes) > 0 && r.only == nil {
		r.node = nodes[(slices.IndexFunc(nodes, func(n cluster.Node) bool { return n.Name == r.node.Name })+1)%len(nodes)]
	}
	return r.node, redialPause
}

// observe follows the state of the driver.
func (r *session) observe(e zk.Event) {
	if e.Type != zk.EventSession {
		return
	}
	r.change(func() {
		switch e.State {
		case zk.StateHasSession:
			r.handshake.Stop()
			r.connected = true
		case zk.StateExpired:
			r.over = errExpired
		case zk.StateConnecting:
			if r.dials > 0 {
				r.disconnect()
			}
		case zk.StateDisconnected:
			r.disconnect()
		default:
		}
	})
}

// change calls f under the lock, and wakes the callers of await.
func (r *session) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
	close(r.changed)
	r.changed = make(chan struct{})
}

// disconnect closes the connection. The caller holds the lock.
func (r *session) disconnect() {
	if r.connected = false; r.only != nil && r.over == nil {
		r.over = errRedial
	}
	if r.wire != nil {
		r.handshake.Stop()
		_ = r.wire.Close()
	}
}

// move closes the connection, so that the session moves to the next server, or ends.
func (r *session) move() { r.change(r.disconnect) }

// ended returns why the session makes no more connections, such as errExpired, or else nil.
func (r *session) ended() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.over
}

// await waits until a server has accepted the session.
func (r *session) await(ctx context.Context) error {
	for {
		r.mu.Lock()
		connected, over, changed := r.connected, r.over, r.changed
		r.mu.Unlock()
		if connected || over != nil {
			return over
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("no server has accepted the session: %w", ctx.Err())
		}
	}
}

// do waits for a connection, calls f, and classifies its error. The error is marked with
// history.SessionLost only if the session has ended. The driver's calls accept no deadline. So if
// ctx is done first, do closes the connection, and f may still be running: in a session that moves,
// a request that it has queued can reach the next server.
func (r *session) do(ctx context.Context, f func() error) error {
	ctx, cancel := clients.Limited(ctx, r.target.Timeout)
	defer cancel()
	err := r.await(ctx)
	if err != nil {
		err = history.Definite(fmt.Errorf("zookeeper: %w", err))
	} else {
		select {
		case err = <-clients.Go(f):
			err = r.classify(err)
		case <-ctx.Done():
			r.move()
			err = fmt.Errorf("zookeeper: no answer: %w", ctx.Err())
		}
	}
	if err != nil && r.ended() != nil {
		return history.SessionLost(err)
	}
	return err
}

// classify is like the function classify, but a lost connection does not end a session that moves.
func (r *session) classify(err error) error {
	switch {
	case r.only != nil:
		return classify(err)
	case errors.Is(err, zk.ErrSessionExpired):
		r.change(func() { r.over = errExpired })
	case errors.Is(err, zk.ErrSessionMoved):
		r.move()
	}
	if marked := classify(err); !history.IsSessionLost(marked) {
		return marked
	}
	return fmt.Errorf("zookeeper: %w", err)
}

// freeze blocks or unblocks everything that the session sends, also on new connections.
func (r *session) freeze(frozen bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch r.frozen = frozen; {
	case r.wire == nil:
	case frozen:
		r.wire.Freeze()
	default:
		r.wire.Thaw()
	}
}

// stop keeps the session from making more connections, and reports whether it has one.
func (r *session) stop() (connected bool) {
	r.change(func() {
		connected = r.connected
		if r.over == nil {
			r.over = errClosed
		}
	})
	return connected
}

// close ends the session at its server, if possible, and stops the driver. It may be called twice.
func (r *session) close() {
	if !r.stop() {
		r.move()
	}
	timeout := time.AfterFunc(closeTimeout, r.move)
	defer timeout.Stop()
	clients.Go(func() error { r.driver.Close(); return nil }) // waits for up to a second if there is no connection
	<-r.done
}

// lostFor reports whether the newest connection is lost, and how long ago.
func (r *session) lostFor() (ago time.Duration, lost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.wire.LostFor()
}
