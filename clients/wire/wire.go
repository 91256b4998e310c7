// Package wire splits the bytes of a client's connection into requests and replies, and names them. It
// recognizes the protocol by the client's first bytes. Only Readdress changes any bytes.
//
// With TLS or an unknown protocol, each change of direction begins a message. The same holds for the rest of a
// connection after a message of over 1 MiB (except in PostgreSQL), after CLIENT REPLY in a transaction of Redis, and
// after an unknown path of etcd's gateway.
package wire

import (
	"cmp"
	"errors"
	"unicode/utf8"
)

// Kind is the role of a message.
type Kind uint8

const (
	// Plumbing is a handshake, flow control, or the rest of a message that was reported already.
	Plumbing Kind = iota
	// Request comes from the client. The server can execute it without any later byte.
	Request
	// Reply answers the request with the same ID.
	Reply
	// Push comes from the server by itself, such as the event of a watch.
	Push
)

// A Message is some consecutive bytes of one direction.
type Message struct {
	Kind Kind
	Size int // at least 1
	// ID is unique among a connection's requests that wait for their replies.
	ID int64
	// Name is the command of a request or the type of a push, without any key or value: SET, create, Txn.
	Name string
	// Text is one short line for people, such as "SET k a NX PX 2000" or "OK". It has no passwords.
	// Plumbing has a text only if that helps to understand a run, such as "session expired".
	Text string
	// Whole is a request that does not fit in that line, or else "". Only its long keys and values are shortened.
	Whole string
	// Heartbeat is set for a request that only keeps a session or connection alive.
	Heartbeat bool
	// Handshake is 1 for the server's first answer before the connection's first request, 2 for the next, and so on.
	// Replies to a pipeline count as one answer. It is 0 for all other messages.
	Handshake int
	// Independent is set for a request that later ones on its connection may overtake, such as a call of gRPC.
	Independent bool
	Lease       Lease
	// Access describes a request further.
	Access Access
}

// Side is the sender of some bytes.
type Side uint8

// The sides of a connection.
const (
	Client Side = iota
	Server
)

// MaxMessage is the most bytes that a Conversation asks its caller to keep.
const MaxMessage = 1 << 20

// maxRemembered limits each table of a parser, such as that of the requests without a reply.
const maxRemembered = 4096

// errLost means that a parser cannot follow its connection any further.
var errLost = errors.New("the bytes do not fit the protocol, or exceed a limit")

// A parser understands one protocol. next is like Conversation.Next. After an error it is not used again.
type parser interface {
	next(from Side, b []byte) (Message, error)
}

// A Conversation follows one connection. The zero value is ready. It is not safe for concurrent use.
type Conversation struct {
	parser parser
	// answers counts those in the handshake. asked is set if the client has sent the latest message, and
	// established from its first request on.
	answers            int
	asked, established bool
}

// Next returns the message at the start of b, which has the bytes that no earlier message has covered.
// Its size is 0 if more bytes are needed.
func (c *Conversation) Next(from Side, b []byte) Message {
	if len(b) == 0 {
		return Message{}
	}
	if c.parser == nil {
		c.parser = detect(from, b)
	}
	if c.parser == nil {
		return Message{}
	}
	m, err := c.parser.next(from, b[:min(len(b), MaxMessage)])
	if err != nil || m.Size == 0 && len(b) >= MaxMessage {
		c.GiveUp()
		return c.Next(from, b)
	}
	m.Whole = cmp.Or(m.Whole, m.Text)
	m.Name, m.Text = line(m.Name), line(m.Text)
	if m.Kind != Request || m.Whole == m.Text || utf8.RuneCountInString(m.Whole) <= lineWidth {
		m.Whole = ""
	}
	if m.Kind == Request && m.Access.Shape == "" {
		m.Access.Shape = m.Name
	}
	if m.Size > 0 && !c.established {
		c.followHandshake(from, &m)
	}
	return m
}

// followHandshake sets Message.Handshake.
func (c *Conversation) followHandshake(from Side, m *Message) {
	if from == Server && c.asked && m.Kind == Plumbing {
		c.answers++
		m.Handshake = c.answers
	}
	c.asked, c.established = from == Client, m.Kind == Request
}

// Pause says that the client has stopped within a message. If the server could act on the bytes so far, the next call
// of Next returns them as a message.
func (c *Conversation) Pause() {
	if p, ok := c.parser.(*postgres); ok {
		p.paused = true
	}
}

// GiveUp treats the rest of the connection as an unknown protocol, which never needs more bytes.
func (c *Conversation) GiveUp() { c.parser = &turns{} }
