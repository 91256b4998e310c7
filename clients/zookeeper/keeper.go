package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

func sessionName(id int64) string { return strconv.FormatUint(uint64(id), 16) }

func entriesPath(key string) string { return path(key + "~entries") }

// keptSession is a session of the workload session. It is used by one worker at a time, which takes
// it from client to client. It sends no pings, so that only operations keep it alive.
type keptSession struct {
	ticket
	// opened is the ticket after the first request. It never changes, so any client may read it.
	opened ticket
	at     *Client // where it was used last
	// sent has the times of the latest requests that its present connection has answered.
	sent []time.Time
}

// assured returns for how much longer the session must last, if a write that was sent at the time `now` has succeeded.
//
// A follower reports the active sessions in its answers to the leader's pings, over the connection that also carries
// writes. A session lasts at least two ticks, and each tick has two pings. So the leader knows of a request that is half a
// timeout older than the write. A new leader starts the whole timeout again.
func (s *keptSession) assured(now time.Time) time.Duration {
	for i, sent := range slices.Backward(s.sent) {
		if age := now.Sub(sent); age >= s.timeout/2 {
			s.sent = s.sent[i:]
			return max(0, s.timeout-age)
		}
	}
	return 0
}

// resume returns the connection of a session at this client. It opens one if there is none, or if
// the server has closed it.
func (c *Client) resume(ctx context.Context, s *keptSession) (*pipeline, error) {
	if s.at == c {
		c.mu.Lock()
		p := c.kept[&s.ticket]
		c.mu.Unlock()
		if p != nil && p.idle() {
			return p, nil
		}
	}
	if s.at != nil {
		s.at.disconnect(&s.ticket)
	}
	s.at, s.sent = c, nil
	p, err := openPipeline(ctx, c.target, &s.ticket)
	if err != nil {
		return nil, history.Definite(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.kept == nil {
		return nil, history.Definite(errors.Join(errClosed, p.Close()))
	}
	c.closeAbandoned()
	c.kept[&s.ticket] = p
	return p, nil
}

// closeAbandoned closes the connections that were idle for longer than a session lasts. The workload
// leaves many sessions to expire, and may never come back to them. The caller holds the lock.
func (c *Client) closeAbandoned() {
	for session, p := range c.kept {
		if time.Since(p.used) > sessionTimeout(c.target) {
			_ = p.Close()
			delete(c.kept, session)
		}
	}
}

// disconnect closes the connection of a session, but not the session.
func (c *Client) disconnect(session *ticket) {
	if p := c.detach(session); p != nil {
		_ = p.Close()
	}
}

// detach hands the connection of a session to the caller. It returns nil if the client has none.
func (c *Client) detach(session *ticket) *pipeline {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.kept[session]
	delete(c.kept, session)
	return p
}

func (c *Client) disconnectAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.kept {
		_ = p.Close()
	}
	c.kept = nil
}

// within calls f in a session, which it first moves to the client's server. An error of that
// session says nothing about the client's own, so it is not marked with history.SessionLost.
func (c *Client) within(ctx context.Context, session any, f func(asker) error) (alive bool, err error) {
	return c.overConnection(ctx, session, func(ctx context.Context, p *pipeline) error {
		return f(func(calls ...call) ([]result, error) { return p.ask(ctx, calls) })
	})
}

// overConnection is like within, but gives f the session's connection.
func (c *Client) overConnection(ctx context.Context, session any, f func(context.Context, *pipeline) error) (alive bool, err error) {
	s, ok := session.(*keptSession)
	if !ok {
		return false, history.Definite(fmt.Errorf("zookeeper: %T is not a session", session))
	}
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	sent := time.Now()
	p, err := c.resume(ctx, s)
	if err == nil {
		err = f(ctx, p)
	}
	if err == nil {
		s.sent = append(s.sent, sent)
		return true, nil
	}
	c.disconnect(&s.ticket)
	if errors.Is(err, errExpired) {
		return false, nil
	}
	return false, fmt.Errorf("zookeeper: %w", err)
}

// inside is like within for calls that treat the end of the session as an error.
func (c *Client) inside(ctx context.Context, session any, f func(asker) error) error {
	alive, err := c.within(ctx, session, f)
	if err == nil && !alive {
		return history.Definite(fmt.Errorf("zookeeper: %w", errExpired))
	}
	return err
}

// asker sends requests in a session, and returns the reply to each.
type asker func(calls ...call) ([]result, error)

func (p *pipeline) ask(ctx context.Context, calls []call) ([]result, error) {
	results, _, err := p.exchange(ctx, "", calls)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	if slices.ContainsFunc(results, func(r result) bool { return r.fields == nil }) {
		return nil, errors.New("the server has left out a reply")
	}
	return results, nil
}

// refusal returns the error for the code of a reply, or nil. Like classify, it knows which codes
// prove that the request had no effect.
func refusal(code int32) error {
	const badArguments, noAuth, noChildrenForEphemerals, invalidACL = -8, -102, -108, -114
	if code == 0 {
		return nil
	}
	err := cmp.Or(endOfSession(code), fmt.Errorf("the server answered with the error code %d", code))
	switch code {
	case codeNoNode, codeNodeExists, badArguments, noAuth, noChildrenForEphemerals, invalidACL:
		return history.Definite(err)
	}
	return err
}

// barrier is a write that changes nothing. Like every write, it succeeds only if the leader knows
// the session as alive. Later reads in the session see all earlier writes of all clients, which sync
// does not guarantee.
func barrier(driver *zk.Conn) error {
	_, err := driver.Multi(&zk.CheckVersionRequest{Path: "/", Version: anyVersion})
	return err
}

// barrier is like the function barrier.
func (ask asker) barrier() error {
	replies, err := ask(call{op: opMulti, parts: []call{{op: opCheck, path: "/", version: anyVersion}}})
	if err != nil {
		return err
	}
	r := replies[0]
	n, failed, code := r.results()
	if err := refusal(cmp.Or(r.code, code)); err != nil || n == 1 && !failed {
		return err
	}
	return errShort
}

// OpenSession implements session.Keeper. It also writes, so that the session has seen a zxid. A
// server that does not know the session yet then refuses it, instead of calling it expired.
func (c *Client) OpenSession(ctx context.Context, _ time.Duration) (session any, id string, lasts time.Duration, err error) {
	s := &keptSession{}
	if err := c.inside(ctx, s, asker.barrier); err != nil {
		return nil, "", 0, err
	}
	s.opened = s.ticket
	return s, sessionName(s.id), s.timeout, nil
}

// RenewSession implements session.Keeper. It guarantees only what earlier requests have assured: a follower
// tells the leader only later that it has heard from a session, and may fail before.
func (c *Client) RenewSession(ctx context.Context, session any) (lasts time.Duration, alive bool, err error) {
	now := time.Now()
	alive, err = c.within(ctx, session, asker.barrier)
	// Only the built-in system has the option tick. Other servers may track sessions otherwise.
	if s, ok := session.(*keptSession); ok && alive && c.target.Options["tick"] != "" {
		lasts = s.assured(now)
	}
	return lasts, alive, err
}

// CloseSession implements session.Keeper.
func (c *Client) CloseSession(ctx context.Context, session any) (alive bool, err error) {
	return c.CloseAmid(ctx, session, "", nil)
}

// CloseAmid implements sessionuse.Racer. It sends the close after the first entry, and before the others, all in one
// packet. The leader checks the session separately for each kind of write, so the entries use several kinds.
func (c *Client) CloseAmid(ctx context.Context, session any, key string, names []string) (alive bool, err error) {
	var calls []call
	for i, name := range names {
		create := call{op: opCreate, path: entriesPath(key) + "/" + name, acl: openACL(), mode: zk.FlagEphemeral}
		if i%2 == 0 {
			create = call{op: opMulti, parts: []call{create}}
		}
		calls = append(calls, create)
	}
	closing := min(1, len(calls))
	calls = slices.Insert(calls, closing, call{op: opCloseSession})
	alive, err = c.overConnection(ctx, session, func(ctx context.Context, p *pipeline) error {
		replies, _, err := p.exchangeUntil(ctx, "", calls, closing)
		if err != nil || replies[closing].code != 0 { // even "expired" may be the effect of this request
			return errors.New("the server did not confirm that the session is closed")
		}
		return nil
	})
	if s, ok := session.(*keptSession); ok {
		c.disconnect(&s.ticket)
	}
	return alive, err
}

// CreateEntry implements session.Keeper with an ephemeral znode. The version is its czxid.
func (c *Client) CreateEntry(ctx context.Context, session any, key, name string) (version int64, alive bool, err error) {
	parent := call{op: opCreate, path: entriesPath(key), acl: openACL()}
	entry := call{op: opCreate, path: parent.path + "/" + name, acl: openACL(), mode: zk.FlagEphemeral}
	alive, err = c.within(ctx, session, func(ask asker) error {
		replies, err := ask(entry)
		if err == nil && replies[0].code == codeNoNode {
			replies, err = ask(parent, entry)
		}
		if err != nil {
			return err
		}
		if err := refusal(replies[len(replies)-1].code); err != nil {
			return err
		}
		if replies, err := ask(call{op: opExists, path: entry.path}); err == nil {
			version = replies[0].stat().Czxid // 0 if the entry is gone
		}
		return nil
	})
	return version, alive, err
}
