package wire

import (
	"bytes"
	"encoding/binary"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	frameHeaderSize   = 9
	messageHeaderSize = 5    // of gRPC: a flag for compression, and a length
	initialTableSize  = 4096 // of HPACK
)

// grpc follows an HTTP/2 connection. Each of its messages is one frame.
type grpc struct {
	greeted  bool
	sides    [2]frameReader
	streams  map[uint32]*stream
	buffered int // the sum of all stream.partial
	requests int64
}

// frameReader reads the frames of one side.
type frameReader struct {
	source  bytes.Reader
	framer  *http2.Framer
	decoder *hpack.Decoder
	headers map[string]string // of the current block, as far as they are needed
	last    bool              // that block ends its stream
}

// A stream is one call.
type stream struct {
	method  method
	partial [2][]byte // by Side: the start of a message
	waiting []question
}

// A question is a request without a reply. The next response with the same topic answers it.
type question struct {
	id    int64 // 0 if it shared its frame with an earlier request
	topic string
}

func newGRPC() *grpc {
	g := &grpc{streams: map[uint32]*stream{}}
	for i := range g.sides {
		r := &g.sides[i]
		r.framer, r.headers = http2.NewFramer(nil, &r.source), map[string]string{}
		r.decoder = hpack.NewDecoder(initialTableSize, func(f hpack.HeaderField) {
			switch f.Name {
			case ":path", "content-type", "grpc-status", "grpc-message":
				r.headers[f.Name] = f.Value
			}
		})
		r.decoder.SetAllowedMaxDynamicTableSize(MaxMessage)
		r.decoder.SetMaxStringLength(MaxMessage)
	}
	return g
}

func (g *grpc) next(from Side, b []byte) (Message, error) {
	if from == Client && !g.greeted {
		return g.preface(b)
	}
	if len(b) < frameHeaderSize {
		return Message{}, nil
	}
	size := frameHeaderSize + int(binary.BigEndian.Uint32(b)>>8)
	if len(b) < size {
		return Message{}, nil
	}
	r := &g.sides[from]
	r.source.Reset(b[:size])
	frame, err := r.framer.ReadFrame()
	if err != nil {
		return Message{}, err
	}
	var m Message
	switch f := frame.(type) {
	case *http2.HeadersFrame:
		r.last = f.StreamEnded()
		m, err = g.headers(from, f.StreamID, f.HeaderBlockFragment(), f.HeadersEnded())
	case *http2.ContinuationFrame:
		m, err = g.headers(from, f.StreamID, f.HeaderBlockFragment(), f.HeadersEnded())
	case *http2.DataFrame:
		m, err = g.data(from, f)
	case *http2.RSTStreamFrame:
		m = g.end(from, f.StreamID, f.ErrCode.String(), "")
	}
	m.Size = size
	return m, err
}

func (g *grpc) preface(b []byte) (Message, error) {
	g.greeted = bytes.HasPrefix(b, []byte(http2.ClientPreface))
	switch {
	case g.greeted:
		return Message{Size: len(http2.ClientPreface)}, nil
	case strings.HasPrefix(http2.ClientPreface, string(b)):
		return Message{}, nil
	}
	return Message{}, errLost
}

func (g *grpc) headers(from Side, id uint32, fragment []byte, complete bool) (m Message, err error) {
	r := &g.sides[from]
	_, err = r.decoder.Write(fragment)
	if err != nil || !complete {
		return m, err
	}
	switch {
	case from == Client && g.streams[id] == nil:
		if !strings.HasPrefix(r.headers["content-type"], "application/grpc") || len(g.streams) >= maxRemembered {
			return m, errLost
		}
		g.streams[id] = &stream{method: methodAt(r.headers[":path"])}
	case from == Server && r.last:
		detail, _ := url.PathUnescape(r.headers["grpc-message"]) // the status alone is enough
		m = g.end(from, id, statusName(r.headers["grpc-status"]), detail)
	}
	clear(r.headers)
	return m, r.decoder.Close()
}

// end forgets a stream. The server's status answers a request that still waits.
func (g *grpc) end(from Side, id uint32, status, detail string) Message {
	s := g.streams[id]
	if s == nil {
		return Message{}
	}
	delete(g.streams, id)
	g.buffered -= len(s.partial[Client]) + len(s.partial[Server])
	first := slices.IndexFunc(s.waiting, func(q question) bool { return q.id != 0 })
	switch {
	case first < 0:
		return Message{}
	case from == Client:
		return Message{Text: s.method.name + " canceled"}
	}
	return Message{Kind: Reply, ID: s.waiting[first].id, Text: words(status, when(s.method.shown, detail))}
}

// data reports the first request, reply or push that a frame completes.
func (g *grpc) data(from Side, f *http2.DataFrame) (first Message, _ error) {
	s := g.streams[f.StreamID]
	if s == nil || s.method.plumbing {
		return first, nil
	}
	b := slices.Concat(s.partial[from], f.Data())
	for len(b) >= messageHeaderSize {
		size := messageHeaderSize + int64(binary.BigEndian.Uint32(b[1:]))
		if int64(len(b)) < size {
			break
		}
		m, topic := s.method.describe(from, b[messageHeaderSize:size], b[0] != 0)
		b = b[size:]
		if from == Server {
			m = s.answer(m, topic)
		} else {
			m.Access, m.Independent = etcdAccess(m.Name), f.StreamEnded()
			if first.Kind == Plumbing {
				g.requests++
				m.ID = g.requests
			}
			s.waiting = append(s.waiting, question{m.ID, topic})
		}
		if first.Kind == Plumbing {
			first = m
		}
	}
	g.buffered += len(b) - len(s.partial[from])
	s.partial[from] = bytes.Clone(b)
	if g.buffered > MaxMessage || len(s.waiting) > maxRemembered {
		return first, errLost
	}
	return first, nil
}

// answer makes a response the reply to the request that waits for it, if there is one.
func (s *stream) answer(m Message, topic string) Message {
	i := slices.IndexFunc(s.waiting, func(q question) bool { return q.topic == topic })
	if i < 0 {
		return m
	}
	id := s.waiting[i].id
	s.waiting = slices.Delete(s.waiting, i, i+1)
	if id == 0 {
		return Message{}
	}
	return Message{Kind: Reply, ID: id, Text: m.Text, Lease: m.Lease}
}

func statusName(status string) string {
	code, err := strconv.ParseInt(status, 10, 64)
	if err != nil {
		return "no status"
	}
	return enum(code, "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
		"AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted", "OutOfRange",
		"Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated")
}
