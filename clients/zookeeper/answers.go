package zookeeper

import (
	"encoding/binary"
	"fmt"
	"net"
	"sync"

	"github.com/faultline-dev/faultline/clients"
)

// answers checks the lengths in the server's messages before the driver decodes them. Otherwise a
// bogus length could make the driver allocate any amount of memory.
type answers struct {
	mu  sync.Mutex
	ops map[int32]int32 // pending requests: xid → opcode

	frames func([]byte) error
	head   []byte // first bytes of the current message, including its length field
	size   int    // size of the current message, including its length field
	left   int    // unread bytes of the current message after head
	first  bool   // whether the first answer, which opens the session, has arrived
}

// Opcodes whose responses start with a length field, and header sizes.
const (
	opGetData      = 4
	opGetChildren  = 12
	opReconfigure  = 16
	requestHeadMin = 12 // length, xid, opcode
	// answerHead is the number of bytes that are checked in each response: the length prefix, the
	// header and the first field.
	answerHead = 4 + headerSize + 4
)

func newAnswers() *answers {
	return &answers{ops: map[int32]int32{}, frames: clients.Frames(headerSize)}
}

// requests is a connection that records the ID (xid) and opcode of each request sent.
type requests struct {
	net.Conn
	to *answers
}

// Write implements net.Conn. The driver writes each request with a single call.
func (r requests) Write(b []byte) (int, error) {
	if len(b) >= requestHeadMin {
		op := int32(binary.BigEndian.Uint32(b[8:]))
		switch op {
		case opGetData, opGetChildren, opReconfigure:
			r.to.mu.Lock()
			r.to.ops[int32(binary.BigEndian.Uint32(b[4:]))] = op
			r.to.mu.Unlock()
		}
	}
	return r.Conn.Write(b)
}

// inspect is used as clients.Wire.Inspect.
func (a *answers) inspect(b []byte) error {
	if err := a.frames(b); err != nil {
		return err
	}
	for len(b) > 0 {
		if a.left > 0 {
			n := min(a.left, len(b))
			b, a.left = b[n:], a.left-n
			continue
		}
		want := 4
		if len(a.head) >= want {
			want = min(answerHead, a.size)
		}
		n := min(want-len(a.head), len(b))
		a.head, b = append(a.head, b[:n]...), b[n:]
		if len(a.head) == 4 {
			a.size = 4 + int(binary.BigEndian.Uint32(a.head))
		}
		if len(a.head) <= 4 || len(a.head) < min(answerHead, a.size) {
			continue
		}
		if err := a.check(); err != nil {
			return err
		}
		a.head, a.left = a.head[:0], a.size-len(a.head)
	}
	return nil
}

// check returns an error if the current message announces more elements than it has bytes.
func (a *answers) check() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	number := int32(binary.BigEndian.Uint32(a.head[4:]))
	op, lengthy := a.ops[number]
	delete(a.ops, number)
	if !a.first {
		a.first, lengthy = true, true
	}
	if !lengthy || len(a.head) < answerHead {
		return nil
	}
	n := int32(binary.BigEndian.Uint32(a.head[answerHead-4:]))
	if most := a.size - answerHead; int(n) > most || n < 0 && op == opGetChildren {
		return fmt.Errorf("zookeeper: the server announced %d elements, but the message has only %d more bytes", uint32(n), most)
	}
	return nil
}
