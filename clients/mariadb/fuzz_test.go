package mariadb

import (
	"bytes"
	"io"
	"net"
	"slices"
	"testing"
)

// canned is a connection whose answers are known in advance.
type canned struct {
	net.Conn

	answers io.Reader
}

func (c canned) Read(b []byte) (int, error) { return c.answers.Read(b) }

// FuzzAnswers checks that the guard's decision does not depend on how data is split, and that the
// packets before TLS reach the driver unchanged.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte("\x02\x00\x00\x00\x0a\x01\x01\x00\x00\x01\x01\x00\x00\x00\x02\x03\x00\x00\x01\xfc\x2c\x01"), uint8(2))
	f.Add([]byte("\x01\x00\x00\x01\x00\x01\x00\x00\x02\xff"), uint8(0))
	f.Fuzz(func(t *testing.T, data []byte, size uint8) {
		inspect, refused := oneResult(), false
		for piece := range slices.Chunk(data, int(size)+1) {
			refused = refused || inspect(piece) != nil
		}
		if err := oneResult()(data); (err != nil) != refused {
			t.Errorf("%v as a whole; refused in pieces: %v", err, refused)
		}
		got, _ := io.ReadAll(&secure{data: canned{answers: bytes.NewReader(data)}, packet: bytes.NewReader(nil)})
		if !bytes.HasPrefix(data, got) || len(data)-len(got) >= headLength {
			t.Errorf("the driver received %q", got)
		}
	})
}
