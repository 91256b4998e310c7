package cassandra

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// Constants of the native protocol, from native_protocol_v4.spec.
const (
	protocolVersion = 4
	fromServer      = 0x80
	headerSize      = 9 // version, flags, stream (2 bytes), opcode, length (4 bytes)
	flagWarnings    = 0x08
	flagOneTable    = 0x01
	flagNoMetadata  = 0x04

	opError        = 0x00
	opStartup      = 0x01
	opReady        = 0x02
	opAuthenticate = 0x03
	opOptions      = 0x05
	opSupported    = 0x06
	opResult       = 0x08
	opAuthResponse = 0x0f
	opAuthSuccess  = 0x10

	resultRows         = 2
	resultPrepared     = 4
	resultSchemaChange = 5

	typeDecimal    = 0x06
	typeVarint     = 0x0e
	typeLastSimple = 0x15
	typeList       = 0x20
	typeMap        = 0x21
	typeSet        = 0x22
)

// Size limits for replies. The largest reply in any workload is a set of 100,000 elements (1.2 MB).
const (
	maxFrame   = 2 << 20
	maxColumns = 100
	maxRows    = 10_000
)

// maxRecursiveBytes limits the total size of "schema change" and "unprepared" replies on one
// connection. The driver handles these replies recursively, so an endless series would exhaust its
// stack and memory.
const maxRecursiveBytes = 32 << 10

// guard is a connection that passes only well-formed replies to the driver. The driver allocates as
// much memory as a reply announces, and unexpected replies make it panic in its own goroutines.
type guard struct {
	net.Conn

	asked     sync.Map     // stream → opcode of the request that waits for its reply
	frame     bytes.Buffer // the reply that is being received
	checked   []byte       // the part of a checked reply that the driver has not read yet
	recursive int          // see maxRecursiveBytes
}

// Write implements net.Conn. The driver writes one whole request at a time.
func (g *guard) Write(b []byte) (int, error) {
	if len(b) >= headerSize {
		g.asked.Store(binary.BigEndian.Uint16(b[2:]), b[4])
	}
	return g.Conn.Write(b)
}

// Read implements net.Conn.
func (g *guard) Read(b []byte) (int, error) {
	if len(g.checked) == 0 {
		if err := g.receive(); err != nil {
			return 0, err
		}
	}
	n := copy(b, g.checked)
	g.checked = g.checked[n:]
	return n, nil
}

// fill reads until g.frame has at least the given size.
func (g *guard) fill(size int) error {
	_, err := io.CopyN(&g.frame, g.Conn, int64(max(0, size-g.frame.Len())))
	return err
}

// receive reads and checks one reply. After a timeout, the next call continues with the same reply.
func (g *guard) receive() error {
	if err := g.fill(headerSize); err != nil {
		return err
	}
	head := [headerSize]byte(g.frame.Bytes())
	size := binary.BigEndian.Uint32(head[5:])
	if head[0] != fromServer|protocolVersion || head[1]&^flagWarnings != 0 || size > maxFrame {
		return fmt.Errorf("the server sent the header %x; expected protocol version %d and at most %d bytes", head, protocolVersion, maxFrame)
	}
	if err := g.fill(headerSize + int(size)); err != nil {
		return err
	}
	frame := g.frame.Next(g.frame.Len())
	request, _ := g.asked.LoadAndDelete(binary.BigEndian.Uint16(head[2:]))
	if op, ok := request.(byte); !ok || !slices.Contains(replies(op), head[4]) {
		return fmt.Errorf("the server sent an unexpected reply with opcode %d", head[4])
	}
	r := &body{rest: frame[headerSize:]}
	if head[1] == flagWarnings {
		r.skipStrings(r.short())
	}
	kind := r.integer() // result kind or error code
	if head[4] == opResult && kind == resultSchemaChange || head[4] == opError && kind == gocql.ErrCodeUnprepared {
		if g.recursive += len(frame); g.recursive > maxRecursiveBytes {
			return errors.New("the server sent too many schema-change or unprepared-statement replies")
		}
	}
	if head[4] == opResult && !r.validResult(kind) {
		return errors.New("the server sent a result that is malformed, too large or of an unexpected type")
	}
	g.checked = frame
	return nil
}

// replies returns the opcodes with which a server may answer a request.
func replies(request byte) []byte {
	switch request {
	case opOptions:
		return []byte{opError, opSupported}
	case opStartup:
		return []byte{opError, opReady, opAuthenticate}
	case opAuthResponse:
		return []byte{opError, opAuthSuccess}
	}
	return []byte{opError, opResult}
}

// validResult reports whether the counts and lengths in a result match its data.
func (r *body) validResult(kind int) bool {
	switch kind {
	case resultRows:
		columns := r.columns(r.integer(), r.count(maxColumns))
		r.require(len(columns) > 0)
		for range r.count(maxRows) {
			for _, collection := range columns {
				if cell := (body{rest: r.take(max(0, r.integer()))}); collection && len(cell.rest) > 0 {
					cell.count(len(cell.rest) / 4) // each element begins with its length
					r.require(!cell.bad)
				}
			}
		}
	case resultPrepared:
		r.skipStrings(1) // the statement's ID
		flags, n := r.integer(), r.count(maxColumns)
		r.take(2 * r.count(maxColumns)) // the partition key
		r.columns(flags, n)
		r.columns(r.integer(), r.count(maxColumns))
	}
	return !r.bad
}

// body parses the body of a reply. Once it finds malformed data, its methods return zero values.
type body struct {
	rest []byte
	bad  bool
}

func (r *body) require(ok bool) bool {
	r.bad = r.bad || !ok
	return !r.bad
}

func (r *body) take(n int) (b []byte) {
	if r.require(n <= len(r.rest)) {
		b, r.rest = r.rest[:n], r.rest[n:]
	}
	return b
}

func (r *body) short() int {
	if b := r.take(2); !r.bad {
		return int(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (r *body) integer() int { return int(int32(r.short()<<16 | r.short())) }

func (r *body) count(most int) int {
	if n := r.integer(); r.require(n >= 0 && n <= most) {
		return n
	}
	return 0
}

func (r *body) skipStrings(n int) {
	for range n {
		r.take(r.short())
	}
}

// columns reads the descriptions of n columns, and returns for each whether it is a collection. It
// accepts only simple types and collections of them.
func (r *body) columns(flags, n int) (collections []bool) {
	if !r.require(flags&^(flagOneTable|flagNoMetadata) == 0) || flags&flagNoMetadata != 0 {
		return nil
	}
	names := 3 // keyspace, table and column
	if flags&flagOneTable != 0 {
		r.skipStrings(2)
		names = 1
	}
	for range n {
		r.skipStrings(names)
		kind := r.short()
		parts := []int{kind}
		switch kind {
		case typeList, typeSet:
			parts = []int{r.short()}
		case typeMap:
			parts = []int{r.short(), r.short()}
		}
		r.require(slices.Min(parts) > 0 && slices.Max(parts) <= typeLastSimple)
		r.require(!slices.Contains(parts, typeDecimal) && !slices.Contains(parts, typeVarint)) // a few bytes can mean billions of digits
		collections = append(collections, kind > typeLastSimple)
	}
	return collections
}
