package tunnel

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/internal/tests/goroutines"
)

func TestMain(m *testing.M) { goroutines.MustEnd(m) }

// open returns a tunnel, and the connection of its far end.
func open(t *testing.T) (*Tunnel, net.Conn) {
	t.Helper()
	near, far := net.Pipe()
	served := make(chan error, 1)
	go func() { served <- Serve(t.Context(), far, far) }()
	tunnel, err := Open(near)
	must(t, err)
	t.Cleanup(func() {
		tunnel.Close()
		must(t, <-served)
	})
	return tunnel, far
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// echo returns the address of a server that replies with the whole request, once that has ended.
func echo(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				b, _ := io.ReadAll(c)
				_, _ = c.Write(b)
				_ = c.Close()
			}()
		}
	}()
	return l
}

func dial(t *testing.T, addr string) *net.TCPConn {
	t.Helper()
	c, err := net.Dial("tcp4", addr)
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	must(t, c.SetDeadline(time.Now().Add(time.Minute)))
	return c.(*net.TCPConn)
}

func TestConnectionsKeepTheirBytes(t *testing.T) {
	tunnel, _ := open(t)
	addr, err := tunnel.TCP(echo(t).Addr().String())
	must(t, err)
	if host, _, _ := net.SplitHostPort(addr); host != "127.0.0.1" {
		t.Errorf("the tunnel listens on %s", addr)
	}
	// A client that never reads must not hold up the others.
	stuck := dial(t, addr)
	_, err = stuck.Write(make([]byte, 16<<20))
	must(t, err)
	must(t, stuck.CloseWrite())
	var wg sync.WaitGroup
	for i := range 20 {
		c, want := dial(t, addr), make([]byte, i*i*2000)
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(want)
		wg.Go(func() {
			_, _ = c.Write(want)
			_ = c.CloseWrite()
			if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, want) {
				t.Errorf("connection %d: %d of %d bytes: %v", i, len(got), len(want), err)
			}
		})
	}
	wg.Wait()
}

func TestRefusedConnectionsEnd(t *testing.T) {
	tunnel, _ := open(t)
	dead := echo(t)
	addr, err := tunnel.TCP(dead.Addr().String())
	must(t, err)
	must(t, dead.Close())
	if n, err := dial(t, addr).Read(make([]byte, 1)); n != 0 || err != io.EOF { //nolint:errorlint // never wrapped
		t.Errorf("read %d bytes: %v", n, err)
	}
	if tunnel.Broken() {
		t.Error("the tunnel has ended too")
	}
}

func TestBrokenTunnel(t *testing.T) {
	tunnel, far := open(t)
	addr, err := tunnel.TCP(echo(t).Addr().String())
	must(t, err)
	c := dial(t, addr)
	must(t, far.Close())
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("the connection has survived")
	}
	for end := time.Now().Add(time.Minute); !tunnel.Broken(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the tunnel does not report its end")
		}
	}
}

func TestDatagramsKeepTheirSizeAndAge(t *testing.T) {
	tunnel, _ := open(t)
	node, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback()})
	must(t, err)
	defer func() { _ = node.Close() }()
	near, err := tunnel.UDP(node.LocalAddr().String())
	must(t, err)
	defer func() { _ = near.Close() }()
	receive := func(c *net.UDPConn) net.Addr {
		b := make([]byte, 2000)
		must(t, c.SetDeadline(time.Now().Add(time.Minute)))
		n, from, err := c.ReadFrom(b)
		must(t, err)
		d, _ := agent.DecodeDatagram(b[:n])
		if age := time.Since(time.Unix(0, d.Sent)); n != 1200 || d.Token != "t" || d.Seq != 7 || age < time.Hour || age > time.Hour+time.Minute {
			t.Errorf("got %+v in %d bytes, %v old", d, n, age)
		}
		return from
	}
	sent := agent.Datagram{Token: "t", Seq: 7, Sent: time.Now().Add(-time.Hour).UnixNano()}.Encode(1200)
	_, err = near.Write(sent)
	must(t, err)
	from := receive(node)
	for _, b := range [][]byte{[]byte("no datagram of an agent"), sent} {
		_, err = node.WriteTo(b, from)
		must(t, err)
	}
	receive(near)
}

// The stream has no time of the other machine's clock.
func TestDatagramsArriveInLocalTime(t *testing.T) {
	c, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback()})
	must(t, err)
	b := agent.Datagram{Sent: int64(time.Hour)}.Encode(0)
	var age time.Duration
	relayDatagrams(c, io.Discard, bytes.NewReader(append(binary.BigEndian.AppendUint16(nil, uint16(len(b))), b...)), func(b []byte) {
		d, _ := agent.DecodeDatagram(b)
		age = time.Since(time.Unix(0, d.Sent))
	})
	if age < time.Hour || age > time.Hour+time.Minute {
		t.Errorf("the datagram is %v old", age)
	}
}
