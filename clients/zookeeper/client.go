package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
)

// Client is one session over one connection. It never reconnects, so all its operations reach the
// same server. Workloads whose sessions move between servers use further connections; see roaming.
type Client struct {
	driver *zk.Conn
	conn   *clients.Wire
	sync   bool // sync before each read, so that the server catches up with the leader
	limit  time.Duration
	recipe string        // lock recipe
	done   chan struct{} // closed when the driver has stopped
	closed sync.Once
	style  *forms.Style
	*further

	candidate *candidate // guarded by electing
	electing  sync.Mutex

	watcher *watcher
}

// further contains the further connections of a client, which end with it. A pointer keeps Client comparable.
type further struct {
	target clients.Target
	mu     sync.Mutex
	others []*roaming

	replicas replicas
}

// own makes the client freeze and close a further connection. It closes those that have ended.
func (c *Client) own(x *roaming) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.others = append(slices.DeleteFunc(c.others, func(old *roaming) bool {
		if old.ended() == nil {
			return false
		}
		old.close()
		return true
	}), x)
}

// each calls f for all further connections.
func (c *Client) each(f func(*roaming)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range c.others {
		f(x)
	}
}

// sessionTimeout returns the timeout that clients request for their sessions.
func sessionTimeout(t clients.Target) time.Duration {
	if d := t.Options.Duration("session"); d > 0 {
		return d
	}
	return 4 * time.Second
}

// headerSize is the size of the header of each response. The driver panics if a response is
// shorter.
const headerSize = 16

var errRedial = errors.New("the connection is lost")

// silent keeps the driver from logging.
type silent struct{}

// Printf implements zk.Logger.
func (silent) Printf(string, ...any) {}

// Open connects to the target's server and waits for a session.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	addr := t.Node.Ports[clientPort]
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	fail := func(err error) (*Client, error) {
		return nil, history.Definite(fmt.Errorf("zookeeper: no session with %s at %s: %w", t.Node.Name, addr, err))
	}
	access := clients.AccessTo(t.Cluster)
	raw, err := access.Dial(ctx, addr)
	if err != nil {
		return fail(err)
	}
	answers := newAnswers()
	c := &Client{
		conn: &clients.Wire{Conn: requests{raw, answers}, Inspect: answers.inspect}, sync: t.Options.String("reads") == readSync,
		limit: t.Timeout, recipe: t.Options.String("recipe"), done: make(chan struct{}), further: &further{target: t}, watcher: newWatcher(t),
		style: offer().Style(t.Options),
	}
	var dialed atomic.Bool
	driver, events, err := zk.Connect([]string{addr}, sessionTimeout(t),
		zk.WithLogger(silent{}), zk.WithLogInfo(false),
		zk.WithDialer(func(string, string, time.Duration) (net.Conn, error) {
			if dialed.Swap(true) {
				return nil, errRedial
			}
			return c.conn, nil
		}))
	if err != nil {
		_ = raw.Close()
		return fail(err)
	}
	c.driver = driver
	established := make(chan error, 1)
	clients.Go(func() error { c.follow(events, established); return nil })
	select {
	case err = <-established:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err == nil && access.User != "" {
		err = c.do(ctx, func() error { return driver.AddAuth("digest", []byte(access.User+":"+access.Password)) })
	}
	if err != nil {
		_ = c.conn.Close()
		// The driver may take a second to close the session.
		clients.Go(c.Close)
		return fail(err)
	}
	return c, nil
}

// follow reads the driver's events until the end of the session. It sends exactly one value on
// `established`: nil once the session is open, or else an error.
func (c *Client) follow(events <-chan zk.Event, established chan<- error) {
	defer close(c.done)
	settled := false
	settle := func(err error) {
		if !settled {
			settled = true
			established <- err
		}
	}
	for e := range events {
		switch e.State {
		case zk.StateHasSession:
			settle(nil)
		case zk.StateDisconnected, zk.StateExpired, zk.StateAuthFailed:
			settle(errors.New("the server closed the connection"))
		default:
		}
	}
	settle(errors.New("the connection ended"))
}

// closeTimeout is the timeout for closing the session, since the server may not answer.
const closeTimeout = 200 * time.Millisecond

// Close implements clients.Client. It closes the session at the server, if possible, and stops the
// driver.
func (c *Client) Close() error {
	c.closed.Do(func() {
		c.each((*roaming).close)
		c.watcher.close()
		c.replicas.close()
		timeout := time.AfterFunc(closeTimeout, func() { _ = c.conn.Close() })
		c.driver.Close()
		timeout.Stop()
		_ = c.conn.Close()
		<-c.done
	})
	return nil
}

// do calls f and classifies its error. The driver's calls accept no deadline. So if ctx is done
// first, do closes the connection, which ends the call and the session.
func (c *Client) do(ctx context.Context, f func() error) error {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	if c.conn.Lost() {
		return history.SessionLost(history.Definite(fmt.Errorf("zookeeper: %w", errRedial)))
	}
	select {
	case err := <-clients.Go(f):
		return classify(err)
	case <-ctx.Done():
		_ = c.conn.Close() // ends the pending call
		return history.SessionLost(fmt.Errorf("zookeeper: no answer: %w", ctx.Err()))
	}
}

// reply is like do for an f that fills in a reply. After an error the reply is empty, because f may
// still be running.
func (c *Client) reply(ctx context.Context, f func(*history.Reply) error) (history.Reply, error) {
	var r history.Reply
	if err := c.do(ctx, func() error { return f(&r) }); err != nil {
		return history.Reply{}, err
	}
	return r, nil
}

// classify marks an error with history.Definite if the operation certainly had no effect; see the
// table in the package comment.
func classify(err error) error {
	if err == nil {
		return nil
	}
	wrapped := fmt.Errorf("zookeeper: %w", err)
	for _, refused := range []error{
		zk.ErrNoNode, zk.ErrNodeExists, zk.ErrBadVersion, zk.ErrNotEmpty, zk.ErrNoChildrenForEphemerals,
		zk.ErrNoAuth, zk.ErrInvalidACL, zk.ErrBadArguments, zk.ErrInvalidPath, errUnequal,
	} {
		if errors.Is(err, refused) {
			return history.Definite(wrapped)
		}
	}
	switch {
	case errors.Is(err, zk.ErrNoServer):
		return history.SessionLost(history.Definite(wrapped))
	case errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrSessionExpired),
		errors.Is(err, zk.ErrSessionMoved), errors.Is(err, zk.ErrClosing):
		return history.SessionLost(wrapped)
	}
	return wrapped
}

// path returns the path of the znode that stores a key.
func path(key string) string { return "/" + url.PathEscape(key) }
