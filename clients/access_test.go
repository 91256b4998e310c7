package clients_test

import (
	"net"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

type bridged struct {
	cluster.Cluster

	direct map[string]string
}

func (b bridged) DirectAddresses() map[string]string { return b.direct }

func TestClientsAvoidTheProxyOfAPublishedPort(t *testing.T) {
	t.Parallel()
	listen := func() string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		return l.Addr().String()
	}
	proxy, node, relay := listen(), listen(), listen()
	access := clients.AccessTo(bridged{direct: map[string]string{proxy: node}})
	for dialed, want := range map[string]string{proxy: node, relay: relay} {
		conn, err := access.Dial(t.Context(), dialed)
		if err != nil {
			t.Fatal(err)
		}
		if got := conn.RemoteAddr().String(); got != want {
			t.Errorf("dialing %s has reached %s, want %s", dialed, got, want)
		}
		_ = conn.Close()
	}
}
