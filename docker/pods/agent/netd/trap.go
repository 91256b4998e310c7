package netd

import (
	"fmt"
	"net/netip"
	"sync/atomic"

	"github.com/faultline-dev/faultline/cluster"
)

// maxConnections limits the connections that a trap follows. It forgets all of them when there are
// more, since a node that is refused opens new ones all the time.
const maxConnections = 4096

// A trap counts the messages on the node's new connections with other nodes. After the chosen
// message, it lets only resets pass.
type trap struct {
	cluster.MessageTrap
	peers    []string
	messages map[connection]int
	// sprung describes the chosen message. It is the only field that several goroutines use.
	sprung atomic.Pointer[string]
}

type connection struct{ client, server netip.AddrPort }

func newTrap(t cluster.MessageTrap, peers []string) *trap {
	return &trap{MessageTrap: t, peers: peers, messages: map[connection]int{}}
}

// see returns the packet that passes in the place of s, or nil. It reports whether s springs the trap.
func (t *trap) see(s segment) (passes segment, springs bool) {
	switch {
	case !s.complete() || s.flags()&flagRST != 0:
		return s, false
	case t.sprung.Load() != nil:
		return nil, false
	case s.flags()&(flagSYN|flagACK) == flagSYN:
		t.follow(connection{s.from(), s.to()})
		return s, false
	}
	c, followed := t.connectionOf(s)
	if !followed || len(s.data()) == 0 {
		return s, false
	}
	t.messages[c]++
	if t.messages[c] < t.Count {
		return s, false
	}
	passes = s
	if t.Half {
		passes = s.halved()
	}
	t.sprung.Store(new(fmt.Sprintf("message %d on a connection to port %d (%d of %d bytes)",
		t.Count, c.server.Port(), len(passes.data()), len(s.data()))))
	return passes, true
}

func (t *trap) follow(c connection) {
	if t.Port != 0 && int(c.server.Port()) != t.Port {
		return
	}
	if len(t.messages) == maxConnections {
		clear(t.messages)
	}
	t.messages[c] = 0
}

func (t *trap) connectionOf(s segment) (_ connection, followed bool) {
	for _, c := range []connection{{s.from(), s.to()}, {s.to(), s.from()}} {
		if _, followed := t.messages[c]; followed {
			return c, true
		}
	}
	return connection{}, false
}

// message describes the message that has sprung the trap, or returns "". t may be nil.
func (t *trap) message() string {
	if t == nil || t.sprung.Load() == nil {
		return ""
	}
	return *t.sprung.Load()
}
