package clients

import (
	"fmt"
	"net"
	"sync/atomic"
	"time"
)

// Wire is a connection that counts the writes and records when it was closed. Clients use the count
// to tell whether a failed request was ever sent. Wire is safe for concurrent use, like any
// net.Conn.
type Wire struct {
	net.Conn
	// Inspect, if not nil, is called with all data from the server before the driver receives the
	// data. If Inspect returns an error, Wire closes the connection.
	Inspect func([]byte) error

	lost     atomic.Pointer[time.Time] // time of the first Close
	frozen   atomic.Bool
	writes   atomic.Int64
	received atomic.Int64 // bytes received since the last Write
}

// maxReceived is the maximum number of bytes that a server may send between two requests. Drivers
// keep this data in memory.
const maxReceived = AnswerMost + 1<<20

// thawPoll is how often a Write that is blocked by Freeze checks whether Thaw was called.
const thawPoll = 5 * time.Millisecond

// Write implements net.Conn. It waits while the connection is frozen.
func (w *Wire) Write(b []byte) (int, error) {
	for w.frozen.Load() && !w.Lost() {
		time.Sleep(thawPoll)
	}
	w.writes.Add(1)
	w.received.Store(0)
	return w.Conn.Write(b)
}

// Read implements net.Conn.
func (w *Wire) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if w.received.Add(int64(n)) > maxReceived {
		_ = w.Close()
		return 0, fmt.Errorf("the server sent more than %d bytes without a request", maxReceived)
	}
	if w.Inspect != nil && n > 0 {
		if refused := w.Inspect(b[:n]); refused != nil {
			_ = w.Close()
			return 0, refused
		}
	}
	return n, err
}

// Close implements net.Conn.
func (w *Wire) Close() error {
	now := time.Now()
	w.lost.CompareAndSwap(nil, &now)
	return w.Conn.Close()
}

// Lost reports whether the connection was closed, by the client or by its driver.
func (w *Wire) Lost() bool { return w.lost.Load() != nil }

// LostFor returns whether the connection is lost and, if so, how long ago it was lost.
func (w *Wire) LostFor() (ago time.Duration, lost bool) {
	at := w.lost.Load()
	if at == nil {
		return 0, false
	}
	return time.Since(*at), true
}

// Writes returns the number of writes.
func (w *Wire) Writes() int64 { return w.writes.Load() }

// Freeze blocks all writes, including the driver's own, as if the client's process were stopped.
func (w *Wire) Freeze() { w.frozen.Store(true) }

// Thaw undoes Freeze.
func (w *Wire) Thaw() { w.frozen.Store(false) }
