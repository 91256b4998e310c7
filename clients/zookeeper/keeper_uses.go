package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/session/sessionuse"
)

var (
	_ sessionuse.User  = (*Client)(nil)
	_ sessionuse.Mover = (*Client)(nil)
	_ sessionuse.Racer = (*Client)(nil)
)

// The requests that need a session, or one of its znodes.
const (
	useWrite   = "reconnect-and-write"
	useRead    = "reconnect-and-read"
	useGuarded = "guarded-write"
)

// SessionRequests implements sessionuse.User. None is passive, since each request keeps its session alive.
func (*Client) SessionRequests() []sessionuse.Request {
	return []sessionuse.Request{
		{Name: useWrite, Kind: sessionuse.Write},
		{Name: useRead, Kind: sessionuse.Read},
		{Name: useGuarded, Kind: sessionuse.Guarded},
	}
}

// UseSession implements sessionuse.User.
func (c *Client) UseSession(ctx context.Context, session any, u sessionuse.Use) (sessionuse.Answer, error) {
	s, ok := session.(*keptSession)
	if !ok {
		return sessionuse.Answer{}, history.Definite(fmt.Errorf("zookeeper: %T is not a session", session))
	}
	if u.Name == useGuarded {
		return c.guardedWrite(ctx, entriesPath(u.Key), u.Entry)
	}
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	own := s.opened
	p, err := openPipeline(ctx, c.target, &own)
	if errors.Is(err, errExpired) {
		return sessionuse.Answer{}, nil
	}
	if err != nil {
		return sessionuse.Answer{}, history.Definite(fmt.Errorf("zookeeper: %w", err))
	}
	defer p.Close()
	request := call{op: opExists, path: "/"}
	if u.Name == useWrite {
		request = harmlessWrite(u.Key, own.id)
	}
	accepted, err := p.accepts(ctx, request)
	if err != nil && !errors.Is(err, errExpired) {
		return sessionuse.Answer{}, fmt.Errorf("zookeeper: %w", err)
	}
	return sessionuse.Answer{Accepted: accepted, Version: own.zxid}, nil
}

// guardedWrite writes in the client's own session, under the condition that an entry exists.
func (c *Client) guardedWrite(ctx context.Context, parent, entry string) (sessionuse.Answer, error) {
	err := c.do(ctx, func() error {
		_, err := c.driver.Multi(
			&zk.CheckVersionRequest{Path: parent + "/" + entry, Version: anyVersion},
			&zk.SetDataRequest{Path: parent, Version: anyVersion},
		)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return sessionuse.Answer{}, nil
	}
	return sessionuse.Answer{Accepted: err == nil}, err
}

// harmlessWrite returns one of several writes that change no entry of a key, chosen by the number n. The
// leader checks the session separately for each kind of write.
func harmlessWrite(key string, n int64) call {
	set := call{op: opSetData, path: entriesPath(key), version: anyVersion}
	writes := []call{
		set,
		{op: opMulti, parts: []call{set}},
		{op: opMulti, parts: []call{{op: opCheck, path: "/", version: anyVersion}}},
		{op: opCreate, path: path(key + "~used"), acl: openACL(), mode: modeEphemeral | modeSequential},
	}
	return writes[uint64(n)%uint64(len(writes))]
}

// accepts sends a request, and reports whether the server has answered that it succeeded.
func (p *pipeline) accepts(ctx context.Context, request call) (bool, error) {
	replies, err := p.ask(ctx, []call{request})
	if err != nil || replies[0].code != 0 {
		return false, err
	}
	if request.op != opMulti {
		return true, nil
	}
	n, failed, _ := replies[0].results()
	return n == len(request.parts) && !failed, nil
}

// formerWait limits the wait for the server that a session has left. That server is often cut off, and the
// session must be renewed in time.
const formerWait = 300 * time.Millisecond

// MoveSession implements sessionuse.Mover. The Programmer's Guide says that the former server "detects that
// the session has moved, and closes the client connection".
func (c *Client) MoveSession(ctx context.Context, session any, key string) (m sessionuse.Move, alive bool, err error) {
	var former *pipeline
	var from string
	if s, ok := session.(*keptSession); ok && s.at != nil && s.at.target.Node.Name != c.target.Node.Name {
		former, from = s.at.detach(&s.ticket), s.at.target.Node.Name
	}
	if former != nil {
		defer former.Close()
	}
	// A leader accepts a connection before it notes the move. After a write, it has certainly noted it.
	alive, err = c.within(ctx, session, asker.barrier)
	if !alive || former == nil || !former.idle() {
		return m, alive, err
	}
	ctx, cancel := context.WithTimeout(ctx, formerWait)
	defer cancel()
	m.Accepted, _ = former.accepts(ctx, harmlessWrite(key, former.ticket.zxid)) // the usual refusal is a closed connection
	if m.Accepted || ctx.Err() == nil {
		m.From = from
	}
	return m, true, nil
}
