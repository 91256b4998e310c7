package reference

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// The modes of the lock, which model the recipes of real systems. "session" is ZooKeeper's ephemeral lock, and "queue"
// is its sequential lock and etcd's mutex. "guarded" is that of etcd and PostgreSQL, "row" that of MariaDB, "lease"
// also that of Cassandra, and "freed" that of a client program. Those of Redis run on servers that lose nothing.
const (
	sessions = "session" // the lock ends with the client's session, which heartbeats keep alive
	queued   = "queue"   // like session, but clients wait in a queue, and can write without a session
	guarded  = "guarded" // like queue, but the store may revoke the lock, and only its holder can write
	setnx    = "setnx"   // expires with its lease, yet promises mutual exclusion
	redlock  = "redlock" // like setnx, on a majority of independent nodes
	lease    = "lease"   // promises mutual exclusion only while the lease lasts
	fenced   = "fenced"  // like lease, and each write under the lock contains a fencing token
	row      = "row"     // like lease, and only the last client that got the lock can write
	freed    = "freed"   // like lease, and each lock must become free at the end
)

func hasSessions(mode string) bool { return mode == sessions || mode == queued || mode == guarded }
func hasTokens(mode string) bool   { return mode != setnx && mode != redlock && mode != row }
func guardsData(mode string) bool  { return mode == fenced || mode == guarded || mode == row }

// revoked is the fraction of locks that the store revokes early in "guarded" mode.
const revoked = 0.3

// mutex is the state of one lock.
type mutex struct {
	token  int64
	holder *grant
	queue  []*grant // clients that wait for the lock, in order
	live   []*grant // grants on which clients still rely
	known  int64    // highest token that a client has received
	used   int64    // highest token in an acknowledged write
	// replaced maps each old version of the guarded data to the lock holder that replaced this
	// version.
	replaced map[*version]*grant
}

// grant is a lock that a client has received.
type grant struct {
	client  *Client
	owner   string
	token   int64
	ttl     time.Duration
	until   time.Duration // when the store expires the lease, by the node's clock
	session *session
	sure    time.Duration // the client relies on the lease at least until then
	over    bool          // the client no longer relies on the lock
	stuck   bool          // neither a release nor the end of the lease frees the lock
}

// startLease computes how long the client relies on a lease that it requested at the given time.
func (g *grant) startLease(at time.Duration) { g.sure = at + g.ttl*99/100 - clockBound }

// reliedOn reports whether the client certainly relies on the lock now.
func (g *grant) reliedOn(now time.Duration) bool {
	return !g.over && now < g.sure && (g.session == nil || !g.session.mayBeOver(now))
}

// session is the session of a client with the store.
type session struct {
	timeout time.Duration
	heard   time.Duration // when the store received the last request
	sent    time.Duration // when the client sent the last request that was answered
	frozen  bool
	ended   bool
}

// isOver reports whether the store considers the session ended.
func (x *session) isOver(now time.Duration) bool { return x.ended || now > x.heard+x.timeout }

// mayBeOver reports whether the client must assume that its session has ended.
func (x *session) mayBeOver(now time.Duration) bool { return now > x.sent+x.timeout*2/3 }

// LockPromise implements lock.Locker.
func (*Client) LockPromise(o options.Values) (promise string, clocks time.Duration) {
	switch o.String("mode") {
	case lease, freed:
		return "exclusion-within-lease", clockBound
	case fenced:
		return "fenced-data", clockBound
	case guarded, row:
		return "fenced-data", 0
	}
	return "exclusion", 0
}

var (
	errOver = errors.New("the session has ended")
	errHeld = errors.New("another client holds the lock")
	errGone = errors.New("the lock is no longer held")
)

// inSession performs a request as part of the client's session, if there is one.
func (c *Client) inSession(ctx context.Context, f func(*Call) error) error {
	x, sent := c.session, c.s.now()
	if x == nil {
		return c.Do(ctx, f)
	}
	err := c.Do(ctx, func(q *Call) error {
		if x.isOver(c.s.now()) {
			return errOver
		}
		x.heard = c.s.now()
		return f(q)
	})
	switch {
	case errors.Is(err, errOver):
		return history.SessionLost(err)
	case err == nil:
		x.sent = max(x.sent, sent)
	}
	return err
}

// openSession opens a session and sends heartbeats that keep it alive.
func (c *Client) openSession(ctx context.Context, timeout time.Duration) error {
	w := c.s.world
	x := &session{timeout: timeout, heard: never - timeout, sent: c.s.now()}
	err := c.Do(ctx, func(*Call) error {
		x.heard = c.s.now()
		return nil
	})
	if err != nil {
		return history.Definite(err) // the lock was not requested yet
	}
	c.session = x
	w.Go(func() { // the session lasts longer than this operation
		for !c.closed && w.Sleep(context.Background(), timeout/4) == nil {
			if c.closed || x.frozen {
				continue
			}
			beat, cancel := w.WithTimeout(context.Background(), timeout/4)
			_ = c.inSession(beat, func(*Call) error { return nil })
			cancel()
		}
	})
	return nil
}

// endSession is called when the client is closed. It either closes the session in the store or lets
// the session time out, chosen at random.
func (c *Client) endSession() {
	for _, l := range c.s.locks {
		for _, g := range l.live {
			g.over = g.over || g.client == c
		}
	}
	if x := c.session; x != nil && c.s.chance(0.5) {
		last := *c
		c.s.world.Go(func() {
			ctx, cancel := c.s.world.WithTimeout(context.Background(), x.timeout)
			defer cancel()
			_ = last.Do(ctx, func(*Call) error {
				x.ended = true
				return nil
			})
		})
	}
}

// Lost implements lock.Watcher.
func (c *Client) Lost(string, string, int64) (ago time.Duration, lost bool) {
	if x := c.session; x != nil {
		ago = c.s.now() - x.sent - x.timeout*2/3
	}
	return ago, ago > 0
}

// Freeze implements lock.Freezer.
func (c *Client) Freeze() { c.freeze(true) }

// Thaw implements lock.Freezer.
func (c *Client) Thaw() { c.freeze(false) }

func (c *Client) freeze(on bool) {
	if c.session != nil {
		c.session.frozen = on
	}
}

func (s *Store) lock(key string) *mutex {
	if s.locks[key] == nil {
		s.locks[key] = &mutex{replaced: map[*version]*grant{}}
	}
	return s.locks[key]
}

// clock returns the current time as used for lease expiry.
func (c *Client) clock(q *Call) time.Duration {
	switch {
	case hasSessions(c.mode):
		return c.s.now()
	case c.mode == setnx: // a single server, so ignore the normal skew between nodes
		return c.s.now() + c.offset()
	}
	return q.Clock
}

// held reports whether some client holds the lock now.
func (l *mutex) held(clock, now time.Duration) bool {
	g := l.holder
	return g != nil && (g.stuck || clock < g.until) && (g.session == nil || !g.session.isOver(now))
}

// Acquire implements lock.Locker.
func (c *Client) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	g, err := c.newGrant(ctx, owner, ttl)
	if err == nil {
		err = c.inSession(ctx, func(q *Call) error { return c.take(q, c.s.lock(key), g) })
	}
	return g.reply(err)
}

// newGrant prepares a grant that the client can request from the store. If the mode uses sessions,
// newGrant opens a session.
func (c *Client) newGrant(ctx context.Context, owner string, ttl time.Duration) (*grant, error) {
	if hasSessions(c.mode) && c.session == nil {
		if err := c.openSession(ctx, ttl); err != nil {
			return nil, err
		}
	}
	return &grant{client: c, owner: owner, session: c.session, ttl: ttl, until: never, sure: never}, nil
}

// take grants the lock to a client, with a new token.
func (c *Client) take(q *Call, l *mutex, g *grant) error {
	if err := c.occupy(q, l, g); err != nil {
		return err
	}
	if hasTokens(c.mode) {
		g.token, _ = c.s.next(&l.token)
	}
	known := l.known
	q.OnReceived(func() { c.s.checkGrant(l, g, known) })
	return nil
}

// occupy makes g the holder of the lock. It fails if another client holds the lock, or if g is not
// the first grant in the queue.
func (c *Client) occupy(q *Call, l *mutex, g *grant) error {
	s := c.s
	l.queue = slices.DeleteFunc(l.queue, func(x *grant) bool { return x.session.isOver(s.now()) })
	if (l.held(c.clock(q), s.now()) || len(l.queue) > 0 && l.queue[0] != g) && !s.breaks(grantHeld) {
		if h := l.holder; h != nil && h.stuck && c.clock(q) > h.until {
			s.wrong++
		}
		return errHeld
	}
	l.leave(g)
	if g.session == nil {
		g.startLease(q.Invoked)
		g.until = c.clock(q) + g.ttl
	}
	if s.breaks(early) || c.mode == guarded && s.chance(revoked) {
		g.until = c.clock(q) + g.ttl/4
	}
	if l.token > 0 && s.breaks(half) {
		g.stuck, l.holder = true, g
		return errHeld
	}
	g.stuck = s.breaks(immortal)
	if !s.breaks(forget) {
		l.holder = g
	}
	return nil
}

func (l *mutex) leave(g *grant) {
	l.queue = slices.DeleteFunc(l.queue, func(x *grant) bool { return x == g })
}

// reply returns the result of the operation that requested the grant.
func (g *grant) reply(err error) (history.Reply, error) {
	if err != nil {
		return history.Reply{}, err
	}
	v := map[string]any{"owner": g.owner}
	if g.token > 0 {
		v["token"] = g.token
	}
	if g.session == nil {
		v["lease_ns"] = int64(g.ttl)
	}
	return history.Reply{Value: v}, nil
}

// expirer is a client whose locks must all become free at the end of a run.
type expirer struct{ *Client }

// LocksExpire implements lock.Expirer.
func (expirer) LocksExpire() {}

// waiter is a client that waits in a queue if another client holds the lock.
type waiter struct{ *Client }

// lookEvery is the interval at which a waiting client asks whether it is the first client in the
// queue.
const lookEvery = 20 * time.Millisecond

// AcquireWait implements lock.Waiter. The client waits in the queue until shortly before the
// operation's timeout. If a request fails during this time, the outcome is unknown, because the
// client may still get the lock.
func (w waiter) AcquireWait(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	c, l, end := w.Client, w.s.lock(key), w.s.now()+w.limit*3/4
	g, err := c.newGrant(ctx, owner, ttl)
	if err != nil {
		return history.Reply{}, err
	}
	err = c.inSession(ctx, func(*Call) error {
		l.queue = append(l.queue, g)
		return nil
	})
	if err != nil {
		return history.Reply{}, err
	}
	for {
		err = c.inSession(ctx, func(q *Call) error { return c.take(q, l, g) })
		if !errors.Is(err, errHeld) || c.s.now() >= end || c.s.world.Sleep(ctx, lookEvery) != nil {
			break
		}
	}
	if errors.Is(err, errHeld) {
		left := c.inSession(ctx, func(*Call) error {
			l.leave(g)
			return nil
		})
		if left == nil {
			return history.Reply{}, history.Definite(errHeld)
		}
		err = left
	}
	if err != nil {
		return history.Reply{}, fmt.Errorf("the request failed while the client waited in the queue: %s", err.Error())
	}
	return g.reply(nil)
}

// checkGrant counts a wrong answer if a client got the lock while another client still relied on
// it. It also counts a wrong answer if the token is not higher than lastToken.
func (s *Store) checkGrant(l *mutex, g *grant, lastToken int64) {
	l.live = slices.DeleteFunc(l.live, func(x *grant) bool { return x.over })
	held := slices.ContainsFunc(l.live, func(x *grant) bool { return x.reliedOn(s.now()) })
	l.live = append(l.live, g)
	if g.token > 0 && g.token <= lastToken || held && !guardsData(g.client.mode) {
		s.wrong++
	}
	l.known = max(l.known, g.token)
}

// Release implements lock.Locker.
func (c *Client) Release(ctx context.Context, key, owner string, _ int64) (history.Reply, error) {
	l := c.s.lock(key)
	l.giveUp(owner)
	err := c.inSession(ctx, func(q *Call) error { return c.free(q, l, owner) })
	if errors.Is(err, errGone) {
		return history.Reply{Observed: &history.Seen{}}, err
	}
	return history.Reply{}, err
}

// giveUp notes that the owner no longer relies on the lock.
func (l *mutex) giveUp(owner string) {
	for _, g := range l.live {
		g.over = g.over || g.owner == owner
	}
}

// free releases the lock if the owner still holds it.
func (c *Client) free(q *Call, l *mutex, owner string) error {
	if !l.held(c.clock(q), c.s.now()) || l.holder.owner != owner {
		return errGone
	}
	if l.holder.stuck = l.holder.stuck || c.s.breaks(renew); !l.holder.stuck {
		l.holder = nil
	}
	return nil
}

func data(key string) string { return key + "~data" }

// Load implements lock.Locker.
func (c *Client) Load(ctx context.Context, key string) (history.Reply, error) {
	var v *version
	err := c.inSession(ctx, func(q *Call) error {
		v = c.s.look(c.s.cell(data(key)), q)
		return nil
	})
	if err != nil {
		return history.Reply{}, err
	}
	c.loaded[key] = v
	return history.Reply{Value: v.value, Version: v.revision}, nil
}

// Store implements lock.Locker.
func (c *Client) Store(ctx context.Context, key string, value any, owner string, token int64) (history.Reply, error) {
	s, l, v := c.s, c.s.lock(key), &version{value: value}
	outdated := token < l.used
	do := c.Do
	if c.mode == sessions {
		do = c.inSession
	}
	err := do(ctx, func(q *Call) error {
		if !c.mayWrite(l, owner, token) && !s.breaks(unfenced) {
			return errGone
		}
		s.set(s.cell(data(key)), q, v)
		if v.refused = s.breaks(refused); v.refused {
			return errRefused
		}
		q.OnReceived(func() { s.checkStore(l, c.loaded[key], owner, token, outdated) })
		return nil
	})
	if errors.Is(err, errGone) {
		return history.Reply{Observed: &history.Seen{Value: l.token}}, err
	}
	return history.Reply{Version: v.revision}, err
}

// mayWrite reports whether the store accepts a write of the guarded data.
func (c *Client) mayWrite(l *mutex, owner string, token int64) bool {
	if c.mode == fenced {
		return token >= l.token
	}
	return !guardsData(c.mode) || l.holder != nil && l.holder.owner == owner
}

// checkStore counts a wrong answer if a write caused a lost update or was accepted with a stale
// fencing token. In modes without fencing, it ignores writes acknowledged after the client stopped
// relying on the lock.
func (s *Store) checkStore(l *mutex, replaced *version, owner string, token int64, outdated bool) {
	i := slices.IndexFunc(l.live, func(g *grant) bool { return g.owner == owner })
	if i < 0 || !guardsData(l.live[i].client.mode) && !l.live[i].reliedOn(s.now()) {
		return
	}
	g := l.live[i]
	x := l.replaced[replaced]
	if x != nil && x != g || guardsData(g.client.mode) && outdated {
		s.wrong++
	}
	l.replaced[replaced] = g
	l.used = max(l.used, token)
}
