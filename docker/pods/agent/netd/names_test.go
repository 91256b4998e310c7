package netd

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

func TestTheNamesOfAHiddenNodeDoNotResolve(t *testing.T) {
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	d := &directory{hidden: map[string]bool{}, hosts: []agent.Host{
		{Node: "db-1", Address: netip.MustParseAddr("198.51.100.1"), Names: []string{"db-1", "db"}, Delay: 0},
		{Node: "db-2", Address: netip.MustParseAddr("198.51.100.2"), Names: []string{"db-2", "db"}, Delay: 0},
	}}
	go d.serve(conn)
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp4", conn.LocalAddr().String())
	}}
	expect := func(name string, want ...string) {
		t.Helper()
		got, err := resolver.LookupHost(t.Context(), name+".")
		failed, _ := errors.AsType[*net.DNSError](err)
		if slices.Sort(got); !slices.Equal(got, want) || err != nil && !failed.IsNotFound {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
	expect("DB", "198.51.100.1", "198.51.100.2")
	expect("other")
	d.hide([]string{"db-1"}, true)
	expect("db-1")
	expect("db", "198.51.100.2")
	d.hide([]string{"db-1"}, false)
	expect("db-1", "198.51.100.1")
	if names, err := resolver.LookupAddr(t.Context(), "198.51.100.2"); !slices.Equal(names, []string{"db-2."}) {
		t.Errorf("the address has the names %v, %v", names, err)
	}
}

func TestOnlyTheLookupOfAHiddenNameIsSlow(t *testing.T) {
	host := agent.Host{Node: "db", Address: netip.MustParseAddr("198.51.100.1"), Names: []string{"db"}, Delay: time.Minute}
	d := &directory{hidden: map[string]bool{}, hosts: []agent.Host{host}}
	question := dnsmessage.Question{Name: dnsmessage.MustNewName("db."), Type: dnsmessage.TypeA}
	_, before := d.answer(question)
	d.hide([]string{"db"}, true)
	if _, after := d.answer(question); before != 0 || after != time.Minute {
		t.Errorf("got %v, and then %v", before, after)
	}
}
