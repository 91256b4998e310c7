package zookeeper_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// message encodes fields of fixed sizes.
func message(fields ...any) (b []byte) {
	for _, f := range fields {
		b, _ = binary.Append(b, binary.BigEndian, f)
	}
	return b
}

// sessionServer knows one session. It answers each request with the zxid 40 and the given codes.
type sessionServer struct {
	mu      sync.Mutex
	hello   []byte // the first message on the newest connection
	newest  net.Conn
	expired bool
	code    int32 // in the header
	inMulti int32
	opcodes []int32 // of all requests
}

const (
	sessionID       = 77
	sessionPassword = "0123456789abcdef"
)

func (s *sessionServer) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *sessionServer) serve(conn net.Conn) {
	for first := true; ; first = false {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		request := make([]byte, size)
		if _, err := io.ReadFull(conn, request); err != nil {
			return
		}
		var reply []byte
		s.change(func() { reply = s.answer(conn, request, first) })
		_, _ = conn.Write(message(uint32(len(reply)), reply))
	}
}

func (s *sessionServer) answer(conn net.Conn, request []byte, first bool) []byte {
	const opCheck, opError = int32(13), int32(-1)
	if first {
		s.hello, s.newest = request, conn
		if s.expired {
			return make([]byte, 36)
		}
		return message(int32(0), int32(3000), int64(sessionID), int32(len(sessionPassword)), []byte(sessionPassword))
	}
	s.opcodes = append(s.opcodes, int32(binary.BigEndian.Uint32(request[4:])))
	part := message(opCheck, false, int32(0))
	if s.inMulti != 0 {
		part = message(opError, false, s.inMulti, s.inMulti)
	}
	return message(request[:4], int64(40), s.code, part, opError, true, int32(-1))
}

// keeperAt returns two clients of a server, and a session that the first has opened.
func keeperAt(t *testing.T, s *sessionServer) (first, second *zookeeper.Client, session any) {
	t.Helper()
	target := clienttest.Fake(t, kit(), s.serve)
	open := func() *zookeeper.Client {
		c, err := zookeeper.Open(t.Context(), target)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	first, second = open(), open()
	session, id, lasts, err := first.OpenSession(t.Context(), 0)
	if id != "4d" || lasts != 3*time.Second || err != nil {
		t.Fatalf("the session %q lasts %v: %v", id, lasts, err)
	}
	return first, second, session
}

func TestASessionContinuesAtAnotherClient(t *testing.T) {
	var s sessionServer
	_, second, session := keeperAt(t, &s)
	if _, alive, err := second.RenewSession(t.Context(), session); !alive || err != nil {
		t.Fatal(alive, err)
	}
	want := message(int32(0), int64(40), int32(4000), int64(sessionID), int32(len(sessionPassword)), []byte(sessionPassword))
	s.change(func() {
		if !bytes.HasPrefix(s.hello, want) {
			t.Errorf("the second connection began with %x, want %x", s.hello, want)
		}
	})
}

// A server closes the connection of a session that expires. The next request must not go there.
func TestAnExpiredSessionIsNoUnknownOutcome(t *testing.T) {
	var s sessionServer
	first, _, session := keeperAt(t, &s)
	s.change(func() { s.expired = s.newest.Close() == nil })
	if _, alive, err := first.RenewSession(t.Context(), session); alive || err != nil {
		t.Errorf("alive: %v, %v", alive, err)
	}
}

func TestOutcomesInASession(t *testing.T) {
	const systemError, connectionLoss, noAuth, expired = -1, -4, -102, -112
	for name, c := range map[string]struct {
		code, inMulti int32
		renew, close  history.Type
		alive         bool
	}{
		"success":            {0, 0, history.OK, history.OK, true},
		"expired":            {expired, 0, history.OK, history.Info, false},
		"expired in a multi": {0, expired, history.OK, history.OK, false},
		"refused":            {noAuth, 0, history.Fail, history.Info, false},
		"connection loss":    {connectionLoss, 0, history.Info, history.Info, false},
		"an unknown error":   {0, systemError, history.Info, history.OK, false},
	} {
		t.Run(name, func(t *testing.T) {
			var s sessionServer
			first, _, session := keeperAt(t, &s)
			s.change(func() { s.code, s.inMulti = c.code, c.inMulti })
			_, alive, err := first.RenewSession(t.Context(), session)
			if alive != c.alive || history.TypeOf(err) != c.renew || history.IsSessionLost(err) {
				t.Errorf("renew: %v, %v", alive, err)
			}
			if _, err := first.CloseSession(t.Context(), session); history.TypeOf(err) != c.close {
				t.Errorf("close: %v", err)
			}
		})
	}
}

func TestAbandonedSessionsLeaveNoConnections(t *testing.T) {
	const lasts = time.Second // the shortest that the option allows
	var s sessionServer
	ended := make(chan struct{}, 3) // the client's own connection, and those of two sessions
	k := kit()
	k.Options["session"] = lasts.String()
	k.Options["tick"] = "200ms"
	c, err := zookeeper.Open(t.Context(), clienttest.Fake(t, k, func(conn net.Conn) {
		s.serve(conn)
		ended <- struct{}{}
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	for _, pause := range []time.Duration{0, lasts + time.Millisecond} {
		time.Sleep(pause)
		if _, _, _, err := c.OpenSession(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-ended:
	case <-time.After(time.Second):
		t.Error("the connection of the first session is still open")
	}
}
