package clients

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// Listens returns ErrNotListening if it finds that nothing accepts connections at addr.
func Listens(ctx context.Context, addr string) error {
	if addr == "" || Accepts(ctx, addr) == nil || ctx.Err() != nil {
		return nil //nolint:nilerr // a probe that was cut short proves nothing
	}
	return ErrNotListening
}

// listenFor is how long a connection must stay open to prove that the node listens. If the node
// does not listen, a relay or the container engine accepts the connection, but closes it
// immediately.
const listenFor = 100 * time.Millisecond

// Accepts returns nil if a node accepts a connection.
func Accepts(ctx context.Context, addr string) error {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetReadDeadline(time.Now().Add(listenFor)); err != nil {
		return err
	}
	_, err = c.Read(make([]byte, 1))
	if e, ok := errors.AsType[net.Error](err); err == nil || ok && e.Timeout() {
		return nil
	}
	return fmt.Errorf("%s does not accept connections: %w", addr, err)
}
