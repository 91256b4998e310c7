package clients_test

import (
	"net"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
)

// Validation does not depend on how the server's data is split into reads.
func TestInspect(t *testing.T) {
	frames := func() func([]byte) error { return clients.Frames(16) }
	whole := "\x00\x00\x00\x10" + strings.Repeat("x", 16)
	for name, c := range map[string]struct {
		inspect func() func([]byte) error
		text    string
		bad     bool
	}{
		"frames":              {frames, whole + whole, false},
		"a short frame":       {frames, whole + "\x00\x00\x00\x04abcd", true},
		"a huge frame":        {frames, "\xff\xff\xff\xff", true},
		"replies":             {clients.Replies, "+OK\r\n$-1\r\n*2\r\n$11\r\n*9999999999\r\n:7\r\n-ERR $60000000000\r\n", false},
		"text like a length":  {clients.Replies, "$13\r\n\n$60000000000\r\n+OK\r\n", false},
		"a huge string":       {clients.Replies, "+PONG\r\n$60000000000\r\n", true},
		"a huge list":         {clients.Replies, "*2000000000\r\n", true},
		"a length of letters": {clients.Replies, "$abc\r\n", true},
		"a length of zeros":   {clients.Replies, "$" + strings.Repeat("0", 40) + "1000000000\r\n", true},
		"a set of RESP 3":     {clients.Replies, "~9999999999999999\r\n", true},
		"a map of RESP 3":     {clients.Replies, "%20000000\r\n", true},
		"no carriage return":  {clients.Replies, "+OK\n", true},
		"nested lists":        {clients.Replies, strings.Repeat("*2\r\n:1\r\n", 5) + ":1\r\n" + strings.Repeat("*1\r\n", 8) + "$-1\r\n*0\r\n", false},
		"huge nested lists":   {clients.Replies, "*1000000\r\n*1000000\r\n", true},
		"deeply nested lists": {clients.Replies, strings.Repeat("*1\r\n", 9), true},
	} {
		for piece := 1; piece <= len(c.text); piece++ {
			inspect, bad := c.inspect(), false
			for at := 0; at < len(c.text) && !bad; at += piece {
				bad = inspect([]byte(c.text[at:min(at+piece, len(c.text))])) != nil
			}
			if bad != c.bad {
				t.Errorf("%s, in pieces of %d bytes: refused %v, want %v", name, piece, bad, c.bad)
			}
		}
	}
}

// A server cannot exhaust memory with an endless line.
func TestInspectEndlessLine(t *testing.T) {
	inspect, piece := clients.Replies(), []byte("+"+strings.Repeat("x", 1<<10))
	for range 100 {
		if inspect(piece) != nil {
			return
		}
	}
	t.Error("a line of 100 KB was accepted")
}

// endless is a connection to a server that never stops sending.
type endless struct{ net.Conn }

func (endless) Read(b []byte) (int, error)  { return len(b), nil }
func (endless) Write(b []byte) (int, error) { return len(b), nil }
func (endless) Close() error                { return nil }

// A server cannot exhaust memory with messages that nobody asked for.
func TestEndlessAnswersAreRefused(t *testing.T) {
	w, b := &clients.Wire{Conn: endless{}}, make([]byte, clients.AnswerMost)
	for range 10 { // answers to requests
		if _, err := w.Write(b[:1]); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Read(b); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Read(b); err == nil {
		t.Error("a second answer to one request was accepted")
	}
	if !w.Lost() {
		t.Error("the connection is still open")
	}
}
