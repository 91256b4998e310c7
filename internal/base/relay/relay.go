// Package relay carries TCP connections from one socket to another.
package relay

import (
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

const (
	// acceptPause is the wait after a failed accept, for example with too many open files.
	acceptPause = 10 * time.Millisecond
	// chunkSize is the most that a direction reads at once. Loopback delivers segments of this size.
	chunkSize = 64 << 10
)

// Accept calls take for each new connection, until l is closed. take must not block.
func Accept(l net.Listener, take func(net.Conn)) {
	for {
		c, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(acceptPause)
		default:
			take(c)
		}
	}
}

// A Side is one of two joined connections.
type Side struct {
	Conn io.ReadWriteCloser
	// Pass may delay what this side sends. size is 0 for the end of the stream. An error ends the direction.
	// Pass may be nil.
	Pass func(size int) error
}

// Join copies in both directions until both have ended. Each side sees whether the other has ended its
// stream, or was reset. The caller closes the connections.
func Join(a, b Side) {
	var other sync.WaitGroup
	other.Go(func() { pump(a, b.Conn) })
	pump(b, a.Conn)
	other.Wait()
}

func pump(from Side, to io.ReadWriteCloser) {
	chunk := make([]byte, chunkSize)
	for {
		n, ended := from.Conn.Read(chunk)
		if from.Pass != nil && from.Pass(n) != nil {
			return
		}
		if n > 0 {
			if _, err := to.Write(chunk[:n]); err != nil {
				Reset(from.Conn)
				Reset(to)
				return
			}
		}
		if ended != nil {
			End(to, ended)
			return
		}
	}
}

// End ends the stream to c. With io.EOF, a TCP connection can still receive. Any other cause resets it.
func End(c io.Closer, cause error) {
	if tcp, ok := c.(*net.TCPConn); ok && errors.Is(cause, io.EOF) {
		_ = tcp.CloseWrite() // fails if it is closed already
		return
	}
	Reset(c)
}

// Reset closes c. The peer of a TCP connection sees a reset instead of the end of the stream.
func Reset(c io.Closer) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails if it is closed already
	}
	_ = c.Close()
}
