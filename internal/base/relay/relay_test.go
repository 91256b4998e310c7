package relay_test

import (
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/base/relay"
)

// pair returns both ends of a TCP connection.
func pair(t *testing.T) (dialed, accepted net.Conn) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if dialed, err = new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	relay.Accept(l, func(c net.Conn) {
		accepted = c
		_ = l.Close()
	})
	for _, c := range []net.Conn{dialed, accepted} {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { _ = c.Close() })
	}
	return dialed, accepted
}

func joined(t *testing.T) (client, server net.Conn) {
	t.Helper()
	var joining sync.WaitGroup
	t.Cleanup(joining.Wait)
	client, near := pair(t)
	far, server := pair(t)
	joining.Go(func() { relay.Join(relay.Side{Conn: near}, relay.Side{Conn: far}) })
	return client, server
}

func TestAnAnswerFollowsTheEndOfTheRequest(t *testing.T) {
	client, server := joined(t)
	_, _ = io.WriteString(client, "request")
	relay.End(client, io.EOF)
	if got, err := io.ReadAll(server); string(got) != "request" || err != nil {
		t.Fatalf("the server got %q, %v", got, err)
	}
	_, _ = io.WriteString(server, "answer")
	_ = server.Close()
	if got, err := io.ReadAll(client); string(got) != "answer" || err != nil {
		t.Fatalf("the client got %q, %v", got, err)
	}
}

func TestAResetStaysAReset(t *testing.T) {
	client, server := joined(t)
	relay.Reset(server)
	if _, err := io.ReadAll(client); !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("the client got %v", err)
	}
}
