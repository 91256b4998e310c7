package clientprogram

import (
	"bufio"
	"io"
	"net"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

func TestWithoutAPrivateNetworkRedisAdvertisesTheGateway(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("FAULTLINE_BIN", t.TempDir()) // the helper for private networks cannot start
	system := clients.System{Ports: []cluster.Port{{Name: "redis", Number: 6379}}}
	d := NewDriver(system, Settings{Containers: true})
	_, err := d.chooseNetwork(t.Context(), greeting{}, clients.Connection{Advertised: true})
	if err == nil {
		t.Error("a system whose addresses cannot be rewritten was accepted")
	}
	d.network, err = d.chooseNetwork(t.Context(), greeting{}, clients.Connection{Advertised: true, Rewritable: true})
	must(err)

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			_, _ = c.Read(make([]byte, 100))
			_, _ = io.WriteString(c, "-MOVED 7 n1:6379\r\n")
		}
	}()
	node := cluster.Node{Name: "n1", Ports: map[string]string{"redis": l.Addr().String()}}
	r, err := d.route(clients.Target{Node: node}, false)
	must(err)
	defer r.gateway.Close()
	address := r.addresses["n1"]["redis"]
	c, err := net.Dial("tcp", address)
	must(err)
	defer c.Close()
	must(c.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(c, "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n")
	must(err)
	reply, err := bufio.NewReader(c).ReadString('\n')
	if reply != "-MOVED 7 "+address+"\r\n" || address == l.Addr().String() {
		t.Errorf("the program at %s got %q, %v", address, reply, err)
	}
}
