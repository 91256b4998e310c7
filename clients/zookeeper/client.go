package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
)

// Client has one session over one connection. It never reconnects, so all its operations reach the
// same server. Some workloads use further sessions: those of the driver if they must move between
// servers, and a link where the driver cannot do what they need.
type Client struct {
	session *session
	driver  *zk.Conn // of session
	reads   string   // value of the option "reads"
	numbers numbering
	limit   time.Duration
	recipe  string // lock recipe
	place   int64  // in the queue of the latest fencingLock; the client holds one lock at a time
	closed  sync.Once
	style   *forms.Style
	*further

	candidate *candidate // guarded by electing
	electing  sync.Mutex

	watcher *watcher
}

// further contains the further connections of a client, which end with it. A pointer keeps Client comparable.
type further struct {
	target clients.Target
	mu     sync.Mutex
	others []*session
	kept   map[*ticket]*pipeline // the connections of the sessions that are used at this client

	replicas replicas
}

// roam opens a session that moves, at first with the client's server. It ends when the client is
// closed. All errors are marked with history.Definite.
func (c *Client) roam(ctx context.Context) (*session, error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	fresh, err := openSession(ctx, c.target, nil)
	if err != nil {
		return nil, history.SessionLost(history.Definite(fmt.Errorf("zookeeper: %w", err)))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.others = append(slices.DeleteFunc(c.others, func(old *session) bool {
		if old.ended() == nil {
			return false
		}
		old.close()
		return true
	}), fresh)
	return fresh, nil
}

// each calls f for all sessions of the driver.
func (c *Client) each(f func(*session)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range c.others {
		f(x)
	}
	f(c.session)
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

// Open connects to the target's server and waits for a session.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	addr := t.Node.Ports[clientPort]
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	fail := func(err error) (*Client, error) {
		return nil, history.Definite(fmt.Errorf("zookeeper: no session with %s at %s: %w", t.Node.Name, addr, err))
	}
	conn, err := clients.AccessTo(t.Cluster).Dial(ctx, addr)
	if err != nil {
		return fail(err)
	}
	own, err := openSession(ctx, t, conn)
	if errors.Is(err, errRedial) {
		err = errors.New("the server closed the connection")
	}
	if err != nil {
		_ = conn.Close()
		return fail(err)
	}
	return &Client{
		session: own, driver: own.driver, reads: t.Options.String("reads"), limit: t.Timeout,
		recipe: t.Options.String("recipe"), style: offer().Style(t.Options), watcher: newWatcher(t),
		numbers: numbering(t.Options.String("versions")),
		further: &further{target: t, kept: map[*ticket]*pipeline{}},
	}, nil
}

// Close implements clients.Client. It closes the session at the server, if possible, and stops the
// driver.
func (c *Client) Close() error {
	c.closed.Do(func() {
		c.watcher.close()
		c.replicas.close()
		c.disconnectAll()
		c.each((*session).close)
	})
	return nil
}

// do calls f in the client's session, and classifies its error.
func (c *Client) do(ctx context.Context, f func() error) error { return c.session.do(ctx, f) }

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
