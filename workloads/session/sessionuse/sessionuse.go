// Package sessionuse is the contract with which the workload session tests what a system must
// refuse: requests in a session that has ended, and over a connection that a session has left. It
// has its own package because clients cannot import workloads.
package sessionuse

import (
	"context"
	"time"
)

// A User is a session.Keeper that can use a session in further ways.
type User interface {
	// SessionRequests lists the requests of UseSession, with at least one Write. It is called on an unconnected client.
	SessionRequests() []Request
	// UseSession sends one request, which changes no entry. A refusal is no error. Other clients may
	// use the session at the same time.
	UseSession(ctx context.Context, session any, u Use) (Answer, error)
}

// A Request is a request that succeeds only while its session is alive.
type Request struct {
	// Name appears in the history and in reports, such as "put-in-txn".
	Name string
	Kind Kind
}

// Kind says what a request needs, and what its success proves.
type Kind uint8

const (
	// Write is a linearizable request that names the session.
	Write Kind = iota
	// Guarded is a linearizable write under the condition that an entry of the session exists. The
	// holder of a lock and the leader of an election write in this way.
	Guarded
	// Read is a request that a node may answer from its own data, however old.
	Read
	// Passive is a Read that does not keep the session alive. So it is also sent while the session lives.
	Passive
)

// A Use is a request with its arguments.
type Use struct {
	Request

	Key string
	// Entry is an entry of the session, which was created at the version Created. It is "" if no
	// entry is known, and the request is then a Write.
	Entry   string
	Created int64
}

// An Answer is the result of a Use.
type Answer struct {
	// Accepted is set if the system has treated the session as alive.
	Accepted bool
	// Version is needed if a Read or Passive request was accepted. The answer takes all changes up to
	// this version into account.
	Version int64
	// Left is the time that the session has left if nobody renews it, rounded down, or 0 if the
	// answer does not say.
	Left time.Duration
	// Entries has the names of the session's entries, or is nil if the answer does not say.
	Entries []string
}

// A Mover is a session.Keeper of a system that binds each session to one connection.
type Mover interface {
	// MoveSession continues a session at the client's node, and writes there. Then it sends a write
	// that changes no entry over the session's former connection.
	MoveSession(ctx context.Context, session any, key string) (m Move, alive bool, err error)
}

// A Move is the result of MoveSession.
type Move struct {
	// From is the node of the former connection. It is "" if the session had no connection to another
	// node, or if that node has not reacted.
	From string
	// Accepted is set if that node has acknowledged the write.
	Accepted bool
}

// A Racer is a session.Keeper that can send several requests of a session at the same time.
type Racer interface {
	// CloseAmid is like CloseSession, but also tries to create entries with these names, without waiting for any
	// answer in between. The system may accept or refuse each of them, but none may outlive the session.
	CloseAmid(ctx context.Context, session any, key string, names []string) (alive bool, err error)
}
