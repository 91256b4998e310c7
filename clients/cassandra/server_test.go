package cassandra

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/faultline-dev/faultline/clients"
)

const (
	opPrepare, opExecute                                  = 0x09, 0x0a
	typeBigint, typeBoolean, typeUUID, typeText, typeInet = short(0x02), short(0x04), short(0x0c), short(0x0d), short(0x10)
)

type (
	short uint16
	value string // a cell
)

// encode returns its arguments in the notation of the native protocol.
func encode(parts ...any) (b []byte) {
	for _, p := range parts {
		switch p := p.(type) {
		case int:
			b = binary.BigEndian.AppendUint32(b, uint32(p))
		case short:
			b = binary.BigEndian.AppendUint16(b, uint16(p))
		case string:
			b = append(b, encode(short(len(p)), []byte(p))...)
		case value:
			b = append(b, encode(len(p), []byte(p))...)
		case []byte:
			b = append(b, p...)
		}
	}
	return b
}

// reply returns a frame whose stream is not set yet.
func reply(op byte, parts ...any) []byte {
	return encode([]byte{fromServer | protocolVersion, 0, 0, 0, op}, value(encode(parts...)))
}

// table returns a result. parts are the columns' names and types, the number of rows, and the cells.
func table(columns int, parts ...any) []byte {
	return reply(opResult, resultRows, flagOneTable, columns, "keyspace", "table", encode(parts...))
}

// server is a node that knows just enough to open a session.
type server struct {
	password string
	replies  map[byte][]byte // by opcode of the request; they replace the usual replies
	executed atomic.Int32
	level    atomic.Uint32 // the consistency level of the last statement
}

func (s *server) serve(c net.Conn) {
	for {
		var head [headerSize]byte
		if _, err := io.ReadFull(c, head[:]); err != nil {
			return
		}
		request, _ := io.ReadAll(io.LimitReader(c, int64(binary.BigEndian.Uint32(head[5:]))))
		answer := s.answer(head[4], request)
		if other := s.replies[head[4]]; other != nil {
			answer = bytes.Clone(other)
		}
		copy(answer[2:], head[2:4])
		_, _ = c.Write(answer)
	}
}

func (s *server) answer(op byte, request []byte) []byte {
	id := value(strings.Repeat("i", 16))
	switch {
	case op == opOptions:
		return reply(opSupported, short(0))
	case op == opStartup && s.password == "":
		return reply(opReady)
	case op == opStartup:
		return reply(opAuthenticate, "org.apache.cassandra.auth.PasswordAuthenticator")
	case op == opAuthResponse && bytes.HasSuffix(request, []byte("\x00me\x00"+s.password)):
		return reply(opAuthSuccess, -1)
	case op == opAuthResponse:
		return reply(opError, 0x100, "Provided username me and/or password are incorrect")
	case op == opPrepare: // only for statements whose arguments are a key, or a number and a key
		columns := [][]byte{encode("v", typeBigint), encode("k", typeText)}[2-bytes.Count(request[4:], []byte("?")):]
		return reply(opResult, resultPrepared, "id", flagOneTable, len(columns), 0, "keyspace", "table", bytes.Join(columns, nil), flagNoMetadata, 0)
	case op == opExecute:
		s.executed.Add(1)
		s.level.Store(uint32(binary.BigEndian.Uint16(request[len(encode("id")):])))
	case bytes.Contains(request, []byte("system.local")):
		return table(4, "host_id", typeUUID, "rpc_address", typeInet, "release_version", typeText, "rack", typeText,
			1, id, value("\x7f\x00\x00\x01"), value("5.0.9"), value("rack"))
	}
	return table(1, "v", typeBigint, 0)
}

func opened(t *testing.T, to clients.Target) *Client {
	t.Helper()
	c, err := Open(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}
