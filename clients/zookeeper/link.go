package zookeeper

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// Opcodes, special request IDs (xids) and error codes of ZooKeeper's protocol.
const (
	opCreate     = 1
	opDelete     = 2
	opExists     = 3
	opSetData    = 5
	opPing       = 11
	opAuth       = 100
	opSetWatches = 101

	xidEvent      = -1
	xidAuth       = -4
	xidSetWatches = -8

	codeNoNode     = -101
	codeNodeExists = -110
	codeNotEmpty   = -111
	codeExpired    = -112
)

// record is a message in ZooKeeper's encoding.
type record []byte

func (r record) int32(n int32) record { return binary.BigEndian.AppendUint32(r, uint32(n)) }
func (r record) int64(n int64) record { return binary.BigEndian.AppendUint64(r, uint64(n)) }
func (r record) text(s string) record { return append(r.int32(int32(len(s))), s...) }

func (r record) flag(set bool) record {
	if set {
		return append(r, 1)
	}
	return append(r, 0)
}

// fields decodes a message. After its end, all fields are zero and `short` is true.
type fields struct {
	rest  []byte
	short bool
}

func (f *fields) take(n int) []byte {
	if n > len(f.rest) {
		f.rest, f.short = nil, true
		return nil
	}
	b := f.rest[:n]
	f.rest = f.rest[n:]
	return b
}

func (f *fields) number(size int) (n uint64) {
	for _, b := range f.take(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (f *fields) int32() int32 { return int32(f.number(4)) }
func (f *fields) int64() int64 { return int64(f.number(8)) }
func (f *fields) text() string { return string(f.take(max(0, int(f.int32())))) }

// stat decodes the metadata of a znode.
func (f *fields) stat() zk.Stat {
	return zk.Stat{
		Czxid: f.int64(), Mzxid: f.int64(), Ctime: f.int64(), Mtime: f.int64(),
		Version: f.int32(), Cversion: f.int32(), Aversion: f.int32(), EphemeralOwner: f.int64(),
		DataLength: f.int32(), NumChildren: f.int32(), Pzxid: f.int64(),
	}
}

var errShort = errors.New("zookeeper: the server's reply is too short")

// ticket is what a client needs to continue a session over a new connection. The zero value asks
// for a new session.
type ticket struct {
	id       int64
	password string
	zxid     int64         // the last one that the client has seen
	timeout  time.Duration // as negotiated
	// xid numbers the requests of a pipeline. It goes on over a new connection, because a server takes
	// a commit with the same session and number for that of the request that it is waiting for.
	xid int32
}

// link is a connection of a session that does without the driver. The driver cannot continue a given
// session, hides the zxid of a reply, lacks many requests, and sends pings by itself.
type link struct {
	net.Conn

	in *bufio.Reader
}

// openLink connects to a node, and opens or continues the session of a ticket. It returns errExpired
// if the server does not know that session any more. A server that is behind the ticket's zxid
// closes the connection instead.
func openLink(ctx context.Context, t clients.Target, node cluster.Node, session *ticket) (*link, error) {
	conn, err := clients.AccessTo(t.Cluster).Dial(ctx, node.Ports[clientPort])
	if err != nil {
		return nil, err
	}
	l := &link{conn, bufio.NewReader(conn)}
	defer l.interrupt(ctx)()
	if err := l.handshake(session, sessionTimeout(t)); err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

func (l *link) handshake(session *ticket, timeout time.Duration) error {
	const protocolVersion, passwordSize, readOnly = 0, 16, false
	password := cmp.Or(session.password, string(make([]byte, passwordSize)))
	request := record(nil).int32(protocolVersion).int64(session.zxid).int32(int32(timeout.Milliseconds()))
	if err := l.send(request.int64(session.id).text(password).flag(readOnly)); err != nil {
		return err
	}
	reply, err := l.receive()
	if err != nil {
		return err
	}
	_, granted, id, password := reply.int32(), reply.int32(), reply.int64(), reply.text()
	switch {
	case reply.short:
		return errShort
	case granted <= 0 || id == 0:
		return errExpired
	}
	session.id, session.password, session.timeout = id, password, time.Duration(granted)*time.Millisecond
	return nil
}

// interrupt makes reads and writes fail when ctx is done. Call the result afterwards.
func (l *link) interrupt(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = l.Close() })
}

// idle reports whether the connection is open, and the server has sent nothing.
func (l *link) idle() bool {
	const look = time.Millisecond // with a deadline that has passed, Read would not look at all
	_ = l.SetReadDeadline(time.Now().Add(look))
	_, err := l.in.Peek(1)
	return errors.Is(err, os.ErrDeadlineExceeded) && l.SetReadDeadline(time.Time{}) == nil
}

func (l *link) send(r record) error {
	_, err := l.Write(record(nil).text(string(r)))
	return err
}

func (l *link) receive() (*fields, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(l.in, prefix[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size > clients.AnswerMost {
		return nil, fmt.Errorf("the server sent a message of %d bytes, expected at most %d", size, clients.AnswerMost)
	}
	f := &fields{rest: make([]byte, size)}
	_, err := io.ReadFull(l.in, f.rest)
	return f, err
}
