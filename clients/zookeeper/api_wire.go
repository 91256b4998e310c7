package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
)

const (
	xidPing = -2
	// statSize is the size of a znode's metadata.
	statSize = 68
	// maxUnasked limits the events and surplus replies in one exchange.
	maxUnasked = 10_000
)

// encode appends the arguments of a request whose paths begin with root.
func (c call) encode(r record, root string) record {
	path := root + c.path
	switch c.op {
	case opCreate, opCreate2, opCreateContainer:
		return c.encodeACL(c.encodeData(r.text(path))).int32(c.mode)
	case opCreateTTL:
		return c.encodeACL(c.encodeData(r.text(path))).int32(c.mode).int64(longTTL)
	case opSetData:
		return c.encodeData(r.text(path)).int32(c.version)
	case opSetACL:
		return c.encodeACL(r.text(path)).int32(c.version)
	case opDelete, opCheck:
		return r.text(path).int32(c.version)
	case opExists, opGetData, opGetChildNames, opGetChildren:
		return r.text(path).flag(c.watch)
	case opCheckWatches, opRemoveWatches, opAddWatch:
		return r.text(path).int32(c.mode)
	case opSetWatches, opSetWatches2:
		lists := 3 // watches on data, on existence and on children
		if c.op == opSetWatches2 {
			lists += 2 // persistent and recursive ones
		}
		r = r.int64(0) // the last zxid that the client has seen
		for range lists {
			r = r.int32(1).text(path)
		}
		return r
	case opMulti, opMultiRead:
		for _, part := range c.parts {
			r = part.encode(r.int32(part.op).flag(false).int32(-1), root)
		}
		return r.int32(-1).flag(true).int32(-1)
	case opAuth:
		login := guest
		if c.data != nil {
			login = *c.data
		}
		return r.int32(0).text("digest").text(login)
	case opPing, opWhoAmI, opCloseSession:
		return r
	}
	return r.text(path)
}

func (c call) encodeData(r record) record {
	if c.data == nil {
		return r.int32(-1)
	}
	return r.text(*c.data)
}

func (c call) encodeACL(r record) record {
	r = r.int32(int32(len(c.acl)))
	for _, entry := range c.acl {
		r = r.int32(entry.Perms).text(entry.Scheme).text(entry.ID)
	}
	return r
}

// texts decodes a list of strings.
func (f *fields) texts() (all []string) {
	for n := f.int32(); n > 0 && !f.short; n-- {
		all = append(all, f.text())
	}
	return all
}

// results decodes the reply to a multi. It returns the number of results, whether one is an error,
// and the first code of an error that is not 0.
func (f *fields) results() (n int, failed bool, code int32) {
	for ; ; n++ {
		op, done := f.int32(), f.number(1) != 0
		if f.int32(); done || f.short {
			return n, failed, code
		}
		switch op {
		case opError:
			failed, code = true, cmp.Or(code, f.int32())
		case opCreate:
			f.text()
		case opCreate2, opCreateContainer, opCreateTTL, opGetData:
			f.text()
			f.take(statSize)
		case opSetData:
			f.take(statSize)
		case opGetChildNames:
			f.texts()
		}
	}
}

// pipeline is a session that sends many requests before it reads their replies.
type pipeline struct {
	*link
	ticket *ticket
	limit  time.Duration
	used   time.Time // of the last exchange
	failed bool
}

// result is the reply to one request.
type result struct {
	*fields // nil if there was no reply
	code    int32
}

// openPipeline opens or continues a session at the target's server, and logs in.
func openPipeline(ctx context.Context, t clients.Target, session *ticket, logins ...string) (*pipeline, error) {
	limited, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	l, err := openLink(limited, t, t.Node, session)
	if access := clients.AccessTo(t.Cluster); access.User != "" {
		logins = append(logins, access.User+":"+access.Password)
	}
	p := &pipeline{link: l, ticket: session, limit: t.Timeout, used: time.Now()}
	for i := 0; err == nil && i < len(logins); i++ {
		_, _, err = p.exchange(ctx, "", []call{{op: opAuth, data: &logins[i]}})
	}
	if err != nil {
		return nil, fmt.Errorf("no session with %s: %w", t.Node.Name, err)
	}
	return p, nil
}

// exchange sends the calls at once, and reads until the last one has its reply. A server answers
// in order, so the others must have theirs by then. It answers a login at once, so only a single
// call may be one. exchange also returns the number of replies that no call was waiting for. After
// an error, the session is closed.
func (p *pipeline) exchange(ctx context.Context, root string, calls []call) (_ []result, surplus int, err error) {
	return p.exchangeUntil(ctx, root, calls, len(calls)-1)
}

// exchangeUntil is like exchange, but reads only until the call with the index `last` has its reply.
func (p *pipeline) exchangeUntil(ctx context.Context, root string, calls []call, last int) (_ []result, surplus int, err error) {
	defer func() {
		if p.used = time.Now(); err != nil {
			p.failed = true
			_ = p.Close()
		}
	}()
	defer p.interrupt(ctx)()
	var all record
	xids := make([]int32, len(calls)) // those that still wait for a reply
	for i, c := range calls {
		p.ticket.xid++
		if xids[i] = p.ticket.xid; c.op == opPing {
			xids[i] = xidPing
		}
		all = all.text(string(c.encode(record(nil).int32(xids[i]).int32(c.op), root)))
	}
	written := clients.Go(func() error { // at the same time, so that full buffers block neither side
		_, err := p.Write(all)
		return err
	})
	results := make([]result, len(calls))
	for unasked := 0; results[last].fields == nil; {
		xid, r, err := p.next()
		if err != nil {
			return nil, surplus, err
		}
		if i := slices.Index(xids, xid); i >= 0 && xid != xidEvent {
			results[i], xids[i] = r, xidEvent
			continue
		}
		if xid != xidEvent {
			surplus++
		}
		if unasked++; unasked > maxUnasked {
			return nil, surplus, errors.New("the server sends messages without end")
		}
	}
	return results, surplus, <-written
}

// next reads one message. It fails if the message leaves the outcome of a request unknown.
func (p *pipeline) next() (xid int32, r result, err error) {
	if p.limit > 0 {
		_ = p.SetReadDeadline(time.Now().Add(p.limit)) // after an error, reading fails too
	}
	if r.fields, err = p.receive(); err != nil {
		return 0, r, err
	}
	xid = r.int32()
	zxid := r.int64()
	if r.code = r.int32(); r.short {
		return 0, r, errShort
	}
	if xid > 0 {
		p.ticket.zxid = max(p.ticket.zxid, zxid)
	}
	return xid, r, endOfSession(r.code)
}

// endOfSession returns an error if an error code ends the session or its connection.
func endOfSession(code int32) error {
	const connectionLoss, timeout, authFailed, moved, throttled = -4, -7, -115, -118, -127
	switch code {
	case codeExpired:
		return errExpired
	case connectionLoss, timeout, authFailed, moved, throttled:
		return fmt.Errorf("the server has ended the session (code %d)", code)
	}
	return nil
}
