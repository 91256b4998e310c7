package redis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// conn is one connection to one server. It never reconnects, and performs one operation at a time.
type conn struct {
	node string
	rdb  *driver.Client
	raw  *clients.Wire
	turn chan struct{} // semaphore, held during an operation
	// foreign is true if the server may not be Redis, so that only some error replies are definite.
	foreign bool
}

// silent keeps the driver from logging.
type silent struct{}

// Printf implements the driver's logger.
func (silent) Printf(context.Context, string, ...any) {}

// patience is how much longer than an operation's timeout the driver waits for a reply.
const patience = 5 * time.Second

var errRedial = errors.New("the connection is lost")

// dial connects to one of the node's ports and logs in. Sentinels get the password only if they ask
// for one.
func dial(ctx context.Context, t clients.Target, n cluster.Node, port string) (*conn, error) {
	access := clients.AccessTo(t.Cluster)
	if port == sentinelPort && access.Password != "" && access.User != ownUser {
		open := access
		open.User, open.Password = "", ""
		if c, err := connect(ctx, t, n, port, open); err == nil || !isAuthError(err) {
			return c, err
		}
	}
	return connect(ctx, t, n, port, access)
}

func connect(ctx context.Context, t clients.Target, n cluster.Node, port string, access clients.Access) (*conn, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	addr := n.Ports[port]
	fail := func(err error) (*conn, error) {
		return nil, history.Definite(fmt.Errorf("redis: no session with %s at %s: %w", n.Name, addr, err))
	}
	tcp, err := access.Dial(ctx, addr)
	if err != nil {
		return fail(err)
	}
	c := &conn{node: n.Name, raw: &clients.Wire{Conn: tcp, Inspect: clients.Replies()}, turn: make(chan struct{}, 1)}
	var dialed atomic.Bool
	driver.SetLogger(silent{}) // the logger is global in the driver
	c.rdb = newDriver(&driver.Options{
		Addr: addr, Username: access.User, Password: access.Password, Protocol: 2, ContextTimeoutEnabled: true,
		MaxRetries: -1, PoolSize: 1,
		ReadTimeout: t.Timeout + patience, // also for writes; an operation's own deadline comes first
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			if dialed.Swap(true) {
				return nil, errRedial
			}
			return c.raw, nil
		},
	})
	// A proxy may accept connections although the server is down, so only a reply proves that the
	// server runs. An error reply counts too, since a server that is loading its data rejects
	// commands.
	var refused driver.Error
	if err := c.rdb.Ping(ctx).Err(); err != nil && (!errors.As(err, &refused) || isAuthError(err)) {
		c.close()
		return fail(err)
	}
	return c, nil
}

func (c *conn) close() {
	_ = c.rdb.Close()
	_ = c.raw.Close()
}

// do waits until the connection is free, performs one operation and classifies its error.
func (c *conn) do(ctx context.Context, f func(context.Context, *driver.Client) error) error {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return history.Definite(fmt.Errorf("redis: %w", ctx.Err()))
	}
	if c.raw.Lost() {
		return history.SessionLost(history.Definite(fmt.Errorf("redis: %w", errRedial)))
	}
	before := c.raw.Writes()
	err := f(ctx, c.rdb)
	if err == nil {
		return nil
	}
	if c.foreign && replies.IsImpossible(err) { // another server may have other rules for transactions
		return history.SessionLost(fmt.Errorf("redis: %v", err)) //nolint:errorlint // not an anomaly
	}
	if c.foreign && codeOf(err) != "" && !refusal(err) && history.TypeOf(err) != history.Fail {
		wait.BackOff(ctx)
		return history.SessionLost(fmt.Errorf("redis: %w", err))
	}
	err = classify(err, c.raw.Writes() > before)
	if history.TypeOf(err) == history.Fail && !errors.Is(err, errUnequal) && !redirected(err) {
		wait.BackOff(ctx)
	}
	return err
}

// classify marks an error with history.Definite if the operation certainly had no effect; see the
// table in the package comment.
func classify(err error, sent bool) error {
	wrapped := fmt.Errorf("redis: %w", err)
	var refused driver.Error
	switch {
	case errors.Is(err, errUnacknowledged):
		return wrapped
	case errors.Is(err, errUnequal), history.TypeOf(err) == history.Fail:
		return history.Definite(wrapped)
	case errors.As(err, &refused):
		// The primary may have changed. The next session finds the new one.
		return history.SessionLost(history.Definite(wrapped))
	case !sent:
		return history.SessionLost(history.Definite(wrapped))
	}
	return history.SessionLost(wrapped)
}

// Client is one session. It has a second connection if reads and writes go to different servers. In
// mode=cluster it has a connection to each primary that it has used.
type Client struct {
	limit  time.Duration
	wait   int
	write  *conn // nil in a cluster
	read   *conn
	closed sync.Once
	style  *forms.Style
	boot   atomic.Pointer[boot] // set by Boot
	// These are the options renew-keys, stray-requests and check-replies.
	renews, mayStray, checksReplies bool
	// requests selects the operations that stray.
	requests atomic.Int64
	// masters are the independent masters of Redlock, or nil.
	masters  *masters
	tracker  *tracker
	links    *links
	follower *follower
	replica  *ownReplica // nil unless the session's node is a replica at which it does not read
	router   *router     // nil unless the servers can redirect: in a cluster, and for a system file
}

// Open connects to the servers that the clients of t.Node use.
func Open(ctx context.Context, t clients.Target) (*Client, error) {
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	c := &Client{limit: t.Timeout, wait: t.Options.Int("wait"), style: offer().Style(t.Options), tracker: newTracker(t)}
	c.links = newLinks(t)
	c.renews, c.mayStray = t.Options.Bool("renew-keys"), t.Options.Bool("stray-requests")
	c.checksReplies = t.Options.Bool("check-replies")
	var err error
	if t.Options.String("mode") == clustered {
		c.router, err = routerOfCluster(ctx, t)
		return c, err
	}
	if t.Options.String("recipe") == redlock {
		return c.openRedlock(ctx, t)
	}
	primary, err := primaryFor(ctx, t)
	if err != nil {
		return nil, err
	}
	if err := c.connectTo(ctx, t, primary); err != nil {
		return nil, err
	}
	c.follower = followSentinel(ctx, t, primary.Name)
	return c, nil
}

// connectTo connects to the primary, and to the session's own node if it reads there.
func (c *Client) connectTo(ctx context.Context, t clients.Target, primary cluster.Node) (err error) {
	if c.write, err = dial(ctx, t, primary, redisPort); err != nil {
		return err
	}
	c.read = c.write
	switch {
	case primary.Name == t.Node.Name:
	case t.Options.String("reads") == replicaReads:
		if c.read, err = dial(ctx, t, t.Node, redisPort); err != nil {
			c.write.close()
		}
	default:
		c.replica = &ownReplica{target: t}
	}
	return err
}

// openRedlock connects to all masters; the first one stores the guarded data.
func (c *Client) openRedlock(ctx context.Context, t clients.Target) (*Client, error) {
	var err error
	if c.masters, err = openMasters(ctx, t); err != nil {
		return nil, err
	}
	c.write = c.masters.conns[0]
	c.read = c.write
	return c, nil
}

// primaryFor returns the primary to which the clients of t.Node write.
func primaryFor(ctx context.Context, t clients.Target) (cluster.Node, error) {
	switch t.Options.String("mode") {
	case replicated:
		nodes := t.Cluster.Nodes()
		return nodes[max(0, slices.IndexFunc(nodes, func(n cluster.Node) bool { return n.Home != nil && n.Home.IsPrimary }))], nil
	case sentinel:
		t.Node = trustedSentinel(ctx, t)
		s, err := dial(ctx, t, t.Node, sentinelPort)
		if err != nil {
			return cluster.Node{}, err
		}
		defer s.close()
		addr, err := s.rdb.Do(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", nameOfPrimary(t.Options)).StringSlice()
		if err == nil && len(addr) != 2 {
			err = fmt.Errorf("it answered %q", addr)
		}
		if err != nil {
			return cluster.Node{}, history.Definite(fmt.Errorf("redis: the sentinel on %s knows no primary: %w", t.Node.Name, err))
		}
		return nodeAt(t, addr[0], addr[1])
	}
	return t.Node, nil
}

// nearestSentinel returns the target's node, or the next one that has a sentinel.
func nearestSentinel(t clients.Target) cluster.Node {
	if t.Node.Ports[sentinelPort] != "" {
		return t.Node
	}
	nodes := t.Cluster.Nodes()
	own := slices.IndexFunc(nodes, func(n cluster.Node) bool { return n.Name == t.Node.Name })
	inTurn := slices.Concat(nodes[own:], nodes[:own])
	return inTurn[max(0, slices.IndexFunc(inTurn, func(n cluster.Node) bool { return n.Ports[sentinelPort] != "" }))]
}

// nodeAt returns the node with the given address. Redis may report either a node's client-facing
// address or its internal one.
func nodeAt(t clients.Target, host, port string) (cluster.Node, error) {
	var found []cluster.Node
	locator, _ := t.Cluster.(cluster.Locator)
	address := net.JoinHostPort(host, port)
	for _, n := range t.Cluster.Nodes() {
		if n.Ports[redisPort] == address || locator != nil && locator.Locate(address) == n.Name {
			return n, nil
		}
		if n.Host == host || locator != nil && locator.Locate(host) == n.Name {
			found = append(found, n)
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	return cluster.Node{}, history.Definite(fmt.Errorf("redis: %s is not the address of a node of this cluster", address))
}

// Close implements clients.Client.
func (c *Client) Close() error {
	c.closed.Do(func() {
		c.follower.close()
		c.tracker.close()
		c.links.close()
		c.router.close()
		c.replica.close()
		if c.masters != nil {
			c.masters.close()
			return
		}
		if c.write == nil {
			return
		}
		c.write.close()
		if c.read != c.write {
			c.read.close()
		}
	})
	return nil
}

// command sends an operation to a server and stores the result in the reply.
type command func(context.Context, *driver.Client, *history.Reply) error

// perform calls f with the given connection or, in a cluster, with a connection to the server that
// owns the key. It sets Reply.Node to the server used.
func (c *Client) perform(ctx context.Context, own *conn, key string, f command) (r history.Reply, err error) {
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	if c.follower.outdated() {
		return r, history.SessionLost(history.Definite(errReplaced))
	}
	if c.router != nil {
		return c.router.perform(ctx, own, key, c.strays(), f)
	}
	r.Node = own.node
	err = own.do(ctx, func(ctx context.Context, rdb *driver.Client) error { return f(ctx, rdb, &r) })
	return r, err
}

// Read implements register.Store.
func (c *Client) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.fetch(ctx, func(server *conn) (history.Reply, error) { return c.get(ctx, server, key) })
}

// get reads a key over the given connection.
func (c *Client) get(ctx context.Context, own *conn, key string) (history.Reply, error) {
	return c.query(ctx, own, "GET", key)
}

// errUnacknowledged is the error of a write that too few replicas acknowledged.
var errUnacknowledged = errors.New("too few replicas acknowledged in time")

// acknowledged waits until enough replicas have received the write (option "wait"). If too few
// replicas answer, the write remains on the primary.
func (c *Client) acknowledged(ctx context.Context, rdb *driver.Client) error {
	if c.wait == 0 {
		return nil
	}
	limit := c.limit
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline) * 9 / 10
	}
	n, err := rdb.Do(ctx, "WAIT", c.wait, max(1, limit.Milliseconds())).Int()
	if err == nil && n >= c.wait {
		return nil
	}
	return errors.Join(fmt.Errorf("%w: %d of %d", errUnacknowledged, n, c.wait), err)
}

// Write implements register.Store.
func (c *Client) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.store(ctx, "SET", key, value, math.MaxInt)
}

// compareAndSet is a Lua script that returns {1} on success, and otherwise {0, current value}.
const compareAndSet = `local v = redis.call('GET', KEYS[1])
if (v or '') ~= ARGV[1] then return {0, v} end
redis.call('SET', KEYS[1], ARGV[2])
return {1}`

// compareAndSetFor is like compareAndSet. Its third argument is the new value's time to live, in milliseconds.
const compareAndSetFor = `local v = redis.call('GET', KEYS[1])
if (v or '') ~= ARGV[1] then return {0, v} end
redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
return {1}`

// errUnequal is the error of a compare-and-set that found another value.
var errUnequal = errors.New("the current value is not the expected one")

// CAS implements register.Store.
func (c *Client) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	return c.CASFor(ctx, key, prev, next, 0)
}

// CASFor is like CAS, but the new value expires after ttl; 0 means never.
func (c *Client) CASFor(ctx context.Context, key string, prev, next any, ttl time.Duration) (history.Reply, error) {
	return c.perform(ctx, c.writer(), key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		text, err := c.style.Encode(next)
		if err != nil {
			return err
		}
		old := "" // an absent key
		if prev != nil {
			if old, err = c.style.Encode(prev); err != nil {
				return err
			}
		}
		var got []any
		if ttl > 0 {
			got, err = rdb.Eval(ctx, compareAndSetFor, []string{key}, old, text, milliseconds(ttl)).Slice()
		} else {
			got, err = c.swap(ctx, rdb, r, key, old, text)
		}
		if err != nil {
			return err
		}
		if len(got) == 1 && got[0] == int64(1) {
			return c.acknowledged(ctx, rdb)
		}
		if len(got) != 2 {
			return fmt.Errorf("the compare-and-set script returned an unexpected number of values: %d", len(got))
		}
		r.Observed = &history.Seen{}
		if seen, ok := got[1].(string); ok {
			r.Observed.Value = clients.Decode(seen)
		}
		return errUnequal
	})
}
